/** Shortens readings until they fit into a number of tokens together. */
import { isLog } from '../../jobs/trials/edits/access.ts'
import { isFile, type ToolReading } from './diagnosis.ts'

/** A larger window is not filled further, because every round pays for every reading again. */
const MOST_TOKENS_EACH = 3500

/** Errs upwards: logs are full of digits and signs, of which small models make one token each. */
export const countTokens = (text: string): number =>
  Buffer.byteLength(text.replace(/ ?[A-Za-z][a-z]{0,4}| {2,8}/g, 'x'))

/** A log ends with what matters and a table begins with it, so other readings keep both ends. */
const isReadFromTop = (reading: ToolReading): boolean =>
  reading.number === 1 || (isFile(reading) && !isLog(String(reading.args.path)))

const shorten = (reading: ToolReading, tokens: number): string => {
  const { text } = reading
  let shown = text
  let length = text.length
  while (length > 0 && countTokens(shown) > tokens) {
    length = Math.floor(length * 0.95)
    const head = isReadFromTop(reading) ? length : Math.floor(length / 2)
    shown = `${text.slice(0, head)}…\n${text.slice(text.length - length + head)}`
  }
  return shown
}

/** Returns the texts by the number of their reading. What a short one leaves of its share goes to the longer ones. */
export const fitReadings = (
  readings: readonly ToolReading[],
  tokens: number,
): Map<number, string> => {
  const texts = new Map<number, string>()
  let left = tokens
  for (const reading of readings.toSorted((a, b) => a.text.length - b.text.length)) {
    const heading = `Reading ${reading.number}:\n`
    const share = Math.min(MOST_TOKENS_EACH, left / (readings.length - texts.size))
    const text = heading + shorten(reading, share - countTokens(heading))
    texts.set(reading.number, text)
    left -= countTokens(text)
  }
  return texts
}
