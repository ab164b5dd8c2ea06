/** Secures a whole guest before a trial, with the snapshot or backup that an update would take. */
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
  room: Room[],
  way?: WayBack,
): Promise<void> => {
  if (run.guest.ref.kind === 'node') return requireApproval(run.step)
  const guest = requireGuest(run)
  const notSince = { mark: guest.mark, events: ['stopped'] } as const
  const running: Claim = { guest, notSince, wayBack: { backups: [] }, room }
  await guard(run.site, run.step, way ? claimOf(guest, way, room) : running)
}

/** `name` becomes a part of the snapshot's name. `prepare` runs once, before the guest is proved to be as approved. */
export const secureGuest = async (
  run: TrialRun,
  { saveTo, room, leftOut, isUnsecured }: Omit<WayOfReturn, 'losses'>,
  name: string,
  prepare?: () => Promise<void>,
): Promise<WayBack | undefined> => {
  const { services, site, step } = run
  await once(step, 'is proven', async () => {
    await prepare?.()
    await requireUntouched(run, room)
    if (saveTo) await requireSameFilesLeftOut(site, requireGuest(run).ref, saveTo, leftOut)
    return true
  })
  if (isUnsecured) return undefined
  const { ref } = requireGuest(run)
  return saveTo
    ? takeBackup(services, site, step, ref, { storage: saveTo, protectMs: hours(USUAL_HOURS) })
    : takeSnapshot(site, step, ref, snapshotOf(name))
}

type Listed = Pick<Probation, 'run' | 'packages' | 'what' | 'hours' | 'isKept'> &
  Pick<Probation, 'hasWorked' | 'isScript'>

/** The page Updates lists the snapshot with its buttons. The probation is over at once, because no outage is cured by that state. */
export const listWayBack = (run: TrialRun, way: WayBack, room: Room[], listed: Listed): void => {
  const { services, site, step, guest } = run
  services.probations.add({
    ...listed,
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
    isOver: true,
    isRevert: true,
  })
}
