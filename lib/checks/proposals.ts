/** Checks that follow from the ports on which guests listen. */
import { isIPv6 } from 'node:net'
import type { Inside, ListeningPort } from '../cluster/inside/types.ts'
import type { CheckDefinition } from '../config/checks.ts'
import { checkOf, idOf } from './define.ts'
import { applicationOf, partOf, plainName, withParts } from './names.ts'
import { guessProtocol } from './protocols.ts'
import type { Check, RunCheck } from './types.ts'

export type ListeningGuest = { ref: string; name: string; address: string; inside: Inside }

export type Proposal = {
  /** Holds the address, so that a click accepts only what was shown. */
  id: string
  name: string
  guest: string
  address: string
  port: number
  owner: string | undefined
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
const MOST_PER_GUEST = 20

export const isService = ({ port, protocol, isLocal }: ListeningPort): boolean =>
  !isLocal && port < EPHEMERAL && !BACKGROUND.has(port) && (protocol === 'tcp' || port === 53)

export const mayBeHttp = ({ port }: { port: number }): boolean => !NOT_HTTP.has(port)

export const proposalsFor = (
  guests: readonly ListeningGuest[],
  checks: readonly Check[],
): Proposal[] => {
  const names = new Set(checks.map(({ name }) => idOf(name)))
  const checked = new Set(
    checks.flatMap(({ guest, host, port }) => [`${guest} ${port}`, `${host} ${port}`]),
  )
  return guests.flatMap(({ ref, name, address, inside }) => {
    const ports = [...new Map(inside.ports.filter(isService).map((p) => [p.port, p])).values()]
    const guest = plainName(name) || 'guest'
    const isAlone = new Set(ports.map(({ owner }) => owner?.name)).size === 1
    const applications = ports.map(({ owner }) => applicationOf(owner, guest, isAlone))
    return ports
      .filter(({ port }) => !checked.has(`${ref} ${port}`) && !checked.has(`${address} ${port}`))
      .sort((a, b) => a.port - b.port)
      .slice(0, MOST_PER_GUEST)
      .map(({ port, owner }): Proposal => {
        const application = applicationOf(owner, guest, isAlone)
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
        return { id, name: chosen, guest: ref, address, port, owner: owner?.name }
      })
  })
}

const TRY_S = 3

/** Asks the port, and takes the most telling kind of check that passes now; else an open port is enough. */
export const definitionFor = async (
  proposal: Proposal,
  run: RunCheck,
): Promise<CheckDefinition> => {
  const { name, guest, address, port } = proposal
  const place = `${isIPv6(address) ? `[${address}]` : address}:${port}`
  const common = { name, guest, everySeconds: 60, timeoutSeconds: 10 }
  const protocol = guessProtocol(port, proposal.owner)
  if (protocol) {
    const definition = { ...common, tcp: place, protocol }
    const { code } = await run(checkOf(definition, 'added'))
    if (code === 'ok' || code === 'server-error') return definition
  }
  const candidates: Partial<CheckDefinition>[] =
    port === 53
      ? // A name that needs no internet comes first.
        ['localhost', 'example.com'].map((dns) => ({ dns, server: address }))
      : [{ http: `https://${place}/`, insecure: true }, { http: `http://${place}/` }]
  for (const candidate of NOT_HTTP.has(port) ? [] : candidates) {
    const definition = { ...common, ...candidate }
    const { code, status } = await run(checkOf({ ...definition, timeoutSeconds: TRY_S }, 'added'))
    if (code === 'ok') return definition
    if (code === 'status' && status) return { ...definition, status: [200, status] }
  }
  return { ...common, tcp: place }
}
