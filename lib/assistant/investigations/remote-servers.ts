/**
 * Measures and remembers the servers outside a guest that it connects to. A snapshot of the guest holds none of
 * their data, and a service that has failed no longer shows its connections.
 */
import { BlockList, isIPv4, SocketAddress } from 'node:net'
import { days } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { guestScript } from '../../cluster/machine.ts'
import { readMark, WRITE_MARK } from '../../cluster/state/last-known.ts'

export type RemoteServer = { address: string; port: number }

/** `services` are the units and containers that ran during a measurement. */
export type Measured = { servers: RemoteServer[]; services: string[] }

/** By the key of the guest. Times in ms. */
export type RemoteServers = {
  add(guest: string, measured: Measured, at: number): void
  /** All that was measured in the week before the last measurement. */
  of(guest: string): Measured | undefined
}

/**
 * Each container has a network of its own. Prints `route DEVICE NET MASK`, `own ADDRESS` and `to ADDRESS PORT`, in
 * the hex of the kernel. A connection that has just ended (06) counts too. A client of a service that no longer
 * listens is told from a server by its high port.
 */
export const LIST_CONNECTIONS = guestScript(
  'remote-servers',
  `[ -r /proc/net/tcp ] && awk '{ print "route", $1, $2, $8 }' /proc/net/route || exit 1
{ echo /proc/net
  find /proc/[0-9]*/ns/net -exec ls -l {} + 2>/dev/null | awk '$NF ~ /^net:/ && !seen[$NF]++ { sub("ns/net$", "net", $(NF - 2)); print $(NF - 2) }'
} | while read -r net; do
  cat "$net/tcp" "$net/tcp6" 2>/dev/null | awk '{ split($2, own, ":"); split($3, other, ":") }
    $4 == "0A" { listens[own[2]] }
    $4 != "01" && $4 != "06" { next }
    { print "own", own[1] }
    !(own[2] in listens) && (own[2] ~ /^[89A-F]/ || other[2] ~ /^[0-7]/) { print "to", other[1], other[2] }'
done | sort -u | head -n 2000
echo end`,
)

const KEPT_MS = days(7)
/** One is enough to exclude a guest, and a torrent client has thousands. */
const MOST_SERVERS = 20

/** The networks of these devices lie within the guest. */
const OF_CONTAINERS = /^(?:docker|podman|cni|hassio|br-[\da-f]{12}$)/
/** DNS and a cache of packages hold no data of a guest. Shares (SMB, NFS) are judged by their mounts. */
const WITHOUT_DATA = [53, 853, 3142, 445, 2049]
const WEB_PORTS = [80, 443]

const PRIVATE = new BlockList()
for (const [net, bits] of [
  ['10.0.0.0', 8],
  ['100.64.0.0', 10],
  ['169.254.0.0', 16],
  ['172.16.0.0', 12],
  ['192.168.0.0', 16],
] as const)
  PRIVATE.addSubnet(net, bits)
PRIVATE.addSubnet('fc00::', 6, 'ipv6')

/** Nearly every program asks some site on the Internet for news or updates. Any other server may hold its data. */
export const mayHoldData = ({ address, port }: RemoteServer): boolean =>
  !WITHOUT_DATA.includes(port) &&
  (!WEB_PORTS.includes(port) || PRIVATE.check(address, isIPv4(address) ? 'ipv4' : 'ipv6'))

/** The kernel prints each 32 bits backwards, and an IPv4 address of an IPv6 socket after this prefix. */
const AS_IPV6 = /^0{16}FFFF0000/

const toAddress = (hex: string): string => {
  const bytes = Buffer.from(hex, 'hex').swap32()
  if (bytes.length === 4) return bytes.join('.')
  const address = bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:')
  return new SocketAddress({ address, family: 'ipv6' }).address
}

/** Returns undefined unless `LIST_CONNECTIONS` has run to its end. */
export const parseRemoteServers = (output: string): RemoteServer[] | undefined => {
  if (!/^end$/m.test(output)) return undefined
  const listRows = (pattern: RegExp): string[][] =>
    [...output.matchAll(pattern)].map((row) => row.slice(1).map((one) => one.replace(AS_IPV6, '')))
  const own = new Set(listRows(/^own (\w+)$/gm).flat())
  const routes = listRows(/^route (\S+) ([\dA-F]{8}) (?!0{8})([\dA-F]{8})$/gm).filter(([device]) =>
    OF_CONTAINERS.test(device!),
  )
  const toBits = (hex = ''): number => Number.parseInt(hex, 16) | 0
  const isInside = (hex: string): boolean =>
    own.has(hex) ||
    (hex.length === 8 &&
      (hex.endsWith('7F') ||
        routes.some(([, net, mask]) => (toBits(hex) & toBits(mask)) === toBits(net))))
  return listRows(/^to ([\dA-F]{8}|[\dA-F]{32}) ([\dA-F]{4})$/gm)
    .filter(([hex]) => !isInside(hex!))
    .map(([hex, port]) => ({ address: toAddress(hex!), port: toBits(port) }))
    .filter(mayHoldData)
}

/** The day (ms) on which each was last seen. A finer time would cost a write with each measurement. */
type Days = Record<string, number>
type Stored = { servers: Days; services: Days }

const renew = (known: Days | undefined, seen: readonly string[], at: number): [string, number][] =>
  Object.entries({
    ...known,
    ...Object.fromEntries(seen.map((one) => [one, at - (at % days(1))])),
  }).filter(([, day]) => at - day < KEPT_MS)

export const createRemoteServers = (db: Db): RemoteServers => {
  const nameMark = (guest: string): string => `remote-servers ${guest}`
  const read = (guest: string): Stored | undefined => readMark<Stored>(db, nameMark(guest))
  return {
    add(guest, { servers, services }, at) {
      const known = read(guest)
      const seen = servers.map(({ address, port }) => `${address} ${port}`)
      const text = JSON.stringify({
        servers: Object.fromEntries(renew(known?.servers, seen, at).slice(0, MOST_SERVERS)),
        services: Object.fromEntries(renew(known?.services, services, at)),
      } satisfies Stored)
      if (text !== JSON.stringify(known)) db.run(WRITE_MARK, [nameMark(guest), text])
    },
    of(guest) {
      const known = read(guest)
      if (!known) return undefined
      const servers = Object.keys(known.servers)
        .map((one) => one.split(' '))
        .map(([address = '', port]) => ({ address, port: Number(port) }))
      return { servers, services: Object.keys(known.services) }
    },
  }
}
