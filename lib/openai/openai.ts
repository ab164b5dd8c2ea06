/**
 * Jarvis as an OpenAI model, for Open WebUI and scripts: the same conversation with tools and
 * memory, with the rights of the token. No request can approve anything.
 */

import type { Clock } from '../base/clock.ts'
import { AppError } from '../base/errors.ts'
import type { Chat, LiveTurn } from '../chat/chat.ts'
import { textWithOffers } from '../chat/text.ts'
import type { Stop } from '../llm/types.ts'
import type { Requester } from '../tools/action-store.ts'
import {
  type ChatRequest,
  choosesTools,
  isAuxiliary,
  type ParsedQuestion,
  parseQuestion,
} from './request.ts'

export const MODEL = 'jarvis'

export type OpenAiOptions = {
  chat: Pick<Chat, 'ask' | 'cancel' | 'turn' | 'follow' | 'tokensOf'>
  clock: Pick<Clock, 'now'>
  /** An answer without tools, for auxiliary requests of clients. Undefined if there is no model. */
  answerWithoutTools(prompt: string, signal: AbortSignal): Promise<string | undefined>
  /** The address of an approval card. */
  approvalUrl(id: number): string
}

export type Usage = { prompt_tokens: number; completion_tokens: number; total_tokens: number }

/** Parts of the answer. The last one is `end`. */
export type AnswerPart =
  | { type: 'text'; text: string }
  | { type: 'end'; usage: Usage; finish: Finish }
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
  if (isAuxiliary(request)) {
    const said = choosesTools(request)
      ? NO_TOOL_CHOSEN
      : await options.answerWithoutTools(asked.question, signal)
    yield { type: 'text', text: said ?? plainTitle(asked) }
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

async function* streamTurn(
  options: OpenAiOptions,
  { question, history, tainted }: ParsedQuestion,
  caller: Requester,
  signal: AbortSignal,
): AsyncGenerator<AnswerPart> {
  const { chat } = options
  const turn = chat.ask({ text: question, caller, origin: 'openai', history, tainted })
  const texts = queue<string>()
  const textStream = createTextStream(options)
  const sendNews = () => {
    const shown = chat.turn(turn.id)
    if (shown) texts.push(textStream.next(shown))
    if (!shown || !['queued', 'running'].includes(shown.state)) texts.end()
  }
  let finish: Finish = 'stop'
  const stop = chat.follow(turn.id, (news) => {
    if (news.type === 'step' && news.stop) finish = FINISHES[news.stop] ?? 'stop'
    sendNews()
  })
  const onAbort = () => {
    chat.cancel(turn.id, caller)
    texts.end()
  }
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    sendNews()
    for await (const text of texts) {
      const ended = chat.turn(turn.id)
      if (ended && isError(ended))
        throw new AppError('unreachable', ended.why ?? 'No model answered.')
      if (text) yield { type: 'text', text }
    }
    const usage = usageOf(chat.tokensOf(turn.id))
    yield { type: 'end', usage, finish }
  } finally {
    stop()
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
 * is written, and a change of the model is announced.
 */
const createTextStream = ({ approvalUrl }: Pick<OpenAiOptions, 'approvalUrl'>) => {
  const sent = new Set<number>()
  let spoken = ''
  return {
    next({ steps, saying = '', state, why }: LiveTurn): string {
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
        } else text += describeCall(step, approvalUrl)
      }
      if (saying.startsWith(spoken)) {
        text += saying.slice(spoken.length)
        spoken = saying
      } else if (saying === '' && spoken !== '') {
        text += '\n\n(The answer starts again.)\n\n'
        spoken = ''
      }
      if (why && ['done', 'failed', 'stopped'].includes(state)) text += `${why}\n`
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

const NO_USAGE: Usage = { prompt_tokens: 0, completion_tokens: 0, total_tokens: 0 }

const usageOf = ({ in: asked, out }: { in: number; out: number }): Usage => ({
  prompt_tokens: asked,
  completion_tokens: out,
  total_tokens: asked + out,
})

const FINISHES: Partial<Record<Stop, Finish>> = {
  length: 'length',
  repeated: 'length',
  declined: 'content_filter',
}

/** The answer to a client that asks which of its own tools fit. Jarvis has its own. */
const NO_TOOL_CHOSEN = '{"tool_calls": []}'

/** The first words of the conversation, which clients quote below their instructions. */
const plainTitle = ({ history, question }: ParsedQuestion): string => {
  const quoted = /^user: *(.+)$/im.exec(question)?.[1]
  return (quoted ?? history[0]?.question ?? question).split('\n')[0]!.slice(0, 40)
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
