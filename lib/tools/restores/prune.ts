/** Chooses the old backups of a guest that may go, and starts the job that deletes them. */
import { once } from 'node:events'
import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { bytes, count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { NOT_OWN } from '../../base/ownership.ts'
import { harmless } from '../../base/sanitize.ts'
import { paths } from '../../base/urls.ts'
import { listBackups } from '../../job-steps/guard.ts'
import { backupsKey } from '../../job-steps/holds.ts'
import type { JobSite } from '../../job-steps/types.ts'
import type { Job } from '../../jobs/types.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import { path } from '../../proxmox/path.ts'
import {
  isSavedState,
  isUnfinished,
  isUsableBackup,
  type Retention,
} from '../../proxmox/storage.ts'
import type { Outcome, StorageContent } from '../../proxmox/types.ts'
import { readIdentity } from '../../restores/ownership.ts'
import { PRUNE_JOB, type PruneInput, readPruned } from '../../restores/prune-job.ts'
import { retained, spared } from '../../restores/retention.ts'
import type { ClusterJobs } from '../cluster-jobs.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { storageInput } from '../guests/backup.ts'
import { guestTarget, requireOperateRole, vmidInput } from '../guests/target.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import { LEAVES_GUEST_ALONE, placeInput } from './find-backups.ts'

/** The configuration of each is read, to tell whose it is. */
const MOST_DELETED = 30

/** Proxmox counts the backups of all guests with this VMID together, so this is only an upper limit. */
const readRemovable = async (
  { proxmox }: JobSite,
  { node, vmid, kind }: GuestRef,
  storage: string,
  rule: string,
): Promise<Set<string>> => {
  const marks = await proxmox.get<{ volid: string; mark: string }[]>(
    path`/nodes/${node}/storage/${storage}/prunebackups`,
    { vmid, type: kind, 'prune-backups': rule || undefined },
    { role: 'operate', timeout: minutes(2) },
  )
  return new Set(marks.filter(({ mark }) => mark === 'remove').map(({ volid }) => volid))
}

/** The action lasts as long as its job, so that `done` means that the backups are gone. */
const awaitEnd = async (
  { jobs }: ClusterJobs,
  job: Job | undefined,
  closing: AbortSignal,
): Promise<Outcome> => {
  const waiting = new AbortController()
  const closed = once(closing, 'abort', { signal: waiting.signal }).then(
    () => undefined,
    () => undefined,
  )
  const ended = job && (await Promise.race([jobs.ended(job.id), closed]))
  waiting.abort()
  if (!ended) return { result: 'failed', unknown: true, text: 'Jarvis was restarted' }
  if (ended.state === 'done') return { result: 'ok' }
  // The read-back says what is left.
  return { result: 'failed', text: (ended.text ?? '').replace(ended.left?.text ?? '', '').trim() }
}

const keep = z.int().min(1).max(1000).optional()

export const backupPrune = defineActionTool({
  name: 'backup_prune',
  title: 'Prune backups',
  description:
    'Deletes old backups of a guest on one storage, never its last good one. Without keep, the retention of the storage counts. Requires approval by a person.',
  topic: 'storage',
  proof: 'the storage lists none of the backups on the card',
  rules: {
    ...LEAVES_GUEST_ALONE,
    tier: { lowest: 'RED', highest: 'RED', reason: 'a deleted backup is gone for good' },
    approver: 'admin',
  },
  words: {
    action: 'Prune the backups of {label}',
    button: 'Delete',
    event: 'pruning of the backups of',
    noun: 'Pruning',
    doing: 'being pruned',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      storage: storageInput,
      node: placeInput.node.meta({ description: 'Of the storage. Default: that of the guest.' }),
      keep: z.strictObject({ last: keep, daily: keep, weekly: keep, monthly: keep }).optional(),
    }),
  key: ({ vmid }) => keyOf('backup', vmid),
  async prepare(context, { vmid, storage, node, keep: wanted = {} }, onBehalfOf) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    const { ref: original, label, guest } = await guestTarget(context, vmid)
    if (!guest.nodeOnline) throw refusal('state', 'conflict', `The node of ${label} is offline.`)
    const ref = { ...original, node: node ?? original.node }
    const given = Object.entries(wanted).filter(([, number]) => number !== undefined)
    const rule = given.map(([period, number]) => `keep-${period}=${number}`).join(',')
    const backups = await listBackups(site, ref, storage)
    const removable = await readRemovable(site, ref, storage, rule)
    const config = (await site.proxmox.storages()).find((one) => one.storage === storage)
    const retention: Retention = rule ? Object.fromEntries(given) : (config?.retention ?? {})

    // Of a long list, those in the middle wait for the next prune.
    const waiting = backups
      .filter(({ volid }) => removable.has(volid))
      .slice(MOST_DELETED, -MOST_DELETED)
    const judged = backups.filter((one) => !waiting.includes(one))
    const identity = await readIdentity(site, original)
    await site.owners.read(judged.map((one) => ({ ...one, node: ref.node })))
    const owners = new Map(judged.map((one) => [one, site.owners.of(one, identity)]))
    const own = backups.filter((one) => owners.get(one) === 'own')
    const counted = own.filter((one) => !one.protected && !isSavedState(one) && !isUnfinished(one))
    const kept = retained(counted, retention, clusterJobs.timeZone)
    const reasons = spared(own, clusterJobs.tests.of(site.id, vmid), context.clock.now())
    const going = own
      .filter((one) => removable.has(one.volid) && !kept.has(one) && !reasons.has(one.volid))
      .slice(-MOST_DELETED)
    const staying = own.filter(
      (one) => isUsableBackup(one) && (kept.has(one) || reasons.has(one.volid)),
    )
    const lineOf = (one: StorageContent): string => {
      const isSpared = removable.has(one.volid) && !kept.has(one)
      const why = NOT_OWN[owners.get(one) ?? 'own'] ?? (isSpared && reasons.get(one.volid))
      const state = isSavedState(one) ? ' (the state before a restore)' : ''
      return `${going.includes(one) ? '-' : ' '} ${harmless(one.volid, 200)}${why ? ` (stays: ${why})` : state}`
    }
    const input: PruneInput = {
      label,
      ref,
      storage,
      keep: Object.fromEntries(given),
      going: going.map(({ volid, size }) => ({ volid, size })),
      staying: staying.map(({ volid }) => volid),
    }
    const job = startsJob(context, 'backupPrune', input, onBehalfOf)
    const jobSince = (since: number): Job | undefined =>
      clusterJobs.jobs.list({
        kind: PRUNE_JOB,
        target: backupsKey(site.id, vmid),
        since,
        limit: 1,
      })[0]
    const freed = bytes(going.reduce((sum, { size = 0 }) => sum + size, 0))
    return {
      label,
      targets: [],
      fingerprint: going.map(({ volid, size }) => `${volid} ${size}`).join('|'),
      plan: {
        before: `${label} has ${count(backups.length, 'backup')} on ${storage}. Retention: ${rule || 'that of the storage'}.`,
        calls: going.map(({ volid }) => `DELETE ${harmless(volid, 200)}`),
        expected: `${count(backups.length - going.length, 'backup')} left. A backup server frees the space with its next garbage collection.`,
        undo: 'none',
        goes: `${count(going.length, 'backup')}, ${freed}`,
        stays: 'Its last good backup, and protected ones',
        listings: [{ title: `Backups on ${storage}`, isDiff: true, lines: backups.map(lineOf) }],
      },
      holds: job.holds,
      whyNot:
        going.length > 0
          ? job.whyNot
          : `Nothing to delete: the retention keeps every backup of ${label} that may go.`,
      code: going.length > 0 ? undefined : 'nothing-to-mend',
      async run(signals) {
        await job.run(signals)
        return { outcome: awaitEnd(clusterJobs, jobSince(0), signals.closing) }
      },
      resume: (since, { closing }) => awaitEnd(clusterJobs, jobSince(since), closing),
      async readBack(since) {
        // After a restart, `input` is made anew from what is left.
        const started = jobSince(since)
        if (!started) {
          const text = `There are ${count(backups.length, 'backup')} of ${label} left on ${storage}, and ${going.length} of them should go.`
          return { asExpected: going.length === 0, text }
        }
        const { isComplete, text } = await readPruned(site, started.input as PruneInput)
        const { id, state } = started
        return { asExpected: isComplete, text, data: { job: id, state, url: paths.job(id) } }
      },
    }
  },
})
