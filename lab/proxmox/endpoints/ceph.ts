/** Ceph, which is not installed unless a fault is switched on. */
import { hasAilment } from '../../world/ailments.ts'
import { died } from '../response.ts'
import { type Kit, type Route, route } from '../routing.ts'

export const cephRoutes = ({ world }: Kit): Route[] => {
  const ofCeph = (part: string, answer: object): Route =>
    route('GET', `/cluster/ceph/${part}`, ['/', ['Sys.Audit']], () => {
      // PVE/Ceph/Tools.pm, check_ceph_inited.
      if (!world.nodes.some((node) => hasAilment(node, 'ceph-empty')))
        throw died('binary not installed: /usr/bin/ceph-mon')
      return answer
    })
  return [
    ofCeph('status', { health: { status: 'HEALTH_WARN', checks: {} }, osdmap: { num_osds: 0 } }),
    ofCeph('metadata', { node: {}, mon: {}, mgr: {}, mds: {}, osd: [] }),
  ]
}
