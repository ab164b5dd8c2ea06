/** Lets the scheduler of Proxmox run a job, and watches it: a copy can take hours. */
import * as z from 'zod'
import { minutes, seconds, sleep } from '../../base/clock.ts'
import { count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import type { ReplicationState } from '../../cluster/proxmox/health.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import {
  defineActionTool,
  type PreparedAction,
  type Signals,
  type ToolContext,
} from '../define-tool.ts'
import { findOnlineNode, nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { nothingToMend, requireSsh, runAll } from './node-cure.ts'

/** pvescheduler looks for due jobs once a minute, and runs them in turn. */
const START_MS = minutes(3)
const EVERY_MS = seconds(2)

export const replicationRun = defineActionTool({
  name: 'replication_run',
  title: 'Run a replication job now',
  description: 'Replicates the disks of a guest to the target node now, ahead of the schedule.',
  proof: 'the job has no failed tries',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'replaces a copy that the next run replaces anyway',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Run {label}',
    button: 'Run',
    noun: 'Replication',
    doing: 'being replicated',
    afterFailure: 'See the log of the job under Replication in Proxmox.',
  },
  input: () =>
    z.strictObject({
      node: nodeInput,
      job: z
        .string()
        .regex(/^[1-9]\d{2,8}-\d{1,5}$/, 'expected the id of a job')
        .meta({ description: 'Id of the replication job, such as 303-0.' }),
    }),
  topic: 'nodes',
  hidden: true,
  idempotent: true,
  tasks: [],
  key: ({ node, job }) => keyOf('service', node, `replication ${job}`),
  async prepare(context, { node: wanted, job: id }): Promise<PreparedAction> {
    const ssh = requireSsh(context)
    const { proxmox, snapshot, clock } = context
    const node = findOnlineNode(snapshot(), wanted, clock.now()).name
    const label = `replication ${id} on ${clean(node)}`
    const read = () => proxmox.nodes.replication(node)
    const describe = (job: ReplicationState | undefined) =>
      job
        ? `Job ${id} on ${clean(node)} has failed ${count(job.failures, 'time')}.`
        : `${clean(node)} has no replication job ${id}.`
    const job = (await read()).find((j) => j.id === id)
    const before = describe(job)
    // Over SSH, because the tokens of Jarvis lack VM.Replicate.
    const words = ['pvesr', 'schedule-now', id]
    return {
      label,
      targets: [{ kind: 'service', id: `replication ${id}`, node }],
      fingerprint: label,
      plan: {
        before,
        calls: [`ssh ${clean(node)} ${words.join(' ')}`],
        expected: 'The copy on the other node is up to date.',
        undo: 'none; the copy is replaced by the next run anyway',
        stays: 'The guest keeps running',
      },
      ...(job?.failures === 0
        ? nothingToMend(before)
        : { whyNot: job ? whyNotNow(context, job) : before }),
      run: async (signals) => ({
        outcome: runAll(ssh, ssh.host(node).name, [{ words }], signals).then((asked) =>
          asked.result === 'ok' ? watch(context, read, id, signals) : asked,
        ),
      }),
      resume: (_since, signals) => watch(context, read, id, signals),
      readBack: (_since, retry) =>
        readUntilExpected({ clock, label, retry }, async () => {
          const now = (await read()).find((j) => j.id === id)
          return { asExpected: now?.failures === 0, text: describe(now) }
        }),
    }
  },
})

const whyNotNow = ({ snapshot }: ToolContext, job: ReplicationState): string | undefined => {
  if (job.isDisabled) return `Job ${job.id} is disabled.`
  if (job.isRunning) return `Job ${job.id} is running now.`
  // The scheduler skips a failed job while its target is offline (PVE/ReplicationState.pm).
  const isOnline = snapshot().nodes.some((n) => n.name === job.target && n.reach === 'online')
  return isOnline ? undefined : `${clean(job.target)}, the target of job ${job.id}, is offline.`
}

/** Waits for the end of the run that `schedule-now` has made due. Never rejects. */
const watch = async (
  { clock }: ToolContext,
  read: () => Promise<ReplicationState[]>,
  id: string,
  { stopped, closing }: Signals,
): Promise<WriteOutcome> => {
  const signal = AbortSignal.any([stopped, closing])
  for (let until = clock.monotonic() + START_MS; clock.monotonic() < until && !signal.aborted; ) {
    const jobs = await read().catch(() => [])
    const job = jobs.find((j) => j.id === id)
    if (job && !job.isRunning && job.lastTry > 0)
      return job.failures === 0 ? { result: 'ok' } : { result: 'failed', text: 'It failed again' }
    if (jobs.some((j) => j.isRunning)) until = clock.monotonic() + START_MS
    await sleep(clock, EVERY_MS, signal).catch(() => undefined)
  }
  const text = signal.aborted
    ? 'The job is no longer followed, but goes on'
    : 'The job was not seen running. Check the service pvescheduler'
  return { result: 'failed', unknown: true, text }
}
