/** The kind that puts groups of files back as the baseline of their machine has them. */
import { AppError } from '../../../base/errors.ts'
import { count, someOf } from '../../../base/format.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { isOfAccess } from '../../../cluster/changes/access-words.ts'
import { withoutCopiedData } from '../../../cluster/changes/baseline/backups.ts'
import { parseFileDifferences } from '../../../cluster/changes/baseline/comparisons.ts'
import {
  describePath,
  listContainers,
  splitPath,
} from '../../../cluster/changes/baseline/containers.ts'
import { findEntangled } from '../../../cluster/changes/baseline/entangled.ts'
import { type FileDifference, HOST_NAME_FILE } from '../../../cluster/changes/baseline/types.ts'
import { isLeftToBaseline } from '../../../cluster/changes/node-files.ts'
import type { ServiceState } from '../../../cluster/changes/services/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { isOwnContainer, listSubjects } from '../files/inspect.ts'
import { SET_PERMISSIONS } from '../files/permission-scripts.ts'
import { MAY_OPEN } from '../files/permissions.ts'
import { RETURN_FILES, WRITE_FILES } from '../files/scripts.ts'
import { locateKept } from '../home-assistant/supervisor.ts'
import { requireWritable } from '../node/access.ts'
import { refuse, refuseFor, runScript } from '../run.ts'
import { toWord } from '../services.ts'
import type { InGuest, TrialKind, TrialRequest, TrialRun } from '../types.ts'
import { compareNow, expireComparison, reaching } from './comparison.ts'
import {
  describeFormerStates,
  type FormerStates,
  fetchFormerState,
  isAboutContent,
  listFetchedPaths,
  listFormerStates,
  planFormerStates,
} from './former-states.ts'
import {
  listNodeFolders,
  listSettingFolders,
  requireVacant,
  whyNodeFolderStays,
} from './node-folders.ts'
import {
  CLOSED,
  EMPTY_FOLDERS,
  KEEP_DIFFERENCES,
  LOAD_HOST_NAME,
  MOVE_FOLDERS,
  SET_TIMES,
  UNCHANGED,
} from './scripts.ts'
import { listStoreParts, requireWholeStore } from './split-store.ts'

type Group = Pick<FileDifference, 'how' | 'path' | 'movedTo' | 'count'>

/**
 * `since` is that of the comparison. `stops` has the services that are stopped for a move, as `KIND:NAME`.
 * `stays`: a folder holds files of the node itself. `closedToo` has the changed files that get their owner and mode
 * back even if their content turns out not to come back.
 */
export type BaselinePart = FormerStates & {
  since: number
  groups: Group[]
  stops: string[]
  stays?: boolean
  closedToo?: string[]
}

const toGroup = ({ how, path, movedTo, count }: Group): Group => ({ how, path, movedTo, count })

const listPaths = ({ groups }: BaselinePart, ...hows: Group['how'][]): string[] =>
  groups.filter(({ how }) => hows.includes(how)).map(({ path }) => path)

const open = (run: TrialRun, { groups }: BaselinePart, mode: 'ro' | 'rw'): TrialRun =>
  reaching(
    run,
    groups.map(({ path }) => path),
    mode,
  )

const describeStep = (one: FileDifference): string => {
  const { how, movedTo = '', count: entries, lacking, package: name } = one
  const path = describePath(one.path)
  if (how === 'moved') return `move ${splitPath(movedTo).path} back to ${path}`
  if (one.isCache) return `set aside the damaged cache ${path}`
  if (how === 'closed') return `give ${path} its former owner and mode`
  const below = entries > 1 ? ` with the ${count(entries - 1, 'entry', 'entries')} in it` : ''
  return `put back ${path}${below}${name && !lacking ? ` from the package ${name}` : ''}`
}

/** A node's own files take effect in their own ways, and some need the timer that takes them back. */
const requirePlainFiles = (at: InGuest, group: Group): void => {
  const { path, movedTo = path } = group
  for (const one of [path, movedTo]) requireWritable(at, one)
  const isOwn = at.guest.ref.kind === 'node' && !isLeftToBaseline(group)
  if (isOwn)
    throw refuse('closed-file', `${path} belongs to the node itself. Revert its change instead.`)
}

const requireApart = (request: TrialRequest, groups: readonly Group[]): void => {
  const other = request.changes.find(({ kind }) => kind !== 'files')
  if (other) throw refuse('kind', `Change ${other.id} is not one of files, so revert it by itself.`)
  const entangled = findEntangled(listSubjects(request), groups, request.guest.ref.kind === 'node')
  if (entangled)
    throw refuse('kind', `${entangled.path} cannot go back in one step with the other paths.`)
}

