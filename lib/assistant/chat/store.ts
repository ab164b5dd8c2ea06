/** Stores conversations, turns and steps in the database. */
import { type Clock, hours } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { FILE_TOOLS, LOST_TEXT, seal, unseal } from '../../base/db/sealed-texts.ts'
import type { Requester } from '../../base/requester.ts'
import type { Outline } from './digest.ts'
import type { Extras } from './text.ts'

export type Conversation = {
  id: number
  title: string
  origin: ConversationOrigin
  owner: string
  ownerKind: Requester['kind']
  /** Milliseconds since 1970. */
  madeAt: number
  changedAt: number
}
/** Where the conversation takes place: page, command line, OpenAI client or Telegram. */
export type ConversationOrigin = 'web' | 'cli' | 'openai' | 'telegram'

/** `waiting`: for an approval or for a long action. */
export type TurnState = 'queued' | 'running' | 'waiting' | 'done' | 'failed' | 'stopped'

export type Turn = {
  id: number
  conversation: number
  question: string
  caller: Requester
  state: TurnState
  /** Why it failed or was stopped, in words. */
  why?: string | undefined
  /** Who answered: `claude claude-haiku-5-5`, `local qwen` or `rules`. */
  model?: string | undefined
  /** Why this model was chosen, in words. */
  modelReason?: string | undefined
  /** Null if a price is unknown. */
  usd?: number | null | undefined
  /** Tokens so far, including cached ones. */
  tokens: { in: number; out: number }
  startedAt: number
  endedAt?: number | undefined
}

export type ChatStepState = 'pending' | 'running' | 'waiting' | 'done' | 'failed' | 'refused'

export type ChatStep = {
  id: number
  turn: number
  round: number
  kind: 'say' | 'call'
  /** The text of the model, or the result of the tool. */
  text: string
  callId?: string | undefined
  tool?: string | undefined
  /** The arguments as JSON, as the model wrote them. For text: see `extrasOf`. */
  args?: string | undefined
  state: ChatStepState
  approval?: number | undefined
  action?: number | undefined
  took?: number | undefined
  at: number
}

type ConversationRow = {
  id: number
  title: string
  origin: string
  owner: string
  owner_kind: string
  made_at: number
  changed_at: number
}
type TurnRow = {
  id: number
  conversation: number
  question: string
  caller: string
  state: string
  why: string | null
  model: string | null
  model_why: string | null
  usd: number | null
  tokens_in: number
  tokens_out: number
  started_at: number
  ended_at: number | null
}
type StepRow = {
  id: number
  turn: number
  round: number
  kind: string
  text: string
  call_id: string | null
  tool: string | null
  args: string | null
  state: string
  approval: number | null
  action: number | null
  took: number | null
  at: number
}

export type ChatStore = ReturnType<typeof createChatStore>

const OPEN = "('queued', 'running', 'waiting')"

