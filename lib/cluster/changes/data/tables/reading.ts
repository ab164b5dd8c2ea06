/** Reads checksums of the tables of a database server, by which Jarvis later tells whether an update has converted them. */
import { seconds } from '../../../../base/clock.ts'
import { hasEnded, runOn } from '../../../machine.ts'
import type { MachineAccess } from '../listing.ts'
import { addReading } from './compare.ts'
import { QUESTIONS, READ_TABLES } from './scripts.ts'
import type { DatabaseTable, DatabaseTables, ServerRecord } from './types.ts'

/** A table has the checksum of its columns, those of its first rows, and its name. The client of MariaDB puts tabs between them. */
const LINE = /^(?:database (.{1,64})|table (\w{1,10})\s([\w,]{1,200}|-)\s(.{1,200}))$/gm

/** Returns undefined unless the script has read every table. */
export const parseReading = (output: string): DatabaseTables | undefined => {
  if (!hasEnded(output)) return undefined
  const databases = new Map<string, [string, DatabaseTable][]>()
  let tables: [string, DatabaseTable][] = []
  for (const [, database, columns = '', rows = '', name = ''] of output.matchAll(LINE)) {
    if (database === undefined) tables.push([name, { columns, rows: rows.match(/\w+/g) ?? [] }])
    else {
      tables = databases.get(database) ?? []
      databases.set(database, tables)
    }
  }
  return Object.fromEntries([...databases].map(([name, all]) => [name, Object.fromEntries(all)]))
}

/** `record` has the new reading. It is missing if the server is busy or does not let Jarvis in, and if it `isDown`. */
export const readServer = async (
  { ssh, machine }: MachineAccess,
  known: ServerRecord,
  now: () => number,
): Promise<{ record?: ServerRecord; isDown?: boolean }> => {
  const { kind, name, since, databases = {} } = known
  const call = { script: READ_TABLES, args: [kind, name, ...QUESTIONS], timeoutMs: seconds(60) }
  const { stdout } = await runOn(ssh, machine, call).catch(() => ({ stdout: '' }))
  const reading = parseReading(stdout)
  if (!reading) return { isDown: stdout === 'down\n' }
  const at = now()
  return {
    record: { kind, name, since: since ?? at, databases: addReading(databases, reading, at) },
  }
}
