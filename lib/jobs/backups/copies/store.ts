/** The guests that exist only to be tried. Rows outlive them, because their failed tasks do. */

import type { Db } from '../../../base/db/db.ts'
import { guestRef, type SiteId } from '../../../base/sites.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'

/** `marker` stands in its notes. Nothing without it is deleted, except what a failed restore leaves. */
export type Copy = GuestRef & {
  site: SiteId
  job: number
  slot: string
  marker: string
  asRoot: boolean
}

export type CopyStore = {
  add(copy: Copy): void
  /** Those that may still exist. From memory. */
  open(): Copy[]
  setRemoved(copy: Copy, now: number): void
  /** Whether a copy has or recently had this number. From memory. */
  has(site: SiteId, vmid: Vmid): boolean
  sweep(before: number): void
  /** Forgets the copies that were removed before that time, and whose number another guest has now. */
  forgetReplaced(before: number, exists: (copy: Copy) => boolean): void
}

type Row = Omit<Copy, 'site' | 'asRoot'> & { site: string; as_root: number }

export const createCopyStore = (db: Db): CopyStore => {
  const read = (where: string, params: number[] = []): Copy[] =>
    db
      .all<Row>(
        `select site, vmid, node, kind, job, slot, marker, as_root from guest_copies ${where}`,
        params,
      )
      .map(({ site, as_root, ...row }) => ({
        ...row,
        site: site || undefined,
        asRoot: as_root > 0,
      }))
  let refs: Set<string> | undefined
  let open: Copy[] | undefined
  return {
    add({ site = '', vmid, node, kind, job, slot, marker, asRoot }) {
      db.run(
        'insert into guest_copies (site, vmid, node, kind, job, slot, marker, as_root) values (?, ?, ?, ?, ?, ?, ?, ?)',
        [site, vmid, node, kind, job, slot, marker, asRoot],
      )
      refs = undefined
      open = undefined
    },
    open() {
      open ??= read('where removed_at is null')
      return open
    },
    setRemoved({ marker }, now) {
      db.run('update guest_copies set removed_at = ? where marker = ?', [now, marker])
      open = undefined
    },
    has(site, vmid) {
      refs ??= new Set(read('').map(guestRef))
      return refs.has(guestRef({ site, vmid }))
    },
    forgetReplaced(before, exists) {
      for (const { marker } of read('where removed_at < ?', [before]).filter(exists)) {
        db.run('delete from guest_copies where marker = ?', [marker])
        refs = undefined
      }
    },
    sweep(before) {
      db.run('delete from guest_copies where removed_at < ?', [before])
      refs = undefined
    },
  }
}
