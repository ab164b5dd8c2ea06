/** An environment as one line: what it does, where it is, how long it stays. */
import { stepTitle } from '../../lib/base/display-names.ts'
import { duration } from '../../lib/base/format.ts'
import type { Job } from '../../lib/base/job.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Environment } from '../../lib/workspaces/environments/build/store.ts'
import {
  type EnvironmentState,
  nameState,
  type StateName,
} from '../../lib/workspaces/environments/state.ts'
import type { StateSign } from '../components/icons.ts'
import { iso, isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'

export type EnvironmentRow = {
  environment: Environment
  /** Undefined if it was adopted. */
  file: string | undefined
  state: EnvironmentState
  /** Why a person should look at it although it runs. */
  attention: string | undefined
  /** Seconds; undefined unless it runs. */
  uptime: number | undefined
  /** `is stopped in 3 h` */
  lease: string | undefined
  /** US dollars that Claude Code has spent in it. */
  usd: number
  /** Its newest job. */
  job: Job | undefined
}

const signs: Record<StateName, [StateSign, string]> = {
  building: ['working', 'building'],
  starting: ['working', 'starting'],
  stopping: ['working', 'stopping'],
  resetting: ['working', 'resetting'],
  deleting: ['working', 'deleting'],
  running: ['well', 'running'],
  stopped: ['off', 'stopped'],
  template: ['off', 'template for fast builds'],
  failed: ['failed', 'build or start failed'],
  cancelled: ['off', 'build or start cancelled'],
  gone: ['failed', 'container missing'],
  unknown: ['unknown', 'unknown: node is not responding'],
}
export const environmentSign = (row: EnvironmentRow): [StateSign, string] => signs[nameState(row)]

/** `running for 3 h`, `building: Start the container` */
export const describeState = (row: EnvironmentRow): string => {
  const { uptime, job } = row
  const [, words] = environmentSign(row)
  const step = job?.state === 'running' && job.steps.find((s) => s.state === 'running')
  if (step) return `${words}: ${shown(stepTitle(step))}`
  return uptime === undefined ? words : `${words} for ${duration(uptime)}`
}

/** `402 on pve2, 192.168.1.81` */
export const describePlace = ({ vmid, node, address }: Environment): string =>
  vmid === undefined
    ? 'no container'
    : [`${vmid} on ${shown(node)}`, address].filter(Boolean).join(', ')

export const environmentJson = ({
  environment,
  file,
  state,
  attention,
  uptime,
  lease,
  usd,
  job,
}: EnvironmentRow) => {
  const { name, settings, vmid, node, address, createdAt, createdBy, endsAt } = environment
  return {
    name,
    file: file ?? null,
    state,
    attention: attention ?? null,
    description: shown(settings.description, ''),
    vmid: vmid ?? null,
    node: node ?? null,
    address: address ?? null,
    uptime_s: uptime ?? null,
    lease: lease ?? null,
    usd,
    ends: isoOr(endsAt),
    created: iso(createdAt),
    created_by: shown(createdBy),
    job: job ? paths.job(job.id) : null,
    url: paths.environment(name),
  }
}
