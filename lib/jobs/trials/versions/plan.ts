/** Plans the way back to a former program, packages and images, and words its card. */

import { count, someOf } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import {
  type DataRollback,
  describeUnrecorded,
  inspectData,
} from '../../../cluster/changes/data/inspect.ts'
import { machineKey, runOn } from '../../../cluster/machine.ts'
import { describePackage, type Package } from '../../updates/packages.ts'
import { type FormerImages, planFormerImages } from '../../versions/image/plan.ts'
import { listUpdatedTogether } from '../../versions/image/together.ts'
import type { HeldVersion } from '../../versions/packages/holds.ts'
import {
  type Ask,
  type FormerPackages,
  planFormerPackages,
} from '../../versions/packages/packages.ts'
import { isSupervised } from '../home-assistant/supervisor.ts'
import { requireReplaceable } from '../node/access.ts'
import type { PlannedPart, ServiceStart, TrialPlace, TrialRequest, WayOfReturn } from '../types.ts'
import { refuseLoss } from './data.ts'
import { describeProgram, type FormerProgram, planProgram } from './program.ts'

/** `compose` has the arguments of that run. `updates` names packages and containers with their versions. */
export type Versions = Omit<WayOfReturn, 'losses'> & {
  apt: FormerPackages | undefined
  program?: FormerProgram | undefined
  compose: string[] | undefined
  /** Absent beside `compose` if the newer images were never recorded, so that an undo fails. */
  composeUndo: string[] | undefined
  undoWarnings?: string[] | undefined
  updates: Package[]
  held: HeldVersion[]
}

export const askIn =
  ({ site, guest }: TrialPlace): Ask =>
  async (script, args) =>
    (await runOn(site.ssh, guest.ref, { script, args })).stdout

const planPackages = async ({
  site,
  guest,
  changes,
  packages,
}: TrialRequest): Promise<FormerPackages | undefined> => {
  const items = changes.flatMap((one) => (one.kind === 'packages' ? one.items : []))
  return items.length > 0 ? planFormerPackages(askIn({ site, guest }), items, packages) : undefined
}

const planImages = async ({
  site,
  guest,
  changes,
}: TrialRequest): Promise<FormerImages | undefined> => {
  const items = changes
    .flatMap((one) => (one.kind === 'image' ? one.items : []))
    .filter(({ name }) => !isSupervised({ site, guest }, name))
  const files = changes.flatMap((one) => (one.kind === 'files' ? one.items : []))
  if (items.length === 0) return undefined
  const machine = machineKey(guest.ref)
  return planFormerImages(
    { ...guest, site },
    items,
    files.map(({ path }) => path),
    listUpdatedTogether(changes, site.changes.of(machine), site.applicationsOf(machine)),
  )
}

/**
 * The users of a library are restarted only if nothing else tells which service is meant. A unit of the owner has the
 * package of its program among its libraries, and its data must be compared.
 */
export const listUnits = (
  { site, guest, service }: TrialRequest,
  packages: readonly Package[],
): ServiceStart[] => {
  const all = site.changes.surveyOf(machineKey(guest.ref))?.services ?? []
  const isChanged = (name: string): boolean => packages.some((one) => one.to && one.name === name)
  const own = all.filter(({ name, packages: ofUnit, libraries }) =>
    (ofUnit.length === 0 && name === service?.name ? libraries : ofUnit).some(isChanged),
  )
  const meant = own.length > 0 || service ? own : all.filter((one) => one.libraries.some(isChanged))
  return meant.map(({ kind, name }) => ({ kind, name, how: 'restart' }))
}

/** These units of the owner meet the former program at their next start, so their data is compared too. */
export const listRunning = (
  { site, guest }: TrialRequest,
  packages: readonly Package[],
): string[] =>
  (site.changes.surveyOf(machineKey(guest.ref))?.services ?? [])
    .filter(({ runs = [] }) => packages.some(({ name, to }) => to && runs.includes(name)))
    .map(({ name }) => name)

const nameAction = (updates: readonly Package[]): string => {
  const { name, from, to } = updates.find((one) => one.to) ?? updates[0]!
  const more = updates.length > 1 ? ` and ${count(updates.length - 1, 'other')}` : ''
  if (!to) return `Remove ${name}${more}`
  return from ? `Revert to ${name} ${to}${more}` : `Install ${name} ${to}${more} again`
}

