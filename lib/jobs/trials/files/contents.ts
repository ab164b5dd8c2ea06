/** The kind for files and links that were edited, added, deleted or renamed. */

import { createHash } from 'node:crypto'
import { someOf } from '../../../base/format.ts'
import { findArea, restoreRawLines } from '../../../cluster/changes/node-files.ts'
import { canCreateAgain, isLostFolder } from '../../../cluster/changes/services/compare.ts'
import type { FileVersion, RevertDiff } from '../../../cluster/changes/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { readText } from '../edits/read.ts'
import { locateKept } from '../home-assistant/supervisor.ts'
import { refuse, refuseFor, runScript } from '../run.ts'
import type { FileWrite, InGuest, TrialKind, TrialRequest, TrialRun } from '../types.ts'
import { listPlainPassages } from './access-rules.ts'
import { readFromBackup, requireProvedBackup } from './backup.ts'
import { requireDataInPlace, requireDataOfProgram } from './data.ts'
import { whyNotFormerImages } from './databases.ts'
import { findFirstChange, narrowToLines, warnOfOtherChanges, warnOfOtherLines } from './extent.ts'
import {
  findPresent,
  type InspectedFile,
  inspectFiles,
  isSameVersion,
  listStarts,
  listSubjects,
  type Present,
  warnOfManagers,
} from './inspect.ts'
import { warnOfFormerSources } from './mounts.ts'
import { readBack } from './read-back.ts'
import { KEEP_FILES, RETURN_FILES, WRITE_FILES } from './scripts.ts'

const planWrite = (
  { site, backup }: TrialRequest,
  { how, before, after }: InspectedFile,
  { real: path, version: from }: Present,
): FileWrite | undefined => {
  if (how !== 'unproved' && isSameVersion(from, before)) return undefined
  if (from?.type === 'link' && before?.type !== 'link' && after?.type !== 'link')
    throw refuseFor('link', path)
  if (canCreateAgain({ path, how, before })) return from ? undefined : { path, from, to: before }
  if (how === 'added' || site.changes.copies.has(before?.id)) return { path, from, to: before }
  const model = before ?? after
  if (backup && model?.type === 'file')
    return { path, from, to: { ...model, id: undefined }, backup }
  throw refuse(
    'no-copy',
    `Jarvis has no copy of the former ${path}. It can take a file from a backup that has passed a restore test.`,
  )
}

/** The kind for versions judges the images that go back with their file. */
const requireSameDatabases = (
  { site, guest, changes }: TrialRequest,
  { services }: InspectedFile,
  { to }: FileWrite,
): void => {
  const judged = changes.flatMap((one) => (one.kind === 'image' ? (one.services ?? []) : []))
  const running = (site.changes.surveyOf(machineKey(guest.ref))?.services ?? [])
    .filter(({ name }) => services.includes(name) && !judged.includes(name))
    .flatMap(({ image }) => image?.tag ?? [])
  const why = whyNotFormerImages(running, site.changes.copies.read(to?.id)?.toString() ?? '')
  if (why) throw refuse('database', why)
}

const nameWrites = (writes: readonly FileWrite[]): string => someOf(writes.map(({ path }) => path))

/** A file that is gone was removed by somebody, and a node's own files can cut Jarvis off. */
const listTakenBack = (
  { site, guest }: TrialRequest,
  writes: readonly FileWrite[],
): string[] | undefined => {
  const all: string[] = []
  for (const { path, from, to } of writes) {
    if (guest.ref.kind === 'node' && findArea(path)) return undefined
    const former = to ? site.changes.copies.read(to.id)?.toString() : ''
    const present = site.changes.copies.read(from?.id)?.toString()
    if (former === undefined || present === undefined) return undefined
    const passages = listPlainPassages(path, former, present)
    if (!passages) return undefined
    all.push(...passages)
  }
  return all
}

/** Of a container's configuration, only the raw lines go back, because its disks and snapshots may have changed since. */
const narrowToRawLines = async (
  at: InGuest,
  { path, from, to }: FileWrite,
): Promise<FileVersion> => {
  const { copies } = at.site.changes
  const { content, version } = await readText(at, path, 'whole')
  const former = copies.read(to?.id)
  if (!former) throw refuse('no-copy', `Jarvis has no copy of the former ${path}.`)
  if (version.id !== from?.id) throw refuseFor('changed', path)
  if (/^lock:/m.test(content))
    throw refuse('state', 'The container is locked. Wait until its task has ended.')
  const wanted = Buffer.from(restoreRawLines(content, former.toString()))
  const id = copies.identify(createHash('sha256').update(wanted).digest('hex'))
  copies.keep(version.id!, Buffer.from(content))
  copies.keep(id, wanted)
  return { ...version, id }
}

