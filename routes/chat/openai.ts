/** `/v1/…`: an API compatible with OpenAI's, based on lib/assistant/chat/openai. */

import { randomBytes } from 'node:crypto'
import { streamSSE } from 'hono/streaming'
import {
  type AnswerPart,
  answer,
  MODEL,
  type OpenAiOptions,
} from '../../lib/assistant/chat/openai/openai.ts'
import { type ChatRequest, chatRequest } from '../../lib/assistant/chat/openai/request.ts'
import { shorten } from '../../lib/assistant/chat/prompt.ts'
import { minutes } from '../../lib/base/clock.ts'
import { AppError, toAppError } from '../../lib/base/errors.ts'
import { withoutInvisible } from '../../lib/base/invisible.ts'
import { limits } from '../../lib/base/limits.ts'
import { paths } from '../../lib/base/urls.ts'
import type { AppContext } from '../context.ts'
import { baseOf } from '../http/public-url.ts'
import { type Ctx, sendJson } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { undescribed } from '../http/schemas.ts'
import { openAiError } from './openai-error.ts'

const theModel = { id: MODEL, object: 'model', created: 0, owned_by: 'jarvis' }

export const showModels = route(
  {
    method: 'get',
    path: paths.models(),
    scope: 'view',
    taints: false,
    summary: 'The list of models: `jarvis`.',
    response: undescribed,
  },
  ({ c }) => sendJson(c, { object: 'list', data: [theModel] }),
)

export const showModel = route(
  {
    method: 'get',
    path: paths.model(':id'),
    scope: 'view',
    taints: false,
    summary: 'One model of the list.',
    response: undescribed,
    params: { id: '`jarvis`.' },
    outcomes: { 404: 'There is no such model.' },
  },
  ({ c, params }) => {
    demandModel({ model: params.id })
    return sendJson(c, theModel)
  },
)

export const completeChat = route(
  {
    method: 'post',
    path: paths.completions(),
    scope: 'view',
    summary:
      'Chat completions for clients of the OpenAI API, with `messages` and `stream`. Jarvis uses its own tools with the rights of the token.',
    response: undescribed,
    body: () => chatRequest,
    types: ['text/event-stream'],
    outcomes: { 503: 'No model answers.' },
    // A local model may read for minutes before its first word.
    limits: { body: limits.question, ms: minutes(30) },
  },
  async ({ c, caller, body }, app) => {
    demandModel(body)
    const pieces = answer(openAiOptions(app, c), body, caller, c.req.raw.signal)
    // Waits for the first piece, because it decides whether the status is 200 or an error.
    const first = await pieces.next()
    const id = `chatcmpl-${randomBytes(12).toString('hex')}`
    const created = Math.floor(app.clock.now() / 1000)
    const head = { id, created, model: MODEL }
    return body.stream
      ? streamed(c, head, body, first, pieces)
      : sendJson(c, await whole(head, first, pieces))
  },
)

type Head = { id: string; created: number; model: string }
type First = IteratorResult<AnswerPart>

const whole = async (head: Head, first: First, pieces: AsyncGenerator<AnswerPart>) => {
  let content = ''
  let end: Extract<AnswerPart, { type: 'end' }> | undefined
  const take = (piece: AnswerPart) => {
    if (piece.type === 'text') content += piece.text
    if (piece.type === 'end') end = piece
  }
  if (!first.done) take(first.value)
  for await (const piece of pieces) take(piece)
  const message = { role: 'assistant', content: content.trim(), refusal: null }
  const choices = [{ index: 0, message, finish_reason: end?.finish ?? 'stop', logprobs: null }]
  return { ...head, object: 'chat.completion', choices, usage: end?.usage }
}

const streamed = (
  c: Ctx,
  head: Head,
  { stream_options }: ChatRequest,
  first: First,
  pieces: AsyncGenerator<AnswerPart>,
) => {
  const chunk = (delta: object, finish: string | null = null, more = {}) =>
    withoutInvisible(
      JSON.stringify({
        ...head,
        object: 'chat.completion.chunk',
        choices: [{ index: 0, delta, finish_reason: finish }],
        ...more,
      }),
    )
  const response = streamSSE(c, async (stream) => {
    stream.onAbort(() => void pieces.return(undefined))
    const send = async (piece: AnswerPart) => {
      if (piece.type === 'text') return stream.writeSSE({ data: chunk({ content: piece.text }) })
      if (piece.type === 'status')
        return stream.writeSSE({ data: chunk({}, null, statusEvent(piece.text)) })
      await stream.writeSSE({ data: chunk({}, piece.finish) })
      if (!stream_options?.include_usage) return
      const last = { ...head, object: 'chat.completion.chunk', choices: [], usage: piece.usage }
      await stream.writeSSE({ data: JSON.stringify(last) })
    }
    await stream.writeSSE({ data: chunk({ role: 'assistant', content: '' }) })
    try {
      if (!first.done) await send(first.value)
      for await (const piece of pieces) await send(piece)
    } catch (thrown) {
      await stream.writeSSE({
        data: withoutInvisible(JSON.stringify(openAiError(toAppError(thrown)))),
      })
    }
    await stream.writeSSE({ data: '[DONE]' })
  })
  // These two headers end the process over HTTP/2 (@hono/node-server 2.1.8).
  response.headers.delete('transfer-encoding')
  response.headers.delete('connection')
  return response
}

/** Open WebUI shows it above the answer (utils/middleware.py). Other clients see an empty chunk. */
const statusEvent = (description: string) => ({
  event: { type: 'status', data: { description, done: !description, hidden: !description } },
})

const demandModel = ({ model }: Pick<ChatRequest, 'model'>): void => {
  if (model === undefined || model === MODEL || model.endsWith(`/${MODEL}`)) return
  throw new AppError('not-found', 'The only model is jarvis.', {
    details: { param: 'model' },
  })
}

/** The instructions stand first, the quoted conversation after them. */
const MAX_PROMPT_TOKENS = 2500

const openAiOptions = (app: AppContext, c: Ctx): OpenAiOptions => {
  const { chat, llm, clock } = app
  return {
    chat,
    clock,
    approvalUrl: (id) => baseOf(c, app) + paths.approval(id),
    async answerWithoutTools(prompt, signal) {
      if (llm.status().providers.length === 0) return undefined
      const system = { stable: 'Answer with what is asked for and nothing else.', fresh: '' }
      const messages = [{ role: 'user', text: shorten(prompt, MAX_PROMPT_TOKENS) } as const]
      let said = ''
      // The prompt quotes a conversation of unknown origin, so it counts as private.
      const about = { purpose: 'title', isPrivate: true, background: 'a task of a chat program' }
      const request = { system, messages, tools: [], maxTokens: 200, ...about, signal }
      for await (const part of llm.stream(request)) {
        if (part.type === 'text') said += part.text
        if (part.type === 'again') said = ''
        if (part.type === 'failed') return undefined
      }
      return said
    },
  }
}
