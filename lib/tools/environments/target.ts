/** What the tools for environments share: their arguments, their targets, and how they follow jobs. */
import * as z from 'zod'
import { seconds, sleep } from '../../base/clock.ts'
import type { Job, JobRequester } from '../../base/job.ts'
import { keyOf } from '../../base/keys.ts'
import { paths } from '../../base/urls.ts'
import type { Write, WriteOutcome } from '../../cluster/proxmox/types.ts'
import type { Target } from '../../safety/tiers.ts'
import type { Environment } from '../../workspaces/environments/build/store.ts'
import type { Environments } from '../../workspaces/environments/environments.ts'
import {
  type OnBehalfOf,
  type PreparedAction,
  type ReadBack,
  refusal,
  type Signals,
  type ToolContext,
} from '../define-tool.ts'

export const nameInput = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/, 'expected small letters, digits and hyphens')
  .meta({ description: 'Name of the environment, such as web.' })

export const keyOfEnvironment = (name: string): string => keyOf('environment', name)

/** Throws `conflict` if this server has no environments. */
export const environmentsOf = ({ environments }: ToolContext): Environments => {
  if (environments) return environments
  throw refusal(
    'environments',
    'conflict',
    'Environments need an SSH key.',
    'Create one at /settings/ssh.',
  )
}

/** What an action touches: its container, or nothing yet. */
export const targetsOf = ({ vmid, node }: Pick<Environment, 'vmid' | 'node'>): Target[] =>
  vmid === undefined ? [] : [{ kind: 'guest', id: String(vmid), node }]

/** `web (402 on pve2)` */
export const labelOf = ({ name, vmid, node }: Environment): string =>
  vmid === undefined ? name : `${name} (${vmid} on ${node})`

/** Changes when another container is behind the name, or its job has gone on. */
export const fingerprintOf = (environments: Environments, environment: Environment): string => {
  const job = environments.job(environment)
  return [environment.id, environment.vmid, environment.node, job?.id, job?.state].join('|')
}

/** How long an action waits for its job. Builds take minutes, and a person must be able to act meanwhile. */
const WAIT_MS = seconds(20)

type Follow = Pick<PreparedAction, 'run' | 'resume' | 'readBack'>

/** The part of an action that starts a job and tells how it goes. */
export const followJob = (
  context: ToolContext,
  name: string,
  start: () => Job | Promise<Job>,
  waitMs = WAIT_MS,
): Follow => {
  const environments = environmentsOf(context)
  const wait = async (id: number, { closing }: Signals): Promise<WriteOutcome> => {
    const job = await Promise.race([
      environments.ended(id),
      sleep(context.clock, waitMs, closing).then(
        () => undefined,
        () => undefined,
      ),
    ])
    return job && job.state !== 'running' && job.state !== 'done'
      ? { result: 'failed', text: job.text ?? job.state, isCancelled: job.state === 'cancelled' }
      : { result: 'ok' }
  }
  let started: number | undefined
  return {
    async run(signals): Promise<Write> {
      started = (await start()).id
      return { outcome: wait(started, signals) }
    },
    resume: async () => ({ result: 'ok' }),
    async readBack(since) {
      const job = environments.job({ name })
      // A job that is continued keeps the time of its first start.
      return job && (job.id === started || job.startedAt >= since)
        ? describeJob(job, name)
        : { asExpected: false, text: `No new job works on ${name}.` }
    },
  }
}

const describeJob = ({ id, title, state, text, steps }: Job, name: string): ReadBack => {
  const step = steps.find((s) => s.state === 'running')?.name
  const now = state === 'running' ? `is running${step ? ` (${step})` : ''}` : `is ${state}`
  return {
    asExpected: state === 'running' || state === 'done',
    text: `${title} ${now}${state === 'done' || !text ? '' : `: ${text}`}. See ${paths.job(id)}.`,
    job: id,
    data: { name, job: id, state, url: paths.job(id) },
  }
}

/** The job acts for the person or machine that asked. */
export const jobRequester = ({ by, askedBy }: OnBehalfOf): JobRequester => ({
  ...by,
  ...(askedBy && { askedBy }),
  scope: 'operate',
  from: '',
})
