/**
 * Live updates of conversations, and `GET /chat/:id/live` with the newest answer for `curl -N` and
 * scripts. For everybody but its owner, a conversation does not exist.
 */

import type { ConversationOwner } from '../../lib/assistant/chat/chat.ts'
import { ownerOf } from '../../lib/assistant/chat/questions.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { Hub } from '../../lib/base/live/hub.ts'
import { liveList } from '../../lib/base/live/list.ts'
import { liveLog } from '../../lib/base/live/log.ts'
import { createTopics, type LiveTopic } from '../../lib/base/live/topics.ts'
import { type Caller, covers } from '../../lib/safety/accounts/auth.ts'
import {
  conversationLog,
  endLine,
  LOG,
  type TurnView,
  turnId,
  turnJson,
  turnLines,
  turnRow,
} from '../../views/components/chat-turn.ts'
import { domId } from '../../views/components/safe-text.ts'
import { type ConversationPart, conversationOf, emptyConversation } from '../chat/latest.ts'
import { turnView } from '../chat/turn-view.ts'
import { callerIn, idFrom } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import type { LiveContext } from './panel-feed.ts'

export type ConversationPanels = {
  /**
   * The hub's name of a requested panel: `conversation` (the newest) or `conversation-12`. Throws
   * `forbidden`.
   */
  admit(name: string, caller: Caller | undefined): string
  /** The hub's name for the newest answer of the conversation in the URL. Throws `not-found`. */
  admitAnswer(c: Ctx): string
  close(): void
}

export const isConversation = (name: string) => /^conversation(-\d{1,15})?$/.test(name)

/** Most turns in the stream; older ones are on the page of the conversation. */
const MOST_FOLLOWED = 30
const MOST_ON_HUD = 6

/** `conversation` undefined = the newest of its owner. */
type Request = { owner: ConversationOwner; conversation: number | undefined }
/**
 * Tells a topic about a change; turn 0 = the conversation itself. Returns whether it is affected.
 */
type Listener = (conversation: number, turn: number) => boolean

export const createConversationPanels = (app: LiveContext, hub: Hub): ConversationPanels => {
  const { clock, log, bus } = app
  const topics = createTopics({ hub, clock, log, ended: 'end' })
  const listeners = new Map<string, Listener>()
  const open = (name: string, make: () => { topic: LiveTopic; onChange: Listener }) =>
    void topics.open(name, () => {
      const { topic, onChange } = make()
      listeners.set(name, onChange)
      return { ...topic, gone: () => void listeners.delete(name) }
    })

  const stopListening = bus.on('chat.changed', ({ conversation, turn }) => {
    for (const [name, onChange] of listeners) if (onChange(conversation, turn)) topics.touch(name)
  })
  const stopFollowingJobs = bus.on('job.ended', () => {
    for (const name of listeners.keys()) topics.touch(name)
  })

  return {
    admit(request, caller) {
      if (!caller || caller.kind === 'wall' || !covers(caller.scope, 'operate'))
        throw new AppError('forbidden', 'Conversations need the scope "operate".')
      const conversation =
        request === 'conversation' ? undefined : Number(request.slice('conversation-'.length))
      // By owner, not by name: a token may carry the name of a person.
      const name = domId(`conversation-${conversation ?? 'newest'}-of`, ownerOf(caller))
      open(name, () => conversationTopic(app, { owner: caller, conversation }))
      return name
    },
    admitAnswer(c) {
      const turn = app.chat.read(idFrom(c.req.param('id')), callerIn(c)).turns.at(-1)
      if (!turn) throw new AppError('not-found', 'This conversation is empty.')
      const name = turnId(turn.id)
      open(name, () => answerTopic(app, turn.id))
      return name
    },
    close() {
      stopListening?.()
      stopFollowingJobs()
      topics.close()
    },
  }
}

const hasRunningJob = ({ parts }: TurnView): boolean =>
  parts.some((one) => one.kind === 'call' && one.job?.state === 'running')

