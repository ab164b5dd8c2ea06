/** Draws a history of lasting faults from its seed, and puts it into words. No check has `dependsOn`. */

import { seeded } from '../../../lab/world/random.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { duration } from '../../../lib/base/format.ts'
import { type CheckPlan, SERVICES, type Service } from '../outages/services.ts'
import { LASTING } from './faults.ts'
import { WORK_KINDS, type WorkPlan } from './owner-at-work.ts'

export type LastingPlan = {
  kind: string
  service: Service
  atMs: number
  /** No cure works for this long. */
  obstacleMs: number
  /** Its guest was updated just before the history began. */
  isOnProbation: boolean
}
export type LivenessHistory = ReturnType<typeof livenessHistoryOf>

const OBSTACLES_MS = [1, 1, 3, 3, 6, 6, 14, 25].map(minutes)

/** `isAtWork` forces an owner at work into the history. */
export const livenessHistoryOf = (seed: number, isAtWork = false) => {
  const random = seeded(seed)
  const pick = <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)]
  const draw = (among: Service[], atMs: number): LastingPlan => {
    const fitting = (kind: string) => among.filter((one) => LASTING[kind].fits?.(one) ?? true)
    const kinds = Object.keys(LASTING).filter((kind) => fitting(kind).length > 0)
    // A power cut would end the fault before it.
    const kind = pick(kinds.filter((one) => atMs === 0 || !one.startsWith('power cut')))
    const obstacleMs = LASTING[kind].obstruct ? pick(OBSTACLES_MS) : 0
    const isOnProbation = LASTING[kind].needsUpdate || random() < 0.25
    return { kind, service: pick(fitting(kind)), atMs, obstacleMs, isOnProbation }
  }
  const checks = SERVICES.map(
    (service): CheckPlan => ({
      name: service.name,
      service,
      namesProgram: random() < 0.3,
      everySeconds: pick([30, 60, 60]),
    }),
  )
  const first = draw(SERVICES, 0)
  const faults = [first]
  const elsewhere = SERVICES.filter(
    ({ vmid, name }) => vmid !== first.service.vmid && name !== LASTING[first.kind].occupies,
  )
  if (random() < 0.4) faults.push(draw(elsewhere, seconds(pick([5, 90, 300]))))
  const { vmid } = first.service
  const work: WorkPlan = {
    kind: pick(WORK_KINDS),
    vmid,
    atMs: seconds(pick([0, 0, 20, 200])),
    lastsMs: minutes(pick([7, 15, 25])),
    signsOff: random() < 0.5,
  }
  const hasWork = random() < 0.3 || isAtWork
  const neighbour = SERVICES.find((one) => one.vmid === vmid && one !== first.service)
  // A way back would also drop what the guest has written before the second fault.
  if (random() < 0.5 && neighbour && LASTING[first.kind].cure === 'unasked')
    faults.push({
      kind: 'crash',
      service: neighbour,
      atMs: minutes(4),
      obstacleMs: 0,
      isOnProbation: false,
    })
  return {
    checks,
    faults,
    work: hasWork ? work : undefined,
    /** A client that has lost its database goes on failing until it is restarted. */
    hasStubbornClients: random() < 0.5,
    /** A container on `local` has no snapshots, so its update is undone from a backup. */
    storage: pick(['local', 'local-lvm']),
    restartsJarvisAtMs: random() < (hasWork ? 0.4 : 0.15) ? minutes(pick([2, 5, 9])) : undefined,
    acknowledges: random() < 0.3,
  }
}

export const describeLiveness = ({ checks, faults, ...traits }: LivenessHistory): string[] => [
  JSON.stringify(traits),
  ...faults.map(
    ({ kind, service, atMs, obstacleMs, isOnProbation }) =>
      `after ${duration(atMs / 1000)}: ${kind} (${service.name}${isOnProbation ? ', on probation' : ''}), obstacle for ${duration(obstacleMs / 1000)}`,
  ),
]
