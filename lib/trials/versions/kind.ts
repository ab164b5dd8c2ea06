/** Former packages and images are an update in reverse, with its snapshot, detached run and rollback. */
import { hours } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { someOf } from '../../base/format.ts'
import { guard } from '../../job-steps/guard.ts'
import { defineRecord } from '../../job-steps/record.ts'
import { type Health, readHealth } from '../../judge/health.ts'
import { findBroken } from '../../judge/verdict.ts'
import { requireSameFilesLeftOut } from '../../restores/overwrite.ts'
import { follow, newRunName, type Run, UNCHANGED } from '../../updates/detached.ts'
import { addHolds, dropHolds } from '../../updates/former/holds.ts'
import { toAptArguments } from '../../updates/former/packages.ts'
import { RUN as COMPOSE } from '../../updates/images/scripts.ts'
import type { InGuest } from '../../updates/looks.ts'
import { USUAL_HOURS } from '../../updates/probation/store.ts'
import { RUN as APT } from '../../updates/scripts.ts'
import {
  claimOf,
  deleteSnapshots,
  goBack,
  nameOfWay,
  snapshotOf,
  takeBackup,
  takeSnapshot,
  type WayBack,
} from '../../updates/way-back.ts'
import { refuse } from '../run.ts'
import { CHANGE, KEEP, type TrialKind, type TrialRun } from '../types.ts'
import { planVersions, type Versions } from './plan.ts'

/** `name` is part of the names of the snapshot and of the detached runs. `health` is what still worked. */
type Kept = { name: string; way: WayBack; health: Health }

const record = defineRecord<{
  'name of the run': string
  'health before': Health
  'kept guest': Kept
  'may have changed': boolean
}>()

const locate = ({ site, guest }: TrialRun): InGuest => ({ site: site.id, vmid: guest.ref.vmid })
const recallKept = ({ step }: TrialRun): Kept => record.of(step, KEEP)['kept guest']!

/** A service that keeps crashing can look well for a moment, so those that are repaired do not count. */
const readOthers = async (
  { site, step, guest }: TrialRun,
  repaired: readonly string[],
): Promise<Health> => {
  const health = await readHealth(site, step, guest.ref)
  const isOther = (name = ''): boolean => !repaired.includes(name)
  return {
    ...health,
    units: health.units.filter(isOther),
    containers: health.containers.filter(isOther),
    inspected: (health.inspected ?? []).filter(({ name }) => isOther(name)),
    ports: health.ports.filter((port) => isOther(health.owners?.[port]?.name)),
  }
}

const saveGuest = async (
  run: TrialRun,
  { apt, saveTo, room, leftOut, repaired }: Versions,
): Promise<Kept> => {
  const { services, site, step, guest } = run
  const { ref, mark } = guest
  const name = await record.once(step, 'name of the run', async () => newRunName())
  const health = await record.once(step, 'health before', async () => {
    const fetched =
      apt && (await follow(site, step, ref, { script: APT, name, args: ['fetch', ...apt.words] }))
    if (fetched && fetched.code !== 0)
      throw refuse('gone', `The former packages cannot be downloaded: ${fetched.cause}`)
    const notSince = { mark, events: ['stopped'] } as const
    await guard(site, step, { guest, notSince, wayBack: { backups: [] }, room })
    if (saveTo) await requireSameFilesLeftOut(site, ref, saveTo, leftOut)
    return readOthers(run, repaired)
  })
  const way = await (saveTo
    ? takeBackup(services, site, step, ref, { storage: saveTo, protectMs: hours(USUAL_HOURS) })
    : takeSnapshot(site, step, ref, snapshotOf(name)))
  return { name, way, health }
}

/** The page Updates lists the snapshot with its buttons. The probation is over at once, because no outage is cured by that state. */
const keep = async (run: TrialRun, part: Versions): Promise<string> => {
  const { services, step, guest } = run
  const { name, way } = await record.once(step, 'kept guest', () => saveGuest(run, part))
  services.probations.add({
    ...locate(run),
    run: name,
    label: guest.label,
    job: step.job,
    packages: part.updates,
    what: someOf(part.updates.map((one) => one.name)),
    at: services.clock.now(),
    nodeAt: way.at,
    hours: 0,
    snapshot: 'snapshot' in way ? way.snapshot : undefined,
    backup: 'restore' in way ? way.restore.backup.volid : undefined,
    storages: part.room.map(({ storage }) => storage),
    worked: { checks: [], services: [] },
    isKept: true,
    isOver: true,
    isRevert: true,
  })
  return `The state that Jarvis found is in ${nameOfWay(way)}.`
}

const change = async (run: TrialRun, { apt, compose, held, room }: Versions): Promise<void> => {
  const { services, site, step, guest } = run
  const { name, way } = recallKept(run)
  const runs: Run[] = []
  if (apt) runs.push({ script: APT, name: `${name}-apt`, args: toAptArguments(apt) })
  if (compose) runs.push({ script: COMPOSE, name: `${name}-compose`, args: compose })
  await guard(site, step, claimOf(guest, way, room))
  // The work in the guest goes on without Jarvis, so all that follows from it is stored first.
  record.set(step, 'may have changed', true)
  addHolds(services.looks, locate(run), held, { job: step.job, at: services.clock.now() })
  services.looks.outdate(locate(run))
  for (const one of runs) {
    const { code, cause } = await follow(site, step, guest.ref, one)
    site.forgetUpdates(guest.ref.vmid)
    if (code === UNCHANGED && one === runs[0]) record.set(step, 'may have changed', false)
    if (code !== 0)
      throw new AppError('failed', `The former version could not be installed: ${cause}`)
  }
}

/** Installing the newer version again would leave whatever the older one has done to the data. */
const undo = async (run: TrialRun): Promise<string> => {
  const { services, site, step, guest } = run
  const { name, way, health } = recallKept(run)
  const hasChanged = record.of(step, CHANGE)['may have changed']
  if (hasChanged) await goBack(site, step, guest, way)
  dropHolds(services.looks, locate(run), ({ job }) => job === step.job)
  site.forgetUpdates(guest.ref.vmid)
  const broken =
    hasChanged && (await findBroken(site, step, guest.ref, health, { hasBooted: true }))
  if (broken)
    throw new AppError('failed', `It has not helped, and since the rollback ${broken.text}.`)
  const staying = await deleteSnapshots(site, step, guest.ref, [snapshotOf(name)])
  if (staying.length === 0) services.probations.remove(name)
  return (hasChanged ? [`${guest.label} was rolled back for that.`, ...staying] : staying).join(' ')
}

export const versionsKind: TrialKind<Versions> = {
  plan: planVersions,
  keep,
  change,
  undo,
  finish: async (_, { held }) =>
    held.length > 0 ? 'The version that failed is held; see the page Updates.' : undefined,
}