const listWarnings = (apt?: FormerPackages, images?: FormerImages): string[] => {
  const warnings = [...(images?.warnings ?? [])]
  const removed = (apt?.packages ?? []).filter(({ to }) => !to).map(({ name }) => name)
  if (removed.length > 0) warnings.push(`apt removes ${someOf(removed, 10)}, but purges nothing`)
  if (apt?.replaced.length)
    warnings.push(
      `Your configuration from before the update comes back from ${someOf(apt.replaced, 10)}`,
    )
  if (images?.updater)
    warnings.push(
      `${images.updater} may bring the new image back. Give the service the label com.centurylinklabs.watchtower.enable=false`,
    )
  else if (images?.changes.some(({ tag, formerTag }) => tag === formerTag))
    warnings.push('Your own next pull would bring the new image back')
  return warnings
}

/** Parked data and the files that are reverted come back in the same job. */
const describeGoingBack = (
  { changes, service }: TrialRequest,
  services: readonly string[],
  program: FormerProgram | undefined,
): DataRollback => {
  const first = changes.find(({ kind }) => kind !== 'files')!
  const files = changes.flatMap((one) => (one.kind === 'files' ? one.items : []))
  return {
    earliest: first.earliest,
    latest: first.latest,
    services: [...new Set(services)],
    failing: service ? [service.name] : [],
    own: program?.own ?? [],
    returning: [
      ...files.map(({ path }) => path),
      ...(program?.parked ?? []).map((path) => path.replace(/^.*?\.backup\/files/, '')),
    ],
  }
}

export const planVersions = async (
  request: TrialRequest,
): Promise<PlannedPart<Versions> | undefined> => {
  const [apt, images, program] = await Promise.all([
    planPackages(request),
    planImages(request),
    planProgram(request),
  ])
  if (!apt && !images && !program) return undefined
  const { packages = [] } = apt ?? {}
  requireReplaceable(request, packages)
  const { changes = [], containers = [] } = images ?? {}
  const updates = [
    ...(program ? [program.update] : []),
    ...packages,
    ...changes.map(({ name, before, after }) => ({ name, from: after, to: before })),
  ]
  const held = [...(apt?.held ?? []), ...(images?.held ?? []), ...(program?.held ?? [])]
  const starts = [
    ...listUnits(request, packages),
    ...(program?.units ?? []).map((name): ServiceStart => ({ kind: 'unit', name, how: 'restart' })),
    ...containers.map((name): ServiceStart => ({ kind: 'container', name, how: 'none' })),
  ]
  const going = describeGoingBack(
    request,
    [...starts.map(({ name }) => name), ...listRunning(request, packages)],
    program,
  )
  const { loss, unrecorded } = await inspectData(request.site, request.guest.ref, going)
  if (loss) throw refuseLoss(loss)
  const { losses, ...way } = await request.planReturn(images?.data ?? [])
  if (unrecorded.length > 0) losses.push(describeUnrecorded(unrecorded))
  const removes = (request.site.changes.surveyOf(machineKey(request.guest.ref))?.services ?? [])
    .filter((one) => packages.some(({ name, to }) => !to && one.packages.includes(name)))
    .map(({ name }) => name)
  const keeps = way.saveTo ? `a backup to ${way.saveTo}` : 'a snapshot'
  const sentences = [
    !way.isUnsecured && `Jarvis takes ${keeps} first.`,
    program && describeProgram(program, request.services.timeZone),
    held.length > 0 && 'Jarvis keeps the version that fails out of later updates.',
  ]
  const calls = updates.map(describePackage)
  const isRemoval = packages.some(({ from }) => !from)
  return {
    part: {
      ...way,
      apt,
      program,
      compose: images?.args,
      composeUndo: images?.undoArgs,
      undoWarnings: images?.undoWarnings,
      updates,
      held,
    },
    going,
    title: harmless(
      program ? `Go back to ${program.update.to} of ${program.update.name}` : nameAction(updates),
    ),
    button: program && 'Go back',
    summary: sentences.filter(Boolean).join(' '),
    calls: way.isUnsecured ? calls : [`take ${keeps}`, ...calls],
    starts,
    removes,
    warnings: listWarnings(apt, images),
    takesBack: losses.length === 0 && !isRemoval ? calls : undefined,
    goes: losses.join('. '),
  }
}
