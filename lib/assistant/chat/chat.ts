/**
 * Conversations with Jarvis. A turn runs on the server: it continues when the page is closed or the
 * server restarts, and pauses while an approval is pending. Changes go through the tool executor.
 */

import { days } from '../../base/clock.ts'
import { AppError, messageOf, toAppError } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { clean, type Log } from '../../base/log.ts'
import type { Requester } from '../../base/requester.ts'
import { paths } from '../../base/urls.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import type { Rights } from '../../safety/accounts/rights.ts'
import type { AuditLog } from '../../safety/audit/audit-log.ts'
import type { KillSwitch } from '../../safety/kill-switch.ts'
import type { Safety } from '../../safety/safety.ts'
import { auditEntry } from '../../tools/action-store.ts'
import { taintContextOf } from '../../tools/policy-input.ts'
import type { Reader, ToolExecutor } from '../../tools/types.ts'
import type { Llm } from '../llm/llm.ts'
import type { Memory } from '../memory/memory.ts'
import type { TurnEvidence } from './evidence.ts'
import type { IntentAnswer } from './intents/answer.ts'
import { YES } from './intents/languages/en-messages.ts'
import { createLiveTurns, type TurnNews } from './live-turns.ts'
import { createRequests } from './model-request.ts'
import { createOrderTurns } from './order-turn.ts'
import type { PlannedOrderOptions } from './planned-orders.ts'
import { createQuestions, ownerOf } from './questions.ts'
import { keepInMemory, type MemoryOfChat } from './remembering.ts'
import {
  type ChatExchange,
  type ChatStep,
  type Conversation,
  type ConversationOrigin,
  createChatStore,
  type Turn,
} from './store.ts'
import {
  asksModel,
  checkQuestion,
  findIncidentStep,
  ftsQuery,
  isPasted,
  markdownOf,
  wordsIn,
} from './text.ts'
import { outcomeOf, recoverStep } from './tool-outcome.ts'
import { halted, runTurn } from './turn.ts'
import { SERVER_CLOSING, type TurnEnding } from './turn-events.ts'
import { watchWaitingSteps } from './waiting-steps.ts'

export type ChatOptions = PlannedOrderOptions & {
  log: Log
  bus: Pick<Bus<Events>, 'emit' | 'on'>
  llm: Pick<Llm, 'stream' | 'status'>
  executor: Pick<ToolExecutor, 'call' | 'dryRun' | 'action' | 'since' | 'schemaOf'>
  memory?: (MemoryOfChat & Pick<Memory, 'recall' | 'find' | 'dropConversation'>) | undefined
  /** Aborted by STOP. */
  stop: { signal(): AbortSignal } & Partial<Pick<KillSwitch, 'onChange'>>
  rights?: Pick<Rights, 'whyEnded'> | undefined
  auditLog?: Pick<AuditLog, 'write'> | undefined
  /** What is wrong now, the most urgent first. */
  problems?(): readonly PresentProblem[]
  jobs?: Pick<Jobs, 'find' | 'saved'> | undefined
  rules?: Rules | undefined
  safety: {
    approvals: Pick<Safety['approvals'], 'current' | 'markReported'>
    taint: Pick<Safety['taint'], 'taint' | 'taintedBy' | 'readNames' | 'copy'>
  }
  persona?: string | undefined
}

export type RuleRequest = {
  reader: Reader
  earlier: readonly ChatExchange[]
  /** Who gives an order, if that is somebody other than the reader. */
  orderedBy?: Requester | undefined
}

export type Rules = {
  /** Answers a message without a model. Undefined if it needs one. */
  answer(message: string, asking: RuleRequest): IntentAnswer | undefined
  /** Whether it negates an order or asks about one, and gives none. */
  asksForNoChange(message: string): boolean
  /** Whether it asks for a change, in whatever words. */
  asksForChange(message: string): boolean
  /** Whether a start would interrupt the application with this id. */
  isRunning(application: string): boolean
  /** Without a model: says what would work. */
  suggest(message: string, asking: RuleRequest): IntentAnswer
}

