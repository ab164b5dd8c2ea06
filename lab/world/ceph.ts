/** Ceph, which no cluster has until a test adds it. A daemon is up while its node is. */
import { isUp } from './types.ts'
import type { World } from './world.ts'

export type CephDaemon = { service: 'osd' | 'mon' | 'mds'; id: string; node: string }

export type Ceph = {
  daemons: CephDaemon[]
  health: 'HEALTH_OK' | 'HEALTH_WARN' | 'HEALTH_ERR'
  /** False: its monitors have lost their quorum. */
  answers: boolean
  /** Sets of daemons that must not stop together: `['osd.0', 'osd.1']`. */
  needed: string[][]
  /** The ids of the OSDs with that flag. */
  noout: Set<string>
  /** The ids of the OSDs that do not start. */
  broken: Set<string>
}

const clusters = new WeakMap<World, Ceph>()

export const cephOf = (world: World): Ceph | undefined => clusters.get(world)

/** Each of these nodes gets a monitor, a metadata server and two OSDs. */
export const addCeph = (world: World, nodes: readonly string[]): Ceph => {
  const daemons = nodes.flatMap((node, i): CephDaemon[] => [
    { service: 'osd', id: String(2 * i), node },
    { service: 'osd', id: String(2 * i + 1), node },
    { service: 'mon', id: node, node },
    { service: 'mds', id: node, node },
  ])
  const ceph: Ceph = {
    daemons,
    health: 'HEALTH_OK',
    answers: true,
    needed: [],
    noout: new Set(),
    broken: new Set(),
  }
  clusters.set(world, ceph)
  return ceph
}

export const cephOn = (world: World, node: string): Ceph | undefined => {
  const ceph = cephOf(world)
  return ceph?.daemons.some((daemon) => daemon.node === node) ? ceph : undefined
}

export const osdsOf = (world: World, { daemons, broken }: Ceph) =>
  daemons
    .filter(({ service }) => service === 'osd')
    .map(({ id, node }) => ({ id, node, isUp: isUp(world.node(node)!) && !broken.has(id) }))

export const canStop = ({ needed }: Ceph, service: string, ids: readonly string[]): boolean => {
  const names = ids.map((id) => `${service}.${id}`)
  return !needed.some((set) => set.every((name) => names.includes(name)))
}
