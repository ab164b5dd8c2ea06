/** Parses JSON from outside. Its depth and its number of values are counted before anything is built. */
import { AppError } from '../errors.ts'
import { type InputLimit, limits, limitText } from '../limits.ts'

/** Returns the index of the quote that ends the string at `start`, or the length of the text. */
const findEndOfString = (text: string, start: number): number => {
  let at = start + 1
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1
  return at
}

/** Returns the first limit that the text exceeds. The text need not be valid JSON. */
export const findExceededLimit = (text: string, valueLimit: InputLimit): InputLimit | undefined => {
  let depth = 0
  let values = 0
  for (let at = 0; at < text.length; at++) {
    const sign = text[at]
    const opens = sign === '[' || sign === '{'
    if (sign === '"') at = findEndOfString(text, at)
    if (sign === ']' || sign === '}') depth--
    if (opens && ++depth > limits.jsonDepth.most) return limits.jsonDepth
    if ((opens || sign === ',') && ++values > valueLimit.most) return valueLimit
  }
  return undefined
}

/**
 * `JSON.parse` takes any depth, but what walks its result is recursive, and a full stack can abort V8.
 * A value of three bytes takes some 60 in memory. Throws `invalid` beyond a limit, or a SyntaxError.
 */
export const parseJson = (text: string, valueLimit: InputLimit = limits.jsonValues): unknown => {
  const exceeded = findExceededLimit(text, valueLimit)
  if (exceeded) throw new AppError('invalid', `The JSON is refused: ${limitText(exceeded)}.`)
  return JSON.parse(text)
}

/** Returns undefined for a text that is not JSON or exceeds a limit. */
export const tryParseJson = (text: string): unknown => {
  try {
    return parseJson(text)
  } catch {
    return undefined
  }
}
