/** The Docker containers of all guests and hosts, as the last looks found them. */
import { guestRef } from '../../lib/base/sites.ts'
import { isMissed } from '../../lib/cluster/inside/faults.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { Containers } from '../../views/checks/containers.ts'
import { insideOf } from '../chat/services.ts'
import type { AppContext } from '../context.ts'

export const containersOf = (
  app: Pick<AppContext, 'sites'>,
  { guests, nodes }: ClusterSnapshot,
): Containers => {
  const { found, unseen }: Containers = { found: [], unseen: [] }
  for (const guest of guests) {
    if (guest.template || guest.condition === 'stopped') continue
    const look = guest.condition === 'running' ? insideOf(app, guest) : undefined
    if (!look || look.isFromAgent || look.incomplete?.includes('containers'))
      unseen.push(guest.name)
    const ref = guestRef(guest)
    for (const one of look?.containers ?? []) {
      const own = look!.ports.filter(({ owner }) => owner?.name === one.name)
      const ports = [...new Set(own.map(({ port }) => port))]
      found.push({ ...one, host: guest.name, guest: ref, ports, isMissed: isMissed(one) })
    }
  }
  for (const { id, cluster } of app.sites.all) {
    const read = cluster.probes.cluster('hostContainers')
    if (!read.isKnown || !nodes.some(({ site }) => site === id)) continue
    for (const [host, containers] of Object.entries(read.value)) {
      // A host of jarvis.yaml may be one of the guests.
      const others = containers.filter((one) => !one.id || !found.some(({ id }) => id === one.id))
      found.push(...others.map((one) => ({ ...one, host, ports: [], isMissed: isMissed(one) })))
    }
  }
  return { found, unseen }
}
