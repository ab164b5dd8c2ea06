/** Finds what has changed around a service: the settings of its guest, and its node. Pure. */

import { hours, minutes, seconds } from '../../../base/clock.ts'
import { keyOf, parseKey } from '../../../base/keys.ts'
import { isRaw } from '../../../cluster/changes/node-files.ts'
import { findGuest } from '../../../cluster/state/find-guest.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import { listDiagnoses, type Suspect } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { lacksStorage, listNodeSuspects } from './node.ts'
import { listNodeDifferences } from './node-differences.ts'
import { findRawEdit } from './node-files.ts'
import { rankSuspects } from './rank.ts'
import { isStartExplained, listSettingSuspects, type Timeline } from './settings.ts'
import type { FailingProblem } from './types.ts'

/** A service without a check is taken to have worked until this long before its problem. */
export const UNSEEN_MS = minutes(5)

const MAY_FOLLOW_CHANGES = [
  'guest.crash-loop',
  'guest.panicked',
  'guest.unresponsive',
  'bridge.no-port',
  'node.api',
  'node.sick',
  'storage.away',
  'node.silent',
  'node.lost',
  'service.failed',
  'mount.failed',
  'network.hangs',
]

const isOpenToDoubt = (problem: FailingProblem): boolean => {
  const { kind, failedStart, outage } = problem
  if (
    failedStart ||
    problem.files ||
    problem.cause === 'no-dns' ||
    problem.cause === 'bridge-missing' ||
    MAY_FOLLOW_CHANGES.includes(kind)
  )
    return true
  const [first] = listDiagnoses(problem)
  if (!first || first.failedNeed || first.cause === 'stopped') return false
  return outage?.restraint !== 'never-passed' && !outage?.hasDiskFault
}

const findSince = ({ failedStart, outage, id }: FailingProblem, scene: OutageScene): number =>
  failedStart?.at ?? outage?.since ?? scene.sinceOf?.(id) ?? scene.now

export const findWorkedAt = (problem: FailingProblem, scene: OutageScene): number =>
  problem.failedStart?.at ??
  problem.outage?.passedAt ??
  findSince(problem, scene) - (problem.kind === 'guest.crash-loop' ? hours(1) : UNSEEN_MS)

const traceFailure = (
  problem: FailingProblem,
  guest: GuestState | undefined,
  scene: OutageScene,
): Timeline => {
  const { failedStart, id } = problem
  const workedAt = findWorkedAt(problem, scene)
  const starts = (guest && scene.changes?.startsOf(guest.vmid)) ?? []
  if (guest?.uptime && !failedStart) starts.push(scene.now - seconds(guest.uptime))
  starts.sort((a, b) => a - b)
  // A reboot during an outage has not begun that outage.
  const badStartAt = starts.find(
    (at) => at >= workedAt && at <= (scene.seenAtOf?.(id) ?? scene.now),
  )
  return {
    failedAt: Math.max(findSince(problem, scene), badStartAt ?? 0),
    workedAt,
    goodStartAt: starts.findLast((at) => at < workedAt),
    isFirstStart: failedStart !== undefined || badStartAt !== undefined,
  }
}

export const listSuspectsAround = (problem: FailingProblem, scene: OutageScene): Suspect[] => {
  const { changes, snapshot } = scene
  if (!changes || !isOpenToDoubt(problem)) return []
  const { kind, ref } = parseKey(problem.object)
  const guest = kind === 'guest' ? findGuest(snapshot, Number(ref)) : undefined
  const storage = kind === 'storage' ? snapshot.storages.find(({ id }) => id === ref) : undefined
  const node = kind === 'node' ? ref : (guest?.node ?? storage?.nodes[0])
  if (!node) return []
  const timeline = traceFailure(problem, guest, scene)
  const settings = guest ? listSettingSuspects(changes.of(problem.object), problem, timeline) : []
  const place = { node, guest, changes: changes.of(keyOf('node', node)), copies: changes.copies }
  const raw = settings.find((one) => one.settings?.some(({ key }) => isRaw(key)))
  const edit = raw && findRawEdit(place.changes, guest!.vmid, timeline)
  if (edit) raw.onNode = { node, changes: [edit.change.id], path: edit.item.path }
  const ofNode = [
    ...listNodeSuspects(place, problem, timeline),
    ...listNodeDifferences(node, problem, timeline, scene),
  ]
  // A bridge or a volume goes missing by an edit, and hardly by an update.
  const isExplained =
    (isStartExplained(problem) && !lacksStorage(problem)) || rankSuspects(settings)[0]?.isCause
  return [...settings, ...ofNode.filter((one) => !isExplained || one.kind === 'files')]
}
