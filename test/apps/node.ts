/** The simulated Proxmox node of a bed. Its commands that enter or measure a guest really run. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import type { Containers } from '../../lab/containers/containers.ts'
import { type Lab, startLab } from '../../lab/lab.ts'
import { loopback } from '../../lab/network.ts'
import type { OpenSshServer } from '../../lab/ssh/server.ts'
import { type Cast, createNode } from '../../lab/world/default-cluster.ts'
import { createGuest } from '../../lab/world/new-guests.ts'
import { createStorages } from '../../lab/world/storages.ts'
import { GiB, type Guest } from '../../lab/world/types.ts'
import { days, hours } from '../../lib/base/clock.ts'
import { LOOK } from '../../lib/cluster/inside/script.ts'
import { type Container, runProgram } from './container.ts'
import { followWorld } from './machines.ts'
import { choosePlace, connectNode, spawnOnNode } from './real-node.ts'
import type { Trace } from './trace.ts'

export const NODE = 'pve'

const LOOPBACK = '127.0.0.74'
const REACHES_GUEST = /\b(lxc-attach|lxc-info|pct exec)\b|\/sys\/fs\/cgroup/

export type BedNode = {
  lab: Lab
  isReal: boolean
  /** Resolves once the containers are in the state of their guests. */
  settle(): Promise<void>
  /** The VMIDs of the guests that Jarvis has not looked into. */
  unseen: Set<number>
}

const createCast = (containers: Container[], address: string, now: number): Cast => {
  const load = { cpu: 0.1, mem: 0.2, in: 1e5, out: 1e5, celsius: 45 }
  const size = { aliases: [], cpus: 8, memory: 64 * GiB, rootUsed: 10 * GiB, up: days(2), load }
  const node = createNode(1, NODE, address, size, now)
  const storages = createStorages(now, [NODE], []).filter(({ shared }) => !shared)
  const storage = storages.find(({ type }) => type === 'lvmthin')!
  storage.used = 20 * GiB
  storage.growth = 0
  const guests = containers.map(({ vmid, mac, guest: { name, address }, readDisk }): Guest => {
    const guest = createGuest({
      vmid,
      kind: 'lxc',
      name,
      node,
      storage,
      now,
      cores: 2,
      memory: 2 * GiB,
      onboot: true,
      hwaddr: mac,
      ip: address,
      ...readDisk(),
    })
    delete guest.lock
    delete guest.completedAt
    // Jarvis would wait before it looks into a guest that has just started.
    guest.states = [{ at: now - hours(1), status: 'running', since: now - hours(1) }]
    return guest
  })
  return { nodes: [node], guests, storages, pools: [] }
}

export const startNode = async (all: Container[], trace: Trace): Promise<BedNode> => {
  const baseLayers = all[0]!.guest.layers.split(':').slice(1).join(':')
  await runProgram('sh', [join(import.meta.dirname, 'scripts/node.sh'), baseLayers])
  const containers = all.filter(({ role }) => role === 'guest')
  const real = all.find(({ role }) => role === 'node')
  const unseen = new Set(containers.map(({ vmid }) => vmid))
  let machines: Containers
  const start = async (words: string[]) => {
    await machines.follow()
    const child = spawn('chroot', ['/run/node', ...words], { detached: true })
    if (words.includes(LOOK))
      child.on('close', (code) => code === 0 && unseen.delete(Number(words[2])))
    return child
  }
  const startProcess = (words: string[]) => {
    if (!real) return REACHES_GUEST.test(words.join(' ')) ? start(words) : undefined
    const place = choosePlace(words)
    if (place === 'simulator') return undefined
    if (place !== 'node') return start(words)
    // The real sshd sees each login come from the gateway.
    const connection = `SSH_CONNECTION=10.88.0.1 50000 ${real.guest.address} 22`
    return Promise.resolve(spawnOnNode(['env', connection, ...words]))
  }
  const openSshServer: OpenSshServer = (options) =>
    loopback.openSshServer({
      ...options,
      address: LOOPBACK,
      scene() {
        const scene = options.scene()
        return scene && { ...scene, startProcess }
      },
    })
  const lab = await startLab({
    ssh: true,
    keepsConnections: true,
    cast: (now) => createCast(containers, real?.guest.address ?? LOOPBACK, now),
    host: LOOPBACK,
    network: { ...loopback, openSshServer },
    ownContainers(world) {
      machines = followWorld(world, containers, trace, real)
      return machines
    },
  })
  if (real) await connectNode(lab, real)
  lab.world.nightly.splice(0, Infinity, ...unseen)
  lab.world.nightlySettings.storage = 'local'
  return { lab, unseen, isReal: real !== undefined, settle: () => machines.follow() }
}
