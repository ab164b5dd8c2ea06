/**
 * Sends wake-on-LAN packets three times to the broadcast address of the node's network. Proxmox's
 * own endpoint needs another running node.
 */
import { createSocket } from 'node:dgram'
import { isIPv4 } from 'node:net'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { type Clock, sleep } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'

export type WakeTarget = {
  mac: string
  /** The node's address; used to find the broadcast address. */
  address?: string | undefined
}

export type WakeOptions = {
  /** Overrides the broadcast address. */
  broadcast?: string | undefined
  /** Default 9 (discard). */
  port?: number | undefined
}

export type WolOptions = {
  clock: Clock
  isContainer?: boolean
  /** The networks of this machine; tests pass their own. */
  networks?: () => NodeJS.Dict<NetworkInterfaceInfo[]>
}

export type Wol = {
  /** Whether a broadcast from this machine can reach a host. Routers and the bridge of a container drop it. */
  reaches(host: string): boolean
  /**
   * Sends the packets; returns where they went. Throws `invalid` for a wrong MAC address,
   * `unreachable` with the reason.
   */
  wake(target: WakeTarget, options?: WakeOptions): Promise<{ to: string; port: number }>
}

/** UDP packets may be lost. */
const REPEATS = 3
const PAUSE_MS = 100
const LOCAL_BROADCAST = '255.255.255.255'

export const createWol = ({
  clock,
  isContainer,
  networks = networkInterfaces,
}: WolOptions): Wol => ({
  // A name or an IPv6 address does not tell the network of its host.
  reaches: (host) => (isIPv4(host) ? broadcastOf(host, networks()) !== undefined : !isContainer),
  async wake({ mac, address }, { broadcast, port = 9 } = {}) {
    const packet = magicPacket(mac)
    const to = broadcast ?? broadcastOf(address, networks()) ?? LOCAL_BROADCAST
    const socket = createSocket('udp4')
    try {
      await bound(socket)
      socket.setBroadcast(true)
      for (let i = 0; i < REPEATS; i++) {
        if (i > 0) await sleep(clock, PAUSE_MS)
        await send(socket, packet, port, to)
      }
      return { to, port }
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException
      throw new AppError('unreachable', `The magic packet could not be sent to ${to}: ${code}.`, {
        next: 'In a container, use the host network, or set wake.broadcast.',
        cause,
      })
    } finally {
      socket.close()
    }
  },
})

/**
 * The 102 bytes of the packet: six times FF, then the MAC address sixteen times. Throws `invalid`
 * for a wrong MAC address.
 */
export const magicPacket = (mac: string): Buffer => {
  if (!/^([0-9a-f]{2}[:-]){5}[0-9a-f]{2}$/i.test(mac))
    throw new AppError('invalid', `"${mac}" is not a MAC address.`, {
      next: 'For example: bc:24:11:2e:5f:01',
    })
  const address = Buffer.from(mac.replaceAll(/[:-]/g, ''), 'hex')
  return Buffer.concat([Buffer.alloc(6, 0xff), ...Array.from({ length: 16 }, () => address)])
}

/**
 * The broadcast address of the local network that contains `address`; undefined if there is none.
 */
export const broadcastOf = (
  address: string | undefined,
  networks: NodeJS.Dict<NetworkInterfaceInfo[]>,
): string | undefined => {
  if (!address || !isIPv4(address)) return undefined
  for (const network of Object.values(networks).flat()) {
    if (network?.family !== 'IPv4' || network.internal) continue
    const mask = numberOf(network.netmask)
    if ((numberOf(address) & mask) === (numberOf(network.address) & mask))
      return dotted(numberOf(address) | ~mask)
  }
  return undefined
}

const numberOf = (ip: string) => ip.split('.').reduce((sum, part) => (sum << 8) | Number(part), 0)
const dotted = (n: number) => [24, 16, 8, 0].map((shift) => (n >>> shift) & 255).join('.')

const bound = (socket: ReturnType<typeof createSocket>) =>
  new Promise<void>((resolve, reject) => {
    socket.once('error', reject)
    socket.bind(0, () => resolve())
  })

const send = (socket: ReturnType<typeof createSocket>, packet: Buffer, port: number, to: string) =>
  new Promise<void>((resolve, reject) => {
    socket.send(packet, port, to, (error) => (error ? reject(error) : resolve()))
  })
