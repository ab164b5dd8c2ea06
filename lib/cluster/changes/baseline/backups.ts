/** Decides which differences can go back from a source that may lack their last write: a snapshot, a backup, or the copy in a baseline. Pure. */
import { dirname, extname } from 'node:path'
import { seconds } from '../../../base/clock.ts'
import { isBelow } from '../../../base/sanitize.ts'
import type { Machine } from '../../machine.ts'
import type { Changes } from '../changes.ts'
import type { PastSnapshot } from '../types.ts'
import type { FileDifference } from './types.ts'

/**
 * The name of a file does not tell a post from code. It is data if the application writes it, or others of its kind
 * beside it. A site writes code all the time.
 */
export const dropData = (
  groups: readonly FileDifference[],
  { surveyOf, versions }: Pick<Changes, 'surveyOf' | 'versions'>,
  machine: string,
): FileDifference[] => {
  const { services = [], lagMs = 0 } = surveyOf(machine) ?? {}
  const sites = services.flatMap(({ program }) =>
    program?.isSite ? Object.keys(program.places) : [],
  )
  const records = groups.length > 0 ? Object.values(versions.dataOf(machine)).flat() : []
  const written = records.flatMap(({ files, loadedAt }) =>
    Object.entries(files).flatMap(([file, { isWrittenAtWork, writtenAt }]) =>
      isWrittenAtWork || seconds(writtenAt) + lagMs > loadedAt + seconds(1) ? file : [],
    ),
  )
  const isAlike = (file: string, path: string): boolean =>
    isBelow(file, path) || (dirname(file) === dirname(path) && extname(file) === extname(path))
  return groups.filter(
    ({ path }) =>
      !sites.some((place) => isBelow(path, place) || isBelow(place, path)) &&
      !written.some((file) => isAlike(file, path)),
  )
}

/** It has shrunk after a rest, but its service may have done that, so it has no source. */
export const isCutInDoubt = (one: FileDifference): boolean =>
  one.how === 'changed' && one.lacking > 0 && !one.former && one.loadedBy.length === 0

/** Selects the code that one of these snapshots or backups may have. */
export const selectInBackup = (
  groups: readonly FileDifference[],
  changes: Parameters<typeof dropData>[1],
  machine: string,
  states: readonly { at: number }[],
): FileDifference[] =>
  dropData(
    groups.filter((one) => chooseBackup([one], states)),
    changes,
    machine,
  )

/** A request names only the path. Former content brings its owner and mode along, and without it, only those go back. */
const keepOnePerPath = (
  groups: readonly FileDifference[],
  isInBackup: (one: FileDifference) => boolean,
): FileDifference[] =>
  groups.flatMap((one) => {
    const twins = groups.filter(({ path }) => path === one.path)
    const changed = twins.find(({ how }) => how === 'changed')
    if (!changed || !twins.some(({ how }) => how === 'closed')) return one
    const hasContent = changed.lacking === 0 || isInBackup(changed)
    if (one === changed) return hasContent ? { ...one, isClosed: true } : []
    return hasContent ? [] : one
  })

/** What an application has written is no difference. The copy of such a file would lack that work, so it is no source. `states` are the snapshots and backups. */
export const withoutCopiedData = (
  groups: readonly FileDifference[],
  changes: Parameters<typeof dropData>[1],
  machine: string,
  states: readonly { at: number }[],
): FileDifference[] => {
  const doubtful = groups.filter((one) => one.isBeside || isCutInDoubt(one))
  const settings = dropData(doubtful, changes, machine)
  const open = groups.flatMap((one) => {
    if (!doubtful.includes(one) || settings.includes(one)) return one
    return one.how === 'changed' ? [] : { ...one, lacking: one.count, former: undefined }
  })
  return keepOnePerPath(open, (one) => selectInBackup([one], changes, machine, states).length > 0)
}

/** The node never mounts the disk of a VM. */
export const listReadableSnapshots = (
  changes: Pick<Changes, 'snapshotsOf'>,
  machine: Pick<Machine, 'kind' | 'vmid'> | undefined,
): readonly PastSnapshot[] =>
  machine?.kind === 'lxc' && machine.vmid ? changes.snapshotsOf(machine.vmid) : []

/** A file may be older than its arrival, and a deletion older than its time, so the backup or snapshot nearest to the baseline is taken. */
export const chooseBackup = <Backup extends { at: number }>(
  groups: readonly FileDifference[],
  backups: readonly Backup[],
): Backup | undefined => {
  const distance = ({ at }: Backup): number => Math.abs(at - (groups[0]?.former?.seenAt ?? 0))
  const [nearest] = backups
    .filter(({ at }) =>
      groups.every((one) => one.former && at >= one.former.writtenAt && at <= one.at + seconds(1)),
    )
    .sort((a, b) => distance(a) - distance(b))
  return nearest
}
