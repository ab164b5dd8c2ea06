import { nameWarnings } from '../../assistant/runbooks/names.ts'
import type { OwnRunbook } from '../../assistant/runbooks/own-runbooks.ts'
import type { OnStop } from '../../base/cleanup.ts'
import type { Needs } from './services.ts'

/** Logs names that refer to nothing at the start, and those that need the cluster after its first reading. */
export const warnOfNames = (
  { config, sites, log }: Needs<'config' | 'sites' | 'log'>,
  own: () => readonly OwnRunbook[],
  onStop: OnStop,
): void => {
  const told = new Set<string>()
  const tell = (): void => {
    for (const text of nameWarnings(config, own(), sites)) {
      if (!told.has(text)) log.warn('configuration: a name refers to nothing', { text })
      told.add(text)
    }
  }
  tell()
  for (const { bus, cluster } of sites.all) {
    const stop = bus.on('cluster.polled', () => {
      if (cluster.snapshot().parts.resources.at === undefined) return
      stop()
      tell()
    })
    onStop(stop)
  }
}
