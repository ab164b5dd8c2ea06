/** Updates guests one after the other, and undoes an update that breaks what worked before. */
import { hours } from '../base/clock.ts'
import { AppError } from '../base/errors.ts'
import { count, dateTime } from '../base/format.ts'
import { textIn } from '../base/sites.ts'
import { UPDATE_SNAPSHOT } from '../job-steps/destroy.ts'
import { guard } from '../job-steps/guard.ts'
import { holdsIn } from '../job-steps/holds.ts'
import { memoryOf, once, repeatable } from '../job-steps/step.ts'
import type { Step } from '../job-steps/types.ts'
import { defineJob, type JobKind, type JobStep } from '../jobs/types.ts'
import { requireNotReplaced, requireSameFilesLeftOut } from '../restores/overwrite.ts'
import type { JobServices } from '../restores/services.ts'
import {
  AFTER,
  BACK,
  BEFORE,
  DOWNLOAD,
  type GuestsInput,
  type GuestUpdate,
  INSTALL,
  notesOf,
  saveStage,
  stepName,
} from './guest-notes.ts'
import { windUpUpdate } from './guest-wind-up.ts'
import { describeHealth, findBroken, readHealth } from './health.ts'
import { download, install } from './manager.ts'
import { countPackages, hasKernel } from './packages.ts'
import {
  keepResult,
  resultStep,
  type UpdateResult,
  updatesTarget,
  whyNotResumed,
} from './results.ts'
import {
  claimOf,
  deleteSnapshots,
  goBack,
  nameOfWay,
  snapshotOf,
  takeBackup,
  takeSnapshot,
  type WayBack,
} from './way-back.ts'

/** After that, a rollback would lose more than its approver expected. */
const ROLLS_BACK_MS = hours(6)