/** A turn with its steps, and the text that is being written now. */
export type LiveTurn = Turn & {
  steps: ChatStep[]
  evidence?: TurnEvidence | undefined
  saying?: string | undefined
  status?: string | undefined
}

export type TurnRequest = {
  /** Undefined starts a new conversation. */
  conversation?: number | undefined
  text: string
  caller: Requester
  origin: ConversationOrigin
  /**
   * Earlier messages, for clients that keep the conversation themselves (OpenAI clients send all of
   * it each time).
   */
  history?: readonly ChatExchange[] | undefined
  /**
   * The source of text written by others in the question. Taints the conversation before the model
   * is asked.
   */
  tainted?: string | undefined
  /** The text comes from speech recognition, in whole or in part. */
  isSpoken?: boolean | undefined
}

/**
 * Who owns a conversation: an account, a token or the command line. A name alone proves nothing.
 */
export type ConversationOwner = Pick<Requester, 'kind' | 'name' | 'token'>

export type Chat = {
  /**
   * Stores the turn and starts it. Throws `invalid`, `not-found`, `forbidden`, `busy`, `halted`.
   */
  ask(question: TurnRequest): Turn
  /** Stops a turn. Machines can stop only their own. Actions that have already started continue. */
  cancel(turn: number, by: ConversationOwner): void
  turn(id: number): LiveTurn | undefined
  /** Tokens used by a turn so far. */
  tokensOf(turn: number): { in: number; out: number }
  /** A conversation with its turns, oldest first. Only for its owner. Throws `not-found`. */
  read(id: number, caller: ConversationOwner): { conversation: Conversation; turns: LiveTurn[] }
  list(caller: ConversationOwner, words?: string): Conversation[]
  rename(id: number, title: string, caller: ConversationOwner): void
  drop(id: number, caller: ConversationOwner): void
  /** The conversation as Markdown. */
  asMarkdown(id: number, caller: ConversationOwner): string
  /** Calls `listener` for every event of a turn. Returns a function that unsubscribes. */
  follow(turn: number, listener: (news: TurnNews) => void): () => void
  /** Ends the turns of those who lost their rights, also those that wait. */
  endWithoutRights(): void
  /** Continues unfinished turns after a restart. */
  recover(): void
  sweep(): number
  close(): void
}

const OPENAI_RETENTION_MS = days(30)

