/** Updates guests one after the other, and undoes an update that breaks what worked before. */
import { hours } from '../base/clock.ts'
import { AppError } from '../base/errors.ts'
import { count, dateTime } from '../base/format.ts'
import { memoryOf } from '../job-steps/task.ts'
import type { InSite, Step } from '../job-steps/types.ts'
import { defineJob, type JobStep } from '../jobs/types.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import type { JobServices } from '../restores/services.ts'
import { describeHealth, findBroken, type Health, readHealth } from './health.ts'
import { download, downloadedBy, type Failure, install, repeatable } from './manager.ts'
import { countPackages, hasKernel, type Package } from './packages.ts'
import {
  keepResult,
  resultStep,
  type UpdateResult,
  updatesTarget,
  whyNotResumed,
} from './results.ts'
import {
  deleteSnapshots,
  goBack,
  nameOfWay,
  takeBackup,
  takeSnapshot,
  type WayBack,
} from './way-back.ts'

export type GuestUpdate = {
  label: string
  ref: GuestRef
  /** Names its snapshot and its installation. */
  run: string
  /** The storage for its backup, if it can take no snapshot. */
  saveTo?: string | undefined
  /** What its rehearsal installed. */
  wanted?: Package[] | undefined
  /** apk restarts no service, so the checks after it may have tested the old programs. */
  isApk?: boolean | undefined
}
export type GuestsInput = InSite & { label: string; guests: GuestUpdate[]; keepSnapshot: boolean }

/** If Jarvis was away for longer, a rollback would lose more than its approver expected. */
const ROLLS_BACK_MS = hours(6)

type Kept = { health: Health; way: WayBack; failure: Failure; broken: string; stillBroken: string }

const stepsOf = (
  services: JobServices,
  input: GuestsInput,
  guest: GuestUpdate,
): JobStep<GuestsInput>[] => {
  const { label, ref, run, saveTo, wanted, isApk } = guest
  const { vmid } = ref
  const nameOf = (title: string): string => `${title} ${vmid}`
  const [DOWNLOAD, BEFORE, INSTALL] = ['Download', 'Check before', 'Install']
  const [SAVE, AFTER, BACK] = [saveTo ? 'Back up' : 'Snapshot', 'Check after', 'Roll back']
  const site = () => services.siteOf(input.site)
  const keep = <K extends keyof Kept>(step: Step, key: K, value: Kept[K] | undefined): void =>
    memoryOf(step, key).set(value)
  const kept = <K extends keyof Kept>(step: Step, title: string, key: K) =>
    (step.savedBy(nameOf(title)) as Partial<Kept> | undefined)?.[key]
  const packagesOf = (step: Step) => downloadedBy(step, nameOf(DOWNLOAD))
  const faultOf = (step: Step) =>
    kept(step, INSTALL, 'failure')?.text ?? kept(step, AFTER, 'broken')
  const needsUndo = (step: Step) => faultOf(step) && !kept(step, INSTALL, 'failure')?.isUnchanged

  const stage = (title: string, work: (step: Step) => Promise<string>): JobStep<GuestsInput> => ({
    ...repeatable(nameOf(title), async (step) =>
      title === DOWNLOAD || packagesOf(step).length > 0 ? work(step) : 'not needed',
    ),
    ...{ title, phase: label },
  })
  const silence = ({ job }: Step): void => services.work.begin(job, input.site, vmid)

  const rollBack = async (step: Step): Promise<string> => {
    if (!needsUndo(step)) return 'not needed'
    silence(step)
    const way = kept(step, SAVE, 'way')!
    if (!step.saved && services.clock.now() - way.at > ROLLS_BACK_MS)
      throw new AppError('conflict', `In ${label}, ${faultOf(step)}. It is not rolled back.`, {
        next: `That would lose over 6 hours of data. To do it anyway, use ${nameOfWay(way)}.`,
      })
    await goBack(site(), step, ref, way)
    const health = kept(step, BEFORE, 'health')!
    const broken = await findBroken(site(), step, ref, health, { hasBooted: true })
    keep(step, 'stillBroken', broken)
    return broken ?? 'its services work again'
  }

  const conclude = async (step: Step): Promise<[UpdateResult['outcome'], string]> => {
    const packages = packagesOf(step)
    if (packages.length === 0) return ['current', `${label} is up to date.`]
    const [way, health] = [kept(step, SAVE, 'way')!, kept(step, BEFORE, 'health')!]
    const [fault, stillBroken] = [faultOf(step), kept(step, BACK, 'stillBroken')]
    const own = 'snapshot' in way ? way.snapshot : undefined
    // Without a check, only its owner can tell whether the guest works.
    const stays = fault ? stillBroken : input.keepSnapshot || isApk || health.checks.length === 0
    await deleteSnapshots(site(), step, ref, (name) => (name === own ? !stays : !fault))
    const left = stays || !own ? ` Its state from before is in ${nameOfWay(way)}.` : ''
    if (!fault) {
      const kernel = ref.kind === 'qemu' && hasKernel(packages) ? ' Reboot it for its kernel.' : ''
      const restart = isApk ? ' apk restarts no services: restart them, or the guest.' : ''
      return [
        'updated',
        `${label} is updated: ${countPackages(packages)}.${kernel || restart}${left}`,
      ]
    }
    if (!needsUndo(step)) return ['failed', `${label} is unchanged: ${fault}.`]
    const back = `${label} is rolled back to ${dateTime(way.at, services.timeZone)}, because ${fault}.`
    return [
      'rolled-back',
      `${back} ${stillBroken ? `Even so, ${stillBroken}.${left}` : 'It works again.'}`,
    ]
  }

  const finish = async (step: Step): Promise<string> => {
    services.work.end(step.job, vmid)
    const [outcome, text] = await conclude(step)
    keepResult(services, step, { vmid, outcome, text, packages: packagesOf(step) })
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
      keep(step, 'health', health)
      return `working: ${describeHealth(health)}`
    }),
    stage(SAVE, async (step) => {
      const way = await (saveTo
        ? takeBackup(services, site(), step, ref, saveTo)
        : takeSnapshot(site(), step, ref, run))
      keep(step, 'way', way)
      return nameOfWay(way)
    }),
    stage(INSTALL, async (step) => {
      silence(step)
      const failure = await install(site(), step, ref, run, packagesOf(step))
      keep(step, 'failure', failure)
      return failure?.text ?? countPackages(packagesOf(step))
    }),
    stage(AFTER, async (step) => {
      if (kept(step, INSTALL, 'failure')) return 'not needed'
      silence(step)
      const health = kept(step, BEFORE, 'health')!
      const broken = await findBroken(site(), step, ref, health)
      keep(step, 'broken', broken)
      return broken ?? `working: ${describeHealth(health)}`
    }),
    stage(BACK, rollBack),
    { ...repeatable(resultStep(vmid), finish), title: 'Result', phase: label },
  ]
}

export const guestUpdateJob = (services: JobServices) =>
  defineJob<GuestsInput>({
    kind: 'guest-update',
    target: updatesTarget,
    title: ({ label }) => `Update of ${label}`,
    whyNotContinued: whyNotResumed(services),
    onEnd({ input, state }) {
      const { site, guests } = input as GuestsInput
      // An installation may have ended without its result.
      if (state !== 'done')
        for (const { ref } of guests) services.siteOf(site).forgetUpdates(ref.vmid)
    },
    steps: (input) => input.guests.flatMap((guest) => stepsOf(services, input, guest)),
  })
