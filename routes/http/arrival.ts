/** Under which name and through which proxy a request has come. */
import { isIP } from 'node:net'
import { proxyList } from '../../lib/base/address.ts'
import { singleValues } from '../../lib/base/config/schema.ts'
import type { AppContext } from '../context.ts'
import {
  claimsHttps,
  type HttpClient,
  isExposed,
  peerOf,
  proxiesOf,
  seenByProxy,
} from './client.ts'
import { bareName, createHostRule, isPublicName } from './origin.ts'
import type { Ctx } from './respond.ts'

export type Arrival = {
  peer: HttpClient
  client: HttpClient
  unknownName: string | undefined
  /** Others in the network can read this request. */
  isExposed: boolean
}

export type Arrivals = {
  read(c: Ctx): Arrival
  /** Offers a refused name to the admins. */
  noteRefusal(host: string, client: HttpClient): void
  /** Offers an unknown proxy to the admins. Call it once the caller is known. */
  noteProxy(c: Ctx, peer: HttpClient): void
}

export const createArrivals = (
  app: Pick<AppContext, 'config' | 'auth'>,
  machine?: string,
): Arrivals => {
  const { auth, config } = app
  const proxies = proxiesOf(app)
  const isConfigured = createHostRule(config.server, machine)
  const mayUseAnyName = proxyList(config.server.proxiesOfFile ?? [])
  const isKnown = (host: string) => isConfigured(host) || auth.hosts.hasName(bareName(host))

  const findUnknownName = (peer: HttpClient, client: HttpClient): string | undefined => {
    if (!isKnown(client.host)) return client.host
    if (peer.host === client.host || mayUseAnyName(peer.from)) return undefined
    // A page that uses DNS rebinding can send X-Forwarded-Host, and NAT can give it the address of the proxy.
    return isPublicName(peer.host) && !isKnown(peer.host) ? peer.host : undefined
  }

  return {
    read(c) {
      const peer = peerOf(c)
      const client = seenByProxy(peer, (name) => c.req.header(name), proxies)
      if (c.env?.local) return { peer, client, unknownName: undefined, isExposed: false }
      const unknownName = findUnknownName(peer, client)
      return { peer, client, unknownName, isExposed: isExposed(c.env?.incoming, proxies, config) }
    },
    noteRefusal(host, { from }) {
      const { data: value } = singleValues.host.safeParse(bareName(host))
      if (value) auth.hosts.noteSeen({ kind: 'name', value }, from)
    },
    noteProxy(c, { from, https }) {
      if (c.req.header('x-forwarded-proto') === undefined || !isIP(from)) return
      if (!proxies.has(from)) auth.hosts.noteSeen({ kind: 'proxy', value: from }, from)
      const caller = c.get('caller')
      if (caller?.session && caller.scope === 'admin' && !https && claimsHttps(c))
        auth.hosts.noteProxyOfAdmin(from)
    },
  }
}
