/** Decides when a node is surveyed: each time that its kernel has been read. */
import { type Clock, minutes, seconds } from '../../base/clock.ts'
import type { ProbeResults } from '../probes/results.ts'
import type { ClusterSnapshot } from '../state/types.ts'
import type { Surveyor } from './services/surveyor.ts'

export type KernelReadings = {
  probes: ProbeResults
  probeAgain(node: string, name: string): void
  lookSoon(): void
}

type Options = {
  clock: Pick<Clock, 'now'>
  cluster: KernelReadings
  snapshot(): Pick<ClusterSnapshot, 'nodes'>
}

/** For this long after a boot, each poll asks for the kernel until it has been read. */
const BOOTS_MS = minutes(3)

type NodeWatch = {
  /** Surveys the nodes that are due, and the node `urgent` in any case. */
  survey(urgent?: string): void
  isSurveying(node: string): boolean
}

export const watchNodes = (surveyor: Surveyor, options: Options): NodeWatch => {
  const { clock, cluster, snapshot } = options
  const probedAt = new Map<string, number>()
  const busy = new Set<string>()
  const awaited = new Set<string>()
  const survey: NodeWatch['survey'] = (urgent) => {
    if (urgent) awaited.add(urgent)
    for (const { name, reach, uptime = 0, answersSsh } of snapshot().nodes) {
      // The edit that has stopped the API of a node must be found without that API.
      if (answersSsh ? name !== urgent : reach !== 'online' || !uptime) continue
      const reading = cluster.probes.node('kernel', name)
      const bootedAt = clock.now() - seconds(uptime)
      if ((reading.at ?? bootedAt) < bootedAt && seconds(uptime) < BOOTS_MS)
        cluster.probeAgain(name, 'kernel')
      if (!reading.isKnown || busy.has(name)) continue
      if (reading.at === probedAt.get(name) && name !== urgent) continue
      probedAt.set(name, reading.at)
      busy.add(name)
      void surveyor.followNode(name, reading.value.running, bootedAt).then(() => {
        busy.delete(name)
        // An alert may wait for the rules to see what has changed.
        if (awaited.delete(name)) cluster.lookSoon()
      })
    }
  }
  return { survey, isSurveying: (node) => busy.has(node) }
}
