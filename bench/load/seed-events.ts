import type { Db } from '../../lib/base/db/db.ts'

const FILL = `with recursive n(i) as (select 1 union all select i + 1 from n where i < ?)
  insert into events (at, kind, severity, subject, payload)
  select ? + i * 1000,
    case i % 50 when 0 then 'node.lost' when 1 then 'quorum.lost' when 2 then 'storage.lost'
      when 3 then 'task.finished' else 'guest.condition' end,
    case i % 50 when 0 then 3 when 1 then 3 when 2 then 2 else 0 end,
    case when i % 50 = 0 then 'node/pve' || (i / 50 % 16) else 'guest/' || (i % 800) end,
    json_object('vmid', i % 800, 'node', 'pve' || (i % 16), 'name', 'service-' || (i % 800), 'from', 'stopped', 'to', 'running')
  from n`

/** Stores one event a second, up to now. */
export const seedEvents = (db: Db, rows: number): void =>
  void db.run(FILL, [rows, Date.now() - rows * 1000])
