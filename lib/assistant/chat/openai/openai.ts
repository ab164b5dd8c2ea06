/**
 * Jarvis as an OpenAI model, for Open WebUI and scripts: the same conversation with tools and
 * memory, with the rights of the token. No request can approve anything.
 */

import { type Clock, seconds } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import type { Requester } from '../../../base/requester.ts'
import type { ModelStopReason } from '../../llm/types.ts'
import type { Chat, LiveTurn } from '../chat.ts'
import { textWithOffers } from '../text.ts'
import { clientTaskOf, titleOf } from './client-tasks.ts'
import { type ChatRequest, type ParsedQuestion, parseQuestion } from './request.ts'

export const MODEL = 'jarvis'

export type OpenAiOptions = {
  chat: Pick<Chat, 'ask' | 'cancel' | 'turn' | 'follow' | 'tokensOf'>
  clock: Pick<Clock, 'after'>
  /** An answer without tools, for unknown tasks of clients. Undefined if there is no model. */
  answerWithoutTools(prompt: string, signal: AbortSignal): Promise<string | undefined>
  /** The address of an approval card. */
  approvalUrl(id: number): string
}

export type OpenAiUsage = { prompt_tokens: number; completion_tokens: number; total_tokens: number }

/** Parts of the answer. The last one is `end`. */
export type AnswerPart =
  | { type: 'text'; text: string }
  /** What the answer waits for. Empty once that is over. */
  | { type: 'status'; text: string }
  | { type: 'end'; usage: OpenAiUsage; finish: Finish }
type Finish = 'stop' | 'length' | 'content_filter'

/**
 * Streams the answer. Leaving early cancels the turn. Throws `invalid` if the request has no
 * question.
 */
export async function* answer(
  options: OpenAiOptions,
  request: ChatRequest,
  caller: Requester,
  signal: AbortSignal,
): AsyncGenerator<AnswerPart> {
  const asked = parseQuestion(request)
  if (!asked)
    throw new AppError('invalid', 'The last message must be a question from the user.', {
      details: { param: 'messages' },
    })
  const task = clientTaskOf(request)
  if (task) {
    const said = task.answer ?? (await options.answerWithoutTools(asked.question, signal))
    yield { type: 'text', text: said ?? titleOf(asked.question) }
    return yield { type: 'end', usage: NO_USAGE, finish: 'stop' }
  }
  if (asked.hasMedia)
    yield { type: 'text', text: '(Jarvis reads only text, not the attachment.)\n\n' }
  yield* streamTurn(
    options,
    asked,
    asked.isReadOnly ? { ...caller, scope: 'view' } : caller,
    signal,
  )
}

/** The first part fixes the HTTP status at 200, so a model that is down gets the time to fail. */
const STATUS_AFTER_MS = seconds(5)

async function* streamTurn(
  options: OpenAiOptions,
  { question, history, tainted }: ParsedQuestion,
  caller: Requester,
  signal: AbortSignal,
): AsyncGenerator<AnswerPart> {
  const { chat, clock } = options
  const turn = chat.ask({ text: question, caller, origin: 'openai', history, tainted })
  const parts = queue<Exclude<AnswerPart, { type: 'end' }>>()
  const textStream = createTextStream(options)
  let isSlow = false
  let sentStatus = ''
  const sendNews = () => {
    const shown = chat.turn(turn.id)
    const isOver = !shown || !['queued', 'running'].includes(shown.state)
    const status = (isSlow && !isOver && !shown.saying && shown.status) || ''
    if (status !== sentStatus) parts.push({ type: 'status', text: status })
    sentStatus = status
    if (shown) parts.push({ type: 'text', text: textStream.next(shown) })
    if (isOver) parts.end()
  }
  const cancelTimer = clock.after(STATUS_AFTER_MS, () => {
    isSlow = true
    sendNews()
  })
  let finish: Finish = 'stop'
  const stop = chat.follow(turn.id, (news) => {
    if (news.type === 'step' && news.stop) finish = FINISHES[news.stop] ?? 'stop'
    sendNews()
  })
  const onAbort = () => {
    chat.cancel(turn.id, caller)
    parts.end()
  }
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    sendNews()
    for await (const part of parts) {
      if (part.type === 'status') yield part
      if (part.type !== 'text') continue
      const ended = chat.turn(turn.id)
      if (ended && isError(ended))
        throw new AppError(
          'unreachable',
          `${ended.why ?? 'No model answered.'} ${ended.evidence?.text ?? ''}`.trim(),
        )
      if (part.text) yield part
    }
    const usage = usageOf(chat.tokensOf(turn.id))
    yield { type: 'end', usage, finish }
  } finally {
    stop()
    cancelTimer()
    signal.removeEventListener('abort', onAbort)
  }
}

