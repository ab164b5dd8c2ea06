/** The simulated cluster of one product, as a process that counts what it serves. */
import { subscribe } from 'node:diagnostics_channel'
import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { startLab } from '../../lab/lab.ts'
import { createCast } from '../../lab/world/default-cluster.ts'
import { seeded } from '../../lab/world/random.ts'
import { isRunning } from '../../lab/world/types.ts'

const SEED = 1
const [guests, network] = process.argv.slice(2).map(Number) as [number, number]
const nodes = guests > 100 ? 16 : 4

const served = { requests: 0, unknownCalls: 0, bytes: 0 }
const open = new Set<Socket>()
// These are the sockets below TLS, so handshakes count.
subscribe('net.server.socket', (message) => {
  const { socket } = message as { socket: Socket }
  open.add(socket)
  socket.once('close', () => {
    open.delete(socket)
    served.bytes += socket.bytesWritten
  })
})
subscribe('http.server.request.start', () => void served.requests++)
subscribe('http.server.response.finish', (message) => {
  if ((message as { response: ServerResponse }).response.statusCode === 501) served.unknownCalls++
})

const lab = await startLab({
  random: seeded(SEED),
  // A cluster names its nodes without a port, so each cluster needs addresses of its own.
  port: 8006,
  cast(now) {
    const cast = createCast({ nodes, guests, now, seed: SEED })
    for (const node of cast.nodes) node.ip = node.ip.replace(/^127\.0\./, `127.${network}.`)
    return cast
  },
})
const { world } = lab

/** Only numbered guests, because Jarvis protects the others by their names. */
const containerOn = (index: number) => {
  const { vmid, name, node } = world
    .guestsOn(lab.nodes[index]!.name)
    .find((g) => g.kind === 'lxc' && isRunning(g) && /-\d+$/.test(g.name) && !g.ignoresShutdown)!
  return { vmid, name, node }
}

const lostNode = lab.nodes[2]!.name
const cluster = {
  nodes: lab.nodes.map(({ name, address }) => ({
    name,
    address,
    fingerprint: lab.fingerprints[name]!,
  })),
  token: lab.tokens.root,
  guests: world.guests.map(({ vmid, name }) => ({ vmid, name })),
  /** Each fault has a node of its own, and the node that products are given stays up. */
  shutDown: containerOn(0),
  crashed: containerOn(1),
  lostNode,
  lostGuests: world.guestsOn(lostNode).flatMap((g) => (isRunning(g) ? [g.vmid] : [])),
}

export type Cluster = typeof cluster
export type Served = typeof served
export type Order = 'count' | 'fail'

// Each order is answered with the counts.
process.on('message', (order: Order) => {
  if (order === 'fail') {
    lab.scenarios.on('guest-crashed', String(cluster.crashed.vmid))
    lab.scenarios.on('node-down', lostNode)
  }
  const bytes = [...open].reduce((sum, socket) => sum + socket.bytesWritten, served.bytes)
  process.send?.({ ...served, bytes })
})
process.send?.(cluster)
