/** Checks that follow from the ports on which guests listen, and from the sites of their web servers. */
import type { Inside, ListeningPort, ServiceOwner } from '../inside/types.ts'
import type { VirtualHost } from '../inside/virtual-hosts.ts'
import { idOf } from './define.ts'
import { applicationOf, isNodeExporter, partOf, plainName, withParts } from './names.ts'
import { guessProtocol } from './protocols.ts'
import type { Check } from './types.ts'

export type ListeningGuest = {
  /** `ref` is then that of a node. */
  isNode?: boolean
  ref: string
  name: string
  address: string
  inside: Inside
  /** Returns the name of the application to which a unit or container belongs. */
  nameApplication?: ((owner: ServiceOwner | undefined) => string | undefined) | undefined
  sites?: readonly VirtualHost[] | undefined
}

export type CheckProposal = {
  /** Holds the address, so that a click accepts only what was shown. */
  id: string
  name: string
  guest?: string | undefined
  node?: string
  address: string
  port: number
  owner: string | undefined
  site?: VirtualHost
  /** The check of this name exists, and would do this from now on. */
  improvement?: string
}

/** SSH, RPC, NetBIOS and LLMNR: they listen in many guests, and nobody misses them. */
const BACKGROUND = new Set([22, 111, 139, 5355])
/** From here on, Linux assigns ports at random. */
const EPHEMERAL = 32_768
/** Mail, shares, databases, MQTT, remote desktops and printers: they are never sent a request. */
const NOT_HTTP = new Set([
  ...[21, 25, 110, 143, 465, 587, 993, 995, 389, 636, 445, 2049, 853],
  ...[1433, 3306, 5432, 6379, 11_211, 27_017, 1883, 8883, 5672, 3389, 5900, 515, 9100],
])
export const HTTPS_PORTS = [443, 8443]
const MOST_PER_GUEST = 20
/** The name of a check has 60 characters, and may also hold its guest and its part. */
const LONGEST_NAME = 21

export const isService = ({ port, protocol, isLocal }: ListeningPort): boolean =>
  !isLocal && port < EPHEMERAL && !BACKGROUND.has(port) && (protocol === 'tcp' || port === 53)

export const mayBeHttp = ({ port }: { port: number }): boolean => !NOT_HTTP.has(port)

const placeIn = (ref: string, isNode = false): Pick<CheckProposal, 'guest' | 'node'> =>
  isNode ? { node: ref } : { guest: ref }

const proposePorts = (
  guests: readonly ListeningGuest[],
  checks: readonly Check[],
  names: Set<string>,
): CheckProposal[] => {
  const checked = new Set(
    checks.flatMap(({ guest, node, host, port }) => [
      `${guest ?? node} ${port}`,
      `${host} ${port}`,
    ]),
  )
  return guests.flatMap(({ ref, isNode, name, address, inside, nameApplication }) => {
    // The other ports of Home Assistant OS belong to the system and its Supervisor.
    const used = inside.ports.filter(
      ({ owner }) => !inside.supervisor || inside.servers?.some((one) => one.name === owner?.name),
    )
    const ports = [...new Map(used.filter(isService).map((p) => [p.port, p])).values()]
    const guest = plainName(name) || 'guest'
    const isAlone = !isNode && new Set(ports.map(({ owner }) => owner?.name)).size === 1
    const findName = (owner: ServiceOwner | undefined): string =>
      nameApplication?.(owner)?.slice(0, LONGEST_NAME) ?? applicationOf(owner, guest, isAlone)
    const applications = ports.map(({ owner }) => findName(owner))
    return ports
      .filter(({ port }) => !checked.has(`${ref} ${port}`) && !checked.has(`${address} ${port}`))
      .sort((a, b) => a.port - b.port)
      .slice(0, MOST_PER_GUEST)
      .map(({ port, owner }): CheckProposal => {
        const application = findName(owner)
        const hasParts = applications.filter((one) => one === application).length > 1
        const parts = hasParts ? [partOf(port)] : []
        const placed =
          idOf(application) === idOf(guest) ? application : `${application} on ${guest}`
        const free = [
          withParts(application, parts),
          withParts(placed, parts),
          withParts(placed, [partOf(port)]),
        ].find((one) => !names.has(idOf(one)))
        const chosen = free ?? `${application} on ${ref} (port ${port})`.slice(0, 60)
        names.add(idOf(chosen))
        const id = `${ref} ${address} ${port}`
        return { id, name: chosen, ...placeIn(ref, isNode), address, port, owner: owner?.name }
      })
  })
}

