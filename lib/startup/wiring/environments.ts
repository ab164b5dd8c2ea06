import type { OnStop } from '../../base/cleanup.ts'
import type { Db } from '../../base/db/db.ts'
import { paths } from '../../base/urls.ts'
import type { Site } from '../../cluster/sites/types.ts'
import { createIdentity } from '../../cluster/ssh/identity.ts'
import type { Scene } from '../../incidents/problems/types.ts'
import { createJobStore } from '../../jobs/store.ts'
import { closingActions } from '../../tools/environments/close-ports.ts'
import { leaseActions } from '../../tools/environments/lease-actions.ts'
import type { ApplyInput } from '../../workspaces/environments/build/apply-steps.ts'
import { OWN_TAG } from '../../workspaces/environments/build/ownership.ts'
import { createEnvironmentStore } from '../../workspaces/environments/build/store.ts'
import { createEnvironments } from '../../workspaces/environments/environments.ts'
import { targetOf } from '../../workspaces/environments/job-kinds.ts'
import {
  findPortsToClose,
  listOpenPorts,
} from '../../workspaces/environments/services/closed-ports.ts'
import {
  CLOSING_JOB,
  describeClosing,
  isRepeatedClosing,
  listFailedTries,
} from '../../workspaces/environments/services/closing.ts'
import type { Needs } from './services.ts'

type ForEnvironments = Needs<
  'config' | 'db' | 'clock' | 'log' | 'bus' | 'secrets' | 'environmentFiles'
> &
  Needs<
    'machines' | 'proxmox' | 'ssh' | 'hasSshKey' | 'cluster' | 'jobs' | 'clusterJobs' | 'alerts'
  >

/** Undefined without an SSH key, with which Jarvis provisions them. */
export const openEnvironments = (connected: ForEnvironments, onStop: OnStop) => {
  const { config, machines, secrets, cluster, hasSshKey } = connected
  const { db, clock, log, jobs, proxmox, ssh } = connected
  if (!hasSshKey) return undefined
  const environments = createEnvironments({
    db,
    clock,
    log,
    jobs,
    proxmox,
    ssh,
    backups: connected.clusterJobs,
    files: connected.environmentFiles,
    identity: createIdentity(machines.ssh.identity),
    readSecret: (name, usedBy) => secrets.read(name, { usedBy }),
    // Alerts get their address when the server starts, which is before any job runs.
    ownAddress: () => connected.alerts.link('')!,
    hasHttpsUrl: config.server.url?.startsWith('https:') === true,
    reportStatus: cluster.reportStatus,
    conditionOf: (vmid) => cluster.guest(vmid)?.condition,
    sshPort: machines.containerPort,
  })
  onStop(() => environments.close())
  onStop(
    connected.bus.on('job.ended', ({ kind, target, state }) => {
      if (kind !== CLOSING_JOB || state !== 'done') return
      const closings = jobs.latestOn(kind, target)
      if (isRepeatedClosing(closings)) return
      const input = closings[0]!.input as ApplyInput
      // Nothing proves that these ports were open, and the warning says what is known.
      if (createEnvironmentStore(db).find(input.id)?.whyPortsUnread !== undefined) return
      const url = connected.alerts.link(paths.environment(input.settings.name))
      connected.alerts.tell({ ...describeClosing(input), url })
    }),
  )
  return environments
}

/** It reads the store, because the watch for incidents begins before the environments are opened. */
export const listOpenEnvironments = (db: Db, { cluster }: Site): Scene['openEnvironments'] =>
  createEnvironmentStore(db)
    .list()
    .flatMap((environment) => {
      const { name, vmid, readyAt, settings, whyPortsUnread: whyUnread } = environment
      const ports =
        whyUnread === undefined
          ? listOpenPorts(settings)
          : Object.keys(findPortsToClose(settings.services) ?? {})
      if (vmid === undefined || readyAt === undefined || ports.length === 0) return []
      // Without the tag, the VMID has gone to another guest.
      if (!cluster.guest(vmid)?.tags.includes(OWN_TAG)) return []
      const jobs = createJobStore(db).list({ kind: CLOSING_JOB, target: targetOf(name) })
      const tries = listFailedTries(environment, jobs)
      const failure = tries[0] && { text: tries[0].text ?? '' }
      return { name, vmid, ports, failure, whyUnread }
    })

/** Checks once a minute whether a lease ends, which ports are open, and which services need a check. */
export const scheduleEnvironments = ({
  schedule,
  environments,
  tools,
  alerts,
  checks,
}: Needs<'schedule' | 'environments' | 'tools' | 'alerts' | 'checks'>) => {
  if (!environments) return
  const actions = { ...leaseActions(tools), tell: alerts.tell, link: alerts.link }
  schedule.every('environments: end leases', { seconds: 60 }, () =>
    environments.leases.check(actions),
  )
  schedule.every('environments: close ports', { seconds: 60 }, () =>
    environments.closing.check({
      ...closingActions(tools),
      tell: (message, name) =>
        alerts.tell({ ...message, url: alerts.link(paths.environment(name)) }),
    }),
  )
  schedule.every('environments: check services', { seconds: 60 }, () =>
    checks.provide(environments.services.checks()),
  )
}
