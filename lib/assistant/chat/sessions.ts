/** Finds conversations that need a summary: they acted and are idle, acted a lot, or somebody asks. */
import { type Clock, days, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'

/** What happened in a conversation since its last summary. Times in ms since 1970. */
export type ChatSession = {
  conversation: number
  title: string
  owner: string
  questions: number
  /** Ids of actions, oldest first. */
  actions: number[]
  startedAt: number
  endedAt: number
  /** The last turn that the summary covers. */
  through: number
}

export type ChatSessions = ReturnType<typeof createSessions>

const IDLE_MS = minutes(30)
/** So many actions are worth a summary as soon as the answer has ended. */
const MANY_ACTIONS = 8
/** After a long time off, nobody needs to hear of an old conversation. */
const LATE_MS = days(1)

const REQUEST =
  /^(\/summary|(please\s+)?((e-?)?mail|send)\s+(me\s+)?(a|the)\s+(session\s+)?summary(\s+of\s+(this|the)\s+(session|conversation))?(\s+by\s+(e-?)?mail)?(,?\s+please)?)(\s*[.!])?$/i

/** Whether the whole message asks for the summary by mail. */
export const asksForSummary = (message: string): boolean => REQUEST.test(message.trim())

type Row = Omit<ChatSession, 'actions'> & { lastQuestion: string; origin: string }

/** Turns that a summary has not covered. A turn that waits for an approval is covered again later. */
const ROWS = `
  select c.id as conversation, c.title, c.owner, c.origin, count(*) as questions,
    min(t.started_at) as startedAt, max(coalesce(t.ended_at, t.started_at)) as endedAt,
    coalesce(min(iif(t.state = 'waiting', t.id - 1, null)), max(t.id)) as through,
    (select question from turns where conversation = c.id order by id desc limit 1) as lastQuestion
  from conversations c join turns t on t.conversation = c.id
  left join session_summaries s on s.conversation = c.id
  where t.id > coalesce(s.through, 0) and c.changed_at >= coalesce(s.sent_at, 0)`

export const createSessions = ({ db, clock }: { db: Db; clock: Pick<Clock, 'now'> }) => {
  const actionsOf = (conversation: number): number[] =>
    db
      .all<{ action: number }>(
        `select distinct action from steps where action is not null and turn in (
           select id from turns where conversation = :conversation and id > coalesce(
             (select through from session_summaries where conversation = :conversation), 0))
         order by action`,
        { conversation },
      )
      .map(({ action }) => action)
  const sessionOf = ({
    lastQuestion,
    origin,
    ...row
  }: Row): ChatSession & { isAsked: boolean } => ({
    ...row,
    actions: actionsOf(row.conversation),
    // Other programs send texts that people did not type.
    isAsked: origin !== 'openai' && asksForSummary(lastQuestion),
  })

  return {
    /** Sessions that are to be summarised now. */
    due(): ChatSession[] {
      const now = clock.now()
      return db
        .all<Row>(
          `${ROWS} and c.changed_at > ? group by c.id
           having sum(t.state in ('queued', 'running')) = 0`,
          [now - LATE_MS],
        )
        .map(sessionOf)
        .filter(
          ({ actions, endedAt, isAsked }) =>
            isAsked ||
            actions.length >= MANY_ACTIONS ||
            (actions.length > 0 && endedAt <= now - IDLE_MS),
        )
    },
    /** What a summary on request contains. Throws `conflict` if nothing happened since the last one. */
    since(conversation: number): ChatSession {
      const row = db.first<Row>(`${ROWS} and c.id = ? group by c.id`, [conversation])
      if (row) return sessionOf(row)
      throw new AppError('conflict', 'Nothing was said since the last summary.')
    },
    markSent({ conversation, through }: Pick<ChatSession, 'conversation' | 'through'>) {
      db.run('insert or replace into session_summaries values (?, ?, ?)', [
        conversation,
        through,
        clock.now(),
      ])
    },
  }
}
