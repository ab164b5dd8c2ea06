/** Finds the databases in other guests, which the copy of a guest cannot reach. */
import { keyOf } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { guestRef } from '../../../base/sites.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import { parentIn } from '../../../incidents/diagnosis/evidence/target.ts'
import type { JobSite } from '../../steps/types.ts'

/** These are the usual ports of SQL Server, MySQL, PostgreSQL, Redis and MongoDB. */
const DATABASE_PORTS = [1433, 3306, 5432, 6379, 27_017]

/** Names the guests whose database `client` uses, by the connections that were seen and by `dependsOn`. */
export const findDatabaseGuests = (site: JobSite, client: Vmid): string[] => {
  const isConnected = (vmid: Vmid, direction: 'to' | 'from', other: Vmid): boolean =>
    site
      .connectionsOf(keyOf('guest', vmid))
      .filter((one) => one.direction === direction && one.address === site.addressOf(other))
      .some(({ port }) => DATABASE_PORTS.includes(port))
  const declared = site
    .checksOf(client)
    .flatMap((state) => parentIn(site.allChecks(), state)?.check ?? [])
    .filter(({ port = 0 }) => DATABASE_PORTS.includes(port))
  const servesClient = (vmid: Vmid): boolean =>
    isConnected(client, 'to', vmid) ||
    isConnected(vmid, 'from', client) ||
    declared.some(({ guest }) => guest === guestRef({ site: site.id, vmid }))
  const { guests } = site.cluster.snapshot()
  return guests
    .filter(({ vmid }) => vmid !== client && servesClient(vmid))
    .map(({ vmid, name }) => `${vmid} ${nameOf(name)}`)
}
