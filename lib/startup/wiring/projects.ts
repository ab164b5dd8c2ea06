import type { OnStop } from '../../base/cleanup.ts'
import { sleep } from '../../base/clock.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import { sshOfSite } from '../../cluster/sites/site-ssh.ts'
import { createEnvironmentStore } from '../../workspaces/environments/build/store.ts'
import { createProjects } from '../../workspaces/projects/projects.ts'
import type { Needs } from './services.ts'

const scheduler = {
  kind: 'machine',
  name: 'schedule',
  scope: 'operate',
  from: '',
  via: 'job',
  asked: false,
} as const

const BACKUPS_WAIT_MS = 30_000
/** After the first readings of the simulated cluster. */
const DEMO_SCAN_MS = 3000

/** The registry of projects. */
export const openProjects = (
  connected: Needs<'config' | 'db' | 'clock' | 'ssh' | 'hasSshKey' | 'sites' | 'jobs'>,
) => {
  const { config, ssh, hasSshKey, db, clock, jobs } = connected
  const { cluster } = connected.sites.home
  const inventory = async (signal: AbortSignal) => {
    await cluster.refresh()
    await waitForBackups({ cluster, clock }, signal)
    const snapshot = cluster.snapshot()
    if (snapshot.nodes.length === 0)
      throw new AppError('unreachable', 'The cluster has not answered yet.', { next: 'Try again.' })
    return {
      snapshot,
      sshHosts: sshOfSite(ssh, undefined).hosts(),
      environments: createEnvironmentStore(db).list(),
    }
  }
  return createProjects({ db, clock, ssh, hasSshKey, jobs, settings: config.projects, inventory })
}

/** Backups are read after the first poll. A scan before that would know nothing of them. */
const waitForBackups = async (
  { cluster, clock }: Needs<'cluster' | 'clock'>,
  signal: AbortSignal,
) => {
  const isPending = () => {
    const { at, failure } = cluster.snapshot().parts.backups
    return at === undefined && !failure
  }
  const until = clock.monotonic() + BACKUPS_WAIT_MS
  while (isPending() && clock.monotonic() < until) await sleep(clock, 250, signal)
}

/** Scans every `projects.everyHours`; demo mode also fills an empty registry at its start. */
export const scheduleProjects = (
  services: Needs<'config' | 'clock' | 'log' | 'schedule' | 'hasSshKey' | 'projects'>,
  onStop: OnStop,
) => {
  const { config, schedule, projects, hasSshKey } = services
  const seconds = config.projects.everyHours * 3600
  if (!hasSshKey || seconds === 0) return
  schedule.every('projects: start a scan', { seconds }, () => projects.scan(scheduler))
  if (config.mode === 'lab' && projects.scans().length === 0) fillDemo(services, onStop)
}

const fillDemo = (
  { projects, clock, log }: Needs<'projects' | 'clock' | 'log'>,
  onStop: OnStop,
) => {
  const stopped = new AbortController()
  const fill = () =>
    projects
      .refresh({ signal: stopped.signal, log: log.debug })
      .catch((error) => log.debug('projects: the first scan failed', { reason: messageOf(error) }))
  onStop(clock.after(DEMO_SCAN_MS, fill))
  onStop(() => stopped.abort())
}
