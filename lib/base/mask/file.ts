/**
 * Finds the secrets in what Jarvis reads from a machine. The editor, diffs, logs and the output of commands all go by
 * it. It compares no value with another, because an edit could then test a guessed password.
 */
import { findKnownSecrets, STARS } from './mask.ts'
import { findAfterUser, findNamed, readValue } from './named.ts'
import { classifyName, isTableOfSecrets } from './names.ts'
import { findInOutput } from './output.ts'
import { SECRET_PATTERNS } from './patterns.ts'
import { findInAnyText, findInDirective, findInSettings, isFileOfSecrets } from './places.ts'
import { findChosen, findKeyLines, findRandom, isHarmless, type TextRange } from './shapes.ts'
import { opensBlock, readLines, type StructuredLine } from './structure.ts'

/** A line and its hidden parts, in their order. */
export type MaskedLine = { text: string; hidden: TextRange[] }

const shift = (spans: TextRange[], by: number): TextRange[] =>
  spans.map(([start, end]) => [start + by, end + by])

const readOwnValue = ({ text, valueAt }: StructuredLine): TextRange =>
  readValue(text, valueAt, text.startsWith('<') ? /<\// : undefined)

/** Finds the values whose name stands in an earlier line. */
const findByStructure = (line: StructuredLine): TextRange[] => {
  const { text, name, valueAt, parent, isComment, isItem } = line
  if (line.continuesSecret) return [[0, text.length]]
  if (opensBlock(text.slice(valueAt)) || text.endsWith('{') || (isComment && !isItem)) return []
  const value = readOwnValue(line)
  if (name) {
    const meaning = classifyName(name)
    if (meaning === 'secret') return text.includes(name) ? [] : [value]
    // These names usually say where a secret is, but in such a table they say whose it is.
    const isOwner = /^(?:root|db|database|mail|server)$/.test(name)
    const isEntry =
      isOwner || (meaning !== 'plain' && !/^(?:user_?name|user|login|[ug]?id|shell)$/i.test(name))
    return isEntry && isTableOfSecrets(parent) ? [value] : []
  }
  if (classifyName(parent) === 'account') return findAfterUser(text, value)
  // Compose lists the names of its secrets.
  if (
    classifyName(parent) !== 'secret' ||
    (parent === 'secrets' && /^(?:[a-z_-]+|[A-Z_]+)$/.test(text))
  )
    return []
  return [/["'], ?["']/.test(text) ? [0, text.length] : value]
}

/** Finds what is not plainly harmless, though nothing says that it is a secret. */
const findUnsure = ({ text, name, valueAt, parent, isComment }: StructuredLine): TextRange[] => {
  // A word by itself is a switch, such as `skip-name-resolve`, or a name in a list.
  if (/^[a-z]+-[a-z-]+$/.test(text)) return []
  const value = text.slice(valueAt)
  const owner = name || parent
  if (/cipher|algorithms|^image$|public_?key/i.test(owner) && !/\s/.test(value)) return []
  const isOneValue = !isComment && !/[\s!#^&]|:[A-Z]/.test(value)
  const isExplained = isOneValue && ['plain', 'account'].includes(classifyName(owner))
  return [...findRandom(text), ...shift(isExplained ? [] : findChosen(value), valueAt)]
}

/** The forms of .pgpass, and of Postfix and htpasswd. */
const BEFORE_PASSWORD =
  /^[\w.*-]+:[\d*]+:[\w*-]+:[\w*-]+:|^(?:\[[\w.-]+\](?::\d+)?\s+)?[\w.@-]+:(?=.)/

/** In a file of passwords, only names, hosts and users are shown. */
const findInFileOfSecrets = (line: StructuredLine): TextRange[] => {
  const { text, name, valueAt, isComment } = line
  const isAssigned = /[=:>]/.test(text.slice(0, valueAt))
  if (/^\[[\w .-]+\]$/.test(text) || (isComment && !isAssigned && text.includes(' '))) return []
  if (!isAssigned) return [[BEFORE_PASSWORD.exec(text)?.[0].length ?? 0, text.length]]
  const isShown =
    /(?:host|port|user|name|namespace|domain|region|mail|server|db|kind|type|version)s?$/i.test(
      name,
    ) || /^["']?(?:https?:\/\/[\w.:-]+\/?|(?:\d+\.){3}[\d/]+)["']?$/.test(text.slice(valueAt))
  return isShown ? [] : [readOwnValue(line)]
}

const findInLine = (
  line: StructuredLine,
  path: string | undefined,
  spared?: RegExp,
): TextRange[] => {
  const { text, isComment } = line
  const sure = [...findByStructure(line), ...findInDirective(text)]
  if (path === undefined) return [...sure, ...findNamed(text, 'output')]
  return [
    ...sure,
    ...findNamed(text, isComment ? 'comment' : 'setting'),
    ...findUnsure(line).filter((span) => !spared?.test(text.slice(...span))),
    ...(isFileOfSecrets(path) ? findInFileOfSecrets(line) : []),
  ]
}

/** The patterns take quotes for a part of the value, and know no references. */
const findByPatterns = (content: string): TextRange[] =>
  SECRET_PATTERNS.flatMap((pattern) => [...content.matchAll(pattern)]).flatMap(
    ({ 0: whole, 1: kept = '', index }): TextRange[] => {
      const value = whole.slice(kept.length)
      if (/^["']?(?:\$?\{|\[|os\.|!(?:secret|env_var|include)$)/.test(value)) return []
      if (/^[-?]/.test(value) && kept.endsWith(':')) return []
      const [opening, closing] = [/^["']/.test(value), /["']$/.test(value)]
      return [[index + kept.length + Number(opening), index + whole.length - Number(closing)]]
    },
  )

/** Returns 1 for each character that is hidden. */
const markSecrets = (path: string | undefined, content: string, spared?: RegExp): Uint8Array => {
  const isHidden = new Uint8Array(content.length)
  const hide = (spans: TextRange[]): void => {
    for (const span of spans) isHidden.fill(1, ...span)
  }
  const isValue = (span: TextRange): boolean => !isHarmless(content.slice(...span))
  hide(findKnownSecrets(content))
  hide([...findByPatterns(content), ...findInAnyText(content)].filter(isValue))
  if (path === undefined) hide([...findKeyLines(content), ...findInOutput(content).filter(isValue)])
  else hide(findInSettings(content).filter(isValue))
  for (const line of readLines(content)) {
    const spans = shift(findInLine(line, path, spared), line.start)
    // A small number by itself may be one byte of a key.
    hide(/^\d+,?$/.test(line.text) ? spans : spans.filter(isValue))
  }
  return isHidden
}

/** Proxmox writes each colon in the notes of a guest or node like this (PVE::Tools::encode_text). */
const ENCODED_COLON = '%3A'

const markInNotes = (isHidden: Uint8Array, content: string, path: string | undefined): void => {
  for (const { 0: line, index } of content.matchAll(/(?<=^description: ).*|^[-+ ]?#.*/gm)) {
    if (!line.includes(ENCODED_COLON)) continue
    const marks = markSecrets(path, line.replaceAll(ENCODED_COLON, ':'))
    let at = index
    for (const mark of marks) {
      const length = content.startsWith(ENCODED_COLON, at) ? ENCODED_COLON.length : 1
      if (mark) isHidden.fill(1, at, at + length)
      at += length
    }
  }
}

/**
 * Without a path, the text is the output of a program, whose ids and sentences must stay readable. A value that fits
 * `spared` is not hidden for its shape alone.
 */
export const findSecrets = (
  path: string | undefined,
  content: string,
  spared?: RegExp,
): MaskedLine[] => {
  const isHidden = markSecrets(path, content, spared)
  markInNotes(isHidden, content, path)
  let start = 0
  return content.split('\n').map((text) => {
    const hidden: TextRange[] = []
    const end = text.trimEnd().length
    for (let at = text.length - text.trimStart().length; at < end; at++) {
      if (!isHidden[start + at]) continue
      const last = hidden.at(-1)
      if (last?.[1] === at) last[1] += 1
      else hidden.push([at, at + 1])
    }
    start += text.length + 1
    return { text, hidden }
  })
}

/** Returns the parts around the hidden ones, of which there is one more. */
export const listShownParts = ({ text, hidden }: MaskedLine): string[] =>
  [0, ...hidden.map(([, end]) => end)].map((start, index) => text.slice(start, hidden[index]?.[0]))

/** Returns one line for each line of the file. */
export const maskLines = (path: string | undefined, content: string): string[] =>
  findSecrets(path, content).map((line) => listShownParts(line).join(STARS))

/** `path` names the file that the program has printed, if it has. */
export const maskOutput = (text: string, path?: string): string => maskLines(path, text).join('\n')
