/** Finds the changes whose revert brings a replaced version back. */

import { readTagVersion } from '../../cluster/changes/services/supervised.ts'
import type { Change } from '../../cluster/changes/types.ts'
import type { WorkingVersion } from '../../cluster/changes/working-version.ts'
import { findSlug } from '../../cluster/inside/home-assistant.ts'
import { toVersionId } from './image/keeper.ts'

/** These are arguments of `change_revert`. */
export type RevertArgs = { changes: number[]; packages?: string[] }

const hasReplaced = (change: Change, { kind, id, subject, label }: WorkingVersion): boolean => {
  if (change.kind === 'packages')
    return (
      kind === 'package' &&
      change.items.some(({ name, before }) => name.split(':')[0] === subject && before === label)
    )
  if (change.kind === 'image' && kind === 'add-on')
    return change.items.some(
      ({ name, formerTag }) => findSlug(name) === subject && readTagVersion(formerTag) === label,
    )
  if (change.kind === 'image') return change.items.some(({ from }) => toVersionId(from) === id)
  return change.kind === 'version' && change.items[0]?.from === id
}

/** `changes` has the newest first. */
export const findGoingBack = (
  version: WorkingVersion,
  changes: readonly Change[],
): RevertArgs | undefined => {
  if (version.state !== 'kept' || version.replacedAt === undefined) return undefined
  const index = changes.findIndex((one) => hasReplaced(one, version))
  const first = changes[index]
  if (!first) return undefined
  const concerns = (one: Change): boolean =>
    one.kind === 'packages'
      ? one.items.some(({ name }) => name.split(':')[0] === version.subject)
      : version.services.some((name) => one.services?.includes(name))
  const later = changes.slice(0, index).filter((one) => one.kind === first.kind && concerns(one))
  const ids = [first, ...later].map(({ id }) => id)
  return version.kind === 'package'
    ? { changes: ids, packages: [version.subject] }
    : { changes: ids }
}
