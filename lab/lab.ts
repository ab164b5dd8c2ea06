/**
 * A simulated Proxmox VE cluster with real HTTPS servers on loopback. `startLab` opens one port
 * on one address per node; `stop` closes everything. docs/development/lab.md lists the differences to Proxmox.
 */
import { setMaxListeners } from 'node:events'
import { type Clock, systemClock } from '../lib/base/clock.ts'
import { type Log, silentLog } from '../lib/base/log.ts'
import { createCluster } from './cluster.ts'
import { type Containers, createContainers } from './containers/containers.ts'
import { playedContainers } from './containers/played.ts'
import { realContainers } from './containers/real.ts'
import type { LabScenarios } from './faults/switches.ts'
import { loopback, type Network } from './network.ts'
import type { Access } from './proxmox/access.ts'
import type { CertificateFault } from './proxmox/certificates.ts'
import type { Tasks } from './proxmox/tasks.ts'
import type { LabTokens } from './proxmox/tokens.ts'
import { type LabSsh, openSsh } from './ssh/server.ts'
import type { QuorumOptions } from './world/membership.ts'
import type { World, WorldOptions } from './world/world.ts'

export type LabOptions = {
  clock?: Clock
  random?: () => number
  /** 1 = a single node without a cluster. */
  nodes?: number
  guests?: number
  /** Of Proxmox VE. Default: 9.3. */
  release?: WorldOptions['release']
  /** The port on every node; 0 = any free one. */
  port?: number
  log?: Log
  /** One loopback address for all nodes, each with its own port. */
  host?: string
  certificate?: CertificateFault
  /** Multiplies the duration of tasks and reboots; 0.05 makes tests fast. */
  pace?: number
  /** Also start SSH servers. */
  ssh?: boolean
  /** Unlike Proxmox, keeps a connection open after each good answer, which saves TLS handshakes. */
  keepsConnections?: boolean
  network?: Network
  quorum?: QuorumOptions
  /** Other nodes, guests and storages than the default ones. */
  cast?: WorldOptions['cast']
  /**
   * Containers that are created really boot, from a Debian system that is kept in `cache`. Needs root.
   * By default only an SSH server answers for them, and that only with `ssh`.
   */
  realContainers?: { cache: string } | undefined
  /** Puts the caller's own machines behind the containers. */
  ownContainers?: (world: World) => Containers
}
export type LabNode = { name: string; address: string; mac: string; aliases: string[] }
export type Lab = {
  nodes: LabNode[]
  /** The cluster's CA as PEM. */
  ca: string
  /** SHA-256 of each node's certificate, by node name. */
  fingerprints: Record<string, string>
  tokens: LabTokens
  controlUrl: string
  scenarios: LabScenarios
  world: World
  /** Permissions, which tests can extend. */
  access: Pick<Access, 'grant'>
  /** Tasks with their logs, which tests can change. */
  tasks: Pick<Tasks, 'on' | 'find' | 'kill' | 'start'>
  /** Receives a magic packet for this MAC address; returns whether a node wakes up. */
  wake: (mac: string) => boolean
  /** Hosts and the private key for them; undefined without `ssh`. */
  ssh: Pick<LabSsh, 'hosts' | 'key' | 'replaceHostKey'> | undefined
  /** The SSH port of containers that were created in the lab; undefined without `ssh`. */
  containerPort: number | undefined
  stop: () => Promise<void>
}

/** Throws an AppError if the addresses cannot be used. */
export const startLab = async ({
  clock = systemClock,
  random = Math.random,
  nodes = 4,
  guests = 5,
  release,
  port = 0,
  log = silentLog,
  host,
  certificate,
  pace = 1,
  ssh = false,
  keepsConnections = false,
  network: { createCertificates, openNodes, openControl, openSshServer } = loopback,
  quorum = {},
  cast,
  realContainers: real,
  ownContainers,
}: LabOptions = {}): Promise<Lab> => {
  const ending = new AbortController()
  // Each task and each delayed answer listens.
  setMaxListeners(0, ending.signal)
  let containers: Containers | undefined
  const cluster = createCluster({
    clock,
    random,
    nodes,
    guests,
    release,
    pace,
    quorum,
    cast,
    log,
    keepsConnections,
    signal: ending.signal,
    certificatesOf: (world) => createCertificates(world.nodes, clock.now(), certificate),
    disks: () => containers,
  })
  const { world, switches, access, tokens, tasks, power, certificates, consoles } = cluster
  const listeners = await openNodes({
    world,
    certificates,
    api: cluster,
    upgrade: consoles.upgrade,
    port,
    log,
    ...(host ? { host } : {}),
  })
  world.onPower(() => void listeners.follow())
  const sshServers = ssh ? await openSsh({ world, clock, openSshServer }) : undefined
  if (sshServers) world.onPower(() => void sshServers.follow())
  if (sshServers) world.onGuests(() => void sshServers.follow())
  const machines = real
    ? await realContainers({ ...real, log, random })
    : sshServers &&
      (await playedContainers({ world, clock, openSshServer, port: sshServers.hosts[0]!.port }))
  if (machines) {
    containers = ownContainers?.(world) ?? createContainers(world, machines, log)
    world.onPower(() => void containers?.follow())
    world.onGuests(() => void containers?.follow())
  }
  const control = await openControl(switches, log)

  return {
    nodes: world.nodes.map(({ name, mac, aliases }) => ({
      name,
      mac,
      aliases,
      address: listeners.addressOf(name),
    })),
    ca: certificates.ca,
    fingerprints: Object.fromEntries(
      [...certificates.nodes].map(([name, { fingerprint }]) => [name, fingerprint]),
    ),
    tokens,
    controlUrl: control.url,
    scenarios: switches,
    world,
    access,
    tasks,
    wake: power.wake,
    containerPort: machines?.port,
    ssh: sshServers && {
      hosts: sshServers.hosts,
      key: sshServers.key,
      replaceHostKey: sshServers.replaceHostKey,
    },
    stop: async () => {
      ending.abort(new Error('the lab is closing'))
      await Promise.all([
        listeners.close(),
        control.close(),
        sshServers?.close(),
        containers?.close(),
      ])
    },
  }
}
