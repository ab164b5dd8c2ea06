/** Opens the console of a guest: `vncproxy` or `termproxy`, then `vncwebsocket` on the same node. */
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import type { Token } from '../../base/config/connections.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import { authorization } from './credentials.ts'
import { filled, row } from './decode.ts'
import type { EntryNode, Failover } from './failover.ts'
import type { GuestRef } from './guests.ts'
import { encode, path } from './path.ts'
import type { Calls } from './request.ts'
import { formatPlace } from './tls.ts'

export type GuestConsole = {
  /** A VM speaks RFB. A container sends terminal output and takes `termproxy` frames. */
  stream: Duplex
  /** The VNC password of this connection; only for VMs. */
  password?: string
}

/** Needs the role `manage`. `signal` cancels the opening, and later closes the console. */
export type OpenConsole = (guest: GuestRef, signal: AbortSignal) => Promise<GuestConsole>

/** The frames that termproxy takes. */
export const termproxy = {
  input: (bytes: Buffer) => Buffer.concat([Buffer.from(`0:${bytes.length}:`), bytes]),
  resize: (cols: number, rows: number) => `1:${cols}:${rows}:`,
  ping: '2',
}

const ROLE = 'manage'
/** VNC authentication uses no more than these characters (RFC 6143, 7.2.2). */
const PASSWORD_LENGTH = 8
const MAX_FRAME = 4 * 1024 * 1024

export const createConsoleOpener =
  (calls: Calls, failover: Failover, token: () => Token | undefined): OpenConsole =>
  async ({ node, kind, vmid }, signal) => {
    // Only the node that has issued a ticket accepts it; it tunnels to the node of the guest.
    const entry = failover.current()
    const base = path`/nodes/${node}/${kind}/${vmid}`
    const options = { role: ROLE, node: entry.name, signal } as const
    // Proxmox VE 9.2 always generates a password; older releases have to be asked.
    const { data } = await (kind === 'qemu'
      ? calls.page(
          'POST',
          `${base}/vncproxy`,
          { websocket: true, 'generate-password': true },
          options,
        )
      : calls.page('POST', `${base}/termproxy`, {}, options))
    const proxy = row(data)
    const ticket = filled(proxy.ticket)
    if (!ticket) throw new AppError('failed', `${entry.host} sent no ticket for the console.`)
    const target = `${base}/vncwebsocket?${encode({ port: Number(proxy.port), vncticket: ticket })}`
    const stream = await openSocket(entry, target, authorization(ROLE, token()), signal)
    if (kind === 'qemu')
      return { stream, password: (filled(proxy.password) ?? ticket).slice(0, PASSWORD_LENGTH) }
    await logIn(stream, `${filled(proxy.user)}:${ticket}\n`, signal)
    return { stream }
  }

const openSocket = async (
  { place, host, line }: EntryNode,
  target: string,
  headers: Record<string, string>,
  signal: AbortSignal,
): Promise<Duplex> => {
  const { WebSocket, createWebSocketStream } = await import('ws')
  signal.throwIfAborted()
  // pveproxy closes a socket without the subprotocol.
  const socket = new WebSocket(`wss://${formatPlace(place)}/api2/json${target}`, 'binary', {
    agent: line.agent,
    headers,
    maxPayload: MAX_FRAME,
    perMessageDeflate: false,
  })
  // An error also closes the stream, which is what its reader waits for.
  const stream = createWebSocketStream(socket, { signal }).on('error', () => {})
  await once(socket, 'open').catch((error) => {
    throw new AppError('failed', `${host} did not open the console: ${clean(messageOf(error))}.`)
  })
  return stream
}

/** termproxy answers `OK`, or closes the connection. */
const logIn = async (stream: Duplex, credentials: string, signal: AbortSignal) => {
  stream.write(credentials)
  await once(stream, 'readable', { signal })
  if (String(stream.read(2)) === 'OK') return
  stream.destroy()
  throw new AppError('failed', 'Proxmox refused the console of this container.', {
    next: 'It needs pve-container 6.1.3 (Proxmox VE 9) or 5.3.4 (Proxmox VE 8). Update the node, or open a terminal over SSH.',
  })
}
