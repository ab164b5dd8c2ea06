/** Starts jobs and verifications on a backup server, and follows their tasks. */

import * as z from 'zod'
import { seconds, sleep } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { count, someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { groupName, jobKinds, jobName, lastRunText, totalsOf } from '../../cluster/backups/words.ts'
import { SET_UP } from '../../cluster/pbs/client.ts'
import { previewPrune } from '../../cluster/pbs/jobs.ts'
import { roleToRun } from '../../cluster/pbs/rights.ts'
import type { BackupServer } from '../../cluster/pbs/servers.ts'
import { followTask } from '../../cluster/pbs/tasks.ts'
import type { BackupGroup, PbsJob, PbsReading } from '../../cluster/pbs/types.ts'
import { path } from '../../cluster/proxmox/path.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import { ALL_BACKUPS } from '../../jobs/steps/holds.ts'
import {
  defineActionTool,
  type PreparedAction,
  refusal,
  type Signals,
  type ToolContext,
} from '../define-tool.ts'
import { OPERATOR_CHANGE } from '../presets.ts'

/** One task each, so the newest come first. */
const MOST_VERIFIED = 50

const nameInput = z.string().regex(/^\w[\w.-]{0,63}$/, 'expected a name')

const RULES = {
  taint: 'if suspicious',
  ...OPERATOR_CHANGE,
  exemptions: ['quorum', 'protection'],
} as const

const AFTER_FAILURE =
  'Its log is in the web interface of the backup server, under Administration, Tasks.'

const serverIn = ({ backupServers }: ToolContext, name: string): BackupServer => {
  if (backupServers) return backupServers.find(name)
  throw refusal('target', 'not-found', 'No backup server is connected.', SET_UP)
}

const readNow = async (server: BackupServer): Promise<PbsReading> => {
  const { name, condition, failure, reading } = await server.refresh()
  if (condition === 'online') return reading!
  throw condition === 'asleep'
    ? refusal('target', 'unreachable', `${name} is asleep.`, 'Wake it, and try again.')
    : refusal('target', 'unreachable', failure?.text ?? `${name} was not read.`, failure?.next)
}

const whyNotAllowed = (
  { permissions }: PbsReading,
  what: Parameters<typeof roleToRun>[1],
): string | undefined => {
  const role = roleToRun(permissions, what)
  return role && `The token of Jarvis may not do this. Allow it: ${SET_UP} --roles ${role}`
}

/** How the volume of its newest backup ends in Proxmox VE (pve-storage, PBSPlugin.pm, `print_volid`). */
const newestVolume = ({ type, id, snapshots }: BackupGroup): string =>
  `:backup/${type}/${id}/${new Date(snapshots?.newest?.at ?? 0).toISOString().slice(0, 19)}Z`

/** Undefined until the groups are listed. */
const reachedBy = (job: PbsJob, { datastores }: PbsReading): BackupGroup[] | undefined => {
  const levelsOf = (namespace: string): string[] => namespace.split('/').filter(Boolean)
  const own = levelsOf(job.namespace)
  return datastores
    .find(({ name }) => name === job.store)
    ?.contents?.groups.filter(({ namespace }) => {
      const levels = levelsOf(namespace)
      const isInside = own.every((level, n) => level === levels[n])
      return isInside && levels.length - own.length <= (job.depth ?? levels.length)
    })
}

type Loss = { name: string; times: number[] }

const listLosses = async (
  { pbs }: BackupServer,
  job: PbsJob,
  reading: PbsReading,
): Promise<Loss[]> => {
  const losses: Loss[] = []
  for (const group of reachedBy(job, reading) ?? []) {
    const times = await previewPrune(pbs, job, group)
    if (times.length > 0) losses.push({ name: groupName(group), times })
  }
  return losses
}

const describeLosses = (losses: Loss[], scope: string, { about }: PbsJob): string => {
  const total = losses.reduce((sum, { times }) => sum + times.length, 0)
  const groups = losses.map(({ name, times }) => `${times.length} of ${name}`)
  return total === 0
    ? `No backup, because the job keeps all that ${scope} holds (${about})`
    : `${count(total, 'backup')} in ${scope}: ${someOf(groups, 20)} (${about})`
}

/** Pruning keeps the newest backup even if it is corrupt, and so may delete the last good one. */
const whyNotPruned = (
  reading: PbsReading,
  job: PbsJob,
  failedTests: readonly string[],
): string | undefined => {
  if (job.kind !== 'prune') return undefined
  const reached = reachedBy(job, reading)
  if (!reached?.every(({ snapshots }) => snapshots))
    return `The backups in ${job.store} have not been listed yet.`
  const corrupt = reached.find(({ snapshots }) => snapshots?.newest?.verification === 'failed')
  const bad =
    corrupt ??
    reached.find((group) => failedTests.some((volid) => volid.endsWith(newestVolume(group))))
  return (
    bad &&
    `The newest backup of ${groupName(bad)} has failed ${corrupt ? 'verification' : 'its restore test'}, so this job could delete its last good one. Back it up first.`
  )
}

export const backupServerRun = defineActionTool({
  name: 'backup_server_run',
  title: 'Run a job of a backup server',
  description: 'Runs a job of a Proxmox Backup Server now. For gc, id is the datastore.',
  topic: 'jarvis',
  proof: 'the job has ended without an error',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      reason: 'runs a job that deletes no backup',
      when: 'a prune job, or a sync job that removes vanished backups',
    },
    ...RULES,
  },
  words: {
    action: 'Run the {label}',
    button: 'Run',
    noun: 'Run',
    doing: 'being run',
    afterFailure: AFTER_FAILURE,
  },
  tasks: [],
  input: () => z.strictObject({ server: nameInput, kind: z.enum(jobKinds), id: nameInput }),
  key: ({ server, kind, id }) => keyOf('backup-server', server.toLowerCase(), kind, id),
  async prepare(context, { server: name, kind, id }): Promise<PreparedAction> {
    const { clock } = context
    const server = serverIn(context, name)
    const label = `${jobName({ kind, id })} on ${name}`
    const jobIn = ({ jobs }: PbsReading): PbsJob => {
      const found = jobs.find((job) => job.kind === kind && job.id === id)
      if (found) return found
      const next = `It has: ${jobs.map(jobName).join(', ') || 'none'}.`
      throw refusal('target', 'not-found', `${name} shows no ${jobName({ kind, id })}.`, next)
    }
    const reading = await readNow(server)
    const job = jobIn(reading)
    const call = kind === 'gc' ? path`/admin/datastore/${id}/gc` : path`/admin/${kind}/${id}/run`
    const scope = `${job.store}${job.namespace && `/${job.namespace}`}`
    const whyNot = job.isRunning
      ? `The ${label} is running already.`
      : (whyNotAllowed(reading, job) ??
        whyNotPruned(reading, job, context.clusterJobs?.tests.failedBackups() ?? []))
    // The server has no dry run for a sync job.
    const losses = kind === 'prune' && !whyNot ? await listLosses(server, job, reading) : undefined
    const goes = losses
      ? describeLosses(losses, scope, job)
      : `Backups in ${scope} are deleted, as the job decides (${job.about})`
    return {
      label,
      targets: [],
      fingerprint: [scope, job.about, job.deletes, JSON.stringify(losses)].join(),
      plan: {
        before: `Last run: ${job.last?.result ?? 'none'}.`,
        calls: [`POST ${call}`],
        expected: 'Its task ends with OK.',
        undo: job.deletes ? 'none: deleted backups are gone' : 'not needed',
        ...(job.deletes && { goes, stays: 'What the job keeps', needsAdmin: true }),
      },
      holds: job.deletes ? { changes: [ALL_BACKUPS], needs: [] } : undefined,
      minimum: job.deletes ? { tier: 'RED', reason: 'it deletes backups' } : undefined,
      whyNot,
      async run(signals) {
        const upid = String(await server.pbs.call('POST', call))
        void server.refresh()
        return { outcome: followTask(server.pbs, upid, clock, signals) }
      },
      async resume(_, { closing }) {
        try {
          while (jobIn(await readNow(server)).isRunning) await sleep(clock, seconds(30), closing)
          return { result: 'ok' }
        } catch (error) {
          return { result: 'failed', unknown: true, text: messageOf(error) }
        }
      },
      async readBack(since) {
        try {
          const now = jobIn(await readNow(server))
          // The clock of the server may differ, so a changed result counts too.
          const isNew = now.last && (now.last.at !== job.last?.at || now.last.at >= since - 1000)
          return {
            asExpected: Boolean(isNew) && !now.isRunning && now.last?.result !== 'failed',
            // The outcome of the task has told its error.
            text:
              isNew && now.last?.result === 'failed'
                ? `The ${label} has failed.`
                : `The ${label}: ${lastRunText(now, clock.now())}.`,
          }
        } catch (error) {
          return { asExpected: false, text: messageOf(error) }
        }
      },
    }
  },
})