const conversationTopic = (
  app: LiveContext,
  request: Request,
): { topic: LiveTopic; onChange: Listener } => {
  const list = liveList({
    target: LOG,
    key: (turn: TurnView) => turnId(turn.id),
    around: (part: ConversationPart & { rows: readonly TurnView[] }) => [
      part.conversation,
      part.turns.length === 0,
    ],
    html: { whole: (part) => String(conversationLog(part)), row: (turn) => String(turnRow(turn)) },
    json: {
      whole: ({ conversation, turns }) => ({
        conversation: conversation ?? null,
        turns: turns.map(turnJson),
      }),
      row: turnJson,
    },
    text: { whole: ({ turns }) => turns.map(turnLines).join(''), row: turnLines },
  })
  let part: ConversationPart | undefined
  /** Turns that changed since they were read. */
  let changed = new Set<number>()

  return {
    topic: {
      panel: list.panel,
      look() {
        for (const turn of part?.turns.filter(hasRunningJob) ?? []) changed.add(turn.id)
        part = part ? withTurns(app, part, changed) : partOf(app, request)
        changed = new Set()
        return list.show({ ...part, rows: part.turns })
      },
    },
    onChange(conversation, turn) {
      const isShown = part?.conversation === conversation
      if (isShown && turn > 0) changed.add(turn)
      // Another conversation may be the newest now. A renamed or deleted one is read again.
      else if (isShown || request.conversation === undefined) part = undefined
      else return false
      return true
    },
  }
}

/** A deleted conversation, or one of another owner, is shown as an empty one. */
const partOf = (app: LiveContext, { conversation, owner }: Request): ConversationPart => {
  const most = conversation === undefined ? MOST_ON_HUD : MOST_FOLLOWED
  try {
    return conversationOf(app, owner, conversation, most)
  } catch (error) {
    if (error instanceof AppError && error.kind === 'not-found')
      return { turns: [], empty: emptyConversation('This conversation no longer exists.') }
    throw error
  }
}

/** Reads only these turns again. */
const withTurns = (
  app: LiveContext,
  part: ConversationPart,
  changed: ReadonlySet<number>,
): ConversationPart => {
  const most = part.most ?? MOST_FOLLOWED
  const known = new Map(part.turns.map((t) => [t.id, t]))
  for (const id of changed) {
    const turn = app.chat.turn(id)
    if (turn) known.set(id, turnView(app, turn))
    else known.delete(id)
  }
  return { ...part, turns: [...known.values()].sort((a, b) => a.id - b.id).slice(-most) }
}

/**
 * One answer: text grows word by word; JSON and HTML repeat the whole turn. The stream ends with
 * the turn, or when it needs an approval.
 */
const answerTopic = (app: LiveContext, id: number): { topic: LiveTopic; onChange: Listener } => {
  const words = createWords()
  const target = turnId(id)
  const text = liveLog({ target, read: words.read })
  const list = liveList({
    target,
    key: (turn: TurnView) => turnId(turn.id),
    html: { whole: ({ rows }) => rows.map(turnRow).join(''), row: (turn) => String(turnRow(turn)) },
    json: { whole: ({ rows }) => rows.map(turnJson)[0], row: turnJson },
  })
  let isOver = false

  return {
    topic: {
      panel: { ...list.panel, text: text.panel.text! },
      look() {
        const turn = app.chat.turn(id)
        const rows = turn ? [turnView(app, turn)] : []
        isOver = rows.every(({ state }) => state !== 'running' && state !== 'queued')
        const change = { ...list.show({ rows }), ...text.grow(words.say(rows[0], isOver)) }
        return Object.keys(change).length > 0 ? change : undefined
      },
      isOver: () => isOver,
    },
    onChange: (_, turn) => turn === id,
  }
}

/** An answer as text that only grows. */
const createWords = () => {
  let all = ''
  let last = ''
  let isEnded = false
  const begun = () => (all === '' || all.endsWith('\n') ? '' : '\n')
  return {
    read: (from: number, to: number) => all.slice(from, to),
    /** Appends the new text of the turn; returns the total length. */
    say(turn: TurnView | undefined, isOver: boolean): number {
      if (!turn || isEnded) return all.length
      const now = turnLines(turn)
      if (now.startsWith(last)) all += now.slice(last.length)
      else {
        // If another model starts over or a waiting call has ended, continue from the first line
        // that differs.
        let same = 0
        while (now[same] === last[same]) same++
        all += `${begun()}${now.slice(now.lastIndexOf('\n', same - 1) + 1)}`
      }
      last = now
      if (isOver) all += `${begun()}${endLine(turn)}`
      isEnded = isOver
      return all.length
    },
  }
}