const proposeSites = (
  guests: readonly ListeningGuest[],
  checks: readonly Check[],
  names: Set<string>,
): CheckProposal[] => {
  const checked = new Set(
    checks.flatMap(({ http, connectTo }) =>
      http ? `${new URL(http).hostname} ${connectTo ?? 'anywhere'}` : [],
    ),
  )
  return guests.flatMap(({ ref, isNode, address, inside, sites = [] }) =>
    sites.flatMap(({ name: host, ports }): CheckProposal[] => {
      if (checked.has(`${host} anywhere`) || checked.has(`${host} ${address}`)) return []
      const listeners = ports.flatMap(
        (port) => inside.ports.find((one) => one.port === port && isService(one)) ?? [],
      )
      if (!listeners[0] || !URL.canParse(`http://${host}`)) return []
      const { port, owner } = listeners[0]
      let name = host.slice(0, 60)
      for (let number = 2; names.has(idOf(name)); number++) name = `${host.slice(0, 54)} ${number}`
      names.add(idOf(name))
      const site = { name: host, ports: listeners.map((one) => one.port) }
      const id = `${ref} ${address} ${port} ${host}`
      return [{ id, name, ...placeIn(ref, isNode), address, port, owner: owner?.name, site }]
    }),
  )
}

/** Says what a check that cannot see its service fail should do instead. */
const describeImprovement = (check: Check, owner: string | undefined): string | undefined => {
  const { type, port = 0, dns, answer, http, status } = check
  if (dns === 'localhost' && !answer) return 'ask for an outside name'
  if (http?.startsWith('http:') && HTTPS_PORTS.includes(port) && status?.includes(400))
    return 'stop sending plain HTTP to an HTTPS port'
  if (check.insecure && http?.startsWith('https:')) return 'fail once its certificate has expired'
  if (type !== 'tcp' || check.protocol) return undefined
  if (isNodeExporter(owner)) return 'load its page'
  return guessProtocol(port, owner) && 'expect an answer, not only an open port'
}

const proposeImprovements = (
  guests: readonly ListeningGuest[],
  checks: readonly Check[],
): CheckProposal[] => {
  const byRef = new Map(guests.map((guest) => [guest.ref, guest]))
  return checks.flatMap((check): CheckProposal[] => {
    const { name, guest, node, host, port = 0, origin } = check
    const own = guest ?? node
    const machine = own ? byRef.get(own) : guests.find((one) => one.isNode && one.address === host)
    const { ref = '', isNode, address, inside } = machine ?? {}
    const listener = inside?.ports.find((one) => one.port === port && isService(one))
    if (origin !== 'added' || !listener || !address || host !== address) return []
    const owner = listener.owner?.name
    const improvement = own ? describeImprovement(check, owner) : 'let Jarvis repair its service'
    const id = `${ref} ${address} ${port} for ${name}`
    return improvement
      ? [{ id, name, ...placeIn(ref, isNode), address, port, owner, improvement }]
      : []
  })
}

/** Sites come last, so that a proxy with hundreds of them does not push other guests off the page. */
export const proposalsFor = (
  guests: readonly ListeningGuest[],
  checks: readonly Check[],
): CheckProposal[] => {
  const names = new Set(checks.map(({ name }) => idOf(name)))
  return [
    ...proposePorts(guests, checks, names),
    ...proposeImprovements(guests, checks),
    ...proposeSites(guests, checks, names),
  ]
}
