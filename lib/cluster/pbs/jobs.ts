/** Reads garbage collection and the verify, sync and prune jobs in one shape. */
import { harmless, nameOf } from '../../base/sanitize.ts'
import { filled, flag, number, type ProxmoxRow, row, rows } from '../proxmox/decode.ts'
import { path } from '../proxmox/path.ts'
import type { Pbs } from './client.ts'
import type { BackupGroup, PbsJob, PbsJobKind, PbsRun } from './types.ts'

export const msOf = (seconds: unknown): number | undefined => {
  const ms = (number(seconds) ?? 0) * 1000
  return ms > 0 && ms < 8.64e15 ? ms : undefined
}

/** A state is `OK`, `WARNINGS: n`, `unknown` (the task was lost) or an error. */
export const runOf = (state: unknown, endtime: unknown, upid: unknown): PbsRun | undefined => {
  const text = filled(state)
  const at = msOf(endtime)
  if (text === undefined || at === undefined) return undefined
  const result = text === 'OK' ? 'ok' : text.startsWith('WARNINGS:') ? 'warnings' : 'failed'
  return { at, result, text: harmless(text, 300), upid: filled(upid) }
}

const keepsOf = (r: ProxmoxRow): NonNullable<PbsJob['keeps']> =>
  Object.fromEntries(
    Object.keys(r).flatMap((key) => (key.startsWith('keep-') ? [[key, number(r[key])]] : [])),
  )

const aboutOf = (kind: PbsJobKind, r: ProxmoxRow): string => {
  if (kind === 'sync') {
    const other = [r.remote, r['remote-store']].flatMap((part) => filled(part) ?? []).join(':')
    return `${r['sync-direction'] === 'push' ? 'to' : 'from'} ${nameOf(other)}`
  }
  return harmless(
    Object.entries(keepsOf(r))
      .map((option) => option.join(' '))
      .join(', '),
  )
}

const jobOf = (kind: PbsJobKind, r: ProxmoxRow): PbsJob => {
  // For garbage collection, `upid` stays that of the last success.
  const upid = r['last-run-upid']
  const last = runOf(r['last-run-state'], r['last-run-endtime'], upid)
  const schedule = flag(r.disable) ? undefined : filled(r.schedule)
  return {
    ...{ kind, last, about: aboutOf(kind, r) },
    id: nameOf(filled(r.id ?? r.store)),
    store: nameOf(filled(r.store)),
    namespace: nameOf(filled(r.ns), 256),
    schedule: schedule && harmless(schedule, 60),
    nextRun: schedule ? msOf(r['next-run']) : undefined,
    isRunning: !last && filled(upid ?? r.upid) !== undefined,
    deletes: kind === 'prune' || flag(r['remove-vanished']),
    ...(kind === 'prune' && { keeps: keepsOf(r), depth: number(r['max-depth']) }),
  }
}

export const readGc = async (pbs: Pbs, store: string): Promise<PbsJob> =>
  jobOf('gc', { ...row(await pbs.call('GET', path`/admin/datastore/${store}/gc`)), store })

/** `hasPush`: from release 3.3 on. Push jobs are hidden by default, and older servers refuse the parameter. */
export const readJobs = async (pbs: Pbs, hasPush: boolean): Promise<PbsJob[]> => {
  const jobs: PbsJob[] = []
  for (const kind of ['verify', 'sync', 'prune'] as const) {
    const params = kind === 'sync' && hasPush ? { 'sync-direction': 'all' } : {}
    jobs.push(...rows(await pbs.call('GET', `/admin/${kind}`, params)).map((r) => jobOf(kind, r)))
  }
  return jobs
}

/** The times of the backups that a prune job would delete from a group, by a dry run of the server. */
export const previewPrune = async (
  pbs: Pbs,
  job: PbsJob,
  group: BackupGroup,
): Promise<number[]> => {
  const { namespace, type, id } = group
  const named = { ns: namespace || undefined, 'backup-type': type, 'backup-id': id }
  const params = { ...job.keeps, ...named, 'dry-run': true }
  return rows(await pbs.call('POST', path`/admin/datastore/${job.store}/prune`, params))
    .filter((r) => !flag(r.keep))
    .map((r) => msOf(r['backup-time']) ?? 0)
}
