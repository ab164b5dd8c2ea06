/**
 * Addresses as people write them or copy them from a browser, a command or another file. Every part of
 * Jarvis takes the same spellings.
 */
import { BlockList, isIP } from 'node:net'

export type HostAndPort = { host: string; port: number }

/** The port of Proxmox VE. */
export const PORT = 8006
/** Of Proxmox Backup Server. */
export const PBS_PORT = 8007

/**
 * Parses `host`, `host:port`, `[v6]:port` or a bare IPv6 address, also as `https://…/…`. Undefined if
 * it is none of them.
 */
export const parsePlace = (address: string, usualPort = PORT): HostAndPort | undefined => {
  const bare = address
    .trim()
    .replace(/^https:\/\//i, '')
    .replace(/[/?#].*$/, '')
  // Node needs 5 ms to compile its pattern for IPv6.
  if (/:.*:/.test(bare) && isIP(bare) === 6) return { host: bare, port: usualPort }
  const found = /^(?:\[([^\]\s]+)\]|([\w.-]+))(?::(\d{1,5}))?$/.exec(bare)
  if (!found || (found[1] !== undefined && isIP(found[1]) !== 6)) return undefined
  const port = Number(found[3] ?? usualPort)
  return port < 1 || port > 65_535 ? undefined : { host: (found[1] ?? found[2])!, port }
}

/** The host of an address, without brackets and port. */
export const hostOf = (address: string): string => parsePlace(address)?.host ?? address

/** `proxies`: an address, or a network such as `172.18.0.0/16`. Undefined if it is neither. */
export const parseNetwork = (text: string): { address: string; bits: number } | undefined => {
  const [, address = '', bits] = /^([^/\s]+)(?:\/(\d{1,3}))?$/.exec(text.trim()) ?? []
  const family = isIP(address)
  const most = family === 6 ? 128 : 32
  if (!family || Number(bits ?? 0) > most) return undefined
  return { address, bits: Number(bits ?? most) }
}

/** `bc:24:11:2e:5f:01`, from any usual spelling. Undefined if it is not a MAC address. */
export const parseMac = (text: string): string | undefined => {
  const digits = text.trim().replace(/[:.-]/g, '')
  return /^[0-9a-f]{12}$/i.test(digits) ? digits.match(/../g)!.join(':') : undefined
}

/** A fingerprint as `AB:CD:…`, from any case, with or without colons and `SHA256 Fingerprint=`. */
export const fingerprintOf = (text: string): string =>
  (
    text
      .replace(/^\s*sha-?256(?:\s*fingerprint)?[:=\s]*/i, '')
      .replace(/[^0-9a-f]/gi, '')
      .toUpperCase()
      .match(/../g) ?? []
  ).join(':')

/** Undefined if it has not the length of SHA-256. */
export const parseFingerprint = (text: string): string | undefined => {
  const found = fingerprintOf(text)
  return found.length === 32 * 3 - 1 ? found : undefined
}

/** Names of users on a host; those of a directory can look like an e-mail address. */
export const isUserName = (text: string): boolean => /^[a-z_][\w.@+-]{0,63}\$?$/i.test(text)

/** Addresses and networks (`10.0.0.0/8`). Invalid entries are ignored, so they are not trusted. */
export const proxyList = (entries: readonly string[]): ((address: string) => boolean) => {
  if (entries.length === 0) return () => false
  const known = new BlockList()
  for (const entry of entries) {
    const network = parseNetwork(entry)
    if (!network) continue
    const { address, bits } = network
    known.addSubnet(address, bits, isIP(address) === 6 ? 'ipv6' : 'ipv4')
  }
  return (address: string) =>
    isIP(address) > 0 && known.check(address, isIP(address) === 6 ? 'ipv6' : 'ipv4')
}

/** Each text follows an address in a sentence, and says why no connection was made. */
export const CONNECT_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'refuses the connection',
  EHOSTUNREACH: 'cannot be reached: no route to the host',
  ENETUNREACH: 'cannot be reached: no route to the network',
  ETIMEDOUT: 'does not answer',
  ENOTFOUND: 'cannot be found: unknown host name',
  EAI_AGAIN: 'cannot be found: the name server does not answer',
}
