/** The kind for the button Undo. It takes the way back of an earlier trial, and stays even if the application then fails. */

import { toAppError } from '../../base/errors.ts'
import { someOf } from '../../base/format.ts'
import type { Job } from '../../base/job.ts'
import { harmless } from '../../base/sanitize.ts'
import { describePath, splitPath } from '../../cluster/changes/baseline/containers.ts'
import type { RevertDiff } from '../../cluster/changes/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import { once } from '../steps/step.ts'
import { requireNewerImages } from '../versions/image/plan.ts'
import { requireUndoable } from '../versions/packages/packages.ts'
import { FIND_SET_ASIDE } from '../versions/program/scripts.ts'
import { reaching } from './baseline/comparison.ts'
import type { BaselinePart } from './baseline/kind.ts'
import { listServicesOf } from './edits/access.ts'
import { requireDataInPlace } from './files/data.ts'
import { findPresent, inspectFiles, isSameVersion } from './files/inspect.ts'
import { type PermissionsPart, requireAsSet } from './files/permissions.ts'
import { findTrial, locateFolder, whyNoUndo } from './kept.ts'
import { refuse, refuseFor, runScript } from './run.ts'
import { requireCopies } from './script/in-guest.ts'
import { findScript, record, toSaved } from './script/record.ts'
import type { ScriptPart } from './script/types.ts'
import { reverseStarts } from './services.ts'
import {
  CHANGE,
  type EndedRun,
  type FileWrite,
  type InGuest,
  KEEP,
  type PlannedPart,
  type TrialInput,
  type TrialKind,
  type TrialPlace,
  type TrialRequest,
} from './types.ts'
import { askIn, type Versions } from './versions/plan.ts'
import { UNNAMED_VERSION } from './versions/program.ts'

type UndoPart = {
  job: number
  folder: string
  parts: TrialInput['parts']
  saved?: Record<string, unknown>
}

const listGroups = (parts: UndoPart['parts']): BaselinePart['groups'] =>
  parts.flatMap(({ kind, part }) => (kind === 'baseline' ? (part as BaselinePart).groups : []))

/** What was there before a put-back is often nothing. */
const warnOfReturn = ({ how, path, movedTo }: BaselinePart['groups'][number]): string[] => {
  if (movedTo)
    return [
      `${describePath(path)} moves to ${splitPath(movedTo).path} again, with all data that has been written to it since.`,
    ]
  return how === 'deleted' ? [`${describePath(path)} is deleted again.`] : []
}

const requireAsPutBack = async (at: InGuest, folder: string, path: string): Promise<void> => {
  const paths = [path, `${folder}/new${path}`]
  const output = await inspectFiles(reaching(at, paths, 'ro'), paths, 'content')
  const [present, written] = paths.map((one) => findPresent(at, output, one).version)
  if (present && !written) throw refuseFor('copies-gone', folder)
  if (!isSameVersion(present, written))
    throw refuse('changed', `${path} has been changed again, and Undo would drop that change.`)
}

/** Throws unless each file is as the trial has written it, and its former version is still kept. */
const listDifferences = async (at: InGuest, { folder, parts }: UndoPart): Promise<RevertDiff[]> => {
  const differences: RevertDiff[] = []
  const writes = parts.flatMap(({ kind, part }) =>
    kind === 'files' || kind === 'edits' ? (part as FileWrite[]) : [],
  )
  for (const { path, from } of writes) {
    const paths = [path, `${folder}/new${path}`, `${folder}/files${path}`]
    const output = await inspectFiles(at, paths, 'content')
    const [present, written, kept] = paths.map((one) => findPresent(at, output, one).version)
    if (!isSameVersion(kept, from))
      throw refuse('no-copy', `The former version of ${path} is no longer in ${folder}.`)
    if (!isSameVersion(present, written))
      throw refuse(
        'changed',
        `${path} has been changed again, and Undo would drop that change. The former version stays in ${folder}/files.`,
      )
    const services = listServicesOf(at, path).map(({ name }) => name)
    await requireDataInPlace(at, { services }, { path, from: present, to: kept })
    differences.push({ path, how: 'edited', before: present, after: kept })
  }
  for (const { kind, part } of parts)
    if (kind === 'permissions') await requireAsSet(at, part as PermissionsPart)
  for (const { how, path } of listGroups(parts))
    if (how === 'changed' || how === 'deleted') await requireAsPutBack(at, folder, path)
  return differences
}

const requireSetAside = async (at: InGuest, { folder }: UndoPart): Promise<void> => {
  const output = await runScript(at, FIND_SET_ASIDE, [`${folder}/program`])
  if (!output.split('\n').includes('whole'))
    throw refuse('no-copy', `The newer program is no longer in ${folder}.`)
}

/** No look lists the images of a guest, so only this answer can take the button away. */
const requireImages = async (
  { site, guest }: TrialPlace,
  job: number,
  args: readonly string[],
): Promise<void> => {
  try {
    await requireNewerImages({ ...guest, site }, args)
  } catch (thrown) {
    const [{ versions }, key] = [site.changes, machineKey(guest.ref)]
    const known = versions.inspectionOf(key) ?? { at: 0, setAsideBytes: 0 }
    if (toAppError(thrown).details?.rule === 'gone')
      versions.saveInspection(key, { ...known, jobWithoutImage: job })
    throw thrown
  }
}

const describeReturn = ({ updates }: Versions): string | undefined => {
  const returning = updates.flatMap(({ name, from }) => {
    if (!from) return []
    return from === UNNAMED_VERSION ? `the newer version of ${name}` : `${name} ${from}`
  })
  return returning.length > 0 ? harmless(someOf(returning)) : undefined
}

