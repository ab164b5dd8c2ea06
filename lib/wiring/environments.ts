import type { OnStop } from '../base/cleanup.ts'
import type { Db } from '../db/db.ts'
import { OWN_TAG } from '../environments/build/ownership.ts'
import { createEnvironmentStore } from '../environments/build/store.ts'
import { createEnvironments } from '../environments/environments.ts'
import { listOpenPorts } from '../environments/services/closed-ports.ts'
import type { Scene } from '../problems/types.ts'
import type { Site } from '../sites/types.ts'
import { createIdentity } from '../ssh/identity.ts'
import { leaseActions } from '../tools/environments/lease-actions.ts'
import type { Needs } from './services.ts'

type ForEnvironments = Needs<'config' | 'db' | 'clock' | 'log' | 'secrets' | 'environmentFiles'> &
  Needs<
    'machines' | 'proxmox' | 'ssh' | 'hasSshKey' | 'cluster' | 'jobs' | 'clusterJobs' | 'alerts'
  >

/** Undefined without an SSH key, with which Jarvis provisions them. */
export const openEnvironments = (connected: ForEnvironments, onStop: OnStop) => {
  const { config, machines, secrets, cluster, hasSshKey } = connected
  const { db, clock, log, jobs, proxmox, ssh } = connected
  if (!hasSshKey) return undefined
  const environments = createEnvironments({
    ...{ db, clock, log, jobs, proxmox, ssh },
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
  return environments
}

/** It reads the store, because the watch for incidents begins before the environments are opened. */
export const listOpenEnvironments = (db: Db, { cluster }: Site): Scene['openEnvironments'] =>
  createEnvironmentStore(db)
    .list()
    .flatMap(({ name, vmid, readyAt, settings }) => {
      const ports = listOpenPorts(settings)
      if (vmid === undefined || readyAt === undefined || ports.length === 0) return []
      // Without the tag, the VMID has gone to another guest.
      return cluster.guest(vmid)?.tags.includes(OWN_TAG) ? { name, vmid, ports } : []
    })

/** Checks once a minute whether a lease ends, and which services need a check. */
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
  schedule.every('environments: check services', { seconds: 60 }, () =>
    checks.provide(environments.services.checks()),
  )
}
