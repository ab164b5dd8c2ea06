/**
 * Reads which setting each line belongs to, by indents, brackets, tags, quotes and sections. A parser would not do,
 * because files are read when they have a syntax error. Pure.
 */
import { classifyName } from './names.ts'

export type StructuredLine = {
  /** The line without its indent and the signs of a comment or a list. `start` is its offset in the file. */
  text: string
  start: number
  isComment: boolean
  isItem: boolean
  /** It is empty in a line that has only a value. `valueAt` is an offset in `text`. */
  name: string
  valueAt: number
  /** The name of the block or section around the line. */
  parent: string
  /** The line continues the text of a secret, whatever it looks like. */
  continuesSecret: boolean
}

/** `closer` ends a text that does not end with its indent. */
type Block = { name: string; indent: number; isText: boolean; closer?: string | undefined }

const LEAD = /^\s*((?:#+|;+|\/\/+|\/\*+|<!--|(?:--|\*)(?=\s))\s*)?(-\s+)?/
const ASSIGNMENT =
  /^(?:export )?["'$]?([\w.@/-]+(?: [\w-]+){0,4}(?= +=)|[\w.@/-]+)(?:["']?\s*(?:=>|=(?!=|$)|:(?=\s|$))|["']:| =$|(?<=_\w{1,40})=$)\s*/
const TAG = /^<([\w:.-]+)(?:\s[^<>]*)?>/
const DIRECTIVE = /^([\w.@-]+)\s+/
const SECTION = /^\[{1,2}([\w ."-]+)\]{1,2}$/
const BLOCK_SCALAR = /^(?:[!&]\S+ )?[|>][\d+-]{0,2}(?:\s+#.*)?$/
/** Such a line names the setting whose value follows as `value`. */
const NAMES_NEXT = /^(?:name|key)$/i
const VALUE = /^(?:value|string|default|data|content)$/i

export const opensBlock = (value: string): boolean =>
  /^(?:[[{(\\]|array ?\(|&\w+|"""|'''|<<[-~]?["']?\w+["']?|# .*)?$/.test(value) ||
  BLOCK_SCALAR.test(value)

const findCloser = (value: string): string | undefined => {
  const [, quotes, word] = /^("""|''')(?!.*\1)|^<<[-~]?["']?(\w+)/.exec(value) ?? []
  return quotes ?? word
}

/** YAML allows the items of a list at the indent of its name, and XML and JSON need no indent. */
const isInside = (block: Block, indent: number, isBare: boolean): boolean =>
  indent > block.indent || (indent === block.indent && isBare)

export const readLines = (content: string): StructuredLine[] => {
  const lines: StructuredLine[] = []
  const blocks: Block[] = []
  let [offset, section, announced] = [0, '', '']
  for (const raw of content.split('\n')) {
    const [lead, comment, dash = ''] = LEAD.exec(raw)!
    const [text, start] = [raw.slice(lead.length).trimEnd(), offset + lead.length]
    offset += raw.length + 1
    if (text === '') continue
    const assignment = ASSIGNMENT.exec(text) ?? TAG.exec(text)
    const [head = '', written = ''] = assignment ?? (dash ? [] : DIRECTIVE.exec(text)) ?? []
    const value = text.slice(head.length)
    const indent = lead.length - (comment ? Math.min(comment.length, 2) : 0)
    const isClosing = /^(?:<\/|[\]})]+[,;]?$)/.test(text) || SECTION.test(text)
    const isBare = !written && !isClosing && !comment
    const closer = blocks.at(-1)?.closer
    const depth = closer
      ? blocks.length
      : blocks.findLastIndex((block) => isInside(block, indent, isBare)) + 1
    const around = blocks[depth - 1]
    section = SECTION.exec(text)?.[1] ?? section
    const parent = isClosing ? '' : (around?.name ?? section)
    let name = VALUE.test(written) ? announced || parent || written : written
    if (dash && announced.startsWith('--') && !/^["']?-/.test(text)) name ||= announced
    const continuesSecret = around?.isText === true && text !== closer

    lines.push({
      text,
      start,
      isComment: Boolean(comment),
      isItem: Boolean(dash),
      name,
      valueAt: head.length,
      parent,
      continuesSecret,
    })
    if (closer && text.includes(closer)) blocks.pop()
    // A comment at the margin does not end the block in which it stands.
    if (closer || continuesSecret || (comment && !(assignment && opensBlock(value)))) continue
    blocks.length = depth
    announced =
      NAMES_NEXT.test(written) || /^["']?--[\w.-]+["']?$/.test(text)
        ? (/[\w.-]+/.exec(value)?.[0] ?? '')
        : ''
    announced ||= /^<\w+ (?:name|key)="([\w.:-]+)">?$/.exec(text)?.[1] ?? ''
    const isSecret = classifyName(name) === 'secret'
    const ownCloser = isSecret ? findCloser(value) : undefined
    const isText = isSecret && (BLOCK_SCALAR.test(value) || ownCloser !== undefined)
    const goesOn = isSecret && /^["'][^"']*$|^[[(][^\])]*$|\\$/.test(value)
    if (name && (opensBlock(value) || value.endsWith('{') || isText || goesOn))
      blocks.push({ name, indent, isText, closer: ownCloser })
    else if (isSecret && assignment && !value.includes(': '))
      blocks.push({ name, indent: indent + 1, isText })
  }
  return lines
}
