import type { OnStop } from '../base/cleanup.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import { nameWarnings } from '../runbooks/names.ts'
import type { OwnRunbook } from '../runbooks/own-runbooks.ts'
import type { Needs } from './services.ts'

/** Logs names that refer to nothing at the start, and those that need the cluster after its first reading. */
export const warnOfNames = (
  { config, cluster, bus, log }: Needs<'config' | 'cluster' | 'bus' | 'log'>,
  own: () => readonly OwnRunbook[],
  onStop: OnStop,
): void => {
  const told = new Set<string>()
  const tell = (snapshot?: ClusterSnapshot) => {
    for (const text of nameWarnings(config, own(), snapshot)) {
      if (!told.has(text)) log.warn('configuration: a name refers to nothing', { text })
      told.add(text)
    }
  }
  tell()
  const stop = bus.on('cluster.polled', () => {
    const snapshot = cluster.snapshot()
    if (snapshot.parts.resources.at === undefined) return
    stop()
    tell(snapshot)
  })
  onStop(stop)
}
