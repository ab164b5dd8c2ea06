/** Tells whether the applications of a guest may keep data on other machines, which no way back of a script reaches. */

import { someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import { isServiceOutage } from '../../base/sentences/problem.ts'
import type { SiteId } from '../../base/sites.ts'
import { machineKey, runOn } from '../../cluster/machine.ts'
import { findAddress, listMachines } from '../../cluster/state/machines.ts'
import { runsIn } from '../../jobs/judge/goal.ts'
import { guestKey } from '../../jobs/steps/holds.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import {
  LIST_CONNECTIONS,
  mayHoldData,
  parseRemoteServers,
  type RemoteServer,
} from './remote-servers.ts'
import type { InvestigationContext } from './types.ts'

export type ReachSources = Pick<
  InvestigationContext,
  'siteOf' | 'incidents' | 'remoteServers' | 'clock'
>

/** Does nothing during an outage, when connections are missing and a script may make its own. Throws if the guest cannot be read. */
export const measureReach = async (
  { siteOf, incidents, remoteServers, clock }: ReachSources,
  id: SiteId,
  vmid: number,
): Promise<void> => {
  const site = siteOf(id)
  const [guest, key] = [site.cluster.guest(vmid), guestKey(id, vmid)]
  const hasOutage = incidents.problems().some((one) => one.object === key && isServiceOutage(one))
  if (guest?.condition !== 'running' || hasOutage) return
  if (!site.insideOf(machineKey(guest))) await site.lookAgain(machineKey(guest))
  const inside = site.insideOf(machineKey(guest))
  const { stdout } = await runOn(site.ssh, guest, { script: LIST_CONNECTIONS })
  const servers = parseRemoteServers(stdout)
  if (!servers || !inside) return
  const services = [...(inside.units ?? []), ...(inside.containers ?? [])]
    .map(({ name }) => name)
    .filter((name) => runsIn(inside, { kind: 'unit', name }))
  remoteServers.add(key, { servers, services }, clock.now())
}

/** The looks reach back before the permission, and a brief connection may show only at its server. */
const listSeenByLooks = (site: JobSite, vmid: number): RemoteServer[] =>
  listMachines(site.cluster.snapshot()).flatMap((server) => {
    const address = findAddress(server, site)
    if (!address || server.vmid === vmid) return []
    const listPorts = (key: string, direction: 'to' | 'from', other?: string): number[] =>
      site
        .connectionsOf(key)
        .filter((one) => one.direction === direction && one.address === other)
        .map(({ port }) => port)
    return [
      ...listPorts(keyOf('guest', vmid), 'to', address),
      ...listPorts(machineKey(server), 'from', site.addressOf(vmid)),
    ]
      .map((port) => ({ address, port }))
      .filter(mayHoldData)
  })

const nameServer = (site: JobSite, { address, port }: RemoteServer): string => {
  const known = listMachines(site.cluster.snapshot()).find(
    (one) => findAddress(one, site) === address,
  )
  return `${known ? nameOf(known.name) : address} (port ${port})`
}

/** Returns a sentence unless the guest has been seen to work without such servers, and `service` with it. */
export const whyOutOfReach = (
  { siteOf, remoteServers }: ReachSources,
  id: SiteId,
  vmid: number,
  service?: string,
): string | undefined => {
  const site = siteOf(id)
  const measured = remoteServers.of(guestKey(id, vmid))
  const names = [...listSeenByLooks(site, vmid), ...(measured?.servers ?? [])]
    .filter(({ address }) => address !== site.addressOf(vmid))
    .map((one) => nameServer(site, one))
  if (names.length > 0)
    return `It connects to ${someOf([...new Set(names)])}, and its snapshot holds nothing that it keeps there.`
  if (measured && (!service || measured.services.includes(service))) return undefined
  return `Jarvis has not yet measured which servers ${service ? nameOf(service) : 'it'} uses while it works.`
}
