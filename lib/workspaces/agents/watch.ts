/**
 * Follows the output of a run and stores it: each line in one transaction with what it changes, so that a
 * restart neither loses nor repeats anything. The state comes from events only; silence means nothing.
 */
import { setImmediate } from 'node:timers/promises'
import { agentOf } from '../../base/agents.ts'
import type { Clock } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { followRun, type Piece, type RunEnd } from '../../cluster/detach.ts'
import { driverOf } from './drivers/driver.ts'
import { createLineReader, type OutputLine } from './lines.ts'
import type { ClaudeEvent, ModelUsage, TurnOutcome } from './protocol.ts'
import type { ProcessRef, Runner } from './runner.ts'
import type { RunProgress, RunStore } from './store.ts'
import type { ClaudeQuestion, ClaudeRun } from './types.ts'

export type Watcher = {
  clock: Clock
  runner: Runner
  store: RunStore
  /** Replaces secrets that the run knows. */
  mask(text: string): string
  /** Called in the transaction that stores the result. */
  onCosts(usage: readonly ModelUsage[]): void
  /** `isMasked`: a secret in it was replaced. */
  onQuestion(question: ClaudeQuestion, isMasked: boolean): void
  onWithdrawn(question: Pick<ClaudeQuestion, 'run' | 'request'>): void
  /** Whether the environment is known to be stopped. */
  isOff(): boolean
  /** Says for people that the environment cannot be reached now. */
  report(text: string): void
}

export type WatchEnd = { outcome: TurnOutcome | 'lost'; text: string }

/** The API may be overloaded for a moment. */
const STUCK_AFTER_RETRIES = 3

/**
 * Resolves when the process has ended. Rejects with the reason of `signal`; the process then goes on, and
 * watching again continues where this stopped.
 */
export const watchRun = async (
  watcher: Watcher,
  { run, ref }: { run: ClaudeRun; ref: ProcessRef },
  signal: AbortSignal,
): Promise<WatchEnd> => {
  const { runner, store } = watcher
  const stored = store.find(run.id)?.readBytes ?? 0
  const reader = createLineReader(stored)
  const state = createState(watcher, run, ref)
  const countOutput = createOutputLimit()
  for (const { line } of store.lines(run.id)) {
    countOutput(line)
    state.remember(driverOf(run.options).readEvents(line))
  }
  if (state.result) state.closeInput()
  let isStuck = false
  const onSilence = ({ message }: AppError): void => {
    const text = `${message} Trying again.`
    isStuck = true
    watcher.report(text)
    store.change(run.id, { state: 'stuck', text })
  }
  const onPiece = async ({ bytes, end }: Piece): Promise<void> => {
    if (isStuck) store.change(run.id, { state: activeState(store, run), text: '' })
    isStuck = false
    for (const line of reader.read(bytes)) {
      countOutput(line.text)
      state.take(line)
      // Each line waits for the disk; thousands in a row would hold up the server, and STOP with it.
      await setImmediate()
      signal.throwIfAborted()
    }
    if (reader.isTooLong()) reader.skip(await runner.restOfLine(ref, reader.position()))
    // On a full disk its output is lost, and it would work and spend unseen.
    if (!end && bytes.length === 0 && DISK_FULL.test(await runner.errors(ref).catch(() => '')))
      state.stop('failed', diskFull(run))
  }
  const end = await followRun({
    clock: watcher.clock,
    signal,
    read: () => runner.read(ref, reader.position(), signal),
    isWaiting: true,
    onPiece,
    silenceMs: Infinity,
    onSilence,
    isOff: watcher.isOff,
  })
  if (state.result || end === 'off') return state.result ?? STOPPED
  return noResult(store.require(run.id), end, watcher.mask(await runner.errors(ref)))
}

/** Characters of a run. A short line counts as `LEAST_LINE`, because each takes a transaction. */
const MOST_OUTPUT = 50_000_000
const LEAST_LINE = 1000
const MOST_OPEN_QUESTIONS = 20

/** Counts lines, and throws `failed` before an environment can fill Jarvis' disk. */
const createOutputLimit = () => {
  let total = 0
  return (line = '') => {
    total += Math.max(line.length, LEAST_LINE)
    if (total > MOST_OUTPUT)
      throw new AppError('failed', 'Stopped: it wrote more output than a run may keep.')
  }
}

const DISK_FULL = /no space left|ENOSPC|disk quota exceeded/i
const diskFull = ({ environment }: ClaudeRun) => `The disk of ${environment} is full.`

const STOPPED: WatchEnd = { outcome: 'lost', text: 'Its environment was stopped.' }

const activeState = (store: RunStore, { id }: ClaudeRun) =>
  store.openQuestions().some((question) => question.run === id) ? 'waiting' : 'working'

const noResult = (run: ClaudeRun, end: RunEnd, errors: string): WatchEnd => {
  if (DISK_FULL.test(errors)) return { outcome: 'failed', text: diskFull(run) }
  if (end === 'lost')
    return {
      outcome: 'lost',
      text: 'The process vanished, as after a restart of the environment. Its last costs are unknown.',
    }
  if (run.options.inTerminal && end.code === 0)
    return { outcome: 'done', text: 'Claude Code in the terminal has ended.' }
  if (driverOf(run.options).success === 'exit' && end.code === 0 && run.turns > 0)
    return { outcome: 'done', text: `${agentOf(run.options).name} is done.` }
  const said = errors.split('\n').at(-1)
  // 129, 137, 143: ended by a signal, which leaves no result.
  return end.code > 128
    ? {
        outcome: 'interrupted',
        text: run.options.isRelayed
          ? 'It was stopped.'
          : 'It was ended before it could say what it cost.',
      }
    : {
        outcome: 'failed',
        text: said || `${agentOf(run.options).name} ended with exit code ${end.code}.`,
      }
}

