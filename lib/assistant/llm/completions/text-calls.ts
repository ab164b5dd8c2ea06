/**
 * Finds tool calls that a server left in the text. They count only at the start of a line and the
 * end of an answer; anywhere else they are quotations. Plain JSON must be the whole answer.
 */
import { limitLength } from '../answer.ts'
import { openers, readJsonCalls, readMarkedCalls, type TextCall } from './notations.ts'

const JSON_OPENERS = ['{', '[{', '```json']

const lettersOf = (text: string) => text.replace(/\W+/g, '')

/**
 * `tools`: the names that the model may call. Without any, all text passes. `given`: the texts that
 * it has read; a call that stands in one of them is a quotation too.
 */
export const createTextCallReader = (tools: readonly string[], given: readonly string[] = []) => {
  /** The start of a line that may become a call, or everything after an opener. */
  let held = ''
  let state: 'line start' | 'in line' | 'in calls' = 'line start'
  let hasShown = false

  const readPartOfLine = (part: string): string => {
    held = limitLength(held + part)
    if (state === 'line start') {
      const line = held.trimStart()
      const possible = hasShown ? openers : [...openers, ...JSON_OPENERS]
      if (possible.some((opener) => line.startsWith(opener))) state = 'in calls'
      else if (!part.endsWith('\n') && possible.some((opener) => opener.startsWith(line))) return ''
    }
    if (state === 'in calls') return ''
    const shown = held
    held = ''
    hasShown ||= shown.trim() !== ''
    state = part.endsWith('\n') ? 'line start' : 'in line'
    return shown
  }

  const readUnmarked = (text: string) => {
    const calls = readJsonCalls(text.replace(/^```json(.*)```$/s, '$1'))
    return calls?.every(({ name }) => tools.includes(name)) ? calls : undefined
  }

  const isQuoted = () => lettersOf(given.join('')).includes(lettersOf(held))

  return {
    /** Adds the next piece of text. Returns what can be shown now. */
    read: (text: string): string =>
      tools.length === 0
        ? text
        : text
            .split(/(?<=\n)/)
            .map(readPartOfLine)
            .join(''),
    /** At the end of the answer: the calls, or the text that was held back in vain. */
    finish(): { text: string; calls: TextCall[] } {
      const calls = readMarkedCalls(held.trim()) ?? readUnmarked(held.trim())
      return calls && !isQuoted() ? { text: '', calls } : { text: held, calls: [] }
    },
  }
}
