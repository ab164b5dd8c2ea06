/** Draws a history of lasting faults from its seed, and puts it into words. No check has `dependsOn`. */
import { seeded } from '../../../lab/world/random.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { duration } from '../../../lib/base/format.ts'
import { type CheckPlan, SERVICES, type Service } from '../outages/services.ts'
import { LASTING } from './faults.ts'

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

export const livenessHistoryOf = (seed: number) => {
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
  const faults = [draw(SERVICES, 0)]
  const elsewhere = SERVICES.filter(({ vmid }) => vmid !== faults[0].service.vmid)
  if (random() < 0.4) faults.push(draw(elsewhere, seconds(pick([5, 90, 300]))))
  return {
    checks,
    faults,
    /** A client that has lost its database goes on failing until it is restarted. */
    hasStubbornClients: random() < 0.5,
    /** A container on `local` has no snapshots, so its update is undone from a backup. */
    storage: pick(['local', 'local-lvm']),
    restartsJarvisAtMs: random() < 0.15 ? minutes(pick([2, 5, 9])) : undefined,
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
