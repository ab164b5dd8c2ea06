/** Consoles of guests for people in a browser: tickets, a limit, and two audit rows per visit. */

import type { WebSocket } from 'ws'
import { type Clock, seconds } from '../../../base/clock.ts'
import { AppError, messageOf, toAppError } from '../../../base/errors.ts'
import { duration } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import type { Log } from '../../../base/log.ts'
import { guestRef, refIn, type SiteId } from '../../../base/sites.ts'
import type { Proxmox } from '../../../cluster/proxmox/client.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { AuditLog } from '../../../safety/audit/audit-log.ts'
import { createTickets } from '../tickets.ts'
import { type ConsoleEnd, type ConsoleStatus, relay } from './relay.ts'

type Options = {
  proxmox: Pick<Proxmox, 'openConsole' | 'guests'>
  sites: { find(id: SiteId): { proxmox: Pick<Proxmox, 'tokenId'> } | undefined }
  auditLog: Pick<AuditLog, 'write'>
  clock: Clock
  log: Log
}
type Visit = { guest: GuestRef & { site?: SiteId }; who: string; from: string; socket: WebSocket }

/** `vmid`: with its site; `from`: the address of the browser; `since`: milliseconds since 1970. */
export type ConsoleViewer = { vmid: string; who: string; from: string; since: number }

export type Consoles = ReturnType<typeof createConsoles>

/** Each console is a process on a node. */
export const MAX_CONSOLES = 16
const OPEN_MS = seconds(20)

export const createConsoles = (options: Options) => {
  const tickets = createTickets(options)
  const visits = new Map<(end: ConsoleEnd) => void, ConsoleViewer>()

  /** Connects a browser to a guest. Never rejects: the browser is told why its console has ended. */
  const attach = async (visit: Visit): Promise<void> => {
    const connection = new AbortController()
    let auditEnd: ((end: ConsoleEnd) => void) | undefined
    const finish = (end: ConsoleEnd) => {
      if (!visits.delete(finish)) return
      connection.abort()
      auditEnd?.(end)
      sendStatus(visit.socket, end)
      visit.socket.close(1000)
    }
    const { guest, who, from } = visit
    visits.set(finish, { vmid: guestRef(guest), who, from, since: options.clock.now() })
    visit.socket.once('close', () => finish({ state: 'closed', message: 'The browser has left.' }))
    try {
      if (visits.size > MAX_CONSOLES)
        throw new AppError('conflict', `${MAX_CONSOLES} consoles are open.`, { next: 'Close one.' })
      auditEnd = auditVisit(options, visit)
      const end = await serve(options, visit, connection).catch(failure)
      if (!visits.has(finish)) return
      finish((await isOff(options, guest)) ? { state: 'off', message: 'The guest is off.' } : end)
    } catch (error) {
      finish(failure(error))
    }
  }

  return {
    attach,
    /** Who has the console of this guest open through Jarvis, the earliest first. */
    viewers: (vmid: string) => [...visits.values()].filter((viewer) => viewer.vmid === vmid),
    /** Whether a token has the role `manage`. */
    isConfigured: (site: SiteId) =>
      options.sites.find(site)?.proxmox.tokenId('manage') !== undefined,
    /** Valid once, for 30 s, for this guest and browser session. */
    issueTicket: (vmid: string, session: string) =>
      tickets.issue({ terminal: vmid, session, mode: 'work' }),
    redeemTicket: (code: string, vmid: string, session: string) =>
      tickets.redeem(code, vmid, session) !== undefined,
    close() {
      for (const finish of visits.keys())
        finish({ state: 'closed', message: 'Jarvis is shutting down.' })
    },
  }
}

const serve = async (
  { proxmox, clock }: Options,
  { guest, socket }: Visit,
  connection: AbortController,
): Promise<ConsoleEnd> => {
  const cancel = clock.after(OPEN_MS, () =>
    connection.abort(new AppError('timeout', `Proxmox opened no console in ${OPEN_MS / 1000} s.`)),
  )
  const { stream, password } = await proxmox.openConsole(guest, connection.signal).finally(() => {
    cancel()
    connection.signal.throwIfAborted()
  })
  sendStatus(socket, { state: 'open', password })
  await relay(socket, stream, { kind: guest.kind, clock })
  return { state: 'closed', message: 'Proxmox has closed the console.' }
}

/** Asks the node, because the cluster snapshot is seconds behind. */
const isOff = ({ proxmox }: Options, guest: GuestRef): Promise<boolean> =>
  proxmox.guests.status(guest).then(
    ({ status }) => status === 'stopped',
    () => false,
  )

const failure = (error: unknown): ConsoleEnd => {
  const { message, next } = toAppError(error)
  return { state: 'failed', message: next ? `${message} ${next}` : message }
}

const sendStatus = (socket: WebSocket, status: ConsoleStatus) =>
  socket.send(JSON.stringify(status), () => {})

/** Writes the first row, or throws. The returned function writes the second. */
const auditVisit = (
  { auditLog, clock, log }: Options,
  { guest: { vmid, site }, who, from }: Visit,
) => {
  const startedAt = clock.now()
  const entry = {
    who,
    from,
    args: { vmid },
    target: keyOf('guest', refIn(site, vmid)),
    verdict: 'run',
  }
  const of = auditLog.write({ ...entry, what: 'console.open' })
  return ({ state, message }: ConsoleEnd) => {
    const reason = `after ${duration((clock.now() - startedAt) / 1000)}: ${message}`
    const outcome = state === 'failed' ? 'failed' : 'done'
    try {
      auditLog.write({ ...entry, what: 'console.close', outcome, reason, of })
    } catch (error) {
      // Called from a socket's close event, where an exception would end the server.
      log.error('consoles: the end of a visit was not audited', { vmid, reason: messageOf(error) })
    }
  }
}