export const backupServerVerify = defineActionTool({
  name: 'backup_server_verify',
  title: 'Verify failed backups again',
  description: 'Verifies the backups of a datastore again that have failed verification.',
  topic: 'jarvis',
  idempotent: true,
  proof: 'no backup of the datastore is marked as failed',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'reads backups and marks them' },
    ...RULES,
  },
  words: {
    action: 'Verify {label} again',
    button: 'Verify',
    noun: 'Verification',
    doing: 'being verified',
    afterFailure: AFTER_FAILURE,
  },
  tasks: [],
  input: () => z.strictObject({ server: nameInput, datastore: nameInput }),
  key: ({ server, datastore }) => keyOf('backup-server', server.toLowerCase(), datastore),
  async prepare(context, { server: name, datastore: store }): Promise<PreparedAction> {
    const server = serverIn(context, name)
    const groupsIn = ({ datastores }: PbsReading) => {
      const found = datastores.find((one) => one.name === store && one.condition === 'available')
      if (found?.contents) return found.contents.groups
      throw refusal('target', 'not-found', `${name} shows no available datastore ${store}.`)
    }
    const reading = await readNow(server)
    const failed = groupsIn(reading)
      .flatMap((group) => group.snapshots?.failed.map((at) => ({ ...group, at })) ?? [])
      .sort((a, b) => b.at - a.at)
      .slice(0, MOST_VERIFIED)
    const call = path`/admin/datastore/${store}/verify`
    const verifyAll = async (signals: Signals): Promise<WriteOutcome> => {
      let result: WriteOutcome = { result: 'ok' }
      for (const { namespace, type, id, at } of failed) {
        if (signals.stopped.aborted) return { result: 'failed', text: 'stopped' }
        const snapshot = { 'backup-type': type, 'backup-id': id, 'backup-time': at / 1000 }
        const params = { ...snapshot, ns: namespace || undefined, 'ignore-verified': false }
        const upid = String(await server.pbs.call('POST', call, params))
        const outcome = await followTask(server.pbs, upid, context.clock, signals)
        if (outcome.result === 'failed' && outcome.unknown) return outcome
        if (outcome.result === 'failed') result = outcome
      }
      return result
    }
    return {
      label: `the failed backups in ${store} on ${name}`,
      targets: [],
      fingerprint: [store, ...failed.map((one) => `${groupName(one)}/${one.at}`)].join(),
      plan: {
        before: `${count(failed.length, 'backup')} failed verification.`,
        calls: failed.map((one) => `POST ${call}: ${groupName(one)}/${one.at / 1000}`),
        expected: 'They pass, if their chunks have been replaced.',
        undo: 'not needed',
      },
      whyNot: failed[0]
        ? whyNotAllowed(reading, { kind: 'verify', store, namespace: failed[0].namespace })
        : `No backup in ${store} has failed verification.`,
      code: failed[0] ? undefined : 'nothing-to-mend',
      run: async (signals) => ({
        outcome: verifyAll(signals).catch((error) => ({
          result: 'failed',
          text: messageOf(error),
        })),
      }),
      async readBack() {
        try {
          const { failed: left } = totalsOf(groupsIn(await readNow(server)))
          return { asExpected: left === 0, text: `Failed backups in ${store}: ${left}.` }
        } catch (error) {
          return { asExpected: false, text: messageOf(error) }
        }
      },
    }
  },
})