const MAX_REPEATS = 5

/** Returns true when a tool was used with the same input for the fifth time in a row. */
const createLoopDetector = () => {
  let last = ''
  let count = 0
  return (tool: string, input: Record<string, unknown>): boolean => {
    const use = JSON.stringify([tool, input])
    count = use === last ? count + 1 : 1
    last = use
    return count >= MAX_REPEATS
  }
}

const createState = (watcher: Watcher, run: ClaudeRun, ref: ProcessRef) => {
  const { store, runner, clock, mask } = watcher
  const isLoop = createLoopDetector()
  let turns = 0
  let result: WatchEnd | undefined
  let stoppedFor: WatchEnd | undefined

  /** Ends the process for a reason that it does not know itself. */
  const stop = (outcome: TurnOutcome, text: string) => {
    if (stoppedFor) return
    stoppedFor = { outcome, text }
    runner.stop(ref).catch(() => watcher.report('The run could not be stopped.'))
  }

  const closeInput = () =>
    void runner.closeInput(ref).catch(() => watcher.report('The run could not be ended.'))

  /** Facts that later events need. Has no effects, so that it can be repeated after a restart. */
  const remember = (events: readonly ClaudeEvent[]): boolean => {
    let repeats = false
    for (const event of events) {
      if (event.type === 'tool') repeats = isLoop(event.name, event.input)
      if (event.type === 'turn') turns++
      if (event.type === 'result' || event.type === 'failure')
        result = { outcome: event.outcome, text: event.text }
    }
    return repeats
  }

  const record = (event: ClaudeEvent) => {
    if (event.type === 'question') {
      if (store.openQuestions().filter((open) => open.run === run.id).length >= MOST_OPEN_QUESTIONS)
        throw new AppError('failed', 'Stopped: it asked too many questions at once.')
      const { request, tool, input, why } = event
      const question = { run: run.id, request, tool, input, why, askedAt: clock.now() }
      store.addQuestion(question)
    }
    if (event.type === 'withdrawn') {
      const gone = { behavior: 'deny', message: 'Claude no longer needs an answer.' } as const
      store.answer({ run: run.id, request: event.request }, gone, 'Claude', clock.now())
    }
    if (event.type === 'result') watcher.onCosts(usageOf(event))
    if (event.type === 'turn') store.change(run.id, { turns: turns + 1 })
    const progress = progressOf(event, store, store.require(run.id))
    if (progress) store.change(run.id, progress)
  }

  return {
    get result() {
      return stoppedFor ?? result
    },
    remember,
    closeInput,
    stop,
    take(line: OutputLine) {
      const text = line.text === undefined ? tooLong(line) : mask(line.text)
      const events = driverOf(run.options).readEvents(text)
      store.tx(() => {
        store.addLine(run.id, line, text, clock.now())
        for (const event of events) record(event)
      })
      if (remember(events))
        stop('failed', `Stopped: it did the same thing ${MAX_REPEATS} times in a row.`)
      for (const event of events) {
        if (event.type === 'question')
          watcher.onQuestion(store.question(run.id, event.request)!, text !== line.text)
        if (event.type === 'retry' && event.status === 401)
          stop('login', 'Anthropic refuses the key or the login of this environment.')
        if (event.type === 'turn' && !event.isLast && turns >= run.options.maxTurns)
          stop('turns', 'Stopped: it has reached its turn limit.')
        if (event.type === 'result' || event.type === 'failure') closeInput()
        if (event.type === 'withdrawn') watcher.onWithdrawn({ run: run.id, request: event.request })
      }
    },
  }
}

/** Stored instead of the line, and shown as such. */
const tooLong = ({ start, end }: OutputLine) =>
  JSON.stringify({ type: 'left-out', bytes: end - start })

/** Versions that report no usage since the last result report each process alone. */
const usageOf = ({ usage, sessionUsd }: Extract<ClaudeEvent, { type: 'result' }>) =>
  usage ?? [{ model: 'unknown', in: 0, out: 0, cacheRead: 0, cacheWrite: 0, usd: sessionUsd }]

const progressOf = (
  event: ClaudeEvent,
  store: RunStore,
  run: ClaudeRun,
): RunProgress | undefined => {
  switch (event.type) {
    case 'question':
      return { state: 'waiting' }
    case 'retry':
      return event.attempt < STUCK_AFTER_RETRIES
        ? undefined
        : { state: 'stuck', text: `Anthropic refuses its requests: ${event.reason}.` }
    case 'result':
      return { turns: Math.round(event.turns) }
    case 'tool-result':
      return { state: activeState(store, run), text: '', turns: run.turns + 1 }
    case 'start':
    case 'session':
    case 'text':
    case 'tool':
      return { state: activeState(store, run), text: '' }
    default:
      return undefined
  }
}

/** Throws if the run has not done what it was asked for, so that its job fails, too. */
export const requireDone = ({ outcome, text }: WatchEnd): string => {
  if (outcome === 'done') return 'done'
  throw new AppError('failed', text || 'The run ended without a reason.', {
    next: NEXT[outcome],
  })
}

const NEXT: Record<Exclude<WatchEnd['outcome'], 'done'>, string> = {
  failed: 'Read its output, then try again.',
  login: 'Log this environment in again, then resume the run.',
  budget: 'Raise its budget and resume it.',
  turns: 'Raise its turns and resume it.',
  interrupted: 'Resume it when you like.',
  lost: 'Start the environment, then resume the run.',
}
