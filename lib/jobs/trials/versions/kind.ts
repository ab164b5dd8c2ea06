/** A former program, packages and images are an update in reverse, with its snapshot and its detached run. */

import { AppError, toAppError } from '../../../base/errors.ts'
import { someOf } from '../../../base/format.ts'
import { type DetachedRun, follow, newRunName, UNCHANGED } from '../../steps/detached.ts'
import { defineRecord } from '../../steps/record.ts'
import { deleteSnapshots, nameOfWay, snapshotOf, type WayBack } from '../../steps/way-back.ts'
import type { GuestInSite } from '../../updates/looks.ts'
import { RUN as APT } from '../../updates/scripts.ts'
import { RETURN_IMAGES } from '../../versions/image/return-script.ts'
import { addHolds, dropHolds } from '../../versions/packages/holds.ts'
import { planUndo, toAptArguments } from '../../versions/packages/packages.ts'
import { RUN as PROGRAM } from '../../versions/program/scripts.ts'
import { locateVersion } from '../../versions/types.ts'
import { refuse, requireGuest } from '../run.ts'
import { CHANGE, KEEP, type TrialKind, type TrialRun } from '../types.ts'
import { AS_REPAIR, listWayBack, requireUntouched, secureGuest } from '../whole-guest.ts'
import { finishRollback, hasBegunRollback } from './former-rollback.ts'
import { askIn, planVersions, type Versions } from './plan.ts'
import type { FormerProgram } from './program.ts'
import { fetchProgram, locateFetched } from './program-backup.ts'

/** `name` is part of the names of the snapshot and of the detached runs. */
type Kept = { name: string; way?: WayBack }

const record = defineRecord<{
  'name of the run': string
  'newer packages': string[]
  'kept guest': Kept
  'may have changed': boolean
}>()

const isOnNode = ({ guest }: TrialRun): boolean => guest.ref.kind === 'node'
const locate = (run: TrialRun): GuestInSite => ({
  site: run.site.id,
  vmid: requireGuest(run).ref.vmid,
})
const recallKept = ({ step, earlier = step }: TrialRun): Kept =>
  record.of(earlier, KEEP)['kept guest']!

const saveGuest = async (run: TrialRun, part: Versions): Promise<Kept> => {
  const { site, step, guest } = run
  const { apt, program } = part
  const name = await record.once(step, 'name of the run', async () => newRunName())
  const way = await secureGuest(run, part, name, async () => {
    const fetched =
      apt &&
      (await follow(site, step, guest.ref, { script: APT, name, args: ['fetch', ...apt.words] }))
    if (fetched && fetched.code !== 0)
      throw refuse('gone', `The former packages cannot be downloaded: ${fetched.cause}`)
    if (program?.backup) await fetchProgram(run, program.backup)
  })
  return way ? { name, way } : { name }
}

const keep = async (run: TrialRun, part: Versions): Promise<string> => {
  const { name, way } = await record.once(run.step, 'kept guest', () => saveGuest(run, part))
  if (!way) return ''
  const what = someOf(part.updates.map((one) => one.name))
  listWayBack(run, way, part.room, {
    ...AS_REPAIR,
    run: name,
    packages: part.updates,
    what,
    hours: 0,
    isKept: true,
  })
  return `The state that Jarvis found is in ${nameOfWay(way)}.`
}

const toProgramRun = (
  run: TrialRun,
  program: FormerProgram,
  verb: 'back' | 'undo' | 'undo_later',
): DetachedRun => {
  const kept = program.backup ? locateFetched(run) : locateVersion(program.id)
  return {
    script: PROGRAM,
    name: `${recallKept(run).name}-program-${verb}`,
    args: [verb, `${run.folder}/program`, kept, `${program.since}`, ...program.units],
  }
}

