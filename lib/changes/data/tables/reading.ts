/** Asks a machine for the tables of a database server, and keeps the record of that server. */
import { seconds } from '../../../base/clock.ts'
import { hasEnded, runOn } from '../../../cluster/machine.ts'
import type { Reach } from '../listing.ts'
import { addReading } from './compare.ts'
import { QUESTIONS, READ_TABLES } from './scripts.ts'
import type { Reading, ServerRecord, Table } from './types.ts'

/** The client of MariaDB puts a tab between two fields. */
const LINE = /^(?:database (.{1,64})|table (\w{1,10})\s([\w,]{1,200}|-)\s(.{1,200}))$/gm

/** Returns undefined unless the script has read every table. */
export const parseReading = (output: string): Reading | undefined => {
  if (!hasEnded(output)) return undefined
  const databases = new Map<string, [string, Table][]>()
  let tables: [string, Table][] = []
  for (const [, database, columns = '', rows = '', name = ''] of output.matchAll(LINE)) {
    if (database === undefined) tables.push([name, { columns, rows: rows.match(/\w+/g) ?? [] }])
    else {
      tables = databases.get(database) ?? []
      databases.set(database, tables)
    }
  }
  return Object.fromEntries([...databases].map(([name, all]) => [name, Object.fromEntries(all)]))
}

/** Returns the record with a new reading, or undefined if the server is down, busy or does not let Jarvis in. */
export const readServer = async (
  { ssh, machine }: Reach,
  known: ServerRecord,
  now: () => number,
): Promise<ServerRecord | undefined> => {
  const { kind, name, since, databases = {} } = known
  const call = { script: READ_TABLES, args: [kind, name, ...QUESTIONS], timeoutMs: seconds(60) }
  const reading = parseReading((await runOn(ssh, machine, call)).stdout)
  const at = now()
  return (
    reading && { kind, name, since: since ?? at, databases: addReading(databases, reading, at) }
  )
}
