/**
 * Conversations of the command line, over the control socket. The answer is a stream of JSON lines
 * until the turn ends. If the client disconnects, the turn continues.
 */

import type { Context, Hono } from 'hono'
import * as z from 'zod'
import type { Chat, LiveTurn } from '../../lib/assistant/chat/chat.ts'
import type { TurnEvidence } from '../../lib/assistant/chat/evidence.ts'
import { withPipedInput } from '../../lib/assistant/chat/piped-input.ts'
import type { ChatStep, Turn, TurnState } from '../../lib/assistant/chat/store.ts'
import { textWithOffers } from '../../lib/assistant/chat/text.ts'
import { isWithin, minutes } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { withoutInvisible } from '../../lib/base/invisible.ts'
import { paths } from '../../lib/base/urls.ts'
import type { AppContext, HttpEnv } from '../context.ts'
import { commandLine } from '../http/caller.ts'
import { sendJson } from '../http/respond.ts'

/** An older conversation is continued only if its id is given. */
const STILL_WARM_MS = minutes(30)

/** A line for the command line. The last one is `end`. */
export type ConversationLine =
  | { type: 'turn'; turn: number; conversation: number; title: string; goesOn: boolean }
  | { type: 'status'; text: string }
  | { type: 'text'; text: string }
  /** Discard the text of this round: another model starts over. */
  | { type: 'again' }
  /** The complete text of a finished round. */
  | { type: 'said'; text: string }
  | {
      type: 'call'
      id: number
      tool: string
      state: ChatStep['state']
      text: string
      tookS: number | null
      /** The approval that the call waits for. */
      approval: { id: number; url: string } | null
      action: number | null
    }
  /** Paused until an approval is decided or a long action has ended. */
  | { type: 'rests'; evidence: TurnEvidence | null }
  | {
      type: 'end'
      state: TurnState
      why: string | null
      evidence: TurnEvidence | null
      model: string | null
      usd: number | null
      tokens: { in: number; out: number }
    }

export type LocalChatContext = Pick<AppContext, 'clock' | 'address'> & {
  config: { server?: { url?: string | undefined } }
  chat: Chat
}

const question = z.strictObject({
  text: z.string().max(64_000),
  /** `last` = the newest, if it is recent; absent = a new one. */
  conversation: z.union([z.number().int().positive(), z.literal('last')]).optional(),
  piped: z.string().max(64_000).optional(),
  /** The question came through a pipe, so it taints the conversation. */
  foreign: z.boolean().optional(),
})

export const addLocalChat = (router: Hono<HttpEnv>, app: LocalChatContext) => {
  const { clock, chat } = app
  const urlOf = (id: number) =>
    (app.config.server?.url ?? app.address()).replace(/\/+$/, '') + paths.approval(id)
  const newest = () => {
    const last = chat.list(commandLine)[0]
    return last && isWithin(last.changedAt, STILL_WARM_MS, clock.now()) ? last.id : undefined
  }
  /** A turn of the command line. Turns of other owners are reported as missing. */
  const turnIn = (c: Context<HttpEnv>): LiveTurn => {
    const turn = chat.turn(Number(c.req.param('turn')))
    if (turn) chat.read(turn.conversation, commandLine)
    if (turn) return turn
    throw new AppError('not-found', 'There is no such turn.')
  }
  const told = (turn: Turn, goesOn: boolean) => {
    const { title } = chat.read(turn.conversation, commandLine).conversation
    const head = { type: 'turn', turn: turn.id, conversation: turn.conversation, title, goesOn }
    return new Response(linesOf(chat, head as ConversationLine, turn.id, urlOf), {
      headers: {
        'Content-Type': 'application/x-ndjson; charset=utf-8',
        'Cache-Control': 'no-store',
      },
    })
  }

  router.get('/local/chat', (c) =>
    sendJson(c, {
      conversations: chat.list(commandLine).map(({ id, title, changedAt }) => ({
        id,
        title,
        changed: new Date(changedAt).toISOString(),
      })),
    }),
  )
  router.get('/local/chat/:id', (c) => {
    const { conversation, turns } = chat.read(Number(c.req.param('id')), commandLine)
    const last = turns.at(-1)
    return sendJson(c, {
      id: conversation.id,
      title: conversation.title,
      turns: turns.length,
      open: last && last.endedAt === undefined ? last.id : null,
      last: last
        ? {
            question: last.question,
            answer: saidIn(last),
            state: last.state,
            evidence: last.evidence ?? null,
          }
        : null,
    })
  })
  router.post('/local/chat', async (c) => {
    const asked = question.safeParse(await c.req.json().catch(() => undefined))
    if (!asked.success)
      throw new AppError('invalid', asked.error.issues.map((i) => i.message).join('; '))
    const { text, piped, foreign, conversation: requested } = asked.data
    const conversation = requested === 'last' ? newest() : requested
    const turn = chat.ask({
      conversation,
      text: piped === undefined ? text : withPipedInput(text, piped),
      caller: commandLine,
      origin: 'cli',
      ...((piped !== undefined || foreign) && { tainted: 'piped input' }),
    })
    return told(turn, conversation !== undefined)
  })
  router.get('/local/chat/turns/:turn', (c) => told(turnIn(c), true))
  router.post('/local/chat/turns/:turn/stop', (c) => {
    chat.cancel(turnIn(c).id, commandLine)
    return sendJson(c, {})
  })
}

