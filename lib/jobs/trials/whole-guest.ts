/** Secures a whole guest before a trial, with a snapshot or a backup. */
import { hours } from '../../base/clock.ts'
import { requireSameFilesLeftOut } from '../backups/overwrite.ts'
import { type Claim, guard, type Room, requireApproval } from '../steps/guard.ts'
import { once } from '../steps/step.ts'
import { claimOf, snapshotOf, takeBackup, takeSnapshot, type WayBack } from '../steps/way-back.ts'
import { type Probation, USUAL_HOURS } from '../updates/probation/store.ts'
import { requireGuest } from './run.ts'
import type { TrialRun, WayOfReturn } from './types.ts'

export const requireUntouched = async (
  run: TrialRun,
  room: readonly Room[],
  way?: WayBack,
): Promise<void> => {
  const { ref } = run.guest
  if (ref.kind === 'node') return requireApproval(run.step)
  const guest = { ...run.guest, ref }
  const notSince = { mark: guest.mark, events: ['stopped'] } as const
  const running: Claim = { guest, notSince, wayBack: { backups: [] }, room }
  await guard(run.site, run.step, way ? claimOf(guest, way, room) : running)
}

type Securing = Partial<WayOfReturn> & { probationHours?: number }

/** `name` becomes a part of the snapshot's name. `prepare` runs once, before the guest is proved to be as approved. */
export const secureGuest = async (
  run: TrialRun,
  { saveTo, room = [], leftOut, isUnsecured, probationHours = USUAL_HOURS }: Securing,
  name: string,
  prepare?: () => Promise<void>,
): Promise<WayBack | undefined> => {
  const { services, site, step } = run
  const ref = isUnsecured || run.guest.ref.kind === 'node' ? undefined : run.guest.ref
  const snapshot = snapshotOf(name)
  await once(step, 'is proven', async () => {
    await prepare?.()
    // An attempt that was stopped may have left its snapshot, which is no change by somebody else.
    const isLeft =
      ref && (await site.proxmox.guests.snapshots(ref)).some((one) => one.name === snapshot)
    await requireUntouched(run, room, isLeft ? { snapshot, at: 0 } : undefined)
    if (ref && saveTo) await requireSameFilesLeftOut(site, ref, saveTo, leftOut)
    return true
  })
  if (!ref) return undefined
  return saveTo
    ? takeBackup(services, site, step, ref, { storage: saveTo, protectMs: hours(probationHours) })
    : takeSnapshot(site, step, ref, snapshot)
}

type Listed = Pick<Probation, 'run' | 'packages' | 'what' | 'hours' | 'isKept'> & Partial<Probation>

/** The probation of a repair is over at once, because no outage is cured by the state from before it. */
export const AS_REPAIR: Partial<Probation> = { isOver: true, isRevert: true }

/** The page Updates lists the snapshot with its buttons. */
export const listWayBack = (run: TrialRun, way: WayBack, room: Room[], listed: Listed): void => {
  const { services, site, step, guest } = run
  services.probations.add({
    site: site.id,
    vmid: requireGuest(run).ref.vmid,
    label: guest.label,
    job: step.job,
    at: services.clock.now(),
    nodeAt: way.at,
    snapshot: 'snapshot' in way ? way.snapshot : undefined,
    backup: 'restore' in way ? way.restore.backup.volid : undefined,
    storages: room.map(({ storage }) => storage),
    worked: { checks: [], services: [] },
    ...listed,
  })
}