/** Clients repeat a request after an error, so a turn that has acted tells its failure as text. */
const isError = ({ state, model, steps }: LiveTurn): boolean =>
  state === 'failed' &&
  model !== 'rules' &&
  steps.every(({ action, approval }) => action === undefined && approval === undefined)

/**
 * Clients of this API can only append text. So every finished step is sent once, text is sent as it
 * is written, and a change of the model is announced. The call of an order is left out, because its
 * outcome is the answer.
 */
const createTextStream = ({ approvalUrl }: Pick<OpenAiOptions, 'approvalUrl'>) => {
  const sent = new Set<number>()
  let spoken = ''
  return {
    next({ steps, saying = '', state, why, model, evidence }: LiveTurn): string {
      let text = ''
      for (const step of steps) {
        const isOpen = step.kind === 'call' && ['pending', 'running'].includes(step.state)
        if (isOpen || sent.has(step.id)) continue
        sent.add(step.id)
        if (step.kind === 'say') {
          const said = textWithOffers(step)
          text += said.startsWith(spoken) ? said.slice(spoken.length) : said
          text += '\n\n'
          spoken = ''
        } else if (model !== 'rules' || step.state === 'waiting')
          text += describeCall(step, approvalUrl)
      }
      if (saying.startsWith(spoken)) {
        text += saying.slice(spoken.length)
        spoken = saying
      } else if (saying === '' && spoken !== '') {
        text += '\n\n(The answer starts again.)\n\n'
        spoken = ''
      }
      if (why && ['done', 'failed', 'stopped'].includes(state)) text += `${why}\n`
      if (evidence) text += `${why ? '\n' : ''}> ${evidence.text}\n`
      return text
    },
  }
}

const describeCall = (
  { tool, state, text, approval }: LiveTurn['steps'][number],
  approvalUrl: (id: number) => string,
): string => {
  if (state === 'waiting' && approval !== undefined)
    return `> ${tool} needs an approval: ${approvalUrl(approval)}\n\n`
  const first = text.split('\n')[0]!.replace(/^\[\w[\w-]*\] /, '')
  return `> ${tool}: ${first.slice(0, 200)}\n\n`
}

const NO_USAGE: OpenAiUsage = { prompt_tokens: 0, completion_tokens: 0, total_tokens: 0 }

const usageOf = ({ in: asked, out }: { in: number; out: number }): OpenAiUsage => ({
  prompt_tokens: asked,
  completion_tokens: out,
  total_tokens: asked + out,
})

const FINISHES: Partial<Record<ModelStopReason, Finish>> = {
  length: 'length',
  repeated: 'length',
  declined: 'content_filter',
}

const queue = <T>() => {
  const items: T[] = []
  let over = false
  let wake: (() => void) | undefined
  return {
    push(item: T) {
      items.push(item)
      wake?.()
    },
    end() {
      over = true
      wake?.()
    },
    async *[Symbol.asyncIterator]() {
      for (;;) {
        while (items.length > 0) yield items.shift()!
        if (over) return
        await new Promise<void>((done) => {
          wake = done
        })
      }
    },
  }
}
