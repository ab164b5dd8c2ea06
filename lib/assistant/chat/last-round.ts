/** Decides when a model must answer instead of calling more tools. */
import type { ChatStep } from './store.ts'

export const MAX_ROUNDS = 12
/** How often the same call runs in a turn: a second look can show that a state has changed. */
export const MAX_REPEATS = 2

/** For the model. The tools stay in its prompt, because removing them would lose the cache. */
export const ANSWER_NOW =
  'No more tools can be called. Answer the question now, in words, from the results above. Say what you could not find out.'

export const isSameCall = (one: ChatStep, other: ChatStep): boolean =>
  one.kind === 'call' && one.tool === other.tool && one.args === other.args

/** After these steps of a turn: the rounds are used up, or the model repeats a call in vain. */
export const isLastRound = (steps: ChatStep[]): boolean =>
  (steps.at(-1)?.round ?? 0) >= MAX_ROUNDS - 1 ||
  steps.some((step, i) => {
    if (step.state !== 'refused') return false
    const same = steps.slice(0, i).filter((before) => isSameCall(before, step))
    // The model has not seen the refusals of its own round yet.
    const seen = same.filter(({ round }) => round < step.round)
    return seen.length >= MAX_REPEATS || seen.some(({ state }) => state === 'refused')
  })