const stepsOf = (
  services: JobServices,
  input: GuestsInput,
  guest: GuestUpdate,
): JobStep<GuestsInput>[] => {
  const { label, ref, mark, run, saveTo, room = [], wanted, isApk } = guest
  const { vmid } = ref
  const site = () => services.siteOf(input.site)
  const notes = (step: Step) => notesOf(step, guest)
  const stage = (title: string, work: (step: Step) => Promise<string>): JobStep<GuestsInput> =>
    repeatable(
      stepName(title, guest),
      async (step) =>
        title === DOWNLOAD || notes(step).packages.length > 0 ? work(step) : 'not needed',
      { title, phase: label },
    )
  const silence = ({ job }: Step): void => services.work.begin(job, input.site, vmid)
  const requireRecent = (way: WayBack): void => {
    if (services.clock.now() - way.at > ROLLS_BACK_MS)
      throw new AppError('conflict', `A rollback of ${label} would now lose over 6 hours of data.`)
  }

  const save = async (step: Step): Promise<string> => {
    const snapshot = snapshotOf(run)
    await once(step, 'is proven', async () => {
      const left = (await site().proxmox.guests.snapshots(ref)).find(
        ({ name }) => name === snapshot,
      )
      const wayBack = { snapshot: left?.name, backups: [] }
      await guard(site(), step, { guest, notSince: { mark, events: ['stopped'] }, wayBack, room })
      if (saveTo) await requireSameFilesLeftOut(site(), ref, saveTo, guest.leftOut)
      return true
    })
    const way = await (saveTo
      ? takeBackup(services, site(), step, ref, saveTo)
      : takeSnapshot(site(), step, ref, snapshot))
    memoryOf(step, 'way').set(way)
    return nameOfWay(way)
  }

  const installGuarded = async (step: Step): Promise<string> => {
    const { packages, way } = notes(step)
    silence(step)
    const failure = await install(site(), step, ref, { run, packages }, async () => {
      await guard(site(), step, claimOf(guest, way!, room))
      requireRecent(way!)
    })
    memoryOf(step, 'failure').set(failure)
    return failure?.text ?? countPackages(packages)
  }

  const rollBack = async (step: Step): Promise<string> => {
    const { needsUndo, way, health } = notes(step)
    if (!needsUndo) return 'not needed'
    silence(step)
    if (!step.saved) requireRecent(way!)
    await goBack(site(), step, guest, way!)
    const broken = await findBroken(site(), step, ref, health!, { hasBooted: true })
    memoryOf(step, 'stillBroken').set(broken)
    return broken ?? 'its services work again'
  }

  const conclude = async (step: Step): Promise<[UpdateResult['outcome'], string]> => {
    const { packages, way, health, fault, needsUndo, stillBroken } = notes(step)
    if (!way || !health) return ['current', `${label} is up to date.`]
    await requireNotReplaced(site(), guest, needsUndo ? 1 : 0)
    const own = 'snapshot' in way ? [way.snapshot] : []
    const earlier = Object.keys(mark?.snapshots ?? {}).filter((name) => UPDATE_SNAPSHOT.test(name))
    // Without a check, only its owner can tell whether the guest works.
    const isWanted = fault ? stillBroken : input.keepSnapshot || isApk || health.checks.length === 0
    const hasLapsed = step.whyLapsed() !== undefined
    const going = [...(isWanted ? [] : own), ...(fault ? [] : earlier)]
    if (!hasLapsed) await deleteSnapshots(site(), step, ref, going)
    const stays = isWanted || hasLapsed || own.length === 0
    const left = stays ? ` Its state from before is in ${nameOfWay(way)}.` : ''
    if (!fault) {
      const kernel = ref.kind === 'qemu' && hasKernel(packages) ? ' Reboot it for its kernel.' : ''
      const restart = isApk ? ' apk restarts no services: restart them, or the guest.' : ''
      return [
        'updated',
        `${label} is updated: ${countPackages(packages)}.${kernel || restart}${left}`,
      ]
    }
    if (!needsUndo) return ['failed', `${label} is unchanged: ${fault}.`]
    const back = `${label} is rolled back to ${dateTime(way.at, services.timeZone)}, because ${fault}.`
    return [
      'rolled-back',
      `${back} ${stillBroken ? `Even so, ${stillBroken}.${left}` : 'It works again.'}`,
    ]
  }

  const finish = async (step: Step): Promise<string> => {
    services.work.end(step.job, vmid)
    const [outcome, text] = await conclude(step)
    keepResult(services, step, { vmid, outcome, text, packages: notes(step).packages })
    site().forgetUpdates(vmid)
    const rest = input.guests.slice(input.guests.findIndex((one) => one.ref.vmid === vmid) + 1)
    if (outcome === 'updated' || outcome === 'current')
      return rest.length === 0 && input.guests.length > 1
        ? `${text} All ${count(input.guests.length, 'guest')} are up to date.`
        : text
    throw new AppError('failed', text, {
      ...(rest.length > 0 && { next: `Not updated: ${rest.map((one) => one.label).join(', ')}.` }),
    })
  }

  return [
    stage(DOWNLOAD, async (step) =>
      countPackages(await download(site(), step, ref, label, wanted)),
    ),
    stage(BEFORE, async (step) => {
      const health = await readHealth(site(), step, ref)
      memoryOf(step, 'health').set(health)
      return `working: ${describeHealth(health)}`
    }),
    stage(saveStage(guest), save),
    stage(INSTALL, installGuarded),
    stage(AFTER, async (step) => {
      const { failure, health } = notes(step)
      if (failure) return 'not needed'
      silence(step)
      const broken = await findBroken(site(), step, ref, health!)
      memoryOf(step, 'broken').set(broken)
      if (broken) step.log(broken)
      return broken ?? `working: ${describeHealth(health!)}`
    }),
    stage(BACK, rollBack),
    repeatable(resultStep(vmid), finish, { title: 'Result', phase: label }),
  ]
}

export const guestUpdateJob = (services: JobServices): JobKind<GuestsInput> =>
  defineJob<GuestsInput>({
    kind: 'guest-update',
    target: updatesTarget,
    title: ({ site, label }) => textIn(site, `Update of ${label}`),
    holds: ({ site, guests }) =>
      holdsIn(site, {
        guests: guests.map(({ ref }) => ref),
        backupsOf: guests.filter(({ saveTo }) => saveTo).map(({ ref }) => ref.vmid),
      }),
    isPatient: true,
    continuesAfterAbsence: true,
    whyNotContinued: whyNotResumed(services),
    windUp: (context) => windUpUpdate(services.siteOf(context.input.site), context),
    onEnd({ input, state }) {
      const { site, guests } = input as GuestsInput
      // An installation may have ended without its result.
      if (state !== 'done')
        for (const { ref } of guests) services.siteOf(site).forgetUpdates(ref.vmid)
    },
    steps: (input) => input.guests.flatMap((guest) => stepsOf(services, input, guest)),
  })
