/**
 * Conversations over HTTP: list, show, ask, stop an answer. Forms work without a script. Only the
 * person or token that began a conversation can read it.
 */

import * as z from 'zod'
import type { Turn } from '../../lib/assistant/chat/store.ts'
import { AppError } from '../../lib/base/errors.ts'
import { limits } from '../../lib/base/limits.ts'
import { paths } from '../../lib/base/urls.ts'
import {
  type ConversationPage,
  conversationJson,
  conversationPage,
  conversationText,
} from '../../views/chat/conversation.ts'
import { type ChatPage, chatJson, chatPage, chatText } from '../../views/chat/list.ts'
import { inertMarkdown } from '../../views/components/markdown.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { maybeWhole, noFields, text } from '../http/fields.ts'
import { callerIn, idFrom } from '../http/request.ts'
import { type Ctx, formOf, type JsonOf, sendFile } from '../http/respond.ts'
import { type Done, pageTypes, route } from '../http/route.ts'
import { taintOfConversation } from '../safety/taint-token.ts'
import { withVoice } from '../voice/with-voice.ts'
import { emptyConversation } from './latest.ts'
import * as schemas from './schemas.ts'
import { turnView } from './turn-view.ts'

/** Turns on one page of a conversation. Older turns are on the previous pages. */
const MOST = 30

const id = { id: 'The number of the conversation.' }
const notFound = { 404: 'You have no conversation with this number.' }

export const list = route(
  {
    method: 'get',
    path: paths.chat(),
    scope: 'operate',
    summary: 'Your conversations with Jarvis, newest first.',
    query: () =>
      z.object({
        q: z.string().optional().meta({ description: 'Words to search for in the conversations.' }),
      }),
    response: schemas.conversations,
    types: pageTypes,
  },
  ({ c, send }, app) => {
    const page = chatPageOf(c, app)
    return send({
      html: () => withVoice(app, chatPage(page)),
      text: () => chatText(page),
      json: () => chatJson(page),
    })
  },
)

const chatPageOf = (c: Ctx, app: AppContext): ChatPage => {
  const q = c.req.query('q')?.trim().slice(0, 200) || undefined
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    q,
    conversations: app.chat.list(callerIn(c), q),
    empty: emptyConversation(undefined, isAlone(app)),
  }
}

const isAlone = ({ llm }: AppContext) => llm.status().providers.length === 0

export const goToLast = route(
  {
    method: 'get',
    path: paths.lastConversation(),
    scope: 'operate',
    summary: 'Redirects to the newest conversation, or to the list if there is none.',
    status: 303,
  },
  ({ c, caller }, app) => {
    const last = app.chat.list(caller)[0]
    return c.redirect(last ? paths.conversation(last.id) : paths.chat(), 303)
  },
)

export const show = route(
  {
    method: 'get',
    path: paths.conversation(':id'),
    scope: 'operate',
    taints: taintOfConversation,
    summary: 'A conversation with its turns: questions, tool calls, answers, time and tokens.',
    params: id,
    query: () =>
      z.object({
        before: before(),
      }),
    response: schemas.conversation,
    types: pageTypes,
    outcomes: notFound,
  },
  ({ c, params, query, send }, app) => {
    const page = conversationPageOf(c, app, idFrom(params.id), query)
    return send({
      html: () => withVoice(app, conversationPage(page)),
      text: () => conversationText(page),
      json: () => conversationJson(page),
    })
  },
)

const before = () =>
  maybeWhole(0, Number.MAX_SAFE_INTEGER, 'expected the number of a turn').meta({
    description: 'Only turns below this number.',
  })

const conversationPageOf = (
  c: Ctx,
  app: AppContext,
  id: number,
  { before }: { before?: number | undefined } = {},
): ConversationPage => {
  const { conversation, turns } = app.chat.read(id, callerIn(c))
  const upTo = before === undefined ? turns : turns.filter((t) => t.id < before)
  const sum = app.llm.costOf(String(conversation.id))
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    conversation: conversation,
    turns: upTo.slice(-MOST).map((turn) => turnView(app, turn)),
    isOld: before !== undefined,
    hasOlder: upTo.length > MOST,
    tokens: sum && sum.in + sum.out + sum.cacheRead + sum.cacheWrite,
    usd: sum && (sum.unpriced > 0 ? null : sum.usd),
    empty: emptyConversation(undefined, isAlone(app)),
  }
}

export const download = route(
  {
    method: 'get',
    path: paths.conversationFile(':id'),
    scope: 'operate',
    taints: taintOfConversation,
    summary: 'The conversation as markdown.',
    params: id,
    types: ['text/markdown'],
    outcomes: notFound,
  },
  ({ c, caller, params }, app) => {
    const id = idFrom(params.id)
    const file = inertMarkdown(app.chat.asMarkdown(id, caller))
    return sendFile(c, file, 'text/markdown', `conversation-${id}.md`)
  },
)

