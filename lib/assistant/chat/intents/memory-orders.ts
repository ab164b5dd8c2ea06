/** Reads "remember that …". The rest of the message is stored in the person's own words. */
import type { OrderCall } from './order-calls.ts'
import { languages } from './vocabulary.ts'

const MAX_LENGTH = 1000

/** Undefined if the message is something else, such as "remember that crash?". */
export const readMemoryOrder = (message: string): OrderCall | undefined => {
  if (message.length > MAX_LENGTH || /[?\n]/.test(message)) return undefined
  const words = languages.map(({ orders }) => orders).find(({ remember }) => remember.test(message))
  if (!words) return undefined
  const text = message.replace(words.remember, '')
  return {
    tool: 'remember',
    args: { text, kind: words.preference.test(text) ? 'preference' : 'fact' },
  }
}
