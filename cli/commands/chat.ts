/**
 * `jarvis chat`: asks the running server one question, or many. Answers are produced on the server
 * and go on if this command ends. Nothing typed here can approve a request.
 */

import { commands } from '../../lib/assistant/chat/commands.ts'
import type { TurnEvidence } from '../../lib/assistant/chat/evidence.ts'
import { createExcerpt } from '../../lib/assistant/chat/excerpt.ts'
import { seconds } from '../../lib/base/clock.ts'
import { AppError, errorText, toAppError } from '../../lib/base/errors.ts'
import { disarmed } from '../../lib/base/sanitize.ts'
import type { ConversationLine } from '../../routes/local/chat.ts'
import { type ChatOutput, createChatOutput } from '../chat-output.ts'
import { type Args, type Command, numberOf } from '../command.ts'
import { dataFolder } from '../data-folder.ts'
import { exit, type Io } from '../io.ts'
import { callServer, streamLines } from '../socket.ts'

export const command: Command = {
  usage: ['["QUESTION"] [--conversation ID | --new]'],
  options: {
    conversation: { type: 'string', value: 'ID', help: 'continue this conversation' },
    new: { type: 'boolean', help: 'start a new conversation' },
  },
  words: Number.POSITIVE_INFINITY,
  notes: [
    'Without a question you get a prompt. nodes, guests, help and similar words need no model; clear',
    'starts again, exit or Ctrl-D leaves, Ctrl-C stops the answer. On a terminal a question continues',
    'the last conversation if it is less than 30 minutes old; piped input starts a new one.',
    '  journalctl -n 50 | jarvis chat "what is wrong?"',
    'The answer goes to standard output; tools and requests for approval go to standard error.',
    'Piped text may come from others: in that conversation every change needs your approval.',
    'Exit code: 0 answered · 1 failed, refused or stopped · 2 wrong arguments · 3 no server.',
  ].join('\n'),
  async run(args, io) {
    const question = args.words.length > 0 ? args.words.join(' ') : undefined
    const id = numberOf(args, 'conversation', 1, Number.MAX_SAFE_INTEGER)
    if (id !== undefined && args.values.new)
      throw new AppError('invalid', 'Use either --conversation or --new, not both.')
    if (question === undefined && io.isTTY) return converse(id, args, io)
    const piped = await readPiped(io)
    const asked = buildQuestion(question, piped)
    const continued = io.isTTY && !args.values.new ? 'last' : undefined
    const result = await ask({ ...asked, conversation: id ?? continued }, args, io)
    return result.state === 'done' ? exit.ok : exit.failure
  },
}

type ChatQuestion = {
  text: string
  conversation?: number | 'last' | undefined
  piped?: string
  foreign?: true
}

/** With a question, piped text is attached material; without one, it is the question. */
const buildQuestion = (question: string | undefined, piped: string): ChatQuestion => {
  if (question?.trim()) return { text: asCommand(question), ...(piped && { piped }) }
  if (piped) return { text: asCommand(piped), foreign: true }
  throw new AppError('invalid', 'There is no question.', {
    next: 'Ask one: jarvis chat "how are the nodes?", or run jarvis chat on a terminal.',
  })
}

const PIPE_HINT_AFTER_MS = seconds(3)

/** All piped text; empty on a terminal. */
const readPiped = async (io: Io): Promise<string> => {
  if (!io.isPiped) return ''
  const piped = createExcerpt()
  // Explain the wait to people who started the command with an open pipe by accident.
  const cancel = io.clock.after(PIPE_HINT_AFTER_MS, () =>
    io.err('Still reading standard input. If nothing is piped in, add: < /dev/null'),
  )
  try {
    for await (const lines of io.lines()) piped.take(lines)
  } finally {
    cancel()
  }
  const text = piped.text().trimEnd()
  return text.trim() && text
}

/** `nodes` here means `/nodes` on the chat page. */
const asCommand = (text: string): string => {
  const word = text.trim().toLowerCase()
  return Object.hasOwn(commands, word) ? `/${word}` : text
}

const CLEAR_SCREEN = '\u001b[2J\u001b[3J\u001b[H'
type Conversations = { conversations: { id: number; title: string; changed: string }[] }
type ConversationSummary = {
  id: number
  title: string
  open: number | null
  last: { question: string; answer: string; evidence: TurnEvidence | null } | null
}

/** Asks until the user leaves. Errors are printed, and the conversation goes on. */
const converse = async (id: number | undefined, args: Args, io: Io): Promise<number> => {
  const data = dataFolder(io)
  const output = createChatOutput(io)
  if (id === undefined) await callServer<Conversations>(data, 'GET', '/local/chat')
  else
    await showLatest(
      await callServer<ConversationSummary>(data, 'GET', `/local/chat/${id}`),
      args,
      io,
    )
  let conversation: ChatQuestion['conversation'] = id ?? (args.values.new ? undefined : 'last')
  output.note('At your service. Type help for commands that need no model; exit or Ctrl-D leaves.')
  for (;;) {
    const line = await io.nextLine('> ')
    const text = line?.trim()
    if (text === undefined || /^(exit|quit|bye)$/i.test(text)) return exit.ok
    if (text === '') continue
    if (/^\/?clear$/i.test(text)) {
      conversation = undefined
      if (io.shows.out && io.env.TERM !== 'dumb') io.write(CLEAR_SCREEN)
      else output.note('New conversation.')
      continue
    }
    try {
      const result = await ask({ text: asCommand(text), conversation }, args, io)
      conversation = result.conversation ?? conversation
    } catch (thrown) {
      io.err(`jarvis: ${errorText(toAppError(thrown))}`)
    }
  }
}