/** Returns the versions that have gone back. Throws if a later update has replaced any version, or if a newer one is gone. */
const findGoneBack = async (
  { site, guest }: InGuest,
  { id, input, endedAt = 0 }: Job,
): Promise<Versions | undefined> => {
  const { parts, starts } = input as TrialInput
  const versions = parts.find(({ kind }) => kind === 'versions')?.part as Versions | undefined
  if (!versions) return undefined
  await site.lookAgain(machineKey(guest.ref))
  const isUpdated = site.changes
    .of(machineKey(guest.ref))
    .filter(({ kind, latest }) => (kind === 'version' || kind === 'image') && latest > endedAt)
    .some(({ services }) => starts.some(({ name }) => services?.includes(name)))
  if (isUpdated)
    throw refuse(
      'changed',
      'The application has been updated again, and Undo would drop that update.',
    )
  if (versions.apt) await requireUndoable(askIn({ site, guest }), versions.apt)
  if (versions.composeUndo) await requireImages({ site, guest }, id, versions.composeUndo)
  return versions
}

const planUndoOfScript = async (
  request: TrialRequest,
  part: UndoPart,
  { paths, services }: ScriptPart,
  { hasIncident, wasOnlyReported }: TrialInput,
): Promise<PlannedPart<UndoPart>> => {
  const { jobs } = request
  const { copies } = record.of(toSaved(jobs, part.job), KEEP)['kept files']!
  await requireCopies(request, part.folder, copies)
  const saved = { [KEEP]: jobs.saved(part.job, KEEP), [CHANGE]: jobs.saved(part.job, CHANGE) }
  const warnings = ['What the script has changed outside these folders stays.']
  if (hasIncident && !wasOnlyReported)
    warnings.push('The application was down before the script, so it will probably fail again.')
  const subject = someOf(paths, 10)
  return {
    part: { ...part, saved },
    title: 'Undo the script',
    summary: `Jarvis stops the services that write to ${subject}, and puts back what was there before the script.`,
    calls: paths.map((path) => `put back ${path}`),
    starts: services.map((one) => ({ ...one, how: 'none' })),
    warnings,
    goes: `All that was written to ${subject} since the script began is set aside in ${part.folder}/folders/replaced for a few days, or until the disk gets full`,
  }
}

const toUndoing = <Run extends EndedRun>(run: Run, { job, folder, saved }: UndoPart): Run => ({
  ...run,
  folder,
  earlier: { job, savedBy: (name: string) => saved?.[name] as never },
})

export const createUndoKind = (kinds: Record<string, TrialKind<unknown>>): TrialKind<UndoPart> => ({
  async plan(request) {
    const { undo, jobs, site } = request
    if (undo === undefined) return undefined
    const job = findTrial(jobs, request, undo)
    const why = whyNoUndo(jobs, job, site.clock.now(), () => site)
    if (why) throw refuse('state', why)
    const input = job.input as TrialInput
    const part: UndoPart = { job: undo, folder: locateFolder(undo, input), parts: input.parts }
    const script = findScript(job)
    if (script) return planUndoOfScript(request, part, script, input)
    const versions = await findGoneBack(request, job)
    if (versions?.program) await requireSetAside(request, part)
    const returning = versions && describeReturn(versions)
    const goneBack = versions?.updates.map(({ name }) => name) ?? []
    if (versions)
      part.saved = { [KEEP]: jobs.saved(undo, KEEP), [CHANGE]: jobs.saved(undo, CHANGE) }
    const differences = await listDifferences(request, part)
    const groups = listGroups(input.parts)
    const subjects = [
      ...goneBack,
      ...[...differences, ...groups].map(({ path }) => describePath(path)),
    ]
    const unnamed = input.parts[0]?.kind === 'rules' ? 'the running state' : 'the permissions'
    const subject = subjects.length > 0 ? someOf(subjects) : unnamed
    const work = input.parts[0]?.kind === 'edits' ? 'edit' : 'revert'
    const added = input.starts.find(({ adds }) => adds?.length)?.adds
    const warnings = added
      ? [`This removes the containers of ${someOf(added)}. Their volumes stay.`]
      : []
    warnings.push(...(versions?.undoWarnings ?? []))
    for (const { path, after } of differences)
      if (!after) warnings.push(`${path} is deleted again.`)
    warnings.push(...groups.flatMap(warnOfReturn))
    if (input.hasIncident && !input.wasOnlyReported)
      warnings.push(`The application was down before the ${work}, so it will probably fail again.`)
    return {
      part,
      title: `Undo the ${work} of ${subject}`,
      summary: returning
        ? `Jarvis puts back ${returning}, as before the revert.`
        : `Jarvis puts back what was there before the ${work}.`,
      calls: [`put back ${subject}`],
      starts: reverseStarts(input.starts),
      warnings,
      differences,
    }
  },
  async change(run, part) {
    await once(run.step, 'is untouched', () => listDifferences(run, part))
    const undoing = toUndoing(run, part)
    for (const one of part.parts.toReversed()) await kinds[one.kind]!.undo!(undoing, one.part)
    for (const one of part.parts) await kinds[one.kind]!.startAgain?.(undoing, one.part)
  },
  async windUp(run, part, context) {
    const first = part.parts[0]!
    return kinds[first.kind]!.windUp?.(toUndoing(run, part), first.part, context)
  },
  async readBack(run, { folder, parts }, { restarted }) {
    const lost: string[] = []
    for (const { kind, part } of parts)
      lost.push(
        ...((await kinds[kind]!.readBack?.({ ...run, folder }, part, {
          restarted,
          isUndone: true,
        })) ?? []),
      )
    return lost
  },
})
