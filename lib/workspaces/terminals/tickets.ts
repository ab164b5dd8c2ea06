/**
 * One-time tickets for opening a terminal's WebSocket, valid for 30 s, so that no other site can
 * open one.
 */
import { randomBytes } from 'node:crypto'
import { type Clock, seconds } from '../../base/clock.ts'

export type TerminalMode = 'work' | 'watch'
type Ticket = { terminal: string; session: string; mode: TerminalMode; until: number }

const TICKET_LIFE_MS = seconds(30)
const MAX_TICKETS = 1000

export type Tickets = ReturnType<typeof createTickets>

export const createTickets = ({ clock }: { clock: Pick<Clock, 'monotonic'> }) => {
  const open = new Map<string, Ticket>()
  const removeExpired = () => {
    for (const [code, ticket] of open) if (ticket.until < clock.monotonic()) open.delete(code)
    for (const code of open.keys()) {
      if (open.size < MAX_TICKETS) break
      open.delete(code)
    }
  }
  return {
    /** Issues a ticket for one terminal, browser session and mode. */
    issue(ticket: Omit<Ticket, 'until'>): string {
      removeExpired()
      const code = randomBytes(24).toString('base64url')
      open.set(code, { ...ticket, until: clock.monotonic() + TICKET_LIFE_MS })
      return code
    },
    /**
     * Returns the mode of the ticket; undefined if it was used, has expired or belongs to another
     * session.
     */
    redeem(code: string, terminal: string, session: string): TerminalMode | undefined {
      const ticket = open.get(code)
      open.delete(code)
      const isValid =
        ticket &&
        ticket.until >= clock.monotonic() &&
        ticket.terminal === terminal &&
        ticket.session === session
      return isValid ? ticket.mode : undefined
    },
  }
}
