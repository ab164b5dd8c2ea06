/**
 * Network and disk rates of guests in bytes per second, from their counters. Uses the guest's uptime as
 * clock, because Proxmox updates the list only every 10 s and consecutive polls may return the same
 * values.
 */
import type { GuestResource, Vmid } from '../proxmox/types.ts'
import type { GuestRates } from './readings.ts'

type Count = { uptime: number; in: number; out: number; disk: number }

export type Rates = { update(rows: GuestResource[]): void; readonly current: Map<Vmid, GuestRates> }

export const createRates = (): Rates => {
  const counts = new Map<Vmid, Count>()
  const current = new Map<Vmid, GuestRates>()

  const updateOne = ({
    vmid,
    uptime,
    netin,
    netout,
    diskread = 0,
    diskwrite = 0,
  }: GuestResource) => {
    if (!uptime || netin === undefined || netout === undefined) return forget(vmid)
    const old = counts.get(vmid)
    if (old?.uptime === uptime) return
    const disk = diskread + diskwrite
    counts.set(vmid, { uptime, in: netin, out: netout, disk })
    // The guest was restarted or moved, which resets its counters.
    if (!old || uptime < old.uptime || netin < old.in || netout < old.out)
      return void current.delete(vmid)
    const seconds = uptime - old.uptime
    current.set(vmid, {
      in: (netin - old.in) / seconds,
      out: (netout - old.out) / seconds,
      disk: (disk - old.disk) / seconds,
    })
  }
  const forget = (vmid: Vmid) => {
    counts.delete(vmid)
    current.delete(vmid)
  }

  return {
    update(rows) {
      for (const row of rows) updateOne(row)
      if (counts.size <= rows.length) return
      const present = new Set(rows.map((row) => row.vmid))
      for (const vmid of counts.keys()) if (!present.has(vmid)) forget(vmid)
    },
    current,
  }
}
