/** Removes the thoughts that a server leaves at the start of an answer. */
import { limitLength } from '../answer.ts'

/** Start and end of what is hidden. The last three are gpt-oss's; two of them enclose nothing. */
const HIDDEN = [
  ['<think>', '</think>'],
  ['<thinking>', '</thinking>'],
  ['[THINK]', '[/THINK]'],
  ['<|channel|>analysis', '<|end|>'],
  ['<|start|>assistant', ''],
  ['<|channel|>final<|message|>', ''],
] as const

/** Templates such as DeepSeek R1's open the thought in the prompt, so only its end arrives. */
const LONE_END = '</think>'

/** What earlier answers have shown about a model. The filter updates it. */
export type Habits = { thinks?: boolean; startsInThought?: boolean }

/** `discards`: the text before this piece has turned out to be a thought. */
type Filtered = { text: string; discards?: true }

/** A thought without a start is shown until its end arrives; from then on, such text is held back. */
export const createThoughtFilter = (habits: Habits) => {
  // Read once: another answer may change the habits meanwhile.
  const holdsBack = habits.startsInThought === true
  let held = ''
  let isStart = true
  /** The tag that ends the current thought. */
  let end: string | undefined
  let hasSeenTag = false
  /** The answer so far, while it may still be a thought without a start. */
  let doubtful = ''

  const read = (piece: string): Filtered => {
    held = limitLength(held + piece)
    if (!skipThoughts()) return { text: '' }
    const text = held
    held = ''
    return hasSeenTag ? { text } : readDoubtful(text)
  }

  /** Returns whether the answer itself has begun. */
  const skipThoughts = (): boolean => {
    while (isStart) {
      if (end !== undefined) {
        const at = held.indexOf(end)
        held = at < 0 ? held.slice(-end.length) : held.slice(at + end.length)
        if (at < 0) return false
      }
      held = held.trimStart()
      const tags = HIDDEN.find(([start]) => held.startsWith(start))
      end = tags?.[1]
      if (tags) {
        held = held.slice(tags[0].length)
        habits.thinks = hasSeenTag = true
      } else if (HIDDEN.some(([start]) => start.startsWith(held))) return false
      else isStart = false
    }
    return true
  }

  const readDoubtful = (text: string): Filtered => {
    const from = doubtful.length - LONE_END.length
    doubtful = limitLength(doubtful + text)
    const at = doubtful.indexOf(LONE_END, from)
    if (at < 0 || doubtful.includes('<think>')) return { text: holdsBack ? '' : text }
    const answer = doubtful.slice(at + LONE_END.length)
    habits.thinks = habits.startsInThought = hasSeenTag = isStart = true
    doubtful = ''
    return { ...read(answer), ...(!holdsBack && { discards: true }) }
  }

  return {
    read,
    /** At the end of the answer: the text that was held back and is no thought. */
    finish(): string {
      if (end !== undefined) return ''
      if (!holdsBack || !doubtful) return held
      habits.startsInThought = false
      return doubtful
    },
  }
}