export const createChatStore = ({ db, clock }: { db: Db; clock: Pick<Clock, 'now'> }) => {
  const indexText = (conversation: number, text: string) =>
    db.run('insert into conversation_words (text, conversation) values (?, ?)', [
      text,
      conversation,
    ])
  const toolOf = (step: number): string | undefined =>
    db.first<{ tool: string }>('select tool from steps where id = ?', [step])?.tool
  const sealFor = (tool = '', text?: string): string | undefined =>
    text && FILE_TOOLS.includes(tool) ? seal(db, text) : text
  const touch = (id: number) =>
    db.run('update conversations set changed_at = ? where id = ?', [clock.now(), id])
  const turn = (id: number) =>
    decodeTurn(db.first<TurnRow>('select * from turns where id = ?', [id]))
  const conversation = (id: number) =>
    decodeConversation(db.first<ConversationRow>('select * from conversations where id = ?', [id]))

  return {
    conversation,
    open: (by: Pick<Conversation, 'title' | 'origin' | 'owner' | 'ownerKind'>): Conversation => {
      const now = clock.now()
      const { id } = db.run(
        `insert into conversations (title, origin, owner, owner_kind, made_at, changed_at)
         values (?, ?, ?, ?, ?, ?)`,
        [by.title, by.origin, by.owner, by.ownerKind, now, now],
      )
      return conversation(id)!
    },
    /** Of one owner, newest first. */
    list: (owner: string, limit: number): Conversation[] =>
      db
        .all<ConversationRow>(
          'select * from conversations where owner = ? order by changed_at desc, id desc limit ?',
          [owner, limit],
        )
        .map((row) => decodeConversation(row)!),
    /** Conversations that contain all words, newest first. `match` must be a safe FTS5 query. */
    search: (owner: string, match: string, limit: number): Conversation[] =>
      db
        .all<ConversationRow>(
          `select * from conversations where owner = ? and id in
             (select conversation from conversation_words where conversation_words match ?)
           order by changed_at desc limit ?`,
          [owner, match, limit],
        )
        .map((row) => decodeConversation(row)!),
    rename: (id: number, title: string) =>
      void db.run('update conversations set title = ? where id = ?', [title, id]),
    drop: (id: number) =>
      void db.tx(() => {
        db.run('delete from conversation_words where conversation = ?', [id])
        db.run('delete from conversations where id = ?', [id])
      }),

    /** Adds earlier turns that another program has sent. */
    seed: (id: number, caller: Requester, history: readonly ChatExchange[]) =>
      void db.tx(() => {
        const now = clock.now()
        for (const { question, answer } of history) {
          const { id: turnId } = db.run(
            `insert into turns (conversation, question, caller, state, started_at, ended_at)
             values (?, ?, ?, 'done', ?, ?)`,
            [id, question, JSON.stringify(caller), now, now],
          )
          if (answer)
            db.run(
              `insert into steps (turn, round, kind, text, state, at)
               values (?, 1, 'say', ?, 'done', ?)`,
              [turnId, answer, now],
            )
        }
      }),
    /** Questions with their last text, oldest first. */
    exchanges: (id: number, before = Number.MAX_SAFE_INTEGER): ChatExchange[] =>
      db.all<ChatExchange>(
        `select question, coalesce((select text from steps where turn = turns.id and kind = 'say'
             order by id desc limit 1), why, '') as answer
           from turns where conversation = ? and id < ? order by id`,
        [id, before],
      ),
    /** The answered turns before this one, oldest first. */
    outlines: ({ id, conversation }: Turn): Outline[] =>
      db.all<Outline>(
        `select id, substr(question, 1, 160) as question,
           coalesce((select substr(text, 1, 160) from steps where turn = turns.id and kind = 'say'
             order by id desc limit 1), '') as answer,
           (select count(action) from steps where turn = turns.id) as actions
         from turns where conversation = ? and id < ? and state = 'done' order by id`,
        [conversation, id],
      ),

    turn,
    ask: (of: {
      conversation: number
      question: string
      caller: Requester
      state: TurnState
    }): Turn =>
      db.tx(() => {
        const { id } = db.run(
          `insert into turns (conversation, question, caller, state, started_at)
           values (?, ?, ?, ?, ?)`,
          [of.conversation, of.question, JSON.stringify(of.caller), of.state, clock.now()],
        )
        indexText(of.conversation, of.question)
        touch(of.conversation)
        return turn(id)!
      }),
    turns: (conversation: number, limit = 200): Turn[] =>
      db
        .all<TurnRow>('select * from turns where conversation = ? order by id desc limit ?', [
          conversation,
          limit,
        ])
        .reverse()
        .map((row) => decodeTurn(row)!),
    /** Unfinished turns, oldest first. */
    openTurns: (): Turn[] =>
      db
        .all<TurnRow>(`select * from turns where ended_at is null and state in ${OPEN} order by id`)
        .map((row) => decodeTurn(row)!),
    setState: (id: number, state: TurnState) =>
      void db.run('update turns set state = ? where id = ? and ended_at is null', [state, id]),
    model: (
      id: number,
      model: string,
      usd: number | null | undefined,
      tokens = { in: 0, out: 0 },
    ) =>
      void db.run(
        `update turns set model = ?, usd = ?, tokens_in = tokens_in + ?, tokens_out = tokens_out + ?
         where id = ?`,
        [model, usd, tokens.in, tokens.out, id],
      ),
    modelReason: (id: number, why: string) =>
      void db.run('update turns set model_why = ? where id = ?', [why, id]),
    /** True only for the first call. */
    end: (id: number, state: TurnState, why?: string): boolean =>
      db.tx(() => {
        const { changes } = db.run(
          'update turns set state = ?, why = ?, ended_at = ? where id = ? and ended_at is null',
          [state, why, clock.now(), id],
        )
        const ended = turn(id)
        if (ended) touch(ended.conversation)
        return changes === 1
      }),

    /** Stores the text and the tool calls of a round in one transaction. */
    said: (of: Turn, round: number, text: string, calls: NewCall[], extras?: Extras) =>
      void db.tx(() => {
        const now = clock.now()
        const insert = (kind: string, said: string, call: NewCall | undefined) =>
          db.run(
            `insert into steps (turn, round, kind, text, call_id, tool, args, state, at)
             values (?, ?, ?, ?, ?, ?, ?, ?, ?)`,
            [
              of.id,
              round,
              kind,
              said,
              call?.id,
              call?.name,
              sealFor(call?.name, call?.raw) ??
                (extras && JSON.stringify({ ...extras, offers: extras.offers ?? [] })),
              call ? 'pending' : 'done',
              now,
            ],
          )
        if (text) {
          insert('say', text, undefined)
          indexText(of.conversation, text)
        }
        for (const call of calls) insert('call', '', call)
      }),
    steps: (turnId: number): ChatStep[] =>
      db
        .all<StepRow>('select * from steps where turn = ? order by id', [turnId])
        .map((one) => decodeStep(db, one)),
    step: (
      id: number,
      change: Partial<Pick<ChatStep, 'state' | 'text' | 'approval' | 'action' | 'took'>>,
    ) =>
      void db.run(
        `update steps set state = coalesce(:state, state), text = coalesce(:text, text),
           approval = coalesce(:approval, approval), action = coalesce(:action, action),
           took = coalesce(:took, took) where id = :id`,
        {
          id,
          state: change.state,
          text: change.text && sealFor(toolOf(id), change.text),
          approval: change.approval,
          action: change.action,
          took: change.took,
        },
      ),
    /** Whether this call opens a conversation of an OpenAI client, which has just had it run in another one. */
    isResent: ({ id }: ChatStep): boolean =>
      db.first(
        `select 1 from steps own
           join turns turn on turn.id = own.turn
           join conversations opened on opened.id = turn.conversation and opened.origin = 'openai'
           join conversations other on other.owner = opened.owner and other.origin = opened.origin
             and other.id != opened.id and other.changed_at > :since
           join turns earlier on earlier.conversation = other.id
           join steps ran on ran.turn = earlier.id and ran.tool = own.tool and ran.args = own.args
         where own.id = :id and ran.at > :since and ran.state != 'refused'
           and turn.id = (select min(id) from turns where conversation = opened.id)`,
        { id, since: clock.now() - RESENT_WITHIN_MS },
      ) !== undefined,
    /** Calls that wait for an approval or an action. */
    waiting: (): ChatStep[] =>
      db
        .all<StepRow>("select * from steps where state = 'waiting' order by id")
        .map((one) => decodeStep(db, one)),
    /** Deletes old conversations of OpenAI clients. People delete their own. */
    sweep: (before: number): number =>
      db.run("delete from conversations where origin = 'openai' and changed_at < ?", [before])
        .changes,
  }
}