export const createChat = (options: ChatOptions): Chat => {
  const { clock, log, bus, executor, memory } = options
  const { taint: taintStore } = options.safety
  const store = createChatStore(options)
  const { ownConversation, createTurn } = createQuestions({ store, taintStore })
  const requests = createRequests({ ...options, store })
  const asksForNoChange = options.rules?.asksForNoChange
  const running = new Map<number, AbortController>()
  const live = createLiveTurns(store, options)
  const { show, viewOf } = live
  let isClosed = false

  const taint = ({ conversation }: Pick<Turn, 'conversation'>, source: string) =>
    taintStore.taint(`conversation/${conversation}`, source)
  const orders = createOrderTurns({ ...options, store, show }, (id) => {
    try {
      const turn = store.turn(id)
      if (turn?.state === 'waiting') run(turn)
    } catch (error) {
      log.error('chat: cannot run a planned order', { turn: id, reason: messageOf(error) })
    }
  })

  const finish = (turn: Turn, { state, why }: TurnEnding) => {
    live.forget(turn.id)
    if (state !== 'waiting') orders.end(turn, { state, why })
    const { caller } = turn
    if (caller.token)
      taintStore.copy(`conversation/${turn.conversation}`, taintContextOf({ caller }))
    if (state === 'waiting') store.setState(turn.id, 'waiting')
    else if (store.end(turn.id, state, why)) saveToMemory(turn)
    const ended = store.turn(turn.id)
    if (ended) live.notify(turn.id, { type: 'end', turn: ended })
    bus.emit('chat.changed', { conversation: turn.conversation, turn: turn.id })
    startNext(turn.conversation)
  }

  /** Saves a summary of the conversation in the memory. */
  const saveToMemory = ({ conversation: id }: Turn) => {
    const conversation = store.conversation(id)
    if (!conversation || !memory) return
    try {
      const tainted = taintStore.taintedBy(`conversation/${id}`) !== undefined
      keepInMemory(memory, { ...conversation, tainted }, store.turns(id, 20).map(viewOf))
    } catch (error) {
      log.warn('chat: cannot save a conversation in the memory', { reason: messageOf(error) })
    }
  }

  /** Actions that have already started continue. */
  const halt = (turn: Turn, why: string) => {
    const controller = running.get(turn.id)
    if (controller) controller.abort(new Error(why))
    else if (store.turn(turn.id)?.endedAt === undefined) finish(turn, { state: 'stopped', why })
  }

  /** Returns true if the owner of the turn has lost their rights. */
  const endIfWithoutRights = (turn: Turn): boolean => {
    const { id, caller, conversation } = turn
    const isOrder = store.turn(id)?.model === 'rules'
    // The model of an admin reads files, so it needs that role to its end.
    const reason = options.rights?.whyEnded(caller, isOrder ? undefined : caller.scope)
    if (!reason) return false
    if (running.get(id)?.signal.aborted || store.turn(id)?.endedAt !== undefined) return true
    orders.reportMissed(turn, reason)
    halt(turn, reason)
    options.auditLog?.write({
      ...auditEntry(
        { tool: isOrder ? 'chat.order' : 'chat.answer', args: { conversation } },
        caller,
      ),
      ...{ verdict: 'refuse', rule: 'access', outcome: 'cancelled' },
      reason: isOrder ? `"${clean(turn.question).slice(0, 200)}": ${reason}` : reason,
    })
    return true
  }

  /** A turn that waits for an approval or for its time would go on after STOP is released. */
  const stopListening = options.stop.onChange?.(({ state }) => {
    if (!state.pressed) return
    for (const turn of store.openTurns().filter((open) => open.state === 'waiting')) {
      orders.reportMissed(turn, STOPPED)
      halt(turn, STOPPED)
    }
    waiting.check()
  })

  const askingFor = (turn: Turn): RuleRequest => ({
    reader: { caller: turn.caller, context: `conversation/${turn.conversation}` },
    earlier: store.exchanges(turn.conversation, turn.id),
    orderedBy: orders.requesterOf(turn.id),
  })

  /** If no model answers, the rules do as they would without one, unless the model has already acted. */
  const askModel = async (turn: Turn, stopped: AbortSignal): Promise<TurnEnding> => {
    const { llm, rules } = options
    const request = () => requests.of(store.turn(turn.id) ?? turn)
    const turnOptions = { store, llm, executor, request, show, asksForNoChange, isOfModel: true }
    const ending = await runTurn(turnOptions, turn, stopped)
    const hasActed = store.steps(turn.id).some((step) => step.action ?? step.approval)
    if (!ending.isUnanswered || hasActed) return ending
    const answer = rules?.answer(wordsIn(turn.question), askingFor(turn))
    if (!answer || answer.call) return ending
    if (answer.tainted) taint(turn, answer.intent)
    const text = answer.read ? await answer.read() : answer.text
    if (stopped.aborted) return halted(stopped)
    const repeated = findIncidentStep(store.steps(turn.id)) && answer.shown
    sayByRules(turn, { ...answer, text: text.slice(repeated?.text.length).trim() })
    return { state: 'done', why: `${ending.why} This answer comes from the rules.` }
  }

  /** `lookUp`: reads the answer of the rules, in place of a model. */
  const run = (turn: Turn, lookUp?: (stopped: AbortSignal) => Promise<TurnEnding>) => {
    if (isClosed || running.has(turn.id) || endIfWithoutRights(turn)) return
    const controller = new AbortController()
    running.set(turn.id, controller)
    store.setState(turn.id, 'running')
    // STOP ends what runs. Later questions are answered; the tool executor refuses actions.
    const stop = options.stop.signal()
    const stopped = stop.aborted ? controller.signal : AbortSignal.any([controller.signal, stop])
    const work = lookUp
      ? lookUp(stopped)
      : store.turn(turn.id)?.model === 'rules'
        ? orders.run(turn, stopped)
        : askModel(turn, stopped)
    work
      .catch((error): TurnEnding => {
        const appError = toAppError(error)
        log.error('chat: a turn failed', { turn: turn.id, reason: appError.message })
        return { state: 'failed', why: appError.message }
      })
      .then((ending) => {
        running.delete(turn.id)
        if (!isClosed) finish(turn, ending)
      })
      .catch((error) => log.error('chat: cannot finish a turn', { reason: messageOf(error) }))
  }

  /** Starts the next question of a conversation, unless one is running. */
  const startNext = (conversation: number) => {
    const open = store.openTurns().filter((t) => t.conversation === conversation)
    if (open.some((t) => t.state === 'running')) return
    const first = open.find((t) => t.state === 'queued')
    if (first) start(first)
  }

  const hasModel = (): boolean => options.llm.status().providers.length > 0

  /** Only the model knows what a "yes" after its answer means. */
  const agreesWithModel = ({ id, conversation, question }: Turn): boolean => {
    if (!YES.test(question)) return false
    const last = store.turns(conversation).findLast((one) => one.id < id)
    return last !== undefined && last.model !== 'rules'
  }

  /** Answers by rules if possible; asks a model only for the rest. */
  const start = (turn: Turn) => {
    if (endIfWithoutRights(turn)) return
    const typed = wordsIn(turn.question)
    const asking = askingFor(turn)
    const answer = options.rules?.answer(typed, asking)
    // A document could pretend that it has ended and that an order follows.
    if (answer?.call && typed === turn.question) {
      orders.prepare(answer.call, turn, answer.perform)
      return run(turn)
    }
    if (hasModel() && (needsModel(turn, answer) || agreesWithModel(turn))) {
      if (answer?.shown) {
        const { text, ...extras } = answer.shown
        taint(turn, 'incident_status')
        // The rounds of the model begin with 1.
        store.said(turn, 0, text, [], extras)
      }
      return run(turn)
    }
    if (answer && !answer.call) {
      if (answer.tainted) taint(turn, answer.intent)
      const { read } = answer
      if (read)
        return run(turn, async (stopped) => {
          const text = await read()
          if (stopped.aborted) return halted(stopped)
          sayByRules(turn, { ...answer, text })
          return { state: 'done' }
        })
      sayByRules(turn, answer)
      return finish(turn, { state: 'done' })
    }
    const suggestion = options.rules?.suggest(turn.question, asking)
    if (suggestion) sayByRules(turn, suggestion)
    finish(turn, { state: 'failed', why: NO_MODEL })
  }
  const sayByRules = (turn: Turn, { text, offers, page, links }: IntentAnswer) => {
    const round = (store.steps(turn.id).at(-1)?.round ?? 0) + 1
    const mayAskModel = (hasModel() && !turn.question.startsWith('/')) || undefined
    store.said(turn, round, text, [], { offers, page, links, mayAskModel })
    store.model(turn.id, 'rules', 0)
  }

  /** Continues a turn when the approval or action that it waited for has ended. */
  const resumeAfter = (step: ChatStep) => {
    const turn = store.turn(step.turn)
    const outcome = turn && outcomeOf(step, turn, options)
    if (!outcome) return
    store.step(step.id, outcome)
    if (turn.endedAt !== undefined) return
    // Show the outcome before the model comments on it.
    show(turn, { type: 'step' })
    run(turn)
  }
  const waiting = watchWaitingSteps({ ...options, store }, resumeAfter)

  return {
    ask(given) {
      const question = checkQuestion(given.text)
      // One transaction: an error leaves no empty conversation behind, and the disk is synced once.
      const turn = options.db.tx(() => createTurn(given, question))
      orders.askedBy(turn.id, orderCallerOf(given, turn))
      startNext(turn.conversation)
      bus.emit('chat.changed', { conversation: turn.conversation, turn: turn.id })
      return store.turn(turn.id)!
    },
    cancel(id, by) {
      const turn = store.turn(id)
      if (!turn) throw new AppError('not-found', 'This turn does not exist.')
      if (by.kind !== 'person') ownConversation(turn.conversation, by)
      halt(turn, `${clean(by.name)} has stopped me.`)
    },
    endWithoutRights() {
      for (const turn of store.openTurns()) endIfWithoutRights(turn)
    },
    turn(id) {
      const turn = store.turn(id)
      return turn && viewOf(turn)
    },
    tokensOf: (id) => store.turn(id)?.tokens ?? { in: 0, out: 0 },
    read(id, caller) {
      const conversation = ownConversation(id, caller)
      return { conversation, turns: store.turns(id).map(viewOf) }
    },
    list(caller, words) {
      const match = words && ftsQuery(words)
      return match ? store.search(ownerOf(caller), match, 100) : store.list(ownerOf(caller), 100)
    },
    rename(id, title, caller) {
      ownConversation(id, caller)
      const name = clean(title).trim().slice(0, 120)
      if (!name) throw new AppError('invalid', 'The title is empty.')
      store.rename(id, name)
      bus.emit('chat.changed', { conversation: id, turn: 0 })
    },
    drop(id, caller) {
      ownConversation(id, caller)
      for (const turn of store.turns(id))
        running.get(turn.id)?.abort(new Error('The conversation was deleted.'))
      store.drop(id)
      memory?.dropConversation(id)
      bus.emit('chat.changed', { conversation: id, turn: 0 })
    },
    asMarkdown(id, caller) {
      const conversation = ownConversation(id, caller)
      return markdownOf(conversation, store.turns(id, Number.MAX_SAFE_INTEGER).map(viewOf))
    },
    follow: live.follow,
    recover() {
      for (const turn of store.openTurns()) {
        if (turn.state !== 'running') continue
        for (const step of store.steps(turn.id))
          if (step.state === 'running') store.step(step.id, recoverStep(step, turn, options))
        run(turn)
      }
      for (const turn of store.openTurns())
        if (turn.state === 'queued') startNext(turn.conversation)
      waiting.check()
      orders.recover()
    },
    sweep: () => store.sweep(clock.now() - OPENAI_RETENTION_MS),
    close() {
      isClosed = true
      stopListening?.()
      waiting.close()
      orders.close()
      for (const controller of running.values()) controller.abort(SERVER_CLOSING)
    },
  }
}

/**
 * What a person types is that person's own click. Spoken, pasted or piped text, and orders that come
 * through a token, the command line or another program, are requests of a machine.
 */
const orderCallerOf = (
  { caller, origin, tainted, isSpoken, text }: TurnRequest,
  turn: Turn,
): Requester =>
  caller.kind === 'person' &&
  (origin === 'web' || origin === 'telegram') &&
  tainted === undefined &&
  !isSpoken &&
  !isPasted(text)
    ? caller
    : turn.caller

const needsModel = ({ question }: Turn, answer: IntentAnswer | undefined): boolean => {
  if (!answer || answer.call || answer.isUnsure || asksModel(question)) return true
  return answer.tellsState === true && answer.shown?.incident?.hasFailedRepair === true
}

const STOPPED = 'STOP was pressed.'
const NO_MODEL = `No model is connected. Connect one at ${paths.modelSettings()}.`
