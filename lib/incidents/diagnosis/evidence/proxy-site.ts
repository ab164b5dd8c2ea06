/** Finds where a proxy passes on the site that a check asks for, so that no other site is blamed for it. Pure. */

import { isIP } from 'node:net'
import { machineOf } from '../../../cluster/checks/define.ts'
import { isWebServer } from '../../../cluster/checks/names.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import {
  namesContainer,
  namesMachine,
  type ProxyUpstream,
} from '../../../cluster/inside/upstreams.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { findAddress, listMachines, type MachineState } from '../../../cluster/state/machines.ts'
import type { OutageSite, Placed } from './needed.ts'
import { isSameService, serviceOf } from './target.ts'

export type ProxySite = {
  /** The configuration of the proxy names it. It may lie outside the cluster. */
  upstream: ProxyUpstream | undefined
  /** The guest or node of that upstream, also while it is off. */
  machine?: MachineState | undefined
  /** What listens there, or did so while all was well. */
  application?: Placed | undefined
  /** The proxy has other sites, so a connection or a log line of it may be about any of them. */
  isShared: boolean
  /** Lists the known applications of those sites. It is asked rarely, and a proxy may have hundreds. */
  listOthers(): Placed[]
}

const findHost = (proxy: string, host: string, site: OutageSite): MachineState | undefined => {
  const machines = listMachines(site.snapshot)
  const isNamed = (one: MachineState, address: string | undefined): boolean =>
    namesMachine(host, { address, name: one.name, isLocal: machineKey(one) === proxy })
  // A guest that gets its address by DHCP has none while it is off, and another guest may have got it since.
  return (
    machines.find((one) => isNamed(one, findAddress(one, site))) ??
    machines.find((one) => isNamed(one, findAddress(one, { addressOf: site.lastAddressOf })))
  )
}

/** Compose projects may have services of one name, and a proxy reaches that of its own project. */
const findContainer = (
  { machine, service }: Placed,
  host: string,
  site: OutageSite,
): string | undefined => {
  const all = site.insideOf(machine)?.containers ?? []
  const project = all.find(({ name }) => name === service.name)?.member?.project
  const named = all.filter(({ name }) => namesContainer(host, name))
  const choices = [
    named.filter(({ name }) => name.toLowerCase() === host),
    named.filter(({ member }) => project && member?.project === project),
    named,
  ]
  return choices.find((some) => some.length === 1)?.[0]?.name
}

const follow = (
  own: Placed,
  { host, port }: ProxyUpstream,
  site: OutageSite,
): Pick<ProxySite, 'machine' | 'application'> => {
  const name = findContainer(own, host, site)
  if (name) return { application: { machine: own.machine, service: { kind: 'container', name } } }
  const machine = findHost(own.machine, host, site)
  if (!machine) return {}
  const key = machineKey(machine)
  const server = site.insideOf(key)?.servers?.find(({ ports }) => ports.includes(port))
  const application = server && { machine: key, service: { kind: server.kind, name: server.name } }
  return { machine, application }
}

const hostOf = ({ check: { http } }: CheckState): string[] => (http ? [new URL(http).hostname] : [])

/** Answers only for a check whose own service takes its requests, because a proxy that is down fails for all sites. */
export const findProxySite = (state: CheckState, site: OutageSite): ProxySite | undefined => {
  const [proxy, service, [name]] = [machineOf(state.check), serviceOf(state), hostOf(state)]
  if (!proxy || !service || !name) return undefined
  const isListening = site
    .insideOf(proxy)
    ?.ports.some(({ port, owner }) => port === state.check.port && isSameService(owner, service))
  const served = (site.virtualHostsOf?.(proxy) ?? []).filter(({ ports }) =>
    ports.includes(state.check.port ?? 0),
  )
  if (!isListening || (served.length === 0 && !isWebServer(service))) return undefined
  // The checks tell the sites of a proxy whose configuration Jarvis cannot read.
  const checked = site.checks
    .filter((one) => machineOf(one.check) === proxy && isSameService(serviceOf(one), service))
    .flatMap(hostOf)
    .filter((host) => !isIP(host.replace(/^\[|\]$/g, '')))
  let others: Placed[] | undefined
  const upstream = served.find((one) => one.name === name)?.upstream
  const own = { machine: proxy, service }
  const found = upstream && follow(own, upstream, site)
  // Beside containers, a name or address that Jarvis cannot place may be an alias of any of them.
  const isKnown = found?.application || found?.machine || !site.insideOf(proxy)?.containers?.length
  return {
    ...found,
    upstream: isKnown ? upstream : undefined,
    isShared: new Set([...served.map((one) => one.name), ...checked]).size > 1,
    listOthers: () =>
      (others ??= served.flatMap(
        (one) =>
          (one.name !== name && one.upstream && follow(own, one.upstream, site).application) || [],
      )),
  }
}
