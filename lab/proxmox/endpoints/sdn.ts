/** The zones and virtual networks of SDN. A new cluster has none. */
import { boolean, text } from '../parameters.ts'
import { type Call, type Kit, type Route, route } from '../routing.ts'

export const sdnRoutes = ({ world, access }: Kit): Route[] => {
  const maySee = ({ caller }: Call, path: string) =>
    access.can(caller, `/sdn/zones/${path}`, ['SDN.Audit', 'SDN.Allocate'], 'any')
  const zones = (call: Call) => world.sdn.zones.filter(({ zone }) => maySee(call, zone))
  const vnets = (call: Call) =>
    world.sdn.vnets
      .filter(({ zone, vnet }) => maySee(call, `${zone}/${vnet}`))
      .map((row) => ({ ...row, type: 'vnet' }))
  const rules = { pending: boolean, running: boolean }
  return [
    route('GET', '/cluster/sdn/zones', 'all', zones, { rules: { ...rules, type: text() } }),
    route('GET', '/cluster/sdn/vnets', 'all', vnets, { rules }),
  ]
}
