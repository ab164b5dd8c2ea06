/** Takes the message, and the file or address that it is about, out of a line of any log. Pure. */
import { maskOutput } from '../../../base/mask/file.ts'
import { withoutSecrets } from '../../../base/mask/mask.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { FlawKind } from './flaws.ts'

/** A line of JSON or logfmt may have been cut, so its fields are read one by one. */
const FIELD =
  /(?:^|[{,\s])"?(?:msg|message|event|err|error|reason|exception|file|path)"?[:=] ?"((?:[^"\\]|\\.)+)/g
const IS_STRUCTURED = /^\{.*"(?:msg|message|event)"|\bmsg="/
const TIME =
  /^.{0,24}?\d?\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| UTC| ?[+-]\d\d:?\d\d)?(?: \d{4})?\]?[\s:#-]*|^\[?\d{10}\]?:? /
const PROCESS = /^\[?\d+\]? (?=\[?[A-Z])/
/** nginx appends the request, whose query may hold a key. */
const REQUEST = /, client: .*/
const LONGEST_QUOTE = 300

const readMessage = (line: string): string => {
  if (!IS_STRUCTURED.test(line))
    return line.replace(TIME, '').replace(PROCESS, '').replace(REQUEST, '')
  return [...line.matchAll(FIELD)]
    .map(([, value = '']) => value.replace(/\\u001b\[[\d;]*m/g, '').replace(/\\[nt]\s*/g, ' '))
    .map((value) => value.replace(/\\(.)/g, '$1'))
    .join(': ')
}

export const quoteLine = (line: string): string =>
  harmless(maskOutput(readMessage(line) || line), LONGEST_QUOTE)

/** Viewers and models see a subject, so the path of a URL must not pass for a file. */
const TOP = '/(?:etc|var|opt|srv|root|home|usr|bin|run|tmp|mnt|media|dev|data|config|app)'
const LETTER = String.raw`\p{L}\p{M}\d_`
const NAME = `[${LETTER}.@+-]*[${LETTER}+-]`
const ENDING = String.raw`\.(?:conf|cnf|cfg|ya?ml|toml|ini|json|xml|pid|lock|db|sqlite3?|rdb|aof)\b`
/** A blank belongs to a path between quotes, or if a few more words without a dot lead to the name of a file. */
const IN_QUOTES = `(?<=["'])${TOP}(?:/${NAME}(?: [${LETTER}(][${LETTER}.()-]*){0,3})+(?=["'])`
const NEXT_WORD = ` (?!(?:in|at|on|to|of|for|from|and|or|is|has|not|failed) )[${LETTER}][${LETTER}-]*`
const WITH_BLANKS = `${TOP}(?:/[${LETTER}-]+(?:${NEXT_WORD}){1,2}|/${NAME})+${ENDING}(?![/-]|[.]\\w)`
const PATH = new RegExp(
  `(?<![${LETTER}/.-])(?:${IN_QUOTES}|${WITH_BLANKS}|${TOP}(?:/${NAME})+)(?::\\d+)?`,
  'gu',
)
const FILE = new RegExp(`(?<![${LETTER}/.=-])(?:[.]/)?[${LETTER}-]+${ENDING}`, 'u')
const MODULE =
  /(?:module named|find module|find package|can't locate|shared libraries:) '?([\w@./-]+)/i
const PORT = /(?:[\d\]:* ]:|port:? |', )(\d{2,5})\b/i
const ADDRESS = /\b(?:\d{1,3}(?:\.\d{1,3}){3}|localhost):\d{2,5}\b/

/** Many programs begin each line with their own path. */
const findFile = (text: string, kind: FlawKind | undefined): string | undefined => {
  const paths =
    text.replace(/\S*\/s?bin\/[\w.-]+: (?!No such|Permission|not found)/, '').match(PATH) ?? []
  const path = kind === 'bad-config' ? paths.find((one) => /:\d+$/.test(one)) : undefined
  return path ?? paths[0] ?? FILE.exec(text)?.[0]
}

export const findSubject = (line: string, kind: FlawKind | undefined): string | undefined => {
  const text = withoutSecrets(readMessage(line))
  if (kind === 'port-taken') return PORT.exec(text)?.[1]
  if (kind === 'no-connection')
    return ADDRESS.exec(/upstream: .*/.exec(line)?.[0] ?? text)?.[0] ?? findFile(text, kind)
  const subject = MODULE.exec(text)?.[1] ?? findFile(text, kind)
  return subject && harmless(subject, 210)
}
