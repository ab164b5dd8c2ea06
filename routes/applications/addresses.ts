/** Gathers what the address of an application follows from. */

import { keyIn } from '../../lib/base/sites.ts'
import { findAddress } from '../../lib/cluster/applications/address.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { machineKey } from '../../lib/cluster/machine.ts'
import { listMachines } from '../../lib/cluster/state/machines.ts'
import { addressOf } from '../checks/form.ts'
import { briefly } from '../checks/patience.ts'
import type { AppContext, RouteServices } from '../context.ts'

/** The sites of proxies, and the addresses of guests with DHCP, are read only once somebody needs them. */
export const readAddresses = ({ sites, cluster, clock }: AppContext): Promise<unknown> =>
  briefly(clock, [
    ...sites.all.map((site) => site.guestAddresses.watch()),
    ...listMachines(cluster.snapshot()).flatMap(
      (one) => sites.find(one.site)?.virtualHosts?.read(one) ?? [],
    ),
  ])

export const createAddressFinder = (
  app: RouteServices,
): ((one: JudgedApplication) => string | undefined) => {
  const machines = new Map(
    listMachines(app.cluster.snapshot()).map((one) => [keyIn(one.site, machineKey(one)), one]),
  )
  const sites = [...machines.values()].flatMap((proxy) =>
    (app.sites.find(proxy.site)?.virtualHosts?.of(machineKey(proxy)) ?? []).map((one) => ({
      ...one,
      proxy,
    })),
  )
  return (application) => {
    const { site, machine: key = '', machineName } = application
    const machine = machines.get(keyIn(site, key))
    return findAddress(application, {
      address: machine && (machine.kind === 'node' ? machine.address : addressOf(app, machine)),
      machineName,
      inside: machine && app.sites.find(site)?.insides?.of(key),
      checks: application.checks.map((name) => app.checks.find(name).check),
      sites: sites
        .filter(({ proxy }) => proxy.site === site)
        .map((one) => ({ ...one, isLocal: one.proxy === machine })),
    })
  }
}
