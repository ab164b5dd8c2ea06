/** Tells which recorded files cannot go back in one job with differences from the baseline. Pure. */
import { isBelow } from '../../../base/sanitize.ts'
import { findArea } from '../node-files.ts'
import type { FileDifference } from './types.ts'

type Group = Pick<FileDifference, 'how' | 'path' | 'movedTo' | 'count'>
type Recorded = { path: string; isOfContent: boolean }

/** A folder that alone was closed leaves the files in it as they are. */
const reaches = (one: Group, { path, isOfContent }: Recorded): boolean =>
  one.how === 'closed' && (!isOfContent || (one.count === 1 && path !== one.path))
    ? false
    : isBelow(path, one.path) || isBelow(path, one.movedTo ?? one.path)

/** Each kind keeps the state before any has changed it, so they must not share a path. A node's own files take effect in their own ways. */
export const findEntangled = (
  recorded: readonly Recorded[],
  groups: readonly Group[],
  isNode: boolean,
): Recorded | undefined =>
  recorded.find((file) =>
    groups.some((one) => reaches(one, file) || (isNode && findArea(file.path))),
  )
