/** The table of environments. */
import type { Db, SqlParams } from '../../../base/db/db.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'

export type Environment = {
  /** A UUID, which is also in the notes of the container. */
  id: string
  name: string
  /** What it was built from, with what has been applied since. */
  settings: ResolvedEnvironment
  /** The settings of its clean state, if others have been applied since. */
  built?: ResolvedEnvironment | undefined
  /** Undefined until the container is requested. */
  vmid: number | undefined
  node: string | undefined
  address: string | undefined
  /** When Jarvis set the tag of ownership. If it is missing later, a person has removed it. */
  markedAt: number | undefined
  /** Times in ms since 1970. */
  createdAt: number
  createdBy: string
  /** Undefined until a build was complete. */
  readyAt: number | undefined
  /** It can be reset to the state after its build. */
  hasSnapshot: boolean
  /** It never runs after its build; later builds of the same settings clone it. */
  isTemplate: boolean
  /** End of its lease; undefined: it has none. */
  endsAt: number | undefined
  /** A person has approved that it is deleted then. */
  deletesAtEnd: boolean
  warnedAt: number | undefined
  usedAt: number | undefined
  /** Why its loaded rules could not be read for a long time. The next reading clears it. */
  whyPortsUnread?: string | undefined
}

type Data = {
  id: string
  name: string
  settings: string
  built: string | null
  vmid: number | null
  node: string | null
  address: string | null
  marked_at: number | null
  created_at: number
  created_by: string
  ready_at: number | null
  has_snapshot: number
  is_template: number
  ends_at: number | null
  deletes_at_end: number
  warned_at: number | null
  used_at: number | null
  why_ports_unread: string | null
}

type Changes = Partial<
  Pick<
    Environment,
    | 'vmid'
    | 'node'
    | 'address'
    | 'markedAt'
    | 'readyAt'
    | 'hasSnapshot'
    | 'isTemplate'
    | 'endsAt'
    | 'deletesAtEnd'
    | 'warnedAt'
    | 'usedAt'
    | 'whyPortsUnread'
  >
>
const COLUMNS: Record<keyof Changes, string> = {
  vmid: 'vmid',
  node: 'node',
  address: 'address',
  markedAt: 'marked_at',
  readyAt: 'ready_at',
  hasSnapshot: 'has_snapshot',
  isTemplate: 'is_template',
  endsAt: 'ends_at',
  deletesAtEnd: 'deletes_at_end',
  warnedAt: 'warned_at',
  usedAt: 'used_at',
  whyPortsUnread: 'why_ports_unread',
}

export type EnvironmentStore = ReturnType<typeof createEnvironmentStore>

/** Every lookup of an SSH host reads the list. The stores of one database share it, so each sees all writes. */
const lists = new WeakMap<Db, readonly Environment[]>()

const readList = (db: Db): readonly Environment[] => {
  const list = lists.get(db) ?? db.all<Data>('select * from environments order by name').map(decode)
  lists.set(db, list)
  return list
}

const write = (db: Db, sql: string, params: SqlParams): { changes: number } => {
  lists.delete(db)
  // A surrounding transaction may still be rolled back, so what it has read is dropped as well.
  queueMicrotask(() => lists.delete(db))
  return db.run(sql, params)
}

export const createEnvironmentStore = (db: Db) => ({
  /** By name. */
  list: (): Environment[] => [...readList(db)],
  find: (id: string): Environment | undefined =>
    maybe(db.first<Data>('select * from environments where id = ?', [id])),
  named: (name: string): Environment | undefined =>
    maybe(db.first<Data>('select * from environments where name = ?', [name])),
  /** False if the name is taken. */
  insert: (
    e: Pick<
      Environment,
      'id' | 'name' | 'settings' | 'createdAt' | 'createdBy' | 'endsAt' | 'deletesAtEnd'
    >,
  ): boolean =>
    write(
      db,
      `insert into environments (id, name, settings, created_at, created_by, ends_at, deletes_at_end)
       values (?, ?, ?, ?, ?, ?, ?) on conflict (name) do nothing`,
      [
        e.id,
        e.name,
        JSON.stringify(e.settings),
        e.createdAt,
        e.createdBy,
        e.endsAt ?? null,
        Number(e.deletesAtEnd),
      ],
    ).changes === 1,
  /** A key with the value undefined is cleared. */
  change(id: string, changes: Changes): void {
    const columns = Object.keys(changes).map((key) => `${COLUMNS[key as keyof Changes]} = ?`)
    const values = Object.values(changes).map((v) =>
      typeof v === 'boolean' ? Number(v) : (v ?? null),
    )
    write(db, `update environments set ${columns.join(', ')} where id = ?`, [...values, id])
  },
  /** The first change after a complete build keeps the settings of that build. */
  setSettings: (id: string, settings: ResolvedEnvironment): void =>
    void write(
      db,
      `update environments set built = iif(ready_at is null, null, coalesce(built, settings)),
         settings = ?, deletes_at_end = (ends_at is not null and ?) where id = ?`,
      [JSON.stringify(settings), Number(settings.at_end === 'delete'), id],
    ),
  /** Does nothing for an environment that is gone. */
  setClosedPorts(
    id: string,
    closed_ports: ResolvedEnvironment['closed_ports'],
    services?: ResolvedEnvironment['services'],
  ): void {
    const present = this.find(id)
    if (!present) return
    this.setSettings(id, { ...present.settings, closed_ports, ...(services && { services }) })
    // Storing settings would bring back a deletion that the lease has dropped.
    this.change(id, { deletesAtEnd: present.deletesAtEnd })
  },
  /** Whether this script has worked in a release that did not stop at a failing line. */
  isLenient: (run: string): boolean =>
    db.first('select 1 from lenient_scripts where run = ?', [run]) !== undefined,
  /** Proxmox gave this VMID out again, so the containers of others that had it are gone. */
  claim: (id: string, vmid: number): void =>
    void write(
      db,
      'update environments set vmid = null, address = null where vmid = ? and id != ?',
      [vmid, id],
    ),
  remove: (id: string): void => void write(db, 'delete from environments where id = ?', [id]),
})

const maybe = (row: Data | undefined): Environment | undefined => row && decode(row)

const decode = (row: Data): Environment => ({
  id: row.id,
  name: row.name,
  settings: JSON.parse(row.settings) as ResolvedEnvironment,
  built: row.built === null ? undefined : JSON.parse(row.built),
  vmid: row.vmid ?? undefined,
  node: row.node ?? undefined,
  address: row.address ?? undefined,
  markedAt: row.marked_at ?? undefined,
  createdAt: row.created_at,
  createdBy: row.created_by,
  readyAt: row.ready_at ?? undefined,
  hasSnapshot: row.has_snapshot === 1,
  isTemplate: row.is_template === 1,
  endsAt: row.ends_at ?? undefined,
  deletesAtEnd: row.deletes_at_end === 1,
  warnedAt: row.warned_at ?? undefined,
  usedAt: row.used_at ?? undefined,
  whyPortsUnread: row.why_ports_unread ?? undefined,
})
