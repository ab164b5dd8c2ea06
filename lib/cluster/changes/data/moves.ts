/** Finds the lost data of a service among the folders that the baseline shows as moved. Pure. */
import { isBelow } from '../../../base/sanitize.ts'
import type { FileDifference } from '../baseline/types.ts'
import { listLostPlaces } from './missing.ts'
import type { DataRecord, MissingData, MovedFolder } from './types.ts'

export const pickMoves = (
  differences: readonly FileDifference[],
  missing: MissingData,
  { places, hasServer }: Pick<DataRecord, 'places' | 'hasServer'>,
): MovedFolder[] => {
  const lost = listLostPlaces(missing).flatMap(({ files }) => Object.keys(files))
  return differences.flatMap(({ path, movedTo, lacking }) => {
    if (!movedTo || lacking !== 0 || !lost.some((one) => isBelow(one, path))) return []
    const isPart = hasServer && !places.some((place) => isBelow(place, path))
    return { path, movedTo, isPartOfDatabase: isPart || undefined }
  })
}
