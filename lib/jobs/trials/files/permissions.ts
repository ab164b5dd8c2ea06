/** The kind for owners and modes. The record has only the top levels of a folder, so the rest follows those. */

import { minutes } from '../../../base/clock.ts'
import { someOf } from '../../../base/format.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { isOfAccess } from '../../../cluster/changes/access-words.ts'
import { hasSamePermissions } from '../../../cluster/changes/services/compare.ts'
import type { FileVersion } from '../../../cluster/changes/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { locateKept } from '../home-assistant/supervisor.ts'
import { refuse, refuseFor, runScript } from '../run.ts'
import type { InGuest, TrialKind, TrialRun } from '../types.ts'
import {
  type Entry,
  type OnNode,
  planOnNode,
  runOnNode,
  toNode,
  toNodePaths,
} from './bound-permissions.ts'
import {
  findPresent,
  inspectFiles,
  isSameVersion,
  listStarts,
  listSubjects,
  warnOfManagers,
} from './inspect.ts'
import { KEEP_PERMISSIONS, SET_PERMISSIONS } from './permission-scripts.ts'

/** `entries` are as the machine of the trial sees them. `since`: when the change began (ms). */
export type PermissionsPart = { entries: Entry[]; since: number; onNode?: OnNode | undefined }

export const MAY_OPEN = 'If somebody has closed a path on purpose, it is open again afterwards.'

/** A `chown -R` reaches the top of its folder last. */
const MAY_TAKE_MS = minutes(10)

const listTops = (entries: readonly Entry[]): Entry[] =>
  entries.filter((one) => !entries.some((other) => other !== one && isBelow(one.path, other.path)))

const describe = ({ uid, gid, mode }: FileVersion): string => `owner ${uid}:${gid} and mode ${mode}`
/** An owner that stays need not be the former one, which a container may not have known. */
const describeGoal = ({ from, to }: Entry): string =>
  from.uid === to.uid && from.gid === to.gid ? `mode ${to.mode}` : describe(to)
const toWords = ({ uid, gid, mode }: FileVersion): string => `${uid}|${gid}|${mode}`
const pathOf = ({ path }: { path: string }): string => path

const listInside = ({ entries, onNode }: Omit<PermissionsPart, 'since'>): Entry[] =>
  entries.filter(({ path }) => !onNode?.tops.some((top) => isBelow(path, top)))

const plan: TrialKind<PermissionsPart>['plan'] = async (request) => {
  const subjects = listSubjects(request).filter(({ isOfContent }) => !isOfContent)
  if (subjects.length === 0) return undefined
  const output = await inspectFiles(request, subjects.map(pathOf), 'brief')
  const entries: Entry[] = []
  for (const { path, before: to } of subjects) {
    const { real, version: from } = findPresent(request, output, path)
    if (!from || !to) continue
    if (from.type !== to.type) throw refuseFor(from.type === 'link' ? 'link' : 'special', path)
    if (!hasSamePermissions(from, to)) entries.push({ path: real, from, to })
  }
  if (entries.length === 0) return undefined
  const onNode = await planOnNode(request, listTops(entries), entries)
  const { node } = request.guest.ref
  const tops = [
    ...listTops(listInside({ entries, onNode })),
    ...listTops(onNode?.entries ?? []).map((one) => ({ ...one, path: `${one.path} on ${node}` })),
  ]
  const folders = tops.filter(({ to }) => to.type === 'folder')
  const warnings = warnOfManagers(output)
  if (folders.some(({ from, to }) => from.mode !== to.mode))
    warnings.push(
      'A file below it that has changed too, and whose former mode Jarvis does not know, gets the mode of its folder without the right to execute.',
    )
  if (onNode)
    warnings.push(
      `This also changes what other programs and users of ${node} may do with those files.`,
    )
  const goals = someOf(tops.map((one) => `${one.path} back to ${describeGoal(one)}`))
  const below = folders.length > 0 ? ', and does the same for what has changed with it below' : ''
  const calls = tops.map(
    ({ path, from, to }) => `set ${path} from ${describe(from)} to ${describe(to)}`,
  )
  if (entries.some(({ path }) => isOfAccess(path))) warnings.push(MAY_OPEN)
  return {
    part: { entries, since: Math.min(...subjects.map(({ at }) => at)), onNode },
    title: `Revert the permissions of ${someOf(tops.map(pathOf))}${onNode ? ', which is mounted' : ''}`,
    summary: `Jarvis sets ${goals}${below}. It keeps a list of the present permissions in ${locateKept(request)}.`,
    calls,
    takesBack: warnings.length === 0 ? calls : undefined,
    starts: listStarts(request, subjects),
    warnings,
  }
}

/** Throws if the permissions have changed again since their revert. */
export const requireAsSet = async (at: InGuest, { entries }: PermissionsPart): Promise<void> => {
  const output = await inspectFiles(at, entries.map(pathOf), 'brief')
  for (const { path, to } of entries) {
    const { version } = findPresent(at, output, path)
    if (version && !hasSamePermissions(version, to))
      throw refuse(
        'changed',
        `The permissions of ${path} have been changed again, and Undo would drop that change.`,
      )
  }
}

type Place = {
  at: TrialRun
  entries: Entry[]
  recorded: string[]
  run(script: string, args: readonly string[], input?: string): Promise<string>
}

/** Lists the machines on which the part has work. */
const listPlaces = (run: TrialRun, part: PermissionsPart): Place[] => {
  const { onNode } = part
  const recorded = Object.keys(run.site.changes.surveyOf(machineKey(run.guest.ref))?.files ?? {})
  const places: Place[] = [
    { at: run, entries: listInside(part), recorded, run: (...call) => runScript(run, ...call) },
  ]
  if (onNode)
    places.push({
      at: toNode(run),
      entries: onNode.entries,
      recorded: toNodePaths(onNode.binds, recorded),
      run: (...call) => runOnNode(run, onNode, ...call),
    })
  return places.filter(({ entries }) => entries.length > 0)
}

const keepIn = async ({ at, entries, recorded, run }: Place, since: number): Promise<void> => {
  const output = await inspectFiles(at, entries.map(pathOf), 'brief')
  for (const { path, from } of entries) {
    const { real, version } = findPresent(at, output, path)
    if (real !== path || !isSameVersion(version, from)) throw refuseFor('changed', path)
  }
  // A recorded path that has not changed is left alone, with all that lies below it.
  const rules = [
    ...recorded,
    ...entries.map(({ path, from, to }) => `${path}|${toWords(from)}|${toWords(to)}`),
  ]
  const age = Math.ceil((at.site.clock.now() - since + MAY_TAKE_MS) / minutes(1))
  const args = [at.folder, String(age), ...listTops(entries).map(pathOf)]
  await run(KEEP_PERMISSIONS, args, `${rules.join('\n')}\n`)
}

const set = async (run: TrialRun, part: PermissionsPart, wanted: string): Promise<undefined> => {
  for (const place of listPlaces(run, part)) await place.run(SET_PERMISSIONS, [run.folder, wanted])
}

export const permissionsKind: TrialKind<PermissionsPart> = {
  plan,
  async keep(run, part) {
    for (const place of listPlaces(run, part)) await keepIn(place, part.since)
    const where = part.onNode ? ` on ${run.guest.ref.node}` : ''
    return `The owners and modes that Jarvis found are listed in ${run.folder}/permissions${where}.`
  },
  change: (run, part) => set(run, part, 'new'),
  undo: (run, part) => set(run, part, 'kept'),
}
