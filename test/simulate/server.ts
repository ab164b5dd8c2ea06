/** Starts the whole of Jarvis over the cluster of a history, and kills it. */
import { join } from 'node:path'
import { connectCluster, createServices, openStorage, serve } from '../../jarvis.ts'
import type { Clock } from '../../lib/base/clock.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import type { Log } from '../../lib/base/log.ts'
import type { Check, CheckResult } from '../../lib/cluster/checks/types.ts'
import type { OwnContainer } from '../../lib/cluster/own-container.ts'
import { type Probes, scheduledProbes } from '../support/probes.ts'
import type { Cluster } from './cluster.ts'
import { interceptDatabase } from './database.ts'
import { API_PORT, type Process, type Traffic } from './traffic.ts'

export const ROOT = join(import.meta.dirname, '..', '..')

/** What outlasts a process: its folder, its disk and the setting of its clock. */
export type Machine = {
  data: string
  isFull: boolean
  clockOffMs: number
  hasRestoreToken: boolean
  hasSshKey: boolean
  /** `safety.roles` of its configuration, which protect guests. */
  roles: Record<string, string[]>
  probes: Probes
  ownContainer?: OwnContainer
  runCheck(check: Check): CheckResult
}

const base = loadConfig({ root: ROOT, env: { JARVIS_LAB: '1' } })

const configOf = ({ data }: Machine) => ({
  ...base,
  mode: 'real',
  data,
  timeZone: 'UTC',
  server: { ...base.server, host: '127.0.0.1', port: 0 },
  // Polls are most of the work of a history.
  poll: { ...base.poll, seconds: 30, fastSeconds: 10, storageSeconds: 120, insideMinutes: 5 },
  // It would run in a thread, outside of the scenario clock.
  backups: { ...base.backups, count: 0, folder: join(data, 'backups') },
  report: { ...base.report, at: 'off' },
})

const machinesOf = ({ world, tokens, certificates }: Cluster, machine: Machine) => ({
  cluster: {
    nodes: world.nodes.map(({ name, ip, mac }) => ({
      name,
      mac,
      aliases: [],
      address: `${ip}:${API_PORT}`,
    })),
    ca: certificates.ca,
    tokens: [
      ...['audit', 'operate', 'manage', 'destroy'].map((role) => ({
        ...tokens[role],
        roles: [role],
      })),
      ...(machine.hasRestoreToken ? [{ ...tokens.root, roles: ['restore'] }] : []),
    ],
  },
  ssh: {
    hosts: world.nodes.map(({ name, ip }) => ({
      name,
      aliases: [],
      address: ip,
      port: 22,
      user: 'root',
    })),
    identity: machine.hasSshKey ? { keyFile: 'unused' } : {},
  },
  hostKeys: world.nodes.map(({ name }) => ({ name, fingerprint: `SHA256:${'A'.repeat(43)}` })),
  containerHosts: [],
  probes: scheduledProbes(machine.probes),
  marks: { roles: machine.roles },
  wol: { reaches: () => true, wake: async () => ({ to: 'nobody', port: 9 }) },
  networkCards: () => ({}),
  ownContainer: machine.ownContainer,
  neighbours: () => '',
  simulateCheck: (check) => machine.runCheck(check),
})

type Options = { cluster: Cluster; network: Traffic; machine: Machine; clock: Clock; log: Log }

export type Server = ReturnType<typeof createServer>

export const createServer = ({ cluster, network, machine, clock, log }: Options) => {
  const cleanups: (() => unknown)[] = []
  const onStop = (cleanup: () => unknown) => void cleanups.push(cleanup)
  const timers = new Set<() => void>()
  const bornAt = clock.monotonic()
  const process: Process = {
    isAlive: true,
    clock: {
      now: () => clock.now() + machine.clockOffMs,
      monotonic: () => clock.monotonic() - bornAt,
      after(ms, work) {
        if (!process.isAlive) return () => {}
        const stop = clock.after(ms, () => {
          timers.delete(stop)
          work()
        })
        timers.add(stop)
        return () => {
          timers.delete(stop)
          stop()
        }
      },
    },
  }

  return {
    process,
    /** `prepare` gets the services before any of them works. */
    async start(prepare: (services) => void) {
      const options = { config: configOf(machine), log, version: '0.0.0', clock: process.clock }
      const storage = await openStorage(options, onStop)
      interceptDatabase(storage.db, {
        isAlive: () => process.isAlive,
        isFull: () => machine.isFull,
      })
      const connected = connectCluster(storage, machinesOf(cluster, machine), onStop)
      connected.ssh.exec = network.execOf(process)
      const services = createServices(connected, onStop)
      prepare(services)
      await serve(services, {}, onStop)
      // Nobody looks at graphs here.
      services.cluster.history.stop()
      return services
    },
    /** From this call on, nothing of the process reaches its database, the cluster or a timer. */
    kill() {
      process.isAlive = false
      for (const stop of timers) stop()
    },
    /** Frees the files, sockets and locks of a killed process, as the kernel would. */
    bury() {
      for (const cleanup of cleanups.splice(0).reverse())
        void (async () => cleanup())().catch(() => undefined)
    },
  }
}
