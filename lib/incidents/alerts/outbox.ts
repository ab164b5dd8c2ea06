/**
 * Messages that wait to be sent. They are stored before anybody says that they will arrive, and each is
 * claimed by one update, so that a restart loses none. A crash in the middle of sending can send one
 * twice, with the same id.
 */
import { type Clock, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import type { AlertMessage, AlertTopic } from './types.ts'

export type AlertState = 'waiting' | 'sending' | 'sent' | 'failed' | 'cancelled'

export type Alert = AlertMessage & {
  id: number
  channel: number
  state: AlertState
  madeAt: number
  dueAt: number
  tries: number
  endedAt?: number | undefined
  error?: string | undefined
}

export type NewAlert = AlertMessage & {
  channel: number
  /**
   * Sent only while its incident is `present` (neither over nor accepted by a person), or `unanswered`:
   * also nobody works on it.
   */
  onlyWhile?: 'present' | 'unanswered' | undefined
  dueAt: number
}

type Row = Omit<Alert, 'incident' | 'url' | 'html' | 'endedAt' | 'error' | 'topic'> & {
  topic: AlertTopic
  incident: number | null
  url: string | null
  html: string | null
  endedAt: number | null
  error: string | null
}

const COLUMNS = `id, channel, topic, incident, subject, text, html, url, severity, state, made_at as madeAt,
  due_at as dueAt, tries, ended_at as endedAt, error`

const alertOf = ({ incident, url, html, endedAt, error, ...row }: Row): Alert => ({
  ...row,
  incident: incident ?? undefined,
  url: url ?? undefined,
  html: html ?? undefined,
  endedAt: endedAt ?? undefined,
  error: error ?? undefined,
})

/** A message whose delivery could not be recorded is tried again after this time. */
const CLAIM_MS = minutes(5)

type Withdrawn = Pick<Alert, 'channel' | 'topic' | 'tries'> & { onlyWhile: string | null }

export type Outbox = ReturnType<typeof createOutbox>

type OutboxOptions = {
  db: Db
  clock: Pick<Clock, 'now'>
  /** Whether a message about an incident has to wait although it is due. */
  mustWait(incident: number, topic: AlertTopic): boolean
}

export const createOutbox = ({ db, clock, mustWait }: OutboxOptions) => {
  const end = (ids: readonly number[], state: AlertState, error?: string) => {
    for (const id of ids)
      db.run('update alerts set state = ?, ended_at = ?, error = ? where id = ?', [
        state,
        clock.now(),
        error,
        id,
      ])
  }

  /** The clock was set back: the messages wait as long as they would have. */
  const followClock = (now: number) =>
    db.run(
      `update alerts set due_at = due_at - (made_at - :now), made_at = :now
       where state in ('waiting', 'sending') and made_at > :now`,
      { now },
    )

  /** What was tried already stays: people hear of it once the channel works again. */
  const cancelPointless = (channel: number, now: number) =>
    db.run(
      `update alerts set state = 'cancelled', ended_at = :now, error = 'answered or over'
       where channel = :channel and state = 'waiting' and due_at <= :now and not exists (
         select 1 from incidents i where i.id = alerts.incident and case only_while
           when 'present' then alerts.tries > 0
             or (i.state != 'resolved' and alerts.made_at > coalesce(i.acknowledged_at, 0))
           else i.state in ('open', 'escalated') and i.acknowledged_at is null end)
         and only_while is not null`,
      { channel, now },
    )

  const dueFor = (channel: number, now: number): Row[] => {
    // What failed before goes along, so that a channel that works again gets one digest.
    const rows = db
      .all<Row>(
        `select ${COLUMNS} from alerts
       where channel = :channel and state in ('waiting', 'sending')
         and (due_at <= :now or (state = 'waiting' and tries > 0))
       order by id`,
        { channel, now },
      )
      .filter(({ incident, topic }) => incident === null || !mustWait(incident, topic))
    return rows.some(({ dueAt }) => dueAt <= now) ? rows : []
  }

  const cancelWaiting = (where: string, values: Record<string, number | string>, why: string) =>
    db.all<Withdrawn>(
      `update alerts set state = 'cancelled', ended_at = :now, error = :why
       where state = 'waiting' and ${where} returning channel, topic, tries, only_while as onlyWhile`,
      { ...values, now: clock.now(), why },
    )

  const add = (alert: NewAlert): number =>
    db.run(
      `insert into alerts (channel, topic, incident, only_while, subject, text, html, url, severity,
           state, made_at, due_at)
         values (:channel, :topic, :incident, :onlyWhile, :subject, :text, :html, :url, :severity,
           'waiting', :now, :dueAt)`,
      {
        channel: alert.channel,
        topic: alert.topic,
        incident: alert.incident,
        onlyWhile: alert.onlyWhile,
        subject: alert.subject,
        text: alert.text,
        html: alert.html,
        url: alert.url,
        severity: alert.severity,
        dueAt: alert.dueAt,
        now: clock.now(),
      },
    ).id

  return {
    add,
    /** Records a message that was sent past the outbox, with its error if it has failed. */
    addEnded: (alert: Omit<NewAlert, 'dueAt'>, error?: string): void =>
      db.tx(() => end([add({ ...alert, dueAt: clock.now() })], error ? 'failed' : 'sent', error)),
    /**
     * Takes the messages of a channel that are to be sent now. Nobody else gets them until the claim has
     * expired.
     */
    claim(channel: number): Alert[] {
      const now = clock.now()
      return db.tx(() => {
        followClock(now)
        cancelPointless(channel, now)
        const rows = dueFor(channel, now)
        for (const { id } of rows)
          db.run(
            `update alerts set state = 'sending', tries = tries + 1, due_at = ? where id = ?`,
            [now + CLAIM_MS, id],
          )
        return rows.map(alertOf)
      })
    },
    sent: (ids: readonly number[]) => db.tx(() => end(ids, 'sent')),
    failed: (ids: readonly number[], error: string) => db.tx(() => end(ids, 'failed', error)),
    retry: (ids: readonly number[], dueAt: number, error: string) =>
      db.tx(() => {
        for (const id of ids)
          db.run(`update alerts set state = 'waiting', due_at = ?, error = ? where id = ?`, [
            dueAt,
            error,
            id,
          ])
      }),
    /** When to look again (ms), at least every `most` ms; undefined if nothing waits. */
    nextLook(most: number): number | undefined {
      const now = clock.now()
      const row = db.first<{ at: number | null }>(
        `select min(iif(due_at > :now, due_at, :latest)) as at from alerts
         where state in ('waiting', 'sending')`,
        { now, latest: now + most },
      )
      return row?.at == null ? undefined : Math.min(row.at, now + most)
    },
    /** Cancels the messages that wait about an incident, because newer ones take their place. */
    withdraw: (incident: number): Withdrawn[] =>
      cancelWaiting('incident = :incident', { incident }, 'replaced'),
    /** Gives the reminders that wait about an incident another subject and text. */
    rewordReminders: (incident: number, { subject, text }: AlertMessage): void =>
      void db.run(
        `update alerts set subject = :subject, text = :text
         where incident = :incident and state = 'waiting' and only_while = 'unanswered'`,
        { incident, subject, text },
      ),
    /** Whether a message about the incident was queued at `since` (ms) or later. */
    hasAbout: (incident: number, since: number): boolean =>
      db.first('select 1 from alerts where incident = ? and made_at >= ?', [incident, since]) !==
      undefined,
    /** Whether a message has failed in this channel and is being tried again. */
    isRetrying: (channel: number): boolean =>
      db.first(
        `select 1 from alerts where channel = ? and state in ('waiting', 'sending') and error is not null`,
        [channel],
      ) !== undefined,
    /** Whether an alarm about the incident was queued while it was critical. */
    hasCritical: (incident: number): boolean =>
      db.first(`select 1 from alerts where incident = ? and severity = 'crit'`, [incident]) !==
      undefined,
    /** By channel: what the last message about an incident that has left was about. `since` is in ms. */
    lastSent: (incident: number, since = 0): Map<number, AlertTopic> =>
      new Map(
        db
          .all<Pick<Alert, 'channel' | 'topic'>>(
            `select channel, topic from alerts
             where incident = ? and made_at >= ? and state in ('sent', 'sending') order by id`,
            [incident, since],
          )
          .map(({ channel, topic }) => [channel, topic]),
      ),
    /** Cancels the messages about a decided approval, by the address of its page. */
    cancelApproval: (url: string) =>
      void cancelWaiting(
        `topic = 'approval' and incident is null and url = :url`,
        { url },
        'decided',
      ),
    /** What the last message about an incident was about. */
    lastTopic: (incident: number): AlertTopic | undefined =>
      db.first<{ topic: AlertTopic }>(
        `select topic from alerts where incident = ? and state != 'cancelled' order by id desc limit 1`,
        [incident],
      )?.topic,
    /**
     * After a start: what was being sent is due at once. Other alarms wait until `at` (ms), because nobody
     * knows yet which incidents are over.
     */
    resume: (at: number) =>
      db.tx(() => {
        db.run(
          `update alerts set due_at = max(due_at, ?) where state = 'waiting' and only_while is not null`,
          [at],
        )
        db.run(`update alerts set state = 'waiting', due_at = ? where state = 'sending'`, [
          clock.now(),
        ])
      }),
    latest: (limit: number): Alert[] =>
      db
        .all<Row>(
          `select ${COLUMNS} from alerts where state != 'cancelled' order by id desc limit ?`,
          [limit],
        )
        .map(alertOf),
    sweep: (until: number): number =>
      db.run('delete from alerts where ended_at < ?', [until]).changes,
  }
}