/** Shows the last answer, or follows the one that is still being written. */
const showLatest = async ({ title, last, open }: ConversationSummary, args: Args, io: Io) => {
  const output = createChatOutput(io)
  output.note(disarmed(title))
  if (open !== null) await follow('GET', `/local/chat/turns/${open}`, undefined, args, io)
  else if (last) {
    output.said(last.answer)
    output.evidence(last.evidence)
  }
}

type ChatResult = {
  conversation: number | undefined
  turn: number | undefined
  state: string
  text: string
  calls: { tool: string; state: string; text: string; approval: number | null }[]
  why: string | null
  evidence: TurnEvidence | null
  model: string | null
  usd: number | null
  tokens: { in: number; out: number }
}

const ask = (asked: ChatQuestion, args: Args, io: Io): Promise<ChatResult> =>
  follow('POST', '/local/chat', asked, args, io)

/**
 * Prints an answer until it is complete. Ctrl-C stops the answer; while it waits for an approval,
 * Ctrl-C only ends the waiting.
 */
const follow = async (
  method: 'GET' | 'POST',
  path: string,
  body: ChatQuestion | undefined,
  { values }: Args,
  io: Io,
): Promise<ChatResult> => {
  const data = dataFolder(io)
  const output = values.json ? undefined : createChatOutput(io)
  const abort = new AbortController()
  const result: ChatResult = { ...EMPTY_RESULT, calls: [] }
  let waits = false
  let pressed = 0
  const stopListening = io.onSignal(() => {
    pressed += 1
    if (pressed > 1 || waits || result.turn === undefined) return abort.abort()
    callServer(data, 'POST', `/local/chat/turns/${result.turn}/stop`, {}).catch(() => abort.abort())
  })
  try {
    for await (const line of streamLines<ConversationLine>(data, method, path, {
      body,
      signal: abort.signal,
    })) {
      waits = line.type === 'rests' || (waits && line.type === 'call')
      note(result, line)
      if (line.type !== 'turn') show(line, output)
      else if (body?.conversation === 'last' && line.goesOn)
        output?.note(
          `Conversation ${line.conversation}: ${disarmed(line.title)} (--new starts another)`,
        )
      if (line.type === 'rests') (output?.note ?? io.err)(WAITING)
    }
  } catch (thrown) {
    throw result.turn === undefined ? thrown : serverGone(result, thrown)
  } finally {
    stopListening()
  }
  if (result.state === 'running') await reportUnfinished(result, abort.signal.aborted, io)
  if (values.json) io.out(JSON.stringify(result))
  return result
}

const EMPTY_RESULT: Omit<ChatResult, 'calls'> = {
  conversation: undefined,
  turn: undefined,
  state: 'running',
  text: '',
  why: null,
  evidence: null,
  model: null,
  usd: null,
  tokens: { in: 0, out: 0 },
}

const WAITING = '  Waiting for the decision. Ctrl-C stops waiting; the request stays open.'

const note = (result: ChatResult, line: ConversationLine) => {
  if (line.type === 'turn')
    Object.assign(result, { turn: line.turn, conversation: line.conversation })
  if (line.type === 'said') result.text = [result.text, line.text].filter(Boolean).join('\n\n')
  if (line.type === 'call' && !['pending', 'running'].includes(line.state)) {
    const { tool, state, text, approval } = line
    result.calls = result.calls.filter((c) => c.state !== 'waiting' || c.tool !== tool)
    result.calls.push({ tool, state, text, approval: approval?.id ?? null })
  }
  if (line.type === 'rests') result.evidence = line.evidence
  if (line.type === 'end') {
    const { type: _, ...end } = line
    Object.assign(result, end)
  }
}

const show = (line: ConversationLine, output: ChatOutput | undefined) => {
  if (!output) return
  if (line.type === 'text') output.text(line.text)
  if (line.type === 'again') output.again()
  if (line.type === 'said') output.said(line.text)
  if (line.type === 'call') output.call(line)
  if (line.type === 'rests') output.evidence(line.evidence)
  if (line.type === 'end') output.end(line)
}

const reportUnfinished = async (result: ChatResult, wasInterrupted: boolean, io: Io) => {
  if (!wasInterrupted) throw serverGone(result, undefined)
  result.state = 'waiting'
  if (result.conversation !== undefined)
    io.err(
      `The request stays open. See the result later: jarvis chat --conversation ${result.conversation}`,
    )
}

const serverGone = ({ conversation }: ChatResult, cause: unknown) =>
  new AppError('failed', 'The server stopped in the middle of the answer.', {
    cause,
    next: `The answer continues after a restart: jarvis chat --conversation ${conversation}`,
  })
