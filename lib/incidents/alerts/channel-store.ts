/** The channels that people have set up. */
import { type Clock, hours } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { unlessFull } from '../../base/db/disk-full.ts'
import { AppError } from '../../base/errors.ts'
import type { OwnFailure } from '../problems/types.ts'
import type { AlertTopic, ChannelSettings } from './types.ts'

export type Channel = {
  id: number
  /** May be one that this version does not know. */
  kind: string
  name: string
  settings: ChannelSettings
  topics: AlertTopic[]
  madeBy: string
  /** Since when no message arrives (ms), and why. */
  failingSince?: number | undefined
  error?: string | undefined
}

export type NewChannel = Pick<Channel, 'kind' | 'name' | 'settings' | 'topics'>

type Row = Omit<Channel, 'settings' | 'topics' | 'failingSince' | 'error'> & {
  settings: string
  topics: string
  failingSince: number | null
  error: string | null
}

const COLUMNS = `id, kind, name, settings, topics, made_by as madeBy, failing_since as failingSince,
  error`

const channelOf = ({ settings, topics, failingSince, error, ...row }: Row): Channel => ({
  ...row,
  settings: JSON.parse(settings) as ChannelSettings,
  topics: JSON.parse(topics) as AlertTopic[],
  failingSince: failingSince ?? undefined,
  error: error ?? undefined,
})

export type ChannelStore = ReturnType<typeof createChannelStore>

export const createChannelStore = ({ db, clock }: { db: Db; clock: Pick<Clock, 'now'> }) => {
  const find = (id: number): Channel | undefined => {
    const row = db.first<Row>(`select ${COLUMNS} from alert_channels where id = ?`, [id])
    return row && channelOf(row)
  }
  /** The last list serves if its table is damaged, so that people can be told of that. */
  let listed: Channel[] = []
  return {
    find,
    list(): Channel[] {
      listed = unlessFull(
        () => db.all<Row>(`select ${COLUMNS} from alert_channels order by id`).map(channelOf),
        () => listed,
      )
      return listed
    },
    /** Throws `conflict` if the name is taken. */
    add({ kind, name, settings, topics }: NewChannel, madeBy: string): Channel {
      if (db.first('select 1 from alert_channels where name = ?', [name]))
        throw new AppError('conflict', `There is already a channel named ${name}.`)
      const { id } = db.run(
        `insert into alert_channels (kind, name, settings, topics, made_by, made_at)
         values (?, ?, ?, ?, ?, ?)`,
        [kind, name, JSON.stringify(settings), JSON.stringify(topics), madeBy, clock.now()],
      )
      return find(id)!
    },
    update(id: number, change: Partial<Pick<Channel, 'settings' | 'topics'>>) {
      const { settings, topics } = { ...find(id)!, ...change }
      db.run(
        `update alert_channels set settings = ?, topics = ?, failing_since = null, error = null
         where id = ?`,
        [JSON.stringify(settings), JSON.stringify(topics), id],
      )
    },
    remove: (id: number): boolean =>
      db.run('delete from alert_channels where id = ?', [id]).changes > 0,
    works: (id: number) =>
      void db.run('update alert_channels set failing_since = null, error = null where id = ?', [
        id,
      ]),
    fails: (id: number, error: string) =>
      void db.run(
        `update alert_channels set failing_since = coalesce(failing_since, ?), error = ?
         where id = ?`,
        [clock.now(), error, id],
      ),
  }
}

/** A mail server that restarts is no problem. */
const FAILS_MS = hours(1)

/** What to tell on the page and in the report, because a channel cannot say that it fails itself. */
export const failingChannels = (db: Db, now: number): OwnFailure[] => {
  const failing = unlessFull(
    () =>
      db.all<{ name: string; error: string }>(
        'select name, error from alert_channels where failing_since <= ? order by id',
        [now - FAILS_MS],
      ),
    () => [],
  )
  const text = failing.map(({ name, error }) => `${name}: ${error}`).join('; ')
  return text === '' ? [] : [{ part: 'mail', text }]
}
