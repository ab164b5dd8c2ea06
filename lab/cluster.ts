/** The simulated cluster without its sockets: state, tasks, permissions and the API. */
import { sleep } from '../lib/base/clock.ts'
import type { Log } from '../lib/base/log.ts'
import { createConsoleProxies } from './console/proxies.ts'
import { createScenarios } from './faults/switches.ts'
import { createAccess } from './proxmox/access.ts'
import { routers } from './proxmox/as-root.ts'
import type { Certificates } from './proxmox/certificates.ts'
import { createClusterFiles } from './proxmox/cluster-files.ts'
import { allRoutes } from './proxmox/endpoints/index.ts'
import { createRouter, type Kit } from './proxmox/routing.ts'
import { createHandler } from './proxmox/server.ts'
import { createTasks, recordHistory } from './proxmox/tasks.ts'
import { populate } from './proxmox/tokens.ts'
import { createPower } from './world/power.ts'
import { isUp } from './world/types.ts'
import { createWorld, type World, type WorldOptions } from './world/world.ts'

type ClusterOptions = WorldOptions & {
  log: Log
  /** Ends all tasks and waits. */
  signal: AbortSignal
  keepsConnections: boolean
  certificatesOf(world: World): Certificates
  /** The disks of containers that have a machine behind them. */
  disks?: () => ReturnType<Kit['disks']> | undefined
}

const noDisks = { copy: async () => {} }

export const createCluster = (options: ClusterOptions) => {
  const { clock, pace, log, signal, keepsConnections } = options
  const world = createWorld(options)
  const { switches, faults } = createScenarios({
    world,
    signal,
    boot: (node) => power.boot(node),
    tokens: () => Object.values(tokens).map((t) => t.id),
    tasks: () => tasks,
  })
  const access = createAccess({
    now: world.now,
    poolOf: (path) => (path.startsWith('/vms/') ? world.guest(path.slice(5))?.pool : undefined),
    revoked: faults.revoked,
  })
  const tokens = populate(access)
  const tasks = createTasks({ world, clock, pace, signal, taskError: faults.taskError })
  recordHistory(tasks, world)
  const power = createPower({ world, tasks, clock, pace, signal })
  world.onPower(() => {
    for (const node of world.nodes) if (!isUp(node)) tasks.loseNode(node)
  })

  const certificates = options.certificatesOf(world)
  const wait = (ms: number) => sleep(clock, ms, signal)
  const writeFile = createClusterFiles({ world, wait })
  const disks = () => options.disks?.() ?? noDisks
  const kit: Kit = { world, access, tasks, power, certificates, writeFile, disks, wait }
  const consoles = createConsoleProxies(kit)
  const router = createRouter([...allRoutes(kit), ...consoles.routes])
  routers.set(world, { ...router, tasks, wait })
  const api = createHandler({ world, access, router, faults, log, signal, keepsConnections })
  return { ...api, world, switches, access, tokens, tasks, power, certificates, consoles }
}
