/** What an environment does now, from its last job and the state of its container. */

import { duration } from '../../base/format.ts'
import type { Job } from '../../base/job.ts'
import { LOG_IN } from './build/steps.ts'
import type { Environment } from './build/store.ts'

/** `gone`: its container no longer exists. `unknown`: its node does not answer. */
export type EnvironmentState =
  | 'building'
  | 'failed'
  | 'starting'
  | 'stopping'
  | 'resetting'
  | 'deleting'
  | 'running'
  | 'stopped'
  | 'template'
  | 'gone'
  | 'unknown'

const WORKING: Record<string, EnvironmentState> = {
  'environment-build': 'building',
  'environment-prepare': 'building',
  'environment-apply': 'building',
  'environment-close-ports': 'running',
  'environment-start': 'starting',
  'environment-stop': 'stopping',
  'environment-reset': 'resetting',
  'environment-destroy': 'deleting',
}

/** The list of the cluster lags up to 10 s behind, and is polled. */
const LAG_MS = 20_000

/** `condition`: of its container in the cluster snapshot; undefined if it is not there. */
export const stateOf = (
  { readyAt, isTemplate }: Pick<Environment, 'readyAt' | 'isTemplate'>,
  job: Job | undefined,
  condition: string | undefined,
  now: number,
): EnvironmentState => {
  if (job?.state === 'running') return WORKING[job.kind] ?? 'unknown'
  if (readyAt === undefined) return 'failed'
  const login = job?.steps.find((step) => step.name === LOG_IN)?.state
  const isJustDone = job?.state === 'done' && now - (job.endedAt ?? 0) < LAG_MS
  if (isTemplate && (isJustDone || condition !== undefined)) return 'template'
  if (isJustDone && login && condition === undefined) return 'starting'
  if (condition === 'running' && login === 'failed') return 'failed'
  if (condition === undefined) return 'gone'
  return condition === 'running' || condition === 'stopped' ? condition : 'unknown'
}

export type StateName = EnvironmentState | 'cancelled'

/** What people read. Scripts get `failed` for a cancelled build too, because it needs the same next step. */
export const nameState = ({
  state,
  job,
}: {
  state: EnvironmentState
  job: Job | undefined
}): StateName => (state === 'failed' && job?.state === 'cancelled' ? 'cancelled' : state)

/** `is deleted in 3 h`; undefined without a lease. */
export const describeLease = (
  { endsAt, deletesAtEnd }: Pick<Environment, 'endsAt' | 'deletesAtEnd'>,
  now: number,
): string | undefined => {
  if (endsAt === undefined) return undefined
  const what = deletesAtEnd ? 'deleted' : 'stopped'
  if (endsAt > now) return `is ${what} in ${duration((endsAt - now) / 1000)}`
  return deletesAtEnd ? 'is deleted once nobody uses it' : 'has reached the end of its lease'
}
