/** Names what has changed around a service: the settings of its guest, and its node. Pure. */

import { hours, minutes, seconds } from '../../base/clock.ts'
import { isKeyOf, keyOf } from '../../base/keys.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import type { Problem } from '../../problems/problems.ts'
import type { ProblemKind } from '../../problems/registry.ts'
import { nodeOf, vmidOf } from '../../problems/repair.ts'
import type { Scene } from '../../problems/types.ts'
import { pageLine } from '../../problems/words.ts'
import { isBrokenInside } from '../decide.ts'
import { isStrong, listDiagnoses } from '../record.ts'
import { listNodeSuspects } from './node.ts'
import { isStartExplained, listSettingSuspects, type Timeline } from './settings.ts'
import { describeSuspects } from './words.ts'

/** A service without a check is taken to have worked until this long before its problem. */
const UNSEEN_MS = minutes(5)

const MAY_FOLLOW_CHANGES: readonly ProblemKind[] = [
  'guest.crash-loop',
  'guest.panicked',
  'guest.unresponsive',
  'bridge.no-port',
  'node.api',
  'node.silent',
  'node.lost',
  'service.failed',
  'mount.failed',
  'network.hangs',
]

const isOpenToDoubt = (problem: Problem): boolean => {
  const { kind, failedStart, outage } = problem
  if (failedStart || MAY_FOLLOW_CHANGES.includes(kind)) return true
  const [first] = listDiagnoses(problem)
  if (!first || first.failedNeed || first.cause === 'stopped') return false
  return (
    outage?.restraint !== 'never-passed' &&
    !outage?.hasDiskFault &&
    !outage?.suspects?.some(isStrong)
  )
}

const traceFailure = (problem: Problem, guest: GuestState | undefined, scene: Scene): Timeline => {
  const { failedStart, outage, kind, id } = problem
  const since = failedStart?.at ?? outage?.since ?? scene.sinceOf?.(id) ?? scene.now
  const workedAt =
    failedStart?.at ??
    outage?.passedAt ??
    since - (kind === 'guest.crash-loop' ? hours(1) : UNSEEN_MS)
  const starts = (guest && scene.changes?.startsOf(guest.vmid)) ?? []
  if (guest?.uptime && !failedStart) starts.push(scene.now - seconds(guest.uptime))
  starts.sort((a, b) => a - b)
  // A reboot during an outage has not begun that outage.
  const badStartAt = starts.find(
    (at) => at >= workedAt && at <= (scene.seenAtOf?.(id) ?? scene.now),
  )
  return {
    failedAt: Math.max(since, badStartAt ?? 0),
    workedAt,
    goodStartAt: starts.findLast((at) => at < workedAt),
    isFirstStart: failedStart !== undefined || badStartAt !== undefined,
  }
}

const addSuspects = (problem: Problem, scene: Scene): Problem => {
  const { changes } = scene
  if (!changes || !isOpenToDoubt(problem)) return problem
  const guest = isKeyOf('guest', problem.object)
    ? findGuest(scene.snapshot, vmidOf(problem))
    : undefined
  const timeline = traceFailure(problem, guest, scene)
  const suspectSettings = guest
    ? listSettingSuspects(guest.vmid, changes.of(problem.object), problem, timeline)
    : []
  const node = guest?.node ?? nodeOf(problem)
  const ofNode = node
    ? listNodeSuspects({ node, guest, changes: changes.of(keyOf('node', node)) }, problem, timeline)
    : []
  // A bridge or a storage goes missing by an edit, and hardly by an update.
  const isExplained = isStartExplained(problem) || suspectSettings[0]?.isCause
  const suspects = [
    ...suspectSettings,
    ...ofNode.filter(({ kind }) => !isExplained || kind === 'files'),
  ]
  const mayRebootHelp =
    !problem.outage ||
    isBrokenInside(problem.outage) ||
    listDiagnoses(problem)[0]?.reason === 'vm-frozen'
  const kernel = mayRebootHelp && suspects.find(({ kind }) => kind === 'version')?.before
  if (suspects.length === 0) return problem
  const changed = describeSuspects(suspects, timeline.workedAt - UNSEEN_MS, scene)
  return {
    ...problem,
    suspectSettings,
    formerKernel: node && kernel ? { node, kernel } : undefined,
    words: { ...problem.words, changed: `${changed} ${problem.words?.changed ?? ''}`.trim() },
    evidence: [...problem.evidence, pageLine('Changed in Proxmox', changed)],
  }
}

export const withChangesAround = (problems: Problem[], scene: Scene): Problem[] =>
  problems.map((problem) => addSuspects(problem, scene))
