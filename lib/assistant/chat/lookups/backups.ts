/** The backups of guests, and the tasks that made them. */

import { age, bytes } from '../../../base/format.ts'
import { guestRef } from '../../../base/sites.ts'
import { paths } from '../../../base/urls.ts'
import {
  isNeverBackedUp,
  type JobStatus,
  jobStatus,
  ownerCaveat,
} from '../../../cluster/backups/condition.ts'
import type { BackupState, GuestState } from '../../../cluster/state/types.ts'
import { isIn } from '../intents/spans.ts'
import { guestLabel } from './guests.ts'
import type { Asked, Lookup } from './lookup.ts'
import { describeTask, isOfGuest } from './records.ts'
import { joinNames, plainText, withAge } from './saying.ts'

const isNever = ({ snapshot }: Asked, backup: BackupState): boolean =>
  isNeverBackedUp(snapshot.parts.backups, backup)

const withBackupAge = ({ snapshot: { parts, now } }: Asked, says: string): string =>
  withAge(parts.backups, now, says)

const labelOf = (b: BackupState): string => `${guestRef(b)} ${plainText(b.name)}`

const JOB_SENTENCES: Record<JobStatus, string> = {
  scheduled: 'It is in a backup job.',
  missed: 'Its job missed a run.',
  off: 'Its job is switched off.',
  none: 'It is in no backup job.',
  unknown: 'Whether it is in a backup job is not known yet.',
}

const JOB_HEADS: [JobStatus, string][] = [
  ['none', 'In no backup job'],
  ['off', 'In a job that is switched off'],
  ['missed', 'In a job that missed a run'],
]

const ofGuest = (asked: Asked, guest: GuestState): string => {
  const { backups, now } = asked.snapshot
  const backup = backups.find((b) => guestRef(b) === guestRef(guest))
  if (!backup) return `The backups of ${guestLabel(guest)} are not known.`
  const { last, count } = backup
  const job = JOB_SENTENCES[jobStatus(backup)]
  if (!last)
    return `${labelOf(backup)} ${isNever(asked, backup) ? 'has never been backed up' : 'has no backup that I can find'}. ${job}`
  const size = last.size === undefined ? '' : `${bytes(last.size)}, `
  return `${labelOf(backup)} was last backed up ${age(last.at, now)} ago, on ${plainText(last.storage)} (${size}${count} kept)${ownerCaveat(backup)}. ${job}`
}

/** Owners often say "VM" for any guest. */
const ofOtherKind = ({ snapshot, kind, leftOut }: Asked): string => {
  if (leftOut.length === 0) return ''
  const saved = new Set(snapshot.backups.filter(({ last }) => last).map(guestRef))
  const none = leftOut.filter((guest) => !saved.has(guestRef(guest))).map(guestLabel)
  const but = none.length > 0 ? ` Among them, I find no backup of ${joinNames(none)}.` : ''
  return ` ${kind === 'qemu' ? 'Containers' : 'VMs'} are not included.${but}`
}

const ofAll = (asked: Asked): string => ofMeant(asked) + ofOtherKind(asked)

const ofMeant = (asked: Asked): string => {
  const { guests, now } = asked.snapshot
  const meant = new Set(guests.map(guestRef))
  const backups = asked.snapshot.backups.filter((b) => meant.has(guestRef(b)))
  backups.sort((a, b) => (a.last?.at ?? 0) - (b.last?.at ?? 0))
  const jobs = JOB_HEADS.map(([status, head]) => {
    const labels = backups.filter((b) => jobStatus(b) === status).map(labelOf)
    return labels.length > 0 ? ` ${head}: ${joinNames(labels)}.` : ''
  }).join('')
  if (backups.length === 0) return 'I see no guest to back up.'
  if (asked.has('not') && !asked.span && !asked.says('recent old current')) {
    const none = backups.filter(({ last }) => !last)
    const every = { qemu: 'VM', lxc: 'container', any: 'guest' }[asked.kind ?? 'any']
    // After a failed listing, the known backups may be gone.
    const has = asked.snapshot.parts.backups.failure ? 'that I could check has' : 'has'
    if (none.length === 0) return `Every ${every} ${has} a backup.${jobs}`
    const which = none.every((b) => isNever(asked, b)) ? 'any backup' : 'a backup that I can find'
    return `Without ${which}: ${joinNames(none.map(labelOf))}.${jobs}`
  }
  const words = backups.map(
    (b) =>
      `${labelOf(b)} ${b.last ? `${age(b.last.at, now)} ago` : isNever(asked, b) ? 'never' : 'none found'}`,
  )
  return `Last backups, the oldest first: ${joinNames(words)}.${jobs}`
}

const RUNS =
  'run ran work worked finish finished succeed succeeded successful go_through go_thru went how_long ok'

/** The newest runs, or the failed ones. */
export const runsOf = (asked: Asked, guest?: GuestState): string => {
  const { tasks, now } = asked.snapshot
  const runs = tasks.filter(
    (t) =>
      t.type === 'vzdump' &&
      isIn(asked.span, t.end ?? now) &&
      // A job that backs up several guests is one task without a VMID.
      (!guest || isOfGuest(t, guest) || (t.object === '' && t.node === guest.node)),
  )
  const failed = runs.filter(({ outcome }) => outcome === 'failed')
  const said = (some: typeof runs) =>
    some
      .slice(0, 4)
      .map((t) => describeTask(t, asked))
      .join('. ') + (some.length > 4 ? `. These are the last 4 of ${some.length}` : '')
  const running = runs.filter(({ outcome }) => outcome === 'running')
  if (asked.says('running in_progress') && !asked.has('past'))
    return running.length > 0 ? `Running: ${said(running)}. ` : 'No backup is running now. '
  if (failed.length > 0) return `Failed: ${said(failed)}. `
  if (runs.length === 0) return 'I know of no backup task in that time. '
  return `No backup task that I know of has failed. ${said(runs)}. `
}

export const backupLookups: Lookup[] = [
  {
    title: 'Backups',
    covers: ['backup_status'],
    words: 'backup backed_up back_up vzdump unbacked nightly_job',
    weak: 'unprotected covered',
    beside: 'backup_job job size big status storage included stored outdated protected',
    page: paths.backups(),
    all: (asked) => (asked.has('failed') ? undefined : withBackupAge(asked, ofAll(asked))),
    guest: (asked, guest) =>
      asked.has('failed') ? undefined : withBackupAge(asked, ofGuest(asked, guest)),
  },
  {
    title: 'Backup result',
    words: '',
    weak: 'backup backed_up back_up vzdump backup_job nightly_job',
    beside: `${RUNS} task job failed error problem running in_progress why`,
    page: paths.backups(),
    knowsPast: true,
    tainted: true,
    all: (asked) => withBackupAge(asked, runsOf(asked) + ofAll(asked)),
    guest: (asked, guest) => withBackupAge(asked, runsOf(asked, guest) + ofGuest(asked, guest)),
  },
]
