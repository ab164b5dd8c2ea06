/** Finds the lost data of a service among the folders that the baseline shows as moved. Pure. */
import { isBelow } from '../../../base/sanitize.ts'
import type { FileDifference } from '../baseline/types.ts'
import { listLasting } from './compare.ts'
import type { DataRecord, LostPlace, MovedFolder } from './types.ts'

type Store = Pick<DataRecord, 'places' | 'files' | 'hasServer'>

/** A store that was moved as a whole is complete in itself, whatever has begun in its place. */
export const isPartOfDatabase = (
  { hasServer, places, files }: Store,
  { path, movedTo = path }: Pick<FileDifference, 'path' | 'movedTo'>,
): boolean => {
  const rest = listLasting(files).filter((one) => !isBelow(one, path) && !isBelow(one, movedTo))
  return (
    hasServer === true &&
    places.some((place) => isBelow(path, place) && rest.some((one) => isBelow(one, place)))
  )
}

export const pickMoves = (
  differences: readonly FileDifference[],
  losses: readonly Pick<LostPlace, 'files'>[],
  record: Store,
): MovedFolder[] => {
  const lost = losses.flatMap(({ files }) => Object.keys(files))
  return differences.flatMap(({ path, movedTo, lacking }) => {
    if (!movedTo || lacking !== 0 || !lost.some((one) => isBelow(one, path))) return []
    const move = { path, movedTo }
    return { ...move, isPartOfDatabase: isPartOfDatabase(record, move) || undefined }
  })
}
