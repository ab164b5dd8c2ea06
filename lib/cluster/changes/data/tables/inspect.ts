/** Tells whether an update has migrated a database that its services use. */
import type { Clock } from '../../../../base/clock.ts'
import { nameOf } from '../../../../base/sanitize.ts'
import { type Machine, machineKey } from '../../../machine.ts'
import { listMachines, nameMachine } from '../../../state/machines.ts'
import type { TimeSpan } from '../../types.ts'
import type { VersionStore } from '../../version-store.ts'
import type { Loss } from '../types.ts'
import { findEdited, findMigrated } from './compare.ts'
import { readServer } from './reading.ts'
import {
  type DatabaseClient,
  type DatabaseNetwork,
  type DatabaseServer,
  findDatabases,
  findWords,
  isBeside,
  listUnknownServers,
  type UnreadServer,
} from './users.ts'

export type DatabaseSite = DatabaseNetwork & {
  clock: Pick<Clock, 'now'>
  changes: { versions: VersionStore }
}

/** `hasWorked`: the newer version has served people, so the rows that it has written are their work. */
export type Updated = DatabaseClient & { hasWorked: boolean }

export type Migrations = { loss: Loss | undefined; unread: UnreadServer[] }

/** The servers on other machines come first, because no snapshot of `machine` undoes what is found there. */
export const listServers = (site: DatabaseSite, machine: Machine): DatabaseServer[] =>
  listMachines(site.cluster.snapshot())
    .flatMap((host) =>
      site.changes.versions.serversOf(machineKey(host)).map((record) => ({ host, record })),
    )
    .sort((a, b) => Number(isBeside({ machine }, a)) - Number(isBeside({ machine }, b)))

/** The span is that of the update (ms). */
export const inspectTables = async (
  site: DatabaseSite,
  clients: readonly Updated[],
  { earliest, latest }: TimeSpan,
  servers: readonly DatabaseServer[],
): Promise<Migrations> => {
  const uses: [Updated, Map<DatabaseServer, string[]>][] = []
  let isSilent = false
  for (const client of clients) {
    // A machine that has not answered once would keep each further service waiting too.
    const words: Set<string> | undefined = isSilent
      ? undefined
      : await findWords(site, client, servers)
    isSilent = !words
    uses.push([client, findDatabases(site, client, servers, words)])
  }
  const result: Migrations = {
    loss: undefined,
    unread: clients.flatMap((one) => listUnknownServers(site, one, listServers(site, one.machine))),
  }
  if (isSilent)
    result.unread.push(
      ...clients.map(({ service }) => ({ name: service.name, isElsewhere: false })),
    )
  for (const server of servers) {
    const users = uses.filter(([, used]) => used.has(server))
    if (users.length === 0) continue
    const { host, record } = server
    const elsewhere = isBeside(users[0]![0], server) ? undefined : nameMachine(host)
    const doubt = (name: string): void => {
      const isElsewhere = elsewhere !== undefined
      result.unread.push({ name: isElsewhere ? `${name} in ${elsewhere}` : name, isElsewhere })
    }
    // A refused login would only add a misleading line to the log of the server.
    const { record: present, isDown } =
      record.since === undefined
        ? {}
        : await readServer({ ssh: site.ssh, machine: host }, record, () => site.clock.now())
    // A server that its own update keeps from starting has let nobody migrate a table.
    const isUpdated = !elsewhere && clients.some(({ service }) => service.name === record.name)
    if (!(isUpdated && isDown) && (!present || (record.since ?? Infinity) > latest))
      doubt(nameOf(record.name))
    for (const [{ hasWorked }, used] of users)
      for (const name of used.get(server)!) {
        const database = (present ?? record).databases![name]!
        const table = findMigrated(database, earliest, hasWorked)
        if (table) result.loss ??= { how: 'migrated', path: `${name}.${table}`, elsewhere }
        const edited = !table && findEdited(database, earliest, hasWorked)
        if (edited) doubt(`the table ${nameOf(`${name}.${edited}`)}`)
      }
  }
  return result
}
