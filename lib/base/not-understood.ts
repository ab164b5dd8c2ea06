/** What Jarvis says about an answer of another program whose form it does not know. */
import { withoutSecrets } from './mask/mask.ts'
import { harmless } from './sanitize.ts'

const LONGEST_LINE = 200

/** `line` is the first line that was not understood. Guests write such lines, so it stays short and masked. */
export const quoteForReport = (line: string): string =>
  `For a bug report: ${harmless(withoutSecrets(line), LONGEST_LINE) || 'the answer was empty'}`
