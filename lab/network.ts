/** How the simulated machines are reached: by ports on loopback, unless a test brings another way. */
import { type AddressInfo, createServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { openControl } from './control.ts'
import { openNodes } from './proxmox/listeners.ts'

/** `port`: 0 = any free one. Throws if the address is taken. */
export type Listen = (
  address: string,
  port: number,
  accept: (socket: Duplex & Pick<Socket, 'remotePort'>) => void,
) => Promise<{ port: number; close(): Promise<void> }>

export type Network = {
  /** The API of the nodes. */
  openNodes: typeof openNodes
  /** The API that switches scenarios. */
  openControl: typeof openControl
  /** For SSH servers. */
  listen: Listen
}

const listen: Listen = async (address, port, accept) => {
  // Small packets would otherwise wait 40 ms for each other.
  const server = createServer({ noDelay: true }, accept)
  server.on('error', () => {})
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(port, address, () => resolve())
  })
  return {
    port: (server.address() as AddressInfo).port,
    close: () => new Promise((resolve) => server.close(() => resolve())),
  }
}

export const loopback: Network = { openNodes, openControl, listen }
