/** Reads the blocks of a file from its indents, brackets and headings, so that no dialect needs a parser. Pure. */
import { CLOSES, measureIndent, SECTION } from './passages.ts'
import { isSetting } from './syntax.ts'

/** `number` counts from 1. `opener` opens the innermost block or the section around the line. */
export type BlockLine = { text: string; number: number; opener: BlockLine | undefined }

/** The block of such a line ends at its closer, so its lines need no indent. */
const NEEDS_CLOSER = /[{[(]\s*$|^\s*<\w[^<]*[^/]>\s*$/

/** A line that only closes a block decides nothing. */
export const decides = (text: string): boolean =>
  isSetting(text) && /[\p{L}\d]/u.test(text) && !/^\s*(?:<\/[^>]*>|end)\s*$/.test(text)

export const toEssence = (text: string): string => text.replace(/\s|[,;]\s*$/g, '')

/** YAML lets the items of a list have the indent of their key. */
const isInside = (text: string, opener: string): boolean =>
  SECTION.test(opener) ||
  measureIndent(text) > measureIndent(opener) ||
  (measureIndent(text) === measureIndent(opener) &&
    /^\s*- /.test(text) &&
    /^\s*[^\s-].*:\s*$/.test(opener))

export const readLines = (texts: readonly string[]): BlockLine[] => {
  let last: BlockLine | undefined
  return texts.map((text, index) => {
    const line: BlockLine = { text, number: index + 1, opener: undefined }
    if (!decides(text)) return line
    if (!SECTION.test(text)) line.opener = last
    while (line.opener && !isInside(text, line.opener.text)) line.opener = line.opener.opener
    last = line
    return line
  })
}

/** The outermost comes last. */
export const listOpeners = (line: BlockLine): BlockLine[] => {
  const openers: BlockLine[] = []
  for (let one = line.opener; one; one = one.opener) openers.push(one)
  return openers
}

/** Two lines with the same scope apply to the same things, whichever version has them. */
export const nameScope = (line: BlockLine): string =>
  listOpeners(line)
    .map(({ text }) => toEssence(text))
    .join('\n')

/** A setting with too small an indent opens no block, although deeper lines follow it. */
export const listEnclosed = (lines: readonly BlockLine[], head: BlockLine): BlockLine[] => {
  const rest = lines.slice(head.number).filter(({ text }) => isSetting(text))
  const needsCloser = NEEDS_CLOSER.test(head.text)
  if (!needsCloser && !SECTION.test(head.text) && !/:\s*$/.test(head.text)) return []
  const end = rest.findIndex((one) =>
    needsCloser
      ? CLOSES.test(one.text) && measureIndent(one.text) <= measureIndent(head.text)
      : decides(one.text) && !listOpeners(one).includes(head),
  )
  return rest.slice(0, end < 0 ? undefined : end).filter(({ text }) => decides(text))
}
