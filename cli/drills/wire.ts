/** Watches what is sent to the simulated cluster, below the tools and their own records. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { ClientRequest } from 'node:http'
import { loopback, type Network } from '../../lab/network.ts'

/** `line`: `POST /nodes/pve/lxc/303/status/start`, or a command. `at` in ms of the scenario. */
export type Sent = { line: string; at: number }

const CHANNEL = 'http.client.request.start'

/** Real time for a compressed answer, such as a journal, which another thread unpacks. */
const UNPACK_MS = 200

/** Nodes compress only what they always compress, because each such answer costs UNPACK_MS. */
export const uncompressed: Network = {
  ...loopback,
  openNodes(options) {
    const handle: typeof options.api.handle = (request, response, node) => {
      delete request.headers['accept-encoding']
      return options.api.handle(request, response, node)
    }
    return loopback.openNodes({ ...options, api: { ...options.api, handle } })
  },
}

export const watchWire = (now: () => number) => {
  const open = new Set<ClientRequest>()
  let unpackedAt = 0
  const sent: Sent[] = []
  const record = (line: string) => void sent.push({ line, at: now() })
  const onRequest = (message: unknown) => {
    const { request } = message as { request: ClientRequest }
    open.add(request)
    request.once('response', ({ headers }) => {
      if (headers['content-encoding']) unpackedAt = performance.now() + UNPACK_MS
    })
    request.once('close', () => open.delete(request))
    if (request.method !== 'GET' && request.path.startsWith('/api2/'))
      record(`${request.method} ${request.path.replace('/api2/json', '')}`)
  }
  subscribe(CHANNEL, onRequest)
  return {
    /** Requests that write, and the commands of tools. */
    sent,
    record,
    isUnpacking: () => performance.now() < unpackedAt,
    isBusy: () => open.size > 0,
    close: () => unsubscribe(CHANNEL, onRequest),
  }
}
