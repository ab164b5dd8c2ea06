/** What the pages and the panel tell of each environment. */

import { days } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { ClaudeRun } from '../../lib/workspaces/agents/types.ts'
import { hostNameOf } from '../../lib/workspaces/environments/build/services.ts'
import type { Environment } from '../../lib/workspaces/environments/build/store.ts'
import type { Environments } from '../../lib/workspaces/environments/environments.ts'
import { servicesOf } from '../../lib/workspaces/environments/services/hosted-services.ts'
import { describeLease, stateOf } from '../../lib/workspaces/environments/state.ts'
import type { EnvironmentRow } from '../../views/environments/state.ts'
import { CHART_DAYS, type EnvironmentUsage } from '../../views/environments/usage.ts'
import { environments as panel } from '../../views/panels/environments.ts'
import type { AppContext } from '../context.ts'

type Context = Pick<AppContext, 'sites' | 'clock' | 'claude' | 'environments'>

/** Runs of Claude Code whose costs are added up. */
const MOST_RUNS = 1000

/** The newest first, without those of an earlier environment of the same name. */
export const runsIn = ({ claude }: Context, { name, createdAt }: Environment): ClaudeRun[] =>
  claude.list({ environment: name, limit: MOST_RUNS }).filter((run) => run.startedAt >= createdAt)

export const rowOf = (
  app: Context,
  environments: Environments,
  environment: Environment,
): EnvironmentRow => {
  const { sites, clock } = app
  const guest = sites.home.cluster.snapshot().guests.find((one) => one.vmid === environment.vmid)
  const job = environments.job(environment)
  const runs = runsIn(app, environment)
  const state = stateOf(environment, job, guest?.condition, clock.now())
  return {
    environment,
    file: environment.settings.file,
    state,
    attention: state === 'running' ? attentionFor(environments, environment, runs) : undefined,
    uptime: state === 'running' ? guest?.uptime : undefined,
    lease: describeLease(environment, clock.now()),
    usd: runs.reduce((sum, run) => sum + run.usd, 0),
    job,
  }
}

/** By name. */
export const rowsOf = (app: Context): EnvironmentRow[] => {
  const { environments } = app
  return environments?.list().map((one) => rowOf(app, environments, one)) ?? []
}

export const usageOf = ({ environments, sites, claude, clock }: Context): EnvironmentUsage => {
  const vmids = new Set(environments?.list().map(({ vmid }) => vmid))
  const guests = sites.home.cluster.snapshot().guests.filter(({ vmid }) => vmids.has(vmid))
  const running = guests.filter(({ condition }) => condition === 'running')
  return {
    charges: claude.chargesSince(clock.now() - days(CHART_DAYS + 1)),
    memory: running.reduce((sum, { memory }) => sum + (memory?.total ?? 0), 0),
    disk: guests.reduce((sum, { disk }) => sum + (disk?.total ?? 0), 0),
  }
}

/** The model of the live list. */
export const panelOf = (app: Context & Pick<AppContext, 'config' | 'incidents'>) =>
  panel.model(app.sites.home.cluster.snapshot(), {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    events: [],
    thresholds: app.incidents.thresholds.of,
    environments: () => rowsOf(app),
  })

/** The name of the environment whose terminal was used last. */
export const lastWorkedIn = ({ terminals }: AppContext, among: Environment[]): string | undefined =>
  terminals
    ?.list()
    .sort((a, b) => (b.seenAt ?? b.openedAt) - (a.seenAt ?? a.openedAt))
    .flatMap(({ host }) => among.filter((one) => hostNameOf(one) === host))[0]?.name

const attentionFor = ({ services }: Environments, environment: Environment, runs: ClaudeRun[]) => {
  if (runs.some(({ state }) => state === 'waiting')) return 'Claude is waiting for an answer'
  const down = servicesOf(environment).find((one) => services.healthOf(one)?.isUp === false)
  return down && `running, but its service ${down.name} is down`
}

export const needsSsh = (): AppError =>
  new AppError('not-found', 'Environments need an SSH key.', {
    next: 'Create one at /settings/ssh.',
  })
