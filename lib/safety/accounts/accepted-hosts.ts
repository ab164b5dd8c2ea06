/** The host names and reverse proxies that an admin has accepted, and those that wait for one. */
import { proxyList } from '../../base/address.ts'
import { type Clock, days, hours, isWithin } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { unlessFull } from '../../base/db/disk-full.ts'

export type HostEntry = { kind: 'name' | 'proxy'; value: string }
/** Behind Docker's NAT others may share the address of a proxy, so `tellsVisitors` is a choice of its own. */
export type AcceptedHost = HostEntry & { tellsVisitors: boolean }
export type SeenHost = HostEntry & { from: string; at: number }
export type LastProxy = { address: string; at: number }

export type AcceptedHosts = {
  list(): readonly AcceptedHost[]
  accept(entry: AcceptedHost): void
  remove(entry: HostEntry): void
  hasName(name: string): boolean
  hasProxy(address: string): boolean
  tellsVisitors(address: string): boolean
  /** Keeps what any client has sent in memory, for an admin to look at. It grants nothing. */
  noteSeen(entry: HostEntry, from: string): void
  /** Those of the last day, the newest first. */
  seen(): SeenHost[]
  /** Doctor judges by this proxy whether session cookies are marked Secure. */
  noteProxyOfAdmin(address: string): void
}

export const MOST_SEEN = 10

export const isSameHost = (a: HostEntry, b: HostEntry): boolean =>
  a.kind === b.kind && a.value === b.value

export const readAcceptedHosts = (db: Db): AcceptedHost[] =>
  db
    .all<HostEntry & { tells_visitors: number }>(
      'select * from accepted_hosts order by kind, value',
    )
    .map(({ kind, value, tells_visitors }) => ({
      kind,
      value,
      tellsVisitors: tells_visitors === 1,
    }))

export const readLastProxy = (db: Db): LastProxy | undefined =>
  db.first<LastProxy>('select address, at from last_proxy')

export const proxiesAmong = (entries: readonly HostEntry[]): string[] =>
  entries.filter(({ kind }) => kind === 'proxy').map(({ value }) => value)

export const createAcceptedHosts = (db: Db, clock: Pick<Clock, 'now'>): AcceptedHosts => {
  const load = () => {
    const all = readAcceptedHosts(db)
    const telling = all.filter(({ tellsVisitors }) => tellsVisitors)
    return {
      all,
      hasProxy: proxyList(proxiesAmong(all)),
      tellsVisitors: proxyList(proxiesAmong(telling)),
    }
  }
  // Every request asks, so the table is read only after a change.
  let stored = load()
  let seen: SeenHost[] = []
  let lastProxy: LastProxy | undefined
  return {
    list: () => stored.all,
    accept({ kind, value, tellsVisitors }) {
      db.run('insert or replace into accepted_hosts values (?, ?, ?)', [kind, value, tellsVisitors])
      stored = load()
      seen = seen.filter((one) => !isSameHost(one, { kind, value }) && !stored.hasProxy(one.value))
    },
    remove({ kind, value }) {
      db.run('delete from accepted_hosts where kind = ? and value = ?', [kind, value])
      stored = load()
    },
    hasName: (value) => stored.all.some((one) => isSameHost(one, { kind: 'name', value })),
    hasProxy: (address) => stored.hasProxy(address),
    tellsVisitors: (address) => stored.tellsVisitors(address),
    noteSeen(entry, from) {
      const others = seen.filter((one) => !isSameHost(one, entry))
      seen = [{ ...entry, from, at: clock.now() }, ...others].slice(0, MOST_SEEN)
    },
    seen: () => seen.filter(({ at }) => isWithin(at, days(1), clock.now())),
    noteProxyOfAdmin(address) {
      const at = clock.now()
      if (lastProxy?.address === address && isWithin(lastProxy.at, hours(1), at)) return
      lastProxy = { address, at }
      unlessFull(
        () => db.run('insert or replace into last_proxy values (1, ?, ?)', [address, at]),
        () => undefined,
      )
    },
  }
}