/**
 * Lists the containers whose own volume holds a folder, or lies in it and so would be set aside with it.
 * One that mounts a folder above the volume of another only watches it.
 */
const listMounting = ({ site, guest }: InGuest, path: string): ServiceState[] => {
  const mounts = (site.changes.surveyOf(machineKey(guest.ref))?.services ?? []).flatMap((service) =>
    (service.volumes ?? []).map((volume) => ({ service, volume })),
  )
  const holders = mounts.filter(({ volume }) => volume !== '/' && isBelow(path, volume))
  const deepest = Math.max(...holders.map(({ volume }) => volume.length))
  return [
    ...holders.filter(({ volume }) => volume.length === deepest),
    ...mounts.filter(({ volume }) => isBelow(volume, path)),
  ].map(({ service }) => service)
}

/** An owner and a mode need no source, so a backup that cannot be used leaves the groups that go back `without` one. */
const planSources = async (
  request: TrialRequest,
  groups: FileDifference[],
  without: FileDifference[],
): Promise<{ groups: FileDifference[]; states: FormerStates }> => {
  const isLost = ({ lacking }: FileDifference): boolean => lacking > 0
  try {
    return { groups, states: await planFormerStates(request, groups.filter(isLost)) }
  } catch (error) {
    if (!(error instanceof AppError) || without.some(isLost)) throw error
    return { groups: without, states: {} }
  }
}

const describeDoubt = (
  unproved: readonly FileDifference[],
  closedToo: readonly string[],
): string => {
  if (closedToo.length > 0)
    return ` If it finds that the former content is missing, or that ${someOf(closedToo)} was edited and not cut off, it puts back only the former owner and mode.`
  return unproved.some(({ mustBeCut }) => mustBeCut)
    ? ' If it finds that a file was edited, and not cut off, it changes nothing.'
    : ''
}

const plan: TrialKind<BaselinePart>['plan'] = async (request) => {
  const { differences: paths, service } = request
  if (!paths) return undefined
  const { since, baseline, files } = await compareNow(request)
  const asked = files.filter(({ path }) => paths.includes(path))
  const choose = (known: readonly { at: number }[]): FileDifference[] =>
    withoutCopiedData(asked, request.site.changes, machineKey(request.guest.ref), known)
  const wanted = choose(asked.some(({ former }) => former) ? await listFormerStates(request) : [])
  if (wanted.length === 0) return undefined
  for (const one of wanted) requirePlainFiles(request, one)
  requireApart(request, wanted)
  await requireVacant(request, wanted)
  await requireWholeStore(request, wanted)
  const { groups, states } = await planSources(request, wanted, choose([]))
  const stays = listNodeFolders(request, groups).length > 0
  const source = describeFormerStates(states, request)
  const unproved = groups.filter(({ mustBeCut, lacking }) => mustBeCut || lacking > 0)
  const closedToo = unproved.every(({ isClosed }) => isClosed)
    ? unproved.map(({ path }) => path)
    : []
  const ifCut = describeDoubt(unproved, closedToo)
  const steps = groups.map(describeStep)
  const moved = groups.filter(({ how }) => how === 'moved').map(({ path }) => path)
  const users = moved.flatMap((path) => listMounting(request, path))
  const own = users.find((one) => isOwnContainer(request, one))
  if (own) throw refuseFor('own-container', own.name)
  const stopped = [...(service && moved.length > 0 ? [service] : []), ...users]
  const stops = [...new Set(stopped.map(toWord))]
  const containers = [
    ...new Set([
      ...listContainers(groups.map(({ path }) => path)),
      ...users.map(({ name }) => name),
    ]),
  ]
  const kept =
    containers.length > 0
      ? ` It stops ${someOf(containers)} for that, and all other files in there stay.`
      : ''
  const warnings = moved.map(
    (path) =>
      `If there is a new folder ${describePath(path)}, it is set aside with all that it holds.`,
  )
  const closed = groups.filter(({ how }) => how === 'closed').map(({ path }) => path)
  if (closed.some((path) => isOfAccess(path) || groups.length + request.changes.length > 1))
    warnings.push(MAY_OPEN)
  const work = {
    groups: groups.map(toGroup),
    stops,
    ...states,
    ...(stays && { stays }),
    ...(closedToo.length > 0 && { closedToo }),
  }
  return {
    part: { since, ...work },
    // The time depends on which services fail at the moment, and one in a crash loop comes and goes.
    identity: { baseline, ...work },
    stays,
    title: `Put back ${someOf([...new Set(groups.map(({ path }) => describePath(path)))])}`,
    button: 'Put back',
    summary: `Jarvis will ${someOf(steps)}.${source}${ifCut}${kept} It keeps what it replaces in ${locateKept(request)}.`,
    calls: steps,
    starts: containers.map((name) => ({ kind: 'container', name, how: 'restart' })),
    warnings,
  }
}

