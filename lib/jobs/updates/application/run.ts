/** The steps of an update that runs the updater of an application. */
import { AppError } from '../../../base/errors.ts'
import { type DetachedFailure, installOnce } from '../../steps/detached.ts'
import { defineRecord } from '../../steps/record.ts'
import type { JobSite, Step } from '../../steps/types.ts'
import type { GuestUpdate } from '../guest-input.ts'
import { keepWaiting, type LookStore } from '../looks.ts'
import type { Package } from '../packages.ts'
import type { UpdateResult } from '../results.ts'
import { describeAdvisory } from './advisories.ts'
import {
  asPackage,
  lookOf,
  readApplication,
  readVersions,
  type UpdatableApplication,
} from './look.ts'
import { RUN } from './scripts.ts'

const record = defineRecord<{ packages: Package[]; application: UpdatableApplication }>()

/** In place of a download. An updater takes no version, so it must still have the approved one to install. */
export const confirmApplication = async (
  site: JobSite,
  step: Step,
  { ref, label, wanted, updater, advisories = [] }: GuestUpdate,
  looks: LookStore,
): Promise<Package[]> => {
  const refuse = (why: string) => new AppError('conflict', `${label} is unchanged. ${why}`)
  const where = { site: site.id, vmid: ref.vmid }
  const found = await readApplication(site, ref, undefined, 0, looks.of(where, 'advisories')?.found)
  keepWaiting(looks, where, 'application', { at: site.clock.now(), found })
  const { application } = found
  if (!application || application.url !== updater)
    throw refuse('Its updater has been changed since the approval.')
  const { name, version, latest, obstacle = application.fault } = application
  if (obstacle) throw refuse(obstacle)
  if (latest !== wanted?.[0]?.to)
    throw refuse(`Its updater would now install another version of ${name}.`)
  const unread = application.advisories?.find(({ id }) => !advisories.includes(id))
  if (unread) throw refuse(`${describeAdvisory(unread)}.`)
  const packages = version && version === latest ? [] : [asPackage(application)]
  record.set(step, 'application', application)
  record.set(step, 'packages', packages)
  return packages
}

/** See `installOnce`. */
export const runUpdater = (
  site: JobSite,
  step: Step,
  { ref, run, updater = '' }: GuestUpdate,
  prove: () => Promise<void>,
): Promise<DetachedFailure | undefined> =>
  installOnce(site, step, ref, { script: RUN, name: run, args: [updater] }, prove)

export type Judged = Pick<UpdateResult, 'outcome' | 'text'>

/** After an updater has run, and the guest works. `download`: the name of that step. */
export const judgeApplication = async (
  { site, step, guest }: { site: JobSite; step: Step; guest: GuestUpdate },
  looks: LookStore,
  download: string,
): Promise<Judged> => {
  const { ref, label, run } = guest
  const before = record.of(step, download).application!
  const read = await readVersions(site, ref, before.key, { run })
  const { version, error, hasFailed } = read
  const inGuest = { site: site.id, vmid: ref.vmid }
  const latest = before.usesApt ? read.candidate : before.latest
  const system = looks.of(inGuest, 'application')?.found?.system
  const found = lookOf({ ...before, version, latest }, system)
  looks.set(inGuest, 'application', { at: site.clock.now(), found })
  const what = `${before.name} in ${label}`
  const said = error ? ` Its updater has said: ${error}.` : ''
  const rest = 'The guest works, so it is not rolled back.'
  if (hasFailed)
    return { outcome: 'failed', text: `The update of ${what} has failed: ${error}. ${rest}` }
  if (version && version !== before.version)
    return { outcome: 'updated', text: `${what} is updated to ${version}.${said}` }
  const state = version
    ? `${what} still has version ${version}`
    : `The version of ${what} is unknown`
  if (error || found.waiting.length > 0)
    return { outcome: 'failed', text: `${state}.${said} ${rest}` }
  if (version)
    return { outcome: 'current', text: `${state}. Its updater has run without an error.` }
  const text = `Jarvis cannot tell whether ${what} was updated, because its version is unknown. The guest works.`
  return { outcome: 'unverified', text }
}
