/**
 * Runs an order that rules have understood, as the click of the person who typed it. The outcome is
 * the answer; no model takes part.
 */
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { Requester } from '../../base/requester.ts'
import type { IntentAnswer, ShownIncident } from './intents/answer.ts'
import type { OrderCall } from './intents/order-calls.ts'
import { createPlannedOrders, type PlannedOrderOptions } from './planned-orders.ts'
import type { Turn } from './store.ts'
import { type ChatCallOptions, runCall } from './tool-call.ts'
import { halted } from './turn.ts'
import type { TurnEnding } from './turn-events.ts'

/** `resume` is called with a turn whose planned time has come. */
export const createOrderTurns = (
  options: ChatCallOptions &
    PlannedOrderOptions & { bus: Pick<Bus<Events>, 'emit'>; stop: { signal(): AbortSignal } },
  resume: (turn: number) => void,
) => {
  const { store, db, clock, bus } = options
  const plans = createPlannedOrders(options, resume)
  /** Who typed the orders that have not run yet. A restart forgets them on purpose. */
  const requesters = new Map<number, Requester>()

  const lastStep = (turn: Turn) => store.steps(turn.id).at(-1)
  const nextRound = (turn: Turn) => (lastStep(turn)?.round ?? 0) + 1
  const say = (turn: Turn, said: string | ShownIncident) => {
    if (typeof said === 'string') return store.said(turn, nextRound(turn), said, [])
    const { text, ...extras } = said
    return store.said(turn, nextRound(turn), text, [], extras)
  }
  const addCall = (turn: Turn, { tool, args }: OrderCall) => {
    const round = nextRound(turn)
    store.said(turn, round, '', [{ id: `order_${round}`, name: tool, raw: JSON.stringify(args) }])
  }

  /** Undefined once the call has succeeded. */
  const continueCall = async (
    turn: Turn,
    stopped: AbortSignal,
  ): Promise<TurnEnding | undefined> => {
    const caller = requesters.get(turn.id)
    if (lastStep(turn)!.state === 'pending') {
      if (stopped.aborted) return halted(stopped)
      if (!caller) return { state: 'failed', why: TOO_LATE }
      await runCall(options, { ...turn, caller }, lastStep(turn)!, stopped)
    }
    const { state, text } = lastStep(turn)!
    if (state === 'waiting' || state === 'running') return { state: 'waiting' }
    const outcome = text.replace(/^\[[\w-]+\] /, '')
    if (state !== 'done') return { state: 'failed', why: outcome }
    return say(turn, outcome)
  }

  /** Undefined if the plan has moved on: it got its time, or became a call. */
  const continuePlan = (turn: Turn): TurnEnding | undefined => {
    const plan = plans.find(turn.id)
    if (!plan) return { state: 'done' }
    if (plan.dueAt === null) return db.tx(() => say(turn, plans.schedule(turn.id, plan)))
    if (plan.dueAt > clock.now()) {
      plans.wait(turn.id, plan.dueAt)
      return { state: 'waiting' }
    }
    const whyNot = plans.whyNot(plan)
    if (whyNot) return { state: 'failed', why: `The planned order did not run: ${whyNot}.` }
    requesters.set(turn.id, plan.by)
    const needless = plans.whyNeedless(plan)
    db.tx(() => {
      plans.remove(turn.id)
      if (needless) say(turn, needless)
      else addCall(turn, plan)
    })
    return undefined
  }

  /** Whether the order has a time and was accepted, so that nobody may be watching any more. */
  const isUnattended = (turn: Turn): boolean => {
    if (store.turn(turn.id)?.model !== 'rules') return false
    const [first, ...later] = store.steps(turn.id)
    return plans.find(turn.id)
      ? first?.state !== 'refused'
      : later.some(({ kind }) => kind === 'call')
  }

  const reportMissed = (turn: Turn, why: string): void => {
    if (isUnattended(turn))
      bus.emit('order.missed', { conversation: turn.conversation, order: turn.question, why })
  }

  return {
    /** Remembers who asked, until the order runs. */
    askedBy: (turn: number, caller: Requester) => void requesters.set(turn, caller),
    requesterOf: (turn: number) => requesters.get(turn),
    reportMissed,
    end(turn: Turn, { state, why = '' }: TurnEnding) {
      if (state === 'failed') reportMissed(turn, why)
      requesters.delete(turn.id)
      plans.remove(turn.id)
    },
    /** `perform`: carries out an order that is no tool, and says what it has done. */
    prepare: ({ timing, ...call }: OrderCall, turn: Turn, perform?: IntentAnswer['perform']) =>
      db.tx(() => {
        store.model(turn.id, 'rules', 0)
        const caller = requesters.get(turn.id)
        if (perform) return say(turn, caller ? perform(caller) : TOO_LATE)
        if (!timing) return addCall(turn, call)
        if (caller?.kind !== 'person' || caller.scope === 'view') return say(turn, ONLY_PEOPLE)
        if (options.stop.signal().aborted) return say(turn, STOP_IS_PRESSED)
        if (timing.kind !== 'for') return plans.add(turn.id, { ...call, timing }, caller)
        addCall(turn, call)
        plans.add(turn.id, { ...call, tool: 'guest_start', timing }, caller)
      }),
    /** Continues the turn until the outcome is known, or until it waits for an approval or its time. */
    async run(turn: Turn, stopped: AbortSignal): Promise<TurnEnding> {
      for (;;) {
        const isCall = lastStep(turn)?.kind === 'call'
        const ending = isCall ? await continueCall(turn, stopped) : continuePlan(turn)
        if (ending) return ending
      }
    },
    recover: plans.recover,
    close: plans.close,
  }
}

/** An order that runs an hour after it was typed is a surprise. */
const TOO_LATE = 'The server restarted before this order ran. Nothing was changed.'
const STOP_IS_PRESSED =
  'Nothing was planned: STOP is pressed. Release it, then give the order again.'
const ONLY_PEOPLE =
  'Nothing was changed. Only a person who may operate can give an order with a time, typed on the page of Jarvis.'
