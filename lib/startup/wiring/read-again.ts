import { parseKey } from '../../base/keys.ts'
import { splitKey } from '../../base/sites.ts'
import type { Site, Sites } from '../../cluster/sites/types.ts'
import { findMachine } from '../../cluster/state/machines.ts'
import { findFailed } from '../../incidents/diagnosis/service-kinds.ts'
import { topicOf } from '../../incidents/problems/registry.ts'
import { isAboutData } from '../../incidents/recovered-data.ts'
import type { Incident } from '../../incidents/store.ts'
import type { Needs } from './services.ts'

type Readers = Needs<'checks' | 'backupServers'> & {
  sites: Sites<Pick<Site, 'id' | 'name' | 'cluster' | 'insides' | 'changes'>>
}

/** Repeats the reading behind an incident now, however seldom it is due. */
export const readAgain = async (
  { checks, backupServers, sites }: Readers,
  { kind, object }: Incident,
): Promise<void> => {
  const topic = topicOf(kind)
  const { site: id, key } = splitKey(object)
  const site = sites.find(id) ?? sites.home
  const of = parseKey(key)
  const readings: Promise<unknown>[] = [site.cluster.refresh('check again')]
  if (topic === 'checks')
    for (const { check, status, last } of checks.list()) {
      if (status === 'down' || (kind === 'check.certificate' && last?.certificate))
        readings.push(checks.runNow(check.name))
    }
  else if (topic === 'backupServers')
    for (const { name } of backupServers.list()) readings.push(backupServers.find(name).refresh())
  else readings.push(site.cluster.readNow(topic, of.kind === 'node' ? of.ref : undefined))
  if (site.insides && (topic === 'inside' || topic === 'checks' || findFailed(kind)))
    readings.push(site.insides.look(key))
  const machine = isAboutData({ kind, object }) && findMachine(site.cluster.snapshot(), key)
  if (machine && site.changes.surveyor)
    readings.push(site.changes.surveyor.data.compareAgain(machine))
  await Promise.allSettled(readings)
  // Checks collect their changes before they have the rules run.
  site.cluster.lookAgain()
}
