/** Recognises a change that takes an earlier one back, no matter who has made it. Pure. */
import { hasSameContent, hasSamePermissions } from '../../../cluster/changes/services/compare.ts'
import type { Change, FileVersion } from '../../../cluster/changes/types.ts'

type Item = Change['items'][number]

const nameItem = (item: Item): string => {
  if ('path' in item) return item.path
  return 'key' in item ? item.key : item.name
}

const isSameVersion = (a: FileVersion | undefined, b: FileVersion | undefined): boolean =>
  a && b ? hasSameContent(a, b) && hasSamePermissions(a, b) : a === b

/** The record lacks the former state of an unproved file and of a hidden setting. */
const restores = (later: Item, earlier: Item): boolean => {
  if (nameItem(later) !== nameItem(earlier)) return false
  if ('path' in later && 'path' in earlier)
    return earlier.how !== 'unproved' && isSameVersion(later.after, earlier.before)
  return !('isHidden' in earlier) && later.after === earlier.before
}

/** All that `later` does is to bring back what `earlier` has replaced. */
const undoes = (later: Change, earlier: Change): boolean =>
  later.id > earlier.id &&
  later.object === earlier.object &&
  later.items.every((item) => earlier.items.some((other) => restores(item, other)))

/** Leaves out each change that was wholly taken back, together with its revert. The newest comes first. */
export const dropReverted = (changes: readonly Change[]): Change[] => {
  const left: Change[] = []
  for (const change of changes.toReversed()) {
    const index = left.findIndex(
      (one) => one.items.length === change.items.length && undoes(change, one),
    )
    if (index < 0) left.unshift(change)
    else left.splice(index, 1)
  }
  return left
}

export type ChangedItem<Kind extends Item> = { change: Change; item: Kind }

/** Lists each file or package by itself, without the steps that a later one has taken back. The newest comes first. */
export const listStandingItems = <Kind extends Item>(
  changes: readonly Change[],
): ChangedItem<Kind>[] => {
  let standing: ChangedItem<Kind>[] = []
  for (const change of changes.toReversed())
    for (const item of change.items as Kind[]) {
      const first = standing.findIndex((one) => restores(item, one.item))
      if (first < 0) standing.push({ change, item })
      else
        standing = standing.filter((one, at) => at < first || nameItem(one.item) !== nameItem(item))
    }
  return standing.toSorted((a, b) => changes.indexOf(a.change) - changes.indexOf(b.change))
}
