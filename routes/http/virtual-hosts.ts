/** Lets another handler answer some host names on the port of the site. */
import { type IncomingMessage, type Server, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

/** Returns what answers a request; undefined if it is for the site. */
export type VirtualHostRouter = (
  request: IncomingMessage,
) => ((response: ServerResponse, isWebSocket: boolean) => void) | undefined

/** `upgraded` collects the open WebSockets, which `closeAllConnections` of Node leaves out. */
export const addVirtualHosts = (
  server: Server,
  hosts: VirtualHostRouter,
  upgraded: Set<Socket>,
): void => {
  const [onRequest] = server.listeners('request')
  const [onUpgrade] = server.listeners('upgrade')
  server.removeAllListeners('request').removeAllListeners('upgrade')
  server.on('request', (request, response) => {
    const answer = hosts(request)
    if (answer) answer(response, false)
    else onRequest?.call(server, request, response)
  })
  server.on('upgrade', (request, socket: Socket, head) => {
    const answer = request.headers.upgrade?.toLowerCase() === 'websocket' && hosts(request)
    if (!answer) return onUpgrade?.call(server, request, socket, head)
    upgraded.add(socket)
    socket.on('error', () => socket.destroy()).once('close', () => upgraded.delete(socket))
    socket.unshift(head)
    const response = responseOn(request, socket)
    if (response) answer(response, true)
    else socket.destroy()
  })
}

/** Undefined if the upgrade was pipelined behind a request whose response still holds the socket. */
const responseOn = (request: IncomingMessage, socket: Socket): ServerResponse | undefined => {
  const response = new ServerResponse(request)
  response.shouldKeepAlive = false
  try {
    response.assignSocket(socket)
  } catch {
    return undefined
  }
  socket.on('drain', () => response.emit('drain'))
  return response.once('finish', () => socket.destroySoon())
}
