/** Starts the job that deletes the old backups of a guest. */
import { once } from 'node:events'
import * as z from 'zod'
import { bytes, count, dayName } from '../../base/format.ts'
import type { Job } from '../../base/job.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { paths } from '../../base/urls.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import { PRUNE_JOB, type PruneInput, readPruned } from '../../jobs/backups/prune-job.ts'
import { MOST_DELETED, planPrune } from '../../jobs/backups/prune-plan.ts'
import { backupsKey } from '../../jobs/steps/holds.ts'
import type { ClusterJobs } from '../cluster-jobs.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { storageInput } from '../guests/backup.ts'
import { guestTarget, requireOperateRole, vmidInput } from '../guests/target.ts'
import { ADMIN_CHANGE } from '../presets.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import { placeInput } from './find-backups.ts'

/** The action lasts as long as its job, so that `done` means that the backups are gone. */
const awaitEnd = async (
  { jobs }: ClusterJobs,
  job: Job | undefined,
  closing: AbortSignal,
): Promise<WriteOutcome> => {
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
    'Deletes old backups of a guest on one storage, never its last good one. Without keep, the retention of the storage counts. Needs approval.',
  topic: 'storage',
  proof: 'the storage lists none of the confirmed backups',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'a deleted backup is gone for good' },
    taint: 'if suspicious',
    ...ADMIN_CHANGE,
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
    const request = { original, label, storage, node: node ?? original.node, wanted }
    const { input, rule, backups, lines, later } = await planPrune(clusterJobs, site, request)
    const { going } = input
    const job = startsJob(context, 'backupPrune', input, onBehalfOf)
    const jobSince = (since: number): Job | undefined =>
      clusterJobs.jobs.list({
        kind: PRUNE_JOB,
        target: backupsKey(site.id, vmid),
        since,
        limit: 1,
      })[0]
    const { ctime } = backups.find(({ volid }) => volid === going[0]?.volid) ?? {}
    const until = ctime ? `, none newer than ${dayName(ctime * 1000, clusterJobs.timeZone)}` : ''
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
        goes: `It loses ${count(going.length, 'backup')} for good (${freed})${until}`,
        namesBackups: true,
        stays: 'Its last good backup, and protected ones',
        warnings:
          later > 0
            ? [
                `Jarvis deletes at most ${MOST_DELETED} backups at once, so up to ${later} more wait for the next prune.`,
              ]
            : [],
        listings: [{ title: `Backups on ${storage}`, isDiff: true, isDetail: true, lines }],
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