const question = () =>
  text(limits.question.most).default('').meta({ description: 'The question. A long log is cut.' })
const input = () =>
  z
    .enum(['typed', 'spoken'])
    .default('typed')
    .meta({ description: 'A spoken order is the request of a machine.' })
const asking = {
  limits: { body: limits.question },
  response: schemas.asked,
  status: 201,
  outcomes: {
    ...notFound,
    429: 'Eight questions are being answered already.',
  },
} as const

export const ask = route(
  {
    method: 'post',
    path: paths.chat(),
    scope: 'operate',
    summary: 'Asks Jarvis. The server continues the answer if the client disconnects.',
    body: () =>
      z.strictObject({
        text: question(),
        input: input(),
        conversation: maybeWhole(1, Number.MAX_SAFE_INTEGER, 'expected its number').meta({
          description: 'The conversation that it belongs to; empty: a new one',
        }),
      }),
    ...asking,
  },
  ({ c, body, done }, app) => begin(c, app, done, body),
)

export const askInConversation = route(
  {
    method: 'post',
    path: paths.conversation(':id'),
    scope: 'operate',
    summary: 'Asks in this conversation.',
    params: id,
    body: () => z.strictObject({ text: question(), input: input() }),
    ...asking,
  },
  ({ c, params, body, done }, app) =>
    begin(c, app, done, { ...body, conversation: idFrom(params.id) }),
)

type Finish = (next: string, answer: Done<JsonOf<typeof schemas.asked>>) => Response
type Asked = { text: string; input: 'typed' | 'spoken'; conversation?: number | undefined }

const begin = (c: Ctx, app: AppContext, done: Finish, { text, input, conversation }: Asked) => {
  // `/clear` is not sent to the model. It opens an empty page, where the next question begins a new
  // conversation.
  if (/^\s*\/clear\s*$/i.test(text) && formOf(c) === 'html') return c.redirect(paths.chat(), 303)
  const isSpoken = input === 'spoken'
  const turn = app.chat.ask({ conversation, text, isSpoken, caller: callerIn(c), origin: 'web' })
  return done(...asked(turn, 201))
}

const asked = (
  { conversation, id }: Turn,
  status: 200 | 201,
): [string, Done<JsonOf<typeof schemas.asked>>] => {
  const url = paths.conversation(conversation)
  const live = paths.conversationLive(conversation)
  const json = () => ({ conversation, turn: id, url, live })
  return [url, { json, text: () => `${url}\nFollow it: curl -N …${live}`, status }]
}

export const stop = route(
  {
    method: 'post',
    path: paths.turnStop(':id', ':turn'),
    scope: 'operate',
    summary: 'Stops an answer. Actions that have started continue.',
    params: { ...id, turn: 'The number of the turn.' },
    body: noFields,
    response: schemas.asked,
    outcomes: notFound,
  },
  ({ caller, params, done }, app) => {
    const { chat } = app
    const { conversation } = chat.read(idFrom(params.id), caller)
    const turn = chat.turn(idFrom(params.turn))
    if (turn?.conversation !== conversation.id)
      throw new AppError('not-found', 'There is no such turn in this conversation.')
    chat.cancel(turn.id, caller)
    return done(...asked(turn, 200))
  },
)

export const rename = route(
  {
    method: 'post',
    path: paths.conversationAction(':id', 'name'),
    scope: 'operate',
    summary: 'Renames a conversation.',
    params: id,
    body: () =>
      z.strictObject({ title: text(120).default('').meta({ description: 'The new name' }) }),
    response: schemas.conversation,
    outcomes: notFound,
  },
  ({ c, caller, params, body: { title }, done }, app) => {
    const id = idFrom(params.id)
    app.chat.rename(id, title, caller)
    const page = () => conversationPageOf(c, app, id)
    return done(paths.conversation(id), {
      json: () => conversationJson(page()),
      text: () => conversationText(page()),
    })
  },
)

export const remove = route(
  {
    method: 'post',
    path: paths.conversationAction(':id', 'delete'),
    scope: 'operate',
    summary: 'Deletes a conversation permanently. Its actions stay in the audit log.',
    params: id,
    body: noFields,
    status: 204,
    outcomes: notFound,
  },
  ({ c, caller, params }, app) => {
    const id = idFrom(params.id)
    app.chat.drop(id, caller)
    record(c, app, 'chat.delete', 'done', { id })
    return formOf(c) === 'html' ? c.redirect(paths.chat(), 303) : c.body(null, 204)
  },
)
