/** Ceph, which is not installed unless a fault is switched on or a test adds it. */
import { hasAilment } from '../../world/ailments.ts'
import { type Ceph, canStop, cephOn, osdsOf } from '../../world/ceph.ts'
import type { Node } from '../../world/types.ts'
import { oneOf, text } from '../parameters.ts'
import { died } from '../response.ts'
import { type Call, type Kit, type Route, route } from '../routing.ts'

const audit = ['/', ['Sys.Audit']] as const
const GROUPS = 128

const EMPTY: Ceph = {
  daemons: [],
  health: 'HEALTH_WARN',
  answers: true,
  needed: [],
  noout: new Set(),
  broken: new Set(),
}

export const cephRoutes = ({ world }: Kit): Route[] => {
  const connect = (node: Node): Ceph => {
    if (world.nodes.some((one) => hasAilment(one, 'ceph-empty'))) return EMPTY
    const ceph = cephOn(world, node.name)
    // PVE/Ceph/Tools.pm, check_ceph_inited.
    if (!ceph) throw died('binary not installed: /usr/bin/ceph-mon')
    if (!ceph.answers) throw died('got timeout')
    return ceph
  }

  const status = ({ node }: Call) => {
    const ceph = connect(node)
    const osds = osdsOf(world, ceph)
    const up = osds.filter(({ isUp }) => isUp).length
    const state_name = up < osds.length ? 'active+undersized+degraded' : 'active+clean'
    return {
      health: { status: ceph.health, checks: {} },
      osdmap: { num_osds: osds.length, num_in_osds: osds.length, num_up_osds: up },
      pgmap: { num_pgs: GROUPS, pgs_by_state: [{ state_name, count: GROUPS }] },
    }
  }

  const metadata = ({ node }: Call) => {
    const ceph = connect(node)
    const named = (wanted: string) =>
      Object.fromEntries(
        ceph.daemons
          .filter(({ service }) => service === wanted)
          .map(({ id, node }) => [`${id}@${node}`, { name: id, hostname: node }]),
      )
    const osd = osdsOf(world, ceph).map(({ id, node }) => ({ id: Number(id), hostname: node }))
    return { node: {}, mon: named('mon'), mgr: {}, mds: named('mds'), osd }
  }

  const safety = ({ node, values: { service = '', id = '' } }: Call) => ({
    safe: canStop(connect(node), service, [id]),
  })

  return [
    route('GET', '/cluster/ceph/status', audit, status),
    route('GET', '/cluster/ceph/metadata', audit, metadata),
    route('GET', '/nodes/{node}/ceph/cmd-safety', audit, safety, {
      remote: true,
      privileged: true,
      rules: { service: oneOf('osd', 'mon', 'mds'), id: text(), action: oneOf('stop', 'destroy') },
    }),
  ]
}
