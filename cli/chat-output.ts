/**
 * Prints a conversation: answers on standard output, everything else on standard error. Control
 * sequences are removed. If standard output is not a terminal, each message is written when it is
 * complete.
 */
import { disarmed } from '../lib/base/sanitize.ts'
import type { ConversationLine } from '../routes/local/chat.ts'
import type { Io } from './io.ts'

type Call = Extract<ConversationLine, { type: 'call' }>
type End = Extract<ConversationLine, { type: 'end' }>

export type ChatOutput = ReturnType<typeof createChatOutput>

export const createChatOutput = (io: Io) => {
  const colours = coloursFor(io)
  const live = io.shows.out
  /** The current line as received, and the part of it that was already written. */
  let raw = ''
  let written = ''
  let hasStarted = false
  let isAtStart = true

  const put = (text: string) => {
    if (text === '') return
    io.write(text)
    isAtStart = text.endsWith('\n')
  }
  const startLine = () => {
    // When standard output is a pipe or a file, the two streams need no separation.
    if (!isAtStart && live) put('\n')
  }
  const note = (text: string) => {
    startLine()
    io.err(text)
  }
  /** Writes the part of the unfinished line that can no longer change. */
  const writeFinalPart = () => {
    // Wait for the whole escape sequence, so that it can be removed as one.
    if (raw.includes('\u001b')) return
    const safe = disarmed(raw.replace(/[\r\ud800-\udbff]$/, ''))
    if (!safe.startsWith(written)) return
    put(safe.slice(written.length))
    written = safe
  }
  const restOf = (line: string) => {
    const safe = disarmed(line)
    return safe.startsWith(written) ? safe.slice(written.length) : `\n${safe}`
  }
  const evidence = (known: End['evidence']) => {
    if (known) note(disarmed(known.text))
  }
  const reset = () => {
    raw = ''
    written = ''
    hasStarted = false
  }

  return {
    note: (text: string) => note(colours.dim(text)),
    text(piece: string) {
      if (!live) return
      hasStarted = true
      raw += piece
      for (let end = raw.indexOf('\n'); end >= 0; end = raw.indexOf('\n')) {
        put(`${restOf(raw.slice(0, end).replace(/\r$/, ''))}\n`)
        raw = raw.slice(end + 1)
        written = ''
      }
      writeFinalPart()
    },
    again() {
      if (hasStarted) note(colours.dim('(Another model takes over.)'))
      reset()
    },
    /** Ends a message: writes what is still missing. */
    said(whole: string) {
      if (!hasStarted) put(disarmed(unfenced(whole)))
      else put(restOf(raw))
      if (!isAtStart) put('\n')
      reset()
    },
    call(call: Call) {
      const words = describeCall(call)
      if (words) note(call.approval ? colours.loud(words) : colours.dim(words))
    },
    evidence,
    end({ state, why, model, usd, ...line }: End) {
      evidence(line.evidence)
      if (state !== 'done' || why)
        note(colours.loud(disarmed(why ?? `The answer ended early (${state}).`)))
      if (state === 'done' && io.shows.err && model && model !== 'rules')
        note(colours.dim(`· ${model}${usd ? `, $${usd.toFixed(4)}` : ''}`))
    },
  }
}

/** No colours when NO_COLOR is set (no-color.org), on dumb terminals and in files. */
const coloursFor = ({ env, shows }: Pick<Io, 'env' | 'shows'>) => {
  const has = shows.err && !env.NO_COLOR && env.TERM !== 'dumb'
  const paint = (code: number) => (text: string) => (has ? `\u001b[${code}m${text}\u001b[0m` : text)
  return { dim: paint(2), loud: paint(33) }
}

const MAX_LENGTH = 160

/** One line about a tool call; undefined when there is nothing to report. */
const describeCall = ({ tool, state, text, tookS, approval, action }: Call): string | undefined => {
  const name = disarmed(tool).slice(0, 60)
  if (state === 'pending') return undefined
  if (state === 'running') return `· ${name} …`
  if (approval)
    return [
      `· ${name} needs your approval: ${firstLineOf(text)}`,
      `  Review at ${approval.url}`,
      `  or: jarvis approvals approve ${approval.id} (deny ${approval.id})`,
    ].join('\n')
  if (state === 'waiting')
    return `· ${name} is still running${action ? ` as action ${action}` : ''}.`
  return `· ${name}: ${firstLineOf(text)}${tookS && tookS >= 1 ? ` (${Math.round(tookS)} s)` : ''}`
}

const firstLineOf = (text: string): string => {
  const line = disarmed(text.split('\n')[0]!.replace(/^\[\w[\w-]*\] /, ''))
  return line.length <= MAX_LENGTH ? line : `${line.slice(0, MAX_LENGTH - 1)}…`
}

/** Removes the code fence around a table: a terminal is monospaced anyway. */
const unfenced = (text: string): string => /^```\n([\s\S]*?)\n?```$/.exec(text.trim())?.[1] ?? text
