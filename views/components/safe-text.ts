/**
 * Text from the cluster made fit to be shown: no control characters, no marks that turn the reading
 * direction, no halves of characters.
 */
import { withoutInvisible } from '../../lib/base/invisible.ts'
import { clean } from '../../lib/base/log.ts'

/** Many combining marks on one letter would cover the lines above. */
const TOWER = /(\p{M}{3})\p{M}+/gu
const HALVES = /\p{Cs}/gu

/** Whole colour codes of terminals: without ESC alone, the rest would stay visible. */
const ESCAPES = /\u001b\[[0-?]*[ -/]*[@-~]/g

/** Nearly every name needs no cleaning; the five patterns below would take 1 µs per name in every row. */
const PLAIN = /^[!-~](?:[ -~]*[!-~])?$/

/** One line of safe text; `fallback` if nothing visible is left. */
export const shown = (text: string | null | undefined, fallback = '–'): string => {
  if (text && PLAIN.test(text)) return text
  const line = clean(text ?? '')
    .replace(TOWER, '$1')
    .replace(HALVES, '\ufffd')
    .trim()
  return /[^\s\p{Mn}\p{Me}\p{Cf}]/u.test(line) ? line : fallback
}

/** The same for text of several lines: their ends and the space before their words stay. */
export const shownLines = (text: string): string =>
  text
    .replace(ESCAPES, '')
    .split(/\r\n?|\n/)
    .map((line) =>
      clean(line.replaceAll('\t', '  ')).replace(TOWER, '$1').replace(HALVES, '\ufffd'),
    )
    .join('\n')

/** A unique, safe element id for any name: `guest-303`, `storage-Home_2flocal`. */
export const domId = (kind: string, name: string | number): string =>
  `${kind}-${String(name).replace(/[^A-Za-z0-9-]/gu, (c) => `_${c.codePointAt(0)!.toString(16)}`)}`

/** A word of a POSIX shell; for commands that the operator copies. */
export const quoted = (word: string): string =>
  /^[\w@%+=:,./!-]+$/.test(word) && !word.includes('!') ? word : `'${word.replace(/'/g, `'\\''`)}'`

/**
 * JSON that is safe to print on a terminal: JSON.stringify leaves DEL and C1 controls as they are, and a
 * C1 control alone can start an escape sequence.
 */
export const safeJson = (value: unknown): string =>
  `${withoutInvisible(JSON.stringify(value, null, 2)).replace(
    /[\u007f-\u009f\u2028\u2029]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )}\n`