const saidIn = ({ steps }: LiveTurn): string =>
  steps
    .filter((s) => s.kind === 'say')
    .map((s) => s.text)
    .join('\n\n')

const linesOf = (
  chat: Chat,
  head: ConversationLine,
  turn: number,
  urlOf: (id: number) => string,
): ReadableStream<Uint8Array> => {
  const encoder = new TextEncoder()
  let leave = () => {}
  return new ReadableStream({
    start(controller) {
      const send = (line: ConversationLine) =>
        controller.enqueue(encoder.encode(`${withoutInvisible(JSON.stringify(line))}\n`))
      const teller = createTeller(send, urlOf)
      const look = () => {
        const shown = chat.turn(turn)
        if (shown && !teller.tell(shown)) return
        leave()
        controller.close()
      }
      send(head)
      leave = chat.follow(turn, (news) => {
        if (news.type === 'text' || news.type === 'again' || news.type === 'status') send(news)
        else look()
      })
      // Sends what happened before the listener was added.
      const now = chat.turn(turn)
      if (now?.status) send({ type: 'status', text: now.status })
      if (now?.saying) send({ type: 'text', text: now.saying })
      look()
    },
    cancel: () => leave(),
  })
}

/** Reports each step once per state; returns true when the turn has ended. */
const createTeller = (send: (line: ConversationLine) => void, urlOf: (id: number) => string) => {
  const told = new Map<number, ChatStep['state']>()
  let rested = false
  return {
    tell(turn: LiveTurn): boolean {
      for (const step of turn.steps) {
        if (told.get(step.id) === step.state) continue
        told.set(step.id, step.state)
        if (step.kind === 'say') {
          if (step.text) send({ type: 'said', text: textWithOffers(step) })
        } else send(callLine(step, urlOf))
      }
      const { evidence = null } = turn
      if (turn.state === 'waiting' && !rested) send({ type: 'rests', evidence })
      rested = turn.state === 'waiting'
      if (turn.endedAt === undefined) return false
      const { state, why = null, model = null, usd = null, tokens } = turn
      send({ type: 'end', state, why, evidence, model, usd, tokens })
      return true
    },
  }
}

const callLine = (step: ChatStep, urlOf: (id: number) => string): ConversationLine => {
  const { id, tool = '', state, text, took = null, approval, action = null } = step
  const waits = state === 'waiting' && approval !== undefined
  return {
    type: 'call',
    id,
    tool,
    state,
    text,
    tookS: took,
    approval: waits ? { id: approval, url: urlOf(approval) } : null,
    action,
  }
}
