/** YAML documents with their comments and places, for reading and for changing single settings. */
import {
  Composer,
  type CST,
  type Document,
  isScalar,
  Lexer,
  type LineCounter,
  Parser,
  visit,
  YAMLParseError,
} from 'yaml'
import { limits } from '../limits.ts'
import { TOO_DEEP } from './inspect.ts'

/** Web pages and word processors put them where YAML needs a space. */
const NO_BREAK = /[\u00a0\u2007\u202f]/g
const WHERE_SPACES_COUNT = /^[ \u00a0\u2007\u202f-]+|[:,{[][ \u00a0\u2007\u202f]+|[ \u00a0]#/gm
const TAKEN_FOR_TEXT = /^(?:[\w.-]+:|-)?[\u00a0\u2007\u202f]/

/** Around a whole file that was copied from Markdown. As comments they keep all places in the text. */
const FENCE = /^(\s*)```(.*\n)```(\s*)$/s

/** Keys may exist twice: the library's check for that takes quadratic time. */
const OPTIONS = { merge: true, uniqueKeys: false, logLevel: 'error' } as const

/** Beside the open lists and maps, the parser's stack holds the document and one scalar. */
const MOST_ON_STACK = limits.depth.most + 2

/**
 * The library closes and composes levels by recursion, and a full stack can abort V8. It opens them
 * one token at a time, so the depth is known before that.
 */
function* readTokens(text: string, lines: LineCounter | undefined): Generator<CST.Token> {
  const parser = new Parser(lines?.addNewLine)
  lines?.addNewLine(0)
  for (const lexeme of new Lexer().lex(text)) {
    const { offset } = parser
    yield* parser.next(lexeme)
    if (parser.stack.length > MOST_ON_STACK) {
      yield { type: 'error', offset, message: TOO_DEEP, source: '' }
      return
    }
  }
  yield* parser.end()
}

/** Does what `parseDocument` of the library does, but a text that is nested too deeply gives an empty document with that error. */
const composeDocument = (text: string, lines?: LineCounter): Document.Parsed => {
  const [first, second] = new Composer(OPTIONS).compose(readTokens(text, lines), true, text.length)
  const document = first as Document.Parsed
  if (second) {
    const [from, to] = second.range
    const advice = 'a second document begins here; remove the line ---'
    document.errors.push(new YAMLParseError([from, to], 'MULTIPLE_DOCS', advice))
  }
  return document
}

export const documentOf = (typed: string, lineCounter?: LineCounter): Document.Parsed => {
  const text = typed
    .replace(/^\ufeff/, '')
    .replace(/\r(?!\n)/g, '\n')
    .replace(FENCE, '$1###$2###$3')
  const isMisread = text.search(NO_BREAK) >= 0 && hasFalseSpaces(composeDocument(text), text)
  const spaced = isMisread
    ? text.replace(WHERE_SPACES_COUNT, (spaces) => spaces.replace(NO_BREAK, ' '))
    : text
  return composeDocument(spaced, lineCounter)
}

/** Inside the text of a well-formed file they are meant, and stay. */
const hasFalseSpaces = (document: Document, text: string): boolean => {
  if (document.errors.length > 0) return true
  let isFound = false
  visit(document, {
    Scalar(place, { type, source = '', range }) {
      if (isFound || type !== 'PLAIN' || !TAKEN_FOR_TEXT.test(source)) return
      const start = range?.[0] ?? 0
      const before = text.slice(text.lastIndexOf('\n', start) + 1, start)
      isFound = place === 'key' || before.trim() === ''
    },
  })
  return isFound
}

/** Sets a value, also below a section that is empty. */
export const setSetting = (document: Document, path: readonly string[], value: unknown): void => {
  for (let length = 1; length < path.length; length++) {
    const section = document.getIn(path.slice(0, length), true)
    if (!isScalar(section) || section.value !== null) continue
    const comments = { commentBefore: section.comment ?? section.commentBefore ?? null }
    document.setIn(path.slice(0, length), Object.assign(document.createNode({}), comments))
  }
  document.setIn(path, value)
}

/** The text of a changed document. Numbers keep their spelling, because `0123` may be a name. */
export const textOfDocument = (document: Document): string => {
  document.schema.tags = document.schema.tags.map((tag) =>
    tag.collection || !/:(?:int|float)$/.test(tag.tag)
      ? tag
      : {
          ...tag,
          stringify: ({ source, value }) =>
            source !== undefined && Number(source) === value ? source : String(value),
        },
  )
  return document.toString({ lineWidth: 0 })
}