const moveFolders = async (
  run: TrialRun,
  part: BaselinePart,
  way: 'back' | 'away',
): Promise<void> => {
  if (listPaths(part, 'moved').length === 0) return
  const storeParts = listStoreParts(run, part.groups).join('\n')
  const ofNode = listSettingFolders(run, part.groups)
    .map(({ path }) => path)
    .join('\n')
  await runScript(run, MOVE_FOLDERS, [run.folder, way, storeParts, ofNode, ...part.stops])
}

export const baselineKind: TrialKind<BaselinePart> = {
  plan,
  async keep(run, part) {
    const words = part.groups.map(({ how, path }) => `${how}:${path}`)
    const gather = (more: readonly string[] = []): Promise<string> =>
      runScript(open(run, part, 'ro'), KEEP_DIFFERENCES, [
        run.folder,
        `${part.since}`,
        ...words,
        ...more,
      ])
    const notes: string[] = []
    const output = await fetchFormerState(run, part, gather).catch(async (error) => {
      const { closedToo } = part
      if (!closedToo || !isAboutContent(error)) throw error
      notes.push(
        `${error.message} Jarvis puts back only the former owner and mode of ${someOf(closedToo)}.`,
      )
      return gather(closedToo.map((path) => `${UNCHANGED}:${path}`)).catch((second) => {
        throw second?.details?.rule === 'no-source' ? error : second
      })
    })
    const found = parseFileDifferences(output, 0).map((one) => JSON.stringify(toGroup(one)))
    const other = part.groups.find((one) => !found.includes(JSON.stringify(toGroup(one))))
    if (other) throw refuseFor('changed', other.path)
    if (listPaths(part, 'changed').length > 0)
      notes.push(`What Jarvis has replaced is kept in ${run.folder}/files.`)
    if (listPaths(part, 'moved').length > 0)
      notes.push(`If a new folder was in the way, it is kept in ${run.folder}/replaced.`)
    return notes.join(' ')
  },
  listStopped: ({ stops, groups }) => [
    ...stops,
    ...listContainers(groups.map(({ path }) => path)).map((name) =>
      toWord({ kind: 'container', name }),
    ),
  ],
  whyStays: (run, { groups }) => whyNodeFolderStays(run, groups),
  async change(given, part) {
    await requireVacant(given, part.groups, given.folder)
    await requireWholeStore(given, part.groups, given.folder)
    const run = open(given, part, 'rw')
    const written = listPaths(part, 'deleted', 'changed')
    if (written.length > 0) await runScript(run, WRITE_FILES, [run.folder, ...written])
    const cut = listPaths(part, 'changed').filter(
      (path) => splitPath(path).container || listFetchedPaths(part).includes(path),
    )
    if (cut.length > 0) await runScript(run, SET_TIMES, [run.folder, ...cut])
    if (listPaths(part, 'closed').length > 0)
      await runScript(run, SET_PERMISSIONS, [`${run.folder}/${CLOSED}`, 'new'])
    await moveFolders(run, part, 'back')
    if (written.includes(HOST_NAME_FILE)) await runScript(run, LOAD_HOST_NAME, [])
    expireComparison(run)
  },
  async undo(given, part) {
    const run = open(given, part, 'rw')
    await moveFolders(run, part, 'away')
    if (listPaths(part, 'closed').length > 0)
      await runScript(run, SET_PERMISSIONS, [`${run.folder}/${CLOSED}`, 'kept'])
    await runScript(run, EMPTY_FOLDERS, [run.folder, ...listPaths(part, 'deleted')])
    const written = listPaths(part, 'deleted', 'changed')
    const output = await runScript(run, RETURN_FILES, [run.folder, ...written])
    if (written.includes(HOST_NAME_FILE)) await runScript(run, LOAD_HOST_NAME, [])
    expireComparison(run)
    return /^later$/m.test(output)
      ? `A version that was written in the meantime is kept in ${run.folder}/later.`
      : undefined
  },
}
