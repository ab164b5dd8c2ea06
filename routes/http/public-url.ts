/** The public URL of Jarvis, for links that are used outside the browser. */

import { isIPv6 } from 'node:net'
import type { networkInterfaces } from 'node:os'
import type { Config } from '../../lib/base/config/config.ts'
import { isLoopbackHost, isPrivateAddress } from '../../lib/safety/certificates/names.ts'
import type { AppContext } from '../context.ts'
import type { Ctx } from './respond.ts'

/** The configured URL, else the one that the client used. */
export const baseOf = (
  c: Ctx,
  { config, address, certificates }: Pick<AppContext, 'config' | 'address' | 'certificates'>,
): string => {
  const { https, host } = c.get('client')
  const called = `${https ? 'https' : 'http'}://${host}`
  const { url } = config.server
  const base = url ? certificates.publicUrl(url) : c.env?.local ? address() : called
  return base.replace(/\/+$/, '')
}

/** As `baseOf`, with this machine's address in the network in place of localhost; undefined if it has none. */
export const baseForOtherDevices = (c: Ctx, app: AppContext): string | undefined => {
  // Through an SSH tunnel, the port in the browser is not the one of the server.
  const base = networkUrl(baseOf(c, app), findPort(c, app), app.config, app.machines.networkCards())
  return base && isLoopbackHost(c.get('client').host) ? app.certificates.publicUrl(base) : base
}

const findPort = (c: Ctx, { config }: Pick<AppContext, 'config'>): number =>
  c.env?.incoming?.socket?.localPort ?? config.server.port

/** `base` for an old tablet or a script that only reads, because those do not trust the own certificate. */
export const toPlainBase = (c: Ctx, app: AppContext, base: string): string =>
  app.certificates.isOwn() && new URL(base).port === `${findPort(c, app)}`
    ? base.replace(/^https:/, 'http:')
    : base

type Cards = ReturnType<typeof networkInterfaces>

/** `base` as other devices reach it; undefined if they cannot. */
export const networkUrl = (
  base: string,
  port: number,
  config: Config,
  cards: Cards,
): string | undefined => {
  const { protocol, hostname } = new URL(base)
  if (!isLoopbackHost(hostname)) return base
  const host = networkHost(config, cards)
  return host && `${protocol}//${isIPv6(host) ? `[${host}]` : host}:${port}`
}

/** Bridges of container engines and tunnels, which a device in the home network does not reach. */
const VIRTUAL_CARD = /^(docker|br-|veth|virbr|podman|cni|lx[cd]br|tailscale|wg|u?tun|zt)/

/** The address of this machine in its network; undefined if other devices cannot reach it there. */
export const networkHost = (config: Config, cards: Cards): string | undefined => {
  const { host } = config.server
  if (isLoopbackHost(host) || config.isContainer) return undefined
  if (host !== '0.0.0.0' && host !== '::') return host
  return Object.entries(cards)
    .flatMap(([name, card = []]) => (VIRTUAL_CARD.test(name) ? [] : card))
    .filter(({ family, internal }) => family === 'IPv4' && !internal)
    .map(({ address }) => address)
    .find((address) => isPrivateAddress(address) && !address.startsWith('169.254.'))
}
