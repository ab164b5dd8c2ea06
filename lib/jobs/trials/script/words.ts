/** Says what has happened to the files of a guest during a script. Pure. */
import { bytes, count, list, someOf } from '../../../base/format.ts'
import { isBelow } from '../../../base/sanitize.ts'
import type { FileComparison, Files } from './types.ts'

/** Returns a clause. */
export const describeLoss = ({ lost, isTampered }: FileComparison): string | undefined => {
  const paths = [...new Set(lost.map(({ path }) => path))]
  const tops = paths.filter(
    (path) => !paths.some((other) => other !== path && isBelow(path, other)),
  )
  if (tops.length > 0)
    return `most of the data in ${someOf(tops)} was deleted, replaced or is no longer used`
  return isTampered ? 'the files that Jarvis had kept were deleted or changed' : undefined
}

export const summariseFiles = ({
  totals: { changed, deleted, shrunk },
}: FileComparison): string => {
  const parts: string[] = []
  if (changed > 0) parts.push(`${count(changed, 'file was', 'files were')} written`)
  if (deleted > 0) parts.push(`${count(deleted, 'file was', 'files were')} deleted or moved`)
  if (shrunk > 0) parts.push(count(shrunk, 'file has shrunk', 'files have shrunk'))
  return parts.length > 0 ? `Meanwhile, ${list(parts)}.` : 'Jarvis has seen no file change.'
}

const nameFiles = ({ path, count: files }: Files): string =>
  files === 1 ? path : `${count(files, 'file')} in ${path}`

/** The lists include what the services of the guest have written themselves. */
export const listFileChanges = (comparison: FileComparison): string[] => [
  ...comparison.deleted.map((one) => `Deleted or moved: ${nameFiles(one)} (${bytes(one.bytes)})`),
  ...comparison.shrunk.map((one) => `Shrunk by ${bytes(one.bytes)}: ${nameFiles(one)}`),
  ...comparison.changed.map((one) => `Written: ${nameFiles(one)}`),
  ...(comparison.isPartial
    ? ['The guest has too many files, so Jarvis compared only a part.']
    : []),
]
