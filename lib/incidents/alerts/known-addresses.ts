/** Remembers the IP addresses of channels, because the alert about the DNS server cannot ask it. */
import { createHash } from 'node:crypto'
import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { type Clock, hours, minutes, seconds } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { Channel } from './channel-store.ts'
import type { ChannelServices } from './types.ts'

/** Returns one IP address of a host, or rejects. */
export type ResolveHost = (host: string) => Promise<string>

/** IPv4 is preferred, because many homes resolve IPv6 addresses that they cannot reach. */
export const resolveHost: ResolveHost = async (host) => {
  const all = await lookup(host, { all: true })
  return (all.find(({ family }) => family === 4) ?? all[0]!).address
}

/** The key is a hash of the host, because the host of a webhook is part of its secret. */
type Addresses = Record<string, string>

type Options = {
  clock: Clock
  log: Log
  resolveHost: ResolveHost | undefined
  load(): Addresses | undefined
  save(addresses: Addresses): void
  hostOf(channel: Channel): string | undefined
}

type KnownAddresses = Required<Pick<ChannelServices, 'findFallback'>> & {
  /** Resolves the channels that are due, since the first alert may be the one about the DNS server. */
  refresh(listChannels: () => Channel[]): void
}

/** A resolver that drops its packets would use up the time limit of the delivery. */
const RESOLVE_MS = seconds(3)
const REFRESH_MS = hours(12)
const RETRY_MS = minutes(5)

const hashOf = (host: string): string => createHash('sha256').update(host).digest('hex')

export const createKnownAddresses = (options: Options): KnownAddresses => {
  const { clock, log, resolveHost: resolve } = options
  if (!resolve) return { findFallback: async () => undefined, refresh() {} }
  const dueAt = new Map<string, number>()
  let addresses: Addresses | undefined

  const warn = (error: unknown): void =>
    log.warn('alerts: the addresses of channels are not stored', { why: messageOf(error) })
  const readKnown = (): Addresses => {
    try {
      addresses ??= options.load()
    } catch (error) {
      warn(error)
    }
    addresses ??= {}
    return addresses
  }

  /** Returns whether the name resolves. */
  const learn = async (host: string): Promise<boolean> => {
    if (isIP(host) || host.startsWith('[')) return true
    const address = await resolve(host).catch(() => undefined)
    if (address === undefined) return false
    const known = readKnown()
    if (known[hashOf(host)] === address) return true
    known[hashOf(host)] = address
    try {
      options.save(known)
    } catch (error) {
      warn(error)
    }
    return true
  }

  const refreshOne = async (channel: Channel): Promise<void> => {
    const key = JSON.stringify([channel.id, channel.name, channel.settings])
    if (clock.monotonic() < (dueAt.get(key) ?? 0)) return
    dueAt.set(key, clock.monotonic() + RETRY_MS)
    const host = options.hostOf(channel)
    if (host && (await learn(host))) dueAt.set(key, clock.monotonic() + REFRESH_MS)
  }

  return {
    async findFallback(host) {
      const isResolved = await new Promise<boolean>((done) => {
        const cancel = clock.after(RESOLVE_MS, () => done(false))
        void learn(host).then(done).finally(cancel)
      })
      return isResolved ? undefined : readKnown()[hashOf(host)]
    },
    refresh(listChannels) {
      for (const channel of listChannels()) refreshOne(channel).catch(warn)
    },
  }
}