const change = async (run: TrialRun, part: Versions): Promise<void> => {
  const { apt, program, compose, held, room } = part
  const { services, site, step, guest } = run
  const { name, way } = recallKept(run)
  const runs: DetachedRun[] = []
  if (apt) runs.push({ script: APT, name: `${name}-apt`, args: toAptArguments(apt) })
  if (program) runs.push(toProgramRun(run, program, 'back'))
  if (compose) runs.push({ script: RETURN_IMAGES, name: `${name}-compose`, args: compose })
  await requireUntouched(run, room, way)
  // The work in the guest goes on without Jarvis, so all that follows from it is stored first.
  record.set(step, 'may have changed', true)
  if (!isOnNode(run)) {
    addHolds(services.looks, locate(run), held, { job: step.job, at: services.clock.now() })
    services.looks.outdate(locate(run))
  }
  for (const one of runs) {
    const { code, cause } = await follow(site, step, guest.ref, one)
    if (guest.ref.vmid) site.forgetUpdates(guest.ref.vmid)
    if (code === UNCHANGED && one === runs[0]) record.set(step, 'may have changed', false)
    if (code !== 0)
      throw new AppError('failed', `The former version could not be installed: ${cause}`)
  }
}

/** A name runs only once, and the owner may press Undo again after a refusal. */
const installNewer = async (
  { site, step, guest, earlier }: TrialRun,
  run: DetachedRun,
): Promise<void> => {
  const name = earlier ? `${run.name}-${step.job}` : run.name
  const { code, cause } = await follow(site, step, guest.ref, { ...run, name })
  if (guest.ref.vmid) site.forgetUpdates(guest.ref.vmid)
  if (code !== 0) throw failUndo(cause)
}

const failUndo = (why: string): AppError =>
  new AppError('failed', `The newer version could not be put back. ${why}`)

const needsNewer = (run: TrialRun): boolean =>
  record.of(run.earlier ?? run.step, CHANGE)['may have changed'] === true && !hasBegunRollback(run)

/** A rollback would lose what the neighbours have written. The snapshot stays, because the older program may have changed the data. */
const undo = async (run: TrialRun, { apt, program }: Versions): Promise<string> => {
  const { services, site, step, guest } = run
  const { name, way } = recallKept(run)
  const notes = way && hasBegunRollback(run) ? [await finishRollback(run, way)] : []
  if (!needsNewer(run)) {
    if (guest.ref.kind === 'node') return ''
    const staying = await deleteSnapshots(site, step, guest.ref, [snapshotOf(name)])
    if (staying.length === 0) services.probations.remove(name)
    return [...notes, ...staying].join(' ')
  }
  if (program)
    await installNewer(run, toProgramRun(run, program, run.earlier ? 'undo_later' : 'undo'))
  if (apt) {
    const args = await record.once(step, 'newer packages', () =>
      planUndo(askIn(run), apt, `${name}-apt`).catch((thrown) => {
        const { kind, message } = toAppError(thrown)
        throw kind === 'conflict' ? failUndo(message) : thrown
      }),
    )
    await installNewer(run, { script: APT, name: `${name}-apt-undo`, args })
  }
  return way ? `The data from before the attempt is in ${nameOfWay(way)}.` : ''
}

/** Compose takes the newer image only once its file names that image again. */
const startAgain = async (run: TrialRun, { compose, composeUndo }: Versions): Promise<void> => {
  if (compose && needsNewer(run)) {
    if (!composeUndo) throw failUndo('An earlier version of Jarvis began this job.')
    const name = `${recallKept(run).name}-compose-undo`
    await installNewer(run, { script: RETURN_IMAGES, name, args: composeUndo })
  }
  if (!isOnNode(run))
    dropHolds(run.services.looks, locate(run), ({ job }) => job === (run.earlier ?? run.step).job)
}

export const versionsKind: TrialKind<Versions> = {
  plan: planVersions,
  keep,
  change,
  undo,
  startAgain,
  async finish(run, { held, apt }) {
    if (isOnNode(run))
      return apt?.held.length
        ? 'A pin in /etc/apt/preferences.d keeps apt from installing the version that failed.'
        : undefined
    return held.length > 0 ? 'The version that failed is held; see the page Updates.' : undefined
  },
}
