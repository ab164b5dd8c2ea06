/** How each guest that is off has ended, in memory and in the table `guest_ends`. */

import type { Db } from '../base/db/db.ts'
import { messageOf } from '../base/errors.ts'
import type { Log } from '../base/log.ts'
import type { SiteId } from '../base/sites.ts'
import type { Upid, Vmid } from '../cluster/proxmox/types.ts'
import type { EndSign, GuestEnd } from '../cluster/state/past.ts'

export type GuestEndStore = {
  all: ReadonlyMap<Vmid, GuestEnd>
  save(vmid: Vmid, end: GuestEnd): void
  forget(vmid: Vmid): void
}

type Row = {
  vmid: Vmid
  at: number
  stopped_by: string | null
  should_run: number
  sign: EndSign | null
  since: number
  failed_start: Upid | null
  is_pending: number
}

type Options = { db: Db; log: Log; site?: SiteId }

export const createGuestEndStore = ({ db, log, site = '' }: Options): GuestEndStore => {
  const rows = db.all<Row>('select * from guest_ends where site = ?', [site])
  const all = new Map<Vmid, GuestEnd>(rows.map(endOf))
  /** On a full disk the guest is still reported. */
  const write = (...statement: Parameters<Db['run']>): void => {
    try {
      db.run(...statement)
    } catch (error) {
      log.error('incidents: the end of a guest could not be stored', { why: messageOf(error) })
    }
  }
  return {
    all,
    save(vmid, end) {
      all.set(vmid, end)
      const { at, by, shouldRun, sign, since = 0, failedStart, isPending = false } = end
      const values = [vmid, at, by, shouldRun, sign, since, failedStart, isPending, site]
      write('insert or replace into guest_ends values (?, ?, ?, ?, ?, ?, ?, ?, ?)', values)
    },
    forget(vmid) {
      if (all.delete(vmid))
        write('delete from guest_ends where site = ? and vmid = ?', [site, vmid])
    },
  }
}

const endOf = (row: Row): [Vmid, GuestEnd] => [
  row.vmid,
  {
    at: row.at,
    by: row.stopped_by ?? undefined,
    shouldRun: row.should_run === 1,
    sign: row.sign ?? undefined,
    since: row.since,
    failedStart: row.failed_start ?? undefined,
    isPending: row.is_pending === 1,
  },
]