const plan: TrialKind<FileWrite[]>['plan'] = async (request) => {
  const subjects = listSubjects(request).filter(({ isOfContent }) => isOfContent)
  if (subjects.length === 0) return undefined
  const output = await inspectFiles(
    request,
    subjects.map(({ path }) => path),
    'content',
  )
  const losses: string[] = []
  const writes: FileWrite[] = []
  const differences: RevertDiff[] = []
  const extents: string[] = []
  for (const subject of subjects) {
    const write = planWrite(request, subject, findPresent(request, output, subject.path))
    if (!write) continue
    const { path, from } = write
    const faulty = request.faulty?.find(
      (one) => one.path === subject.path && one.version === from?.id,
    )
    if (findArea(path) === 'raw-lines') {
      write.to = await narrowToRawLines(request, write)
      if (isSameVersion(from, write.to)) continue
      extents.push(
        `Jarvis reverts the raw lxc lines of ${path}, and leaves its other settings alone.`,
      )
    } else if (request.lines) {
      const narrowed = narrowToLines(request, subject.path, write, request.lines)
      write.to = narrowed.to
      extents.push(narrowed.summary)
      losses.push(...warnOfOtherLines(request, write, faulty?.line))
    } else {
      const changes = warnOfOtherChanges(request, write)
      losses.push(
        ...(changes.length > 0 ? changes : warnOfOtherLines(request, write, faulty?.line)),
      )
      if (!faulty && subject.after?.id && from?.id !== subject.after.id)
        losses.push(`${path} has changed again since then, and that is reverted too.`)
    }
    losses.push(...warnOfFormerSources(request, write))
    requireSameDatabases(request, subject, write)
    await requireDataInPlace(request, subject, write)
    writes.push(write)
    write.line = findFirstChange(request, write)
    differences.push({ path, how: 'edited', before: from, after: write.to, faulty })
  }
  if (writes.length === 0) return undefined
  if (writes.every(({ to }) => to?.type === 'folder'))
    return {
      part: writes,
      title: `Create ${nameWrites(writes)} again`,
      summary: `Jarvis creates ${nameWrites(writes)} with the former owner and mode. The files that were there do not come back.`,
      calls: writes.map(({ path }) => `create ${path}`),
      // A client of a socket in a lost folder needs no restart.
      starts: request.service && subjects.every(isLostFolder) ? [] : listStarts(request, subjects),
    }
  const { warnings, going } = await requireDataOfProgram(request, subjects)
  losses.push(...warnings)
  const fetched = writes.filter(({ backup }) => backup)
  if (fetched.length > 0) {
    const source = await requireProvedBackup(request, request.backup!)
    losses.push(
      `Jarvis takes ${nameWrites(fetched)} from ${source}, which undoes every edit since then.`,
    )
  }
  const [back, away] = [
    nameWrites(writes.filter(({ to }) => to)),
    nameWrites(writes.filter(({ to }) => !to)),
  ]
  const verbs = [
    back &&
      `reverts ${writes.length === 1 && !request.differences ? 'the file' : back} to the former version`,
    away && `sets ${away} aside`,
  ].filter(Boolean)
  const extent = extents[0] ?? `Jarvis ${verbs.join(' and ')}.`
  return {
    part: writes,
    title: back ? `Revert ${request.lines ? 'a part of ' : ''}${back}` : `Set aside ${away}`,
    summary: `${extent} It keeps what is there now in ${locateKept(request)}.`,
    calls: writes.map(({ path, to }) =>
      to ? `write ${path}` : `move ${path} to ${locateKept(request)}`,
    ),
    starts: listStarts(request, subjects),
    warnings: [...warnOfManagers(output), ...losses],
    differences,
    going,
    takesBack: losses.length === 0 ? listTakenBack(request, writes) : undefined,
  }
}

const readFormer = async (run: TrialRun, { path, to, backup }: FileWrite): Promise<Buffer> => {
  const content = backup
    ? await readFromBackup(run, backup, path)
    : run.site.changes.copies.read(to?.id)
  if (!content) throw refuse('no-copy', `The copy of ${path} is gone or damaged.`)
  return content
}

const buildLine = async (
  { site, step }: TrialRun,
  { path, from, to, backup }: FileWrite,
  read: () => Promise<Buffer>,
): Promise<string> => {
  if (!to) return `${path}|none\n`
  if (to.type === 'folder') return `${path}|folder|${to.uid}:${to.gid}|${to.mode}|-\n`
  const content = await read()
  const sum = createHash('sha256').update(content).digest('hex')
  if (backup && site.changes.copies.identify(sum) === from?.id)
    step.log(`${path} is the same in the backup.`)
  return `${path}|${to.type}|${to.uid}:${to.gid}|${to.mode}|${sum}|${content.toString('base64')}\n`
}

/** Copies the present versions aside, and builds the wanted ones from what `read` returns. */
export const keepFiles = async <Write extends FileWrite>(
  run: TrialRun,
  writes: readonly Write[],
  read: (write: Write) => Promise<Buffer>,
): Promise<string> => {
  // One file at a time stays below the size that a guest agent takes.
  for (const write of writes) {
    const line = await buildLine(run, write, () => read(write))
    const output = await runScript(run, KEEP_FILES, [run.folder], line)
    if (!isSameVersion(findPresent(run, output, write.path).version, write.from))
      throw refuseFor('changed', write.path)
  }
  const kept = writes.filter(({ from }) => from)
  if (kept.length === 0) return ''
  return kept.length === 1
    ? `The version that Jarvis found is kept as ${run.folder}/files${kept[0]!.path}.`
    : `The versions that Jarvis found are kept in ${run.folder}/files.`
}

const listArguments = ({ folder }: TrialRun, writes: readonly FileWrite[]): string[] => [
  folder,
  ...writes.map(({ path }) => path),
]

export const filesKind: TrialKind<FileWrite[]> = {
  plan,
  readBack,
  keep: (run, writes) => keepFiles(run, writes, (write) => readFormer(run, write)),
  async change(run, writes) {
    await runScript(run, WRITE_FILES, listArguments(run, writes))
  },
  async undo(run, writes) {
    const output = await runScript(run, RETURN_FILES, listArguments(run, writes))
    return /^later$/m.test(output)
      ? `A version that was written in the meantime is kept in ${run.folder}/later.`
      : undefined
  },
}
