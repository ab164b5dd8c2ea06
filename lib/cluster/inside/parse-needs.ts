/** Reads the parts of a look that tell what needs what: `members`, and the sockets of `ports`. */
import type { Connection, Membership, ServiceOwner, UnixSocket } from './types.ts'

type Named = { id: string; name: string }
type Row = Named & { startedAt: number; network: string; project: string; service: string }

const MEMBER =
  /^([0-9a-f]{64}) (\S{1,40}) (\S{1,140}) "([\w.-]{0,128})" "([\w.-]{0,128})" "([\w.:,-]{0,2000})"$/gm

/** Compose writes `db:service_healthy:false,redis:service_started:false`. A job that must have completed is no need. */
const listNeededServices = (dependsOn: string): string[] =>
  dependsOn
    .split(',')
    .map((entry) => entry.split(':'))
    .filter(([, condition]) => condition !== 'service_completed_successfully')
    .map(([service = '']) => service)

/** By the id of the container. */
export const parseMembers = (
  text: string,
  containers: readonly Named[],
): Map<string, Membership> => {
  const rows = new Map<Row, string[]>()
  for (const match of text.matchAll(MEMBER)) {
    const [, id = '', started = '', network = '', project = '', service = '', needs = ''] = match
    const name = containers.find((one) => one.id === id)?.name
    if (!name) continue
    const row = { id, name, startedAt: Date.parse(started), network, project, service }
    rows.set(row, listNeededServices(needs))
  }
  const all = [...rows.keys()]
  const members = new Map<string, Membership>()
  for (const [{ id, startedAt, network, project }, services] of rows) {
    const host = all.find((one) =>
      [`container:${one.id}`, `container:${one.name}`].includes(network),
    )
    const needed = all.filter(
      (one) =>
        one === host || (project && one.project === project && services.includes(one.service)),
    )
    members.set(id, {
      project: project || undefined,
      hasOwnNetwork: !host && network !== 'host',
      needs: needed.map(({ name }) => name),
      lostNetworkOf: host && host.startedAt > startedAt ? host.name : undefined,
    })
  }
  return members
}

/** IPv4, also mapped into IPv6, in the little-endian words of /proc/net. */
const CONNECTION =
  /^(to|from) (?:0{16}FFFF0000)?([0-9A-F]{8}) ([0-9A-F]{4})( brief)? ?(.{0,400})$/gm
const MOST_SOCKETS = 150

/** Takes the line of a process in /proc/PID/cgroup. */
type FindOwner = (cgroup: string) => ServiceOwner | undefined

export const parseConnections = (text: string, findOwner: FindOwner): Connection[] =>
  [...text.matchAll(CONNECTION)]
    .slice(0, MOST_SOCKETS)
    .map(([, direction, address = '', port = '', brief, cgroup = '']) => ({
      direction: direction as Connection['direction'],
      address: Buffer.from(address, 'hex').reverse().join('.'),
      port: Number.parseInt(port, 16),
      isBrief: brief !== undefined,
      client: findOwner(cgroup),
    }))

export const parseUnixSockets = (text: string, findOwner: FindOwner): UnixSocket[] =>
  [...text.matchAll(/^unix (\/[\w./@-]{1,107}) (.{1,400})$/gm)]
    .slice(0, MOST_SOCKETS)
    .map(([, path = '', cgroup = '']) => ({ path, owner: findOwner(cgroup) }))
