/** Tells an application that somebody has removed from one that is only being replaced. Pure. */
import { isMissed } from '../cluster/inside/faults.ts'
import { hasSupervisor } from '../cluster/inside/home-assistant.ts'
import type { Inside } from '../cluster/inside/types.ts'
import { findByCheck, findByService } from './find.ts'
import type { Application } from './types.ts'

/** An unknown container may be the same one under a new name, and Home Assistant's Supervisor deletes containers to restart them. */
const mayBeReplaced = (
  applications: readonly Application[],
  { containers = [] }: Inside,
): boolean =>
  hasSupervisor(containers) ||
  containers
    .filter((one) => one.state === 'created' || one.isLooping || isMissed(one))
    .some(({ name }) => !findByService(applications, { kind: 'container', name }))

/** Returns the ids of the applications of these checks, unless one of them may still be installed. */
export const listRemoved = (
  applications: readonly Application[],
  checks: readonly string[],
  inside: Inside,
): string[] | undefined => {
  const found = [...new Set(checks.map((check) => findByCheck(applications, check)))]
  if (!found.every((one) => one?.isRemoved) || mayBeReplaced(applications, inside)) return undefined
  return found.map((one) => one!.id)
}