/** How many of the newest exchanges are compared to recognise a conversation of another program. */
export const MAX_HISTORY = 20

/** A regenerated first message looks like a new chat, and a script must be able to give its order each day. */
const RESENT_WITHIN_MS = hours(1)

/** A question and its answer, as another program sends them. */
export type ChatExchange = { question: string; answer: string }

export type NewCall = { id: string; name: string; raw: string }

const decodeConversation = (row: ConversationRow | undefined): Conversation | undefined =>
  row && {
    id: row.id,
    title: row.title,
    origin: row.origin as ConversationOrigin,
    owner: row.owner,
    ownerKind: row.owner_kind as Requester['kind'],
    madeAt: row.made_at,
    changedAt: row.changed_at,
  }

const decodeTurn = (row: TurnRow | undefined): Turn | undefined =>
  row && {
    id: row.id,
    conversation: row.conversation,
    question: row.question,
    caller: JSON.parse(row.caller) as Requester,
    state: row.state as TurnState,
    why: row.why ?? undefined,
    model: row.model ?? undefined,
    modelReason: row.model_why ?? undefined,
    usd: row.usd,
    tokens: { in: row.tokens_in, out: row.tokens_out },
    startedAt: row.started_at,
    endedAt: row.ended_at ?? undefined,
  }

const unsealOf = (db: Db, { tool }: StepRow, text: string): string =>
  FILE_TOOLS.includes(tool ?? '') ? unseal(db, text) : text

const decodeStep = (db: Db, row: StepRow): ChatStep => ({
  id: row.id,
  turn: row.turn,
  round: row.round,
  kind: row.kind as ChatStep['kind'],
  text: unsealOf(db, row, row.text),
  callId: row.call_id ?? undefined,
  tool: row.tool ?? undefined,
  // A model's provider takes only JSON as arguments.
  args: row.args === LOST_TEXT ? '{}' : ((row.args && unsealOf(db, row, row.args)) ?? undefined),
  state: row.state as ChatStepState,
  approval: row.approval ?? undefined,
  action: row.action ?? undefined,
  took: row.took ?? undefined,
  at: row.at,
})
