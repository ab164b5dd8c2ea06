/** Tries a model before it is connected: does it answer, call tools, and have room for a prompt? */
import { type Clock, seconds } from '../../base/clock.ts'
import type { Local } from './providers/local.ts'
import type { LlmRequest, ModelChoice, StreamPart } from './types.ts'

export type ConnectionFinding = { isGood: boolean; text: string }

type Options = {
  clock: Clock
  stream(request: LlmRequest): AsyncIterable<StreamPart>
  local: Local | undefined
}

/** A page must answer within 30 s. */
const LIMIT_MS = seconds(20)
const GOOD_WINDOW = 8192

const REQUEST: LlmRequest = {
  system: { stable: '', fresh: '' },
  messages: [{ role: 'user', text: 'Call the tool ping.' }],
  tools: [
    {
      name: 'ping',
      description: 'Tests the connection.',
      schema: { type: 'object', properties: {} },
    },
  ],
  maxTokens: 100,
  purpose: 'test',
}

const good = (text: string): ConnectionFinding => ({ isGood: true, text })
const bad = (text: string): ConnectionFinding => ({ isGood: false, text })

/** Sends one short request, which holds nothing of the cluster. Never throws. */
export const testConnection = async (options: Options): Promise<ConnectionFinding[]> => {
  const parts = await answerInTime(options)
  const failure = parts.find((part) => part.type === 'failed')
  if (failure?.kind === 'aborted')
    return [bad('No answer within 20 seconds. The model may still be loading: test again.')]
  if (failure) return [bad(failure.message)]
  // Ollama and LM Studio report the window only now that the model is loaded.
  const server = await options.local?.check()
  const choice = options.local?.choice() ?? parts.find((part) => part.type === 'chosen')!.choice
  const others = server?.models?.filter((name) => name !== choice.model) ?? []
  return [
    good(`${choice.model} answers.`),
    judgeTools(parts),
    ...(server ? [judgeWindow(choice)] : []),
    ...(others.length > 0 ? [good(`The server also has ${others.slice(0, 12).join(', ')}.`)] : []),
  ]
}

const answerInTime = async ({ clock, stream }: Options): Promise<StreamPart[]> => {
  const late = new AbortController()
  const cancel = clock.after(LIMIT_MS, () => late.abort())
  const parts: StreamPart[] = []
  for await (const part of stream({ ...REQUEST, signal: late.signal })) parts.push(part)
  cancel()
  return parts
}

const judgeTools = (parts: StreamPart[]): ConnectionFinding => {
  if (parts.some((part) => part.type === 'tool')) return good('It calls tools.')
  const said = parts.map((part) => (part.type === 'text' ? part.text : '')).join('')
  return bad(`It did not call the tool. Its answer: ${said.slice(0, 200)}`)
}

const judgeWindow = ({ window }: ModelChoice): ConnectionFinding => {
  if (window === undefined)
    return bad('The server does not report its context window. Enter it, or Jarvis assumes 4096.')
  const text = `Its context window has ${window} tokens.`
  return window < GOOD_WINDOW ? bad(`${text} Give it at least ${GOOD_WINDOW}.`) : good(text)
}
