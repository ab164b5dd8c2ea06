/** Chooses and reads the snapshot or backup of a guest for the code that no source in that guest has. */
import { AppError } from '../../../base/errors.ts'
import { dateTime, someOf } from '../../../base/format.ts'
import { nameOf } from '../../../base/sanitize.ts'
import {
  chooseBackup,
  dropData,
  listReadableSnapshots,
} from '../../../cluster/changes/baseline/backups.ts'
import type { FileDifference } from '../../../cluster/changes/baseline/types.ts'
import type { PastSnapshot } from '../../../cluster/changes/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { planCopy } from '../files/backup.ts'
import { refuseFor } from '../run.ts'
import type { TrialRequest, TrialRun } from '../types.ts'
import { fetchProgram, type ProgramBackup } from '../versions/program-backup.ts'
import { PACK_FORMER } from './scripts.ts'
import { fetchFromSnapshot } from './snapshot.ts'

/** The `args` of each are the paths that come from it. With both, the backup is read only if the snapshot has failed. */
export type FormerStates = {
  snapshot?: (PastSnapshot & Pick<ProgramBackup, 'args'>) | undefined
  backup?: ProgramBackup | undefined
}

const planBackup = async (
  request: TrialRequest,
  groups: readonly FileDifference[],
): Promise<ProgramBackup | undefined> => {
  const all = await request.findBackups()
  const allowed = all.filter(({ volid }) => !request.backup || volid === request.backup)
  const backup = chooseBackup(groups, allowed)
  if (!backup) return undefined
  await planCopy(request, backup.volid)
  return { volid: backup.volid, at: backup.at, args: groups.map(({ path }) => path) }
}

/** Lists the snapshots and backups that may have a file. Backups that cannot be listed count as none. */
export const listFormerStates = async (request: TrialRequest): Promise<{ at: number }[]> => [
  ...listReadableSnapshots(request.site.changes, request.guest.ref),
  ...(await request.findBackups().catch(() => [])),
]

/** Throws `conflict` unless a snapshot or a backup may have all of these groups. */
export const planFormerStates = async (
  request: TrialRequest,
  groups: readonly FileDifference[],
): Promise<FormerStates> => {
  if (groups.length === 0) return {}
  const { site, guest } = request
  const known = groups.filter(({ former }) => former)
  const code = dropData(known, site.changes, machineKey(guest.ref))
  const lost = groups.find((one) => !code.includes(one))
  if (lost) throw refuseFor('no-source', lost.path)
  const snapshots = request.backup ? [] : listReadableSnapshots(site.changes, guest.ref)
  const snapshot = chooseBackup(groups, snapshots)
  // A snapshot needs neither the storage of the backups nor room for a copy.
  const backup = await planBackup(request, groups).catch((error) => {
    if (snapshot && error instanceof AppError) return undefined
    throw error
  })
  if (!snapshot && !backup) throw refuseFor('no-source', groups[0]!.path)
  return { snapshot: snapshot && { ...snapshot, args: groups.map(({ path }) => path) }, backup }
}

export const listFetchedPaths = ({ snapshot, backup }: FormerStates): readonly string[] =>
  (snapshot ?? backup)?.args ?? []

/** Returns whole sentences for the card, each after a blank. */
export const describeFormerStates = (states: FormerStates, { services }: TrialRequest): string => {
  const { snapshot, backup } = states
  const date = ({ at }: { at: number }): string => dateTime(at, services.timeZone)
  const takes = `takes only ${someOf(listFetchedPaths(states))} from it`
  const starts = backup && `starts the backup of ${date(backup)} without a network`
  if (!snapshot) return starts ? ` It ${starts}, and ${takes}.` : ''
  const otherwise = starts ? ` If that fails, it ${starts}, and takes the same from there.` : ''
  return ` It reads the snapshot ${nameOf(snapshot.name)} of ${date(snapshot)}, and ${takes}.${otherwise}`
}

const isRefusal = (error: unknown, ...rules: string[]): error is AppError =>
  error instanceof AppError && rules.some((rule) => rule === error.details?.rule)

const lacksContent = (error: unknown): error is AppError =>
  isRefusal(error, 'unread-snapshot', 'not-in-backup', 'backup')

/** Tells a refusal that concerns only the former content from one that must end the job. */
export const isAboutContent = (error: unknown): error is AppError =>
  lacksContent(error) || isRefusal(error, 'edited')

/** `prove` compares what was fetched with the baseline, and refuses with `not-in-backup` if a file differs. */
export const fetchFormerState = async <Result>(
  run: TrialRun,
  { snapshot, backup }: FormerStates,
  prove: () => Promise<Result>,
): Promise<Result> => {
  try {
    if (snapshot) return await fetchFromSnapshot(run, snapshot.name, snapshot.args).then(prove)
  } catch (error) {
    if (!backup || !lacksContent(error)) throw error
    run.step.log('The snapshot has not given the former files, so Jarvis tries the backup.')
  }
  if (backup) await fetchProgram(run, backup, PACK_FORMER)
  return prove()
}
