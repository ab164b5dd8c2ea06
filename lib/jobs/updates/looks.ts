/** What Jarvis last found out about the updates of each guest, and since when each version has waited. */

import type { Db } from '../../base/db/db.ts'
import { guestRef, type SiteId } from '../../base/sites.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { dropHolds, type Hold, isSuperseded } from '../versions/packages/holds.ts'
import type { Advisory } from './application/advisories.ts'
import type { ApplicationLook } from './application/look.ts'
import type { TagLook } from './images/tag-look.ts'
import type { ImageLook } from './images/types.ts'
import { type UpdateLeftovers, withLastRefresh } from './leftovers.ts'
import type { LeftByDownload, Waiting } from './manager.ts'
import type { Package } from './packages.ts'

export type UpdateKind = 'packages' | 'images' | 'application'

type Findings = {
  packages: Waiting
  /** `outside`: by image, sentences about data that a rollback does not reach. */
  images: ImageLook & { outside: Record<string, string[]> }
  application: ApplicationLook
  /** The last advisories of the application outlast its looks, because their website forgets them. */
  advisories: Advisory[]
  tags: TagLook[]
  holds: Hold[]
  /** A clause that says why the guest needs a reboot. */
  reboot: string
  /** A clause that says what a rollback would not bring back. */
  'way back': string
}
export type UpdateTopic = keyof Findings

/** `error`: why the guest could not be asked. */
export type UpdateLook<T extends UpdateTopic> = {
  at: number
  found?: Findings[T] | undefined
  error?: string | undefined
}

/** `triedIn`: the job that has installed or rehearsed it. If it still waits, that went wrong or was undone. */
export type PendingVersion = { seenAt: number; triedIn: number | null }

export type GuestInSite = { site?: SiteId; vmid: Vmid }

export type LookStore = {
  of<T extends UpdateTopic>(guest: GuestInSite, topic: T): UpdateLook<T> | undefined
  set<T extends UpdateTopic>(guest: GuestInSite, topic: T, look: UpdateLook<T>): void
  /** Stores when each of them was first seen. */
  see(guest: GuestInSite, waiting: readonly Package[], now: number): void
  versionOf(guest: GuestInSite, update: Package): PendingVersion | undefined
  setTried(guest: GuestInSite, tried: readonly Package[], job: number, now: number): void
  /** After a rollback, no look holds any more. The versions that were tried stay, and so do advisories and held versions. */
  outdate(guest: GuestInSite): void
  /** The next guest with this number is another one. */
  forget(guest: GuestInSite): void
}

export const waitingIn = (look: UpdateLook<UpdateKind> | undefined): Package[] => {
  const found = look?.found
  if (!found) return []
  return 'packages' in found ? found.packages : found.waiting
}

export const createLookStore = (db: Db): LookStore => {
  /** Every guest is asked for once a minute. */
  const cache = new Map<string, Map<string, unknown>>()
  const looksOf = (guest: string): Map<string, unknown> => {
    if (!cache.has(guest)) {
      const rows = db.all<{ topic: string; look: string }>(
        'select topic, look from update_looks where guest = ?',
        [guest],
      )
      cache.set(guest, new Map(rows.map(({ topic, look }) => [topic, JSON.parse(look)])))
    }
    return cache.get(guest)!
  }
  const see: LookStore['see'] = (guest, waiting, now) =>
    db.tx(() => {
      for (const { name, to = '' } of waiting) {
        const key = [guestRef(guest), name, to]
        // A tag can go back to a version that has failed, so those stay.
        db.run(
          'delete from update_versions where guest = ? and name = ? and version != ? and tried_in is null',
          key,
        )
        db.run('insert or ignore into update_versions values (?, ?, ?, ?, null)', [...key, now])
      }
    })
  const outdate: LookStore['outdate'] = (guest) => {
    db.run("delete from update_looks where guest = ? and topic not in ('advisories', 'holds')", [
      guestRef(guest),
    ])
    cache.delete(guestRef(guest))
  }

  return {
    of: <T extends UpdateTopic>(guest: GuestInSite, topic: T) =>
      looksOf(guestRef(guest)).get(topic) as UpdateLook<T> | undefined,
    set(guest, topic, look) {
      const ref = guestRef(guest)
      db.run('insert or replace into update_looks values (?, ?, ?)', [
        ref,
        topic,
        JSON.stringify(look),
      ])
      cache.delete(ref)
    },
    see,
    versionOf: (guest, { name, to = '' }) =>
      db.first<PendingVersion>(
        'select seen_at as seenAt, tried_in as triedIn from update_versions where guest = ? and name = ? and version = ?',
        [guestRef(guest), name, to],
      ),
    setTried: (guest, tried, job, now) =>
      db.tx(() => {
        see(guest, tried, now)
        for (const { name, to = '' } of tried)
          db.run(
            'update update_versions set tried_in = ? where guest = ? and name = ? and version = ?',
            [job, guestRef(guest), name, to],
          )
      }),
    outdate,
    forget(guest) {
      db.run('delete from update_looks where guest = ?', [guestRef(guest)])
      cache.delete(guestRef(guest))
      db.run('delete from update_versions where guest = ?', [guestRef(guest)])
    },
  }
}

/** Stores a look at packages or images together with the age of its versions. */
export const keepWaiting = (
  looks: LookStore,
  guest: GuestInSite,
  kind: UpdateKind,
  look: UpdateLook<UpdateKind>,
): void => {
  looks.see(guest, waitingIn(look), look.at)
  looks.set(guest, kind, look)
  dropHolds(looks, guest, (hold) => hold.at < look.at && isSuperseded(hold, waitingIn(look)))
  const { at, found } = look
  const advisories = found && 'application' in found ? found.application?.advisories : undefined
  if (advisories?.length) looks.set(guest, 'advisories', { at, found: advisories })
}

/** Returns all that a download leaves. If it has refreshed the lists, it becomes the last look. */
export const keepLeftovers = (
  looks: LookStore,
  guest: GuestInSite,
  packages: Package[],
  { refreshedAt: at, ...left }: LeftByDownload,
): UpdateLeftovers => {
  if (!left.kept) return left
  if (at === undefined) return withLastRefresh(left, looks.of(guest, 'packages')?.found)
  keepWaiting(looks, guest, 'packages', { at, found: { manager: 'apt', packages, ...left } })
  return left
}

/** They wait no longer. */
export const dropInstalled = (
  looks: LookStore,
  guest: GuestInSite,
  kind: 'packages' | 'images',
  installed: readonly Package[],
): void => {
  const look = looks.of(guest, kind)
  if (!look?.found) return
  const rest = waitingIn(look).filter(({ name }) => !installed.some((one) => one.name === name))
  const found =
    'packages' in look.found
      ? { ...look.found, packages: rest }
      : { ...look.found, waiting: rest, current: look.found.current + installed.length }
  looks.set(guest, kind, { ...look, found })
}
