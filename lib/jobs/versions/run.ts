/** Carries out a plan in a guest, and stores what the run reports. */
import { hours, seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { someOf } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { listUsers } from '../../cluster/changes/baseline/authors.ts'
import { listProvedStarts } from '../../cluster/changes/baseline/comparisons.ts'
import type { WorkingVersion } from '../../cluster/changes/working-version.ts'
import { followRun, type Piece } from '../../cluster/detach.ts'
import { hasEnded, type Machine, machineKey, runOn } from '../../cluster/machine.ts'
import type { StorageState } from '../../cluster/state/types.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { KEEP_ADD_ONS } from './add-on/script.ts'
import { hasAddOns } from './add-on/versions.ts'
import { NO_KEYS, TAKE_BASELINE, TAKES_S } from './baseline-script.ts'
import { KEEPERS } from './keepers.ts'
import { type KeepingPlan, pickForRoom } from './plan.ts'
import { findDisk, LEAST_FOR_UPDATE, measurePoolRoom, UPDATE_PERCENT } from './room.ts'
import { buildStart, REPORT } from './scripts.ts'

const LONGEST_MS = hours(2)
const MOST_NEEDED = 200

/** After `signal`, the run goes on by itself. `mustEnd` ends it. */
type Control = { signal: AbortSignal; mustEnd(): boolean }

const applyReport = (
  version: WorkingVersion,
  plan: KeepingPlan,
  rows: string[][],
): WorkingVersion => {
  const [word, , kib, size] = rows.find(([, id]) => id === version.id) ?? []
  if (word === 'kept')
    return { ...version, state: word, bytes: toBytes(kib), installedBytes: toBytes(size) }
  if (word === 'no-room' || word === 'would-stop' || word === 'failed')
    return { ...version, state: word, bytes: 0 }
  const dropped = plan.drop.find(({ id }) => id === version.id)
  if (dropped) return { ...version, state: dropped.state, bytes: 0 }
  const isLost = version.state === 'kept' && rows.some(([first]) => first === 'inspected')
  if (!isLost) return version
  return { ...version, state: version.replacedAt === undefined ? 'waiting' : 'failed', bytes: 0 }
}

const toBytes = (kib = ''): number => (/^\d{1,12}$/.test(kib) ? Number(kib) * 1024 : 0)

export const listPools = (site: JobSite, guest: Machine): StorageState[] => {
  const names = guest.kind === 'node' ? [] : site.storagesOf(guest.vmid)
  return site.cluster
    .snapshot()
    .storages.filter(({ storage, nodes }) => names?.includes(storage) && nodes.includes(guest.node))
}

const listArguments = (site: JobSite, guest: Machine, plan: KeepingPlan): string[] => {
  const staying = site.changes.versions
    .of(machineKey(guest))
    .filter(({ id, state }) => state !== 'freed' && !plan.drop.some((one) => one.id === id))
  return [
    `${Math.floor(measurePoolRoom(listPools(site, guest)) / 1024)}`,
    plan.dropsSetAside ? 'drop' : 'leave',
    staying.map(({ id }) => id).join(' '),
    ...plan.keep.flatMap(({ kind, id, args }) => [kind, id, `${args.length}`, ...args]),
  ]
}

/** A baseline that has failed is tried again on the next day, and does not hold the copies up. */
const renewBaseline = async (
  site: JobSite,
  guest: Machine,
  verb: NonNullable<KeepingPlan['baseline']>,
  signal: AbortSignal,
): Promise<void> => {
  const [{ versions, surveyOf }, key, at] = [site.changes, machineKey(guest), site.clock.now()]
  const { services = [], lagMs, files = {} } = surveyOf(key) ?? {}
  const { copies } = site.changes
  // No copy of a key leaves its machine, so only the baseline can bring a deleted one back.
  const needed = Object.entries(files)
    .filter(([, { type, id }]) => type === 'file' && !(id && copies.has(id)))
    .map(([path]) => path)
    .filter((path) => path.startsWith('/etc/'))
    .slice(0, MOST_NEEDED)
  const folders = services.flatMap((service) =>
    listProvedStarts({ services: [service], lagMs }).flatMap((start) =>
      service.roots.filter(({ scope }) => scope === 'top').map(({ path }) => `${path}\t${start}`),
    ),
  )
  needed.push(...folders.slice(0, MOST_NEEDED))
  // A guest shows damage on its node only at its next start, as a service does.
  const ofGuests = (guest.kind === 'node' ? site.cluster.snapshot().guests : []).flatMap(
    ({ node, uptime }) => (node === guest.node && uptime ? Math.floor(at / 1000 - uptime) : []),
  )
  const starts = [...listProvedStarts({ services, lagMs }), ...ofGuests]
  const copied = copies.isOn() ? needed.join('\n') : NO_KEYS
  const args = [verb, copied, ...starts.map(String), ...listUsers(services)]
  const call = { script: TAKE_BASELINE, args, signal, timeoutMs: seconds(TAKES_S) }
  const { stdout } = await runOn(site.ssh, guest, call)
  const known = versions.inspectionOf(key)!
  const former = { at: 0, exists: false, ...known.baseline }
  const found = hasEnded(stdout)
    ? { exists: /^exists$/m.test(stdout), hasKeys: /^keys$/m.test(stdout) }
    : former
  // Keys that a read-only disk has kept go with the next baseline, so their deletion is not repeated at once.
  const baseline =
    verb === 'drop-keys'
      ? { ...former, hasKeys: found.hasKeys }
      : { ...found, at: verb === 'take' ? at : 0 }
  versions.saveInspection(key, { ...known, baseline })
}

/** Returns whether the run has come to its end. Throws if the guest does not answer. */
export const runKeeping = async (
  site: JobSite,
  guest: Machine,
  plan: KeepingPlan,
  { signal, mustEnd }: Control,
): Promise<boolean> => {
  const { clock } = site
  const { versions } = site.changes
  const key = machineKey(guest)
  const ask = async (script: string, args: string[]): Promise<string[][]> => {
    const { stdout } = await runOn(site.ssh, guest, { script, args, signal })
    if (!hasEnded(stdout)) throw new AppError('failed', 'The guest has not run the script.')
    return stdout.split('\n').map((line) => line.split(' '))
  }
  const began = clock.monotonic()
  versions.requestInspection(key)
  if (plan.baseline) await renewBaseline(site, guest, plan.baseline, signal)
  const start = hasAddOns(versions.of(key)) ? KEEP_ADD_ONS : buildStart(KEEPERS)
  await ask(start, listArguments(site, guest, plan))
  if (plan.dropsSetAside)
    versions.saveInspection(key, {
      ...versions.inspectionOf(key),
      at: 0,
      setAsideBytes: 0,
      clearedAt: clock.now(),
    })
  const read = async (): Promise<Piece> => {
    const isLate = clock.monotonic() - began > LONGEST_MS
    const rows = await ask(REPORT, [isLate || mustEnd() ? 'stop' : 'read'])
    // A copy that hangs is tried again on the next day, like one that has failed.
    if (isLate) rows.push(...plan.keep.map(({ id }) => ['failed', id]), ['done'])
    versions.save(
      key,
      versions.of(key).map((one) => applyReport(one, plan, rows)),
    )
    // The report is read whole each time, and the run has no other output.
    const bytes = Buffer.alloc(0)
    if (rows.some(([word]) => word === 'done')) {
      const aside = rows.filter(([word]) => word === 'aside')
      const setAsideBytes = aside.reduce((sum, [, kib]) => sum + toBytes(kib), 0)
      versions.saveInspection(key, {
        ...versions.inspectionOf(key),
        at: clock.now(),
        setAsideBytes,
      })
      return { bytes, end: { code: 0 } }
    }
    return { bytes, end: rows.some(([word]) => word === 'running') ? undefined : 'lost' }
  }
  return typeof (await followRun({ clock, signal, read, silenceMs: 0 })) === 'object'
}

/** Gives up copies if an update would lack room. Its job takes a snapshot or backup, so it still has a way back. The job's log names them. */
export const makeRoomForUpdate = async (
  site: JobSite,
  guest: Machine,
  { signal, log }: Pick<Step, 'signal' | 'log'>,
): Promise<void> => {
  const key = machineKey(guest)
  const versions = site.changes.versions.of(key)
  const kept = versions.filter(({ state }) => state === 'kept')
  const setAside = site.changes.versions.inspectionOf(key)?.setAsideBytes ?? 0
  if (kept.length === 0 && setAside === 0) return
  await site.lookAgain(key)
  const inside = site.insideOf(key)
  const disk = inside && findDisk(inside)
  if (!disk) return
  const needs = versions.map(({ installedBytes = 0 }) => (installedBytes * UPDATE_PERCENT) / 100)
  const lack = Math.max(LEAST_FOR_UPDATE, ...needs) - (disk.total - disk.used)
  if (lack <= 0) return
  const plan = { keep: [], drop: pickForRoom(kept, lack - setAside), dropsSetAside: true }
  const names = plan.drop.map(({ subject, label = '' }) => harmless(`${subject} ${label}`.trim()))
  if (names.length > 0)
    log(`The update lacks room, so Jarvis deletes what it has kept of ${someOf(names, 10)}.`)
  log('To make room, Jarvis deletes any files that going back has set aside.')
  await runKeeping(site, guest, plan, { signal, mustEnd: () => false })
}
