import * as consoles from '../consoles/consoles.ts'
import type { Route } from '../http/route.ts'
import * as live from '../live/routes.ts'
import { socket } from '../terminals/socket.ts'
import * as terminals from '../terminals/terminals.ts'

/** Terminals. Consoles. */
export const routes = (): Route[] => [
  // Terminals
  terminals.list,
  terminals.open,
  terminals.installTmux,
  terminals.show,
  live.terminalScreen,
  live.terminalStream,
  terminals.makeTicket,
  terminals.rename,
  terminals.end,
  socket,

  // Consoles
  consoles.show,
  consoles.makeTicket,
  consoles.socket,
]
