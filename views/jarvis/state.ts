/** Jarvis' own state, and the problem that it is about. */

import { isFresh, minutes } from '../../lib/base/clock.ts'
import { isOutage, isServiceOutage } from '../../lib/base/sentences/problem.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { PanelData, RepairProgress } from '../panels/types.ts'

export const STATE_WORDS = {
  watching: 'Watching',
  examining: 'Examining',
  repairing: 'Repairing',
  working: 'Working',
  waiting: 'Waiting for you',
  stopped: 'Stopped',
  blind: 'No data',
} as const

export type JarvisActivity = keyof typeof STATE_WORDS
export type JarvisState = {
  is: JarvisActivity
  problem?: PresentProblem | undefined
  progress?: RepairProgress | undefined
}

/** A failed check that has no incident after this time is muted or excused, and is no longer examined. */
const EXAMINED_MS = minutes(5)

/** The most urgent comes first. */
export const listUrgent = ({ problems = [] }: PanelData): PresentProblem[] =>
  problems.filter(({ severity }) => severity !== 'info')

const findActivityOn = (problem: PresentProblem, extra: PanelData): JarvisActivity => {
  if (extra.approvalOf?.(problem.incident) !== undefined) return 'waiting'
  if (extra.isInvestigated?.(problem.incident)) return 'examining'
  if (problem.step?.activity) return problem.step.activity
  if (problem.step?.isQuestion) return 'waiting'
  if (problem.state === 'acting' || problem.state === 'verifying') return 'repairing'
  return isOutage(problem) ? 'waiting' : 'watching'
}

/** A service that is down comes first. Among equals a repair does, because it is over soon and its owner may be watching. */
const weigh = ({ is, problem }: { is: JarvisActivity; problem: PresentProblem }): number => {
  const stopsService = Boolean(isServiceOutage(problem) || problem.affected?.length)
  return 4 * Number(stopsService) + 2 * Number(isOutage(problem)) + Number(is === 'repairing')
}

export const findWork = (extra: PanelData): JarvisState => {
  const { downChecks = [], waiting = [], underWay = [], events, now } = extra
  const all = listUrgent(extra).map((problem) => ({ problem, is: findActivityOn(problem, extra) }))
  const [found] = all.filter(({ is }) => is !== 'watching').sort((a, b) => weigh(b) - weigh(a))
  if (found) return { ...found, progress: extra.progressOf?.(found.problem.incident) }
  // A repair goes on after its problem has gone, until it has proved that.
  const progress = extra.clearing?.map(({ id }) => extra.progressOf?.(id)).find(Boolean)
  if (progress) return { is: 'repairing', progress }
  if (downChecks.some(({ since }) => now - since < EXAMINED_MS)) return { is: 'examining' }
  if (waiting.length > 0) return { is: 'waiting' }
  const hasJob = events.some(({ episode }) => episode?.job?.state === 'running')
  return { is: underWay.length > 0 || hasJob ? 'working' : 'watching' }
}

export const isBlind = ({ parts, nodes }: ClusterSnapshot, now: number): boolean =>
  nodes.length === 0 || !isFresh(parts.resources, now)

export const findState = (snapshot: ClusterSnapshot, extra: PanelData): JarvisState => {
  const work = findWork(extra)
  if (extra.stopped) return { is: 'stopped', problem: work.problem }
  return isBlind(snapshot, extra.now) ? { is: 'blind' } : work
}
