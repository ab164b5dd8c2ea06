/**
 * Finds forbidden (BLACK) commands anywhere in a line: in substitutions, wrappers and nested
 * scripts. Follows variables that the line sets. Unknown variables count as empty, because `rm -rf
 * $X/` deletes everything if X is empty.
 */
import {
  type Assignment,
  type Command,
  forEachChild,
  type ParsedScript,
  parse,
  type SyntaxNode,
  type Word,
  type WordPart,
} from 'unbash'
import { harmOf, harmOfCode, harmOfWriting } from './harm.ts'
import { harmToNetwork } from './network.ts'
import { innerOf, isShell, isWrapper, leavesNode } from './unwrap.ts'

/** How deep nested scripts are read. Anything deeper counts as forbidden. */
const MAX_SCRIPT_DEPTH = 6
const MAX_CHARACTERS = 64 * 1024
/** In characters, for all variables, braces and nested commands of a line. Each of them can double it. */
const MAX_EXPANSION = 64 * 1024
/** No line that may run has more. The time to check a wrapper grows with their square. */
const MAX_ARGUMENTS = 2048

/** Where a command runs. */
export type CommandLocation = 'node' | 'guest'

type Walk = {
  values: Map<string, string>
  depth: number
  place: CommandLocation
  /** All copies of a walk share this count. */
  expanded: { characters: number }
  shadow?: string | undefined
}

/** Why the line is forbidden. Undefined if it is not. Never throws. */
export const findForbidden = (
  text: string,
  parsed?: ParsedScript,
  place: CommandLocation = 'node',
): string | undefined => {
  const walk: Walk = { values: new Map(), depth: 0, place, expanded: { characters: 0 } }
  try {
    return checkScript(parsed ?? parse(text.slice(0, MAX_CHARACTERS)), walk)
  } catch (error) {
    if (error instanceof ExpansionTooLarge) return 'it expands to more text than can be checked'
    throw error
  }
}

class ExpansionTooLarge extends Error {}

/** Returns the text, or throws `ExpansionTooLarge`. An empty text counts too, because it takes time. */
const countExpansion = (text: string, { expanded }: Walk): string => {
  expanded.characters += text.length + 1
  if (expanded.characters > MAX_EXPANSION) throw new ExpansionTooLarge()
  return text
}

const checkText = (text: string, walk: Walk): string | undefined => {
  if (walk.depth >= MAX_SCRIPT_DEPTH) return 'it nests scripts too deeply'
  const inner = { ...walk, depth: walk.depth + 1, shadow: undefined }
  return checkScript(parse(countExpansion(text, walk)), inner)
}

const checkScript = (script: ParsedScript, walk: Walk): string | undefined => visit(script, walk)

/** Limits the recursion. Deeper syntax is refused by the syntax check. */
const MAX_SYNTAX_DEPTH = 300

const visit = (node: SyntaxNode, walk: Walk, level = 0): string | undefined => {
  if (level > MAX_SYNTAX_DEPTH) return undefined
  let why = checkNode(node, walk)
  if (why) return why
  const inner = node.type === 'Function' ? { ...walk, shadow: node.name.value } : walk
  forEachChild(node, (child) => {
    why ??= visit(child, inner, level + 1)
  })
  return why
}

const checkNode = (node: SyntaxNode, walk: Walk): string | undefined => {
  switch (node.type) {
    case 'Assignment':
      if (node.value.type === 'Word') walk.values.set(node.name, textOf(node.value, walk))
      return undefined
    case 'Command':
      return node.name && checkCommand(node, node.name, walk)
    case 'Pipeline':
      return checkPipeline(node.commands, walk)
    case 'For':
      walk.values.set(node.name.value, node.wordlist?.map((w) => textOf(w, walk)).join(' ') ?? '')
      return undefined
    case 'Redirect':
      return node.target && node.operator !== '<' && node.operator !== '<&'
        ? harmOfWriting(textOf(node.target, walk))
        : undefined
    default:
      return undefined
  }
}

const checkCommand = (node: Command, name: Word, walk: Walk): string | undefined => {
  const words = [name, ...node.args.filter((a) => a.type === 'Word')]
  const sets = node.args.filter((a) => a.type === 'Assignment')
  const argv = [...argvOf(words, walk), ...sets.map((a) => assigned(a, walk))]
  const program = argv[0] ?? ''
  if (walk.shadow !== undefined && program === walk.shadow) return 'it calls itself endlessly'
  if (isShell(program) || program === 'source' || program === '.') {
    if (words.some((w) => downloadsCode(w.parts))) return 'it runs downloaded code'
    const why = checkInput(node, walk)
    if (why) return why
  }
  if (program === 'eval' && words.some((w) => downloadsCode(w.parts)))
    return 'it runs downloaded code'
  return checkArguments(argv, walk)
}

const assigned = ({ name, value }: Assignment, walk: Walk) =>
  value.type === 'Word' ? `${name}=${textOf(value, walk)}` : name

/** Checks the text that a here-document or here-string passes to a shell. */
const checkInput = ({ redirects }: Command, walk: Walk): string | undefined => {
  for (const redirect of redirects) {
    const text =
      redirect.type === 'HereDoc'
        ? redirect.body.text
        : redirect.type === 'HereString' && redirect.target
          ? textOf(redirect.target, walk)
          : ''
    const why = checkText(text, walk)
    if (why) return why
  }
  return undefined
}

const checkArguments = (argv: readonly string[], walk: Walk): string | undefined => {
  const [program = '', ...args] = argv
  if (program === '') return undefined
  if (args.length > MAX_ARGUMENTS) throw new ExpansionTooLarge()
  const why =
    harmAt(walk.place, program, args) ??
    (isWrapper(program) ? harmBehind(walk.place, args) : undefined)
  if (why) return why
  const place = leavesNode(program) ? 'guest' : walk.place
  for (const inner of innerOf(program, args)) {
    if (inner.argv) countExpansion(inner.argv.join(' '), walk)
    if (inner.code !== undefined && inner.script !== undefined) {
      const harm = harmOfCode(inner.code, inner.script)
      if (harm) return harm
    }
    const found =
      inner.argv === undefined
        ? checkText(inner.script ?? '', { ...walk, place })
        : walk.depth < MAX_SCRIPT_DEPTH
          ? checkArguments(inner.argv, { ...walk, place, depth: walk.depth + 1 })
          : undefined
    if (found) return found
  }
  return undefined
}

const harmAt = (place: CommandLocation, program: string, args: readonly string[]) =>
  harmOf(program, args) ?? (place === 'node' ? harmToNetwork(program, args) : undefined)

/** Wherever the inner command of a wrapper begins, whichever flags the wrapper has. */
const harmBehind = (outer: CommandLocation, args: readonly string[]): string | undefined => {
  let place = outer
  for (const [i, word] of args.entries()) {
    const why = /^[\w./]/.test(word) ? harmAt(place, word, args.slice(i + 1)) : undefined
    if (why) return why
    if (leavesNode(word)) place = 'guest'
  }
  return undefined
}

/** The arguments as the program receives them: `$IFS` separates words, and braces are expanded. */
const argvOf = (words: readonly Word[], walk: Walk): string[] =>
  words.flatMap((word) => {
    const text = textOf(word, walk)
    const divides = word.parts?.some(
      (p) => /^\$\{?IFS/.test(p.text) || p.type === 'SimpleExpansion',
    )
    if (word.parts?.some((p) => p.type === 'BraceExpansion')) return expandBraces(text, walk)
    return divides ? text.split(/\s+/).filter(Boolean) : [text]
  })

const expandBraces = (text: string, walk: Walk): string[] => {
  countExpansion(text, walk)
  const [, before = '', inner, after = ''] = /^(.*?)\{([^{},]*,[^{}]*)\}(.*)$/.exec(text) ?? []
  return inner === undefined
    ? [text]
    : inner.split(',').flatMap((one) => expandBraces(before + one + after, walk))
}

const textOf = (word: Word, walk: Walk): string =>
  word.parts ? word.parts.map((part) => partText(part, walk)).join('') : word.value

const partText = (part: WordPart, walk: Walk): string => {
  switch (part.type) {
    case 'Literal':
    case 'SingleQuoted':
    case 'AnsiCQuoted':
    case 'Glob':
      return part.value
    case 'DoubleQuoted':
    case 'LocaleString':
      return part.parts.map((inner) => partText(inner, walk)).join('')
    case 'SimpleExpansion':
      return variable(part.text.slice(1), walk)
    case 'ParameterExpansion':
      return part.operation?.type === 'Default'
        ? variable(part.parameter, walk) || textOf(part.operation.operand, walk)
        : variable(part.parameter, walk)
    case 'CommandExpansion':
      return part.script ? echoOutput(part.script, walk) : ''
    case 'BraceExpansion':
      return part.text
    default:
      return ''
  }
}

const variable = (name: string, walk: Walk): string => {
  if (name === 'IFS') return ' '
  return countExpansion(walk.values.get(name) ?? (name === 'HOME' ? '/root' : ''), walk)
}

/** `$(echo rm)` is `rm`. */
const echoOutput = (script: ParsedScript, walk: Walk): string => {
  const [only, more] = script.commands
  if (!only || more || only.command.type !== 'Command') return ''
  const { name, args } = only.command
  // `kill $(pidof corosync)` names its target.
  if (!/^(?:echo|printf|pidof|pgrep)$/.test(name?.value ?? '')) return ''
  return args
    .map((a) => (a.type === 'Word' ? textOf(a, walk) : ''))
    .filter((a) => !/^-[neE]+$/.test(a))
    .join(' ')
}

const FETCHERS =
  /^(?:curl|wget|fetch|lynx|aria2c|nc|ncat|netcat|socat|ftp|scp|ssh|openssl|base64|base32|xxd|uudecode|gunzip|gzip|zcat|xz|rev|tr|python[\d.]*|perl|dig|nslookup|gpg|printf)$/

const downloadsCode = (parts: readonly WordPart[] | undefined): boolean =>
  parts?.some((part) => {
    if (part.type === 'DoubleQuoted') return downloadsCode(part.parts)
    if (part.type !== 'CommandExpansion' && part.type !== 'ProcessSubstitution') return false
    return part.script
      ? namesIn(part.script).some((n) => FETCHERS.test(n) && n !== 'printf' && n !== 'tr')
      : false
  }) ?? false

const namesIn = (node: SyntaxNode, level = 0): string[] => {
  if (level > MAX_SYNTAX_DEPTH) return []
  const names = node.type === 'Command' && node.name ? [node.name.value.replace(/^.*\//, '')] : []
  forEachChild(node, (child) => names.push(...namesIn(child, level + 1)))
  return names
}

/** Checks what is piped into a shell: downloaded or decoded code, or text that can be read here. */
const checkPipeline = (nodes: readonly SyntaxNode[], walk: Walk): string | undefined => {
  for (const [i, node] of nodes.entries()) {
    if (i === 0 || node.type !== 'Command' || !node.name || !runsInput(node.name, node.args, walk))
      continue
    const before = nodes.slice(0, i)
    const names = before.flatMap(namesIn)
    if (names.some((n) => FETCHERS.test(n) && n !== 'printf'))
      return 'it runs downloaded or decoded code'
    const first = before[0]!
    const given = first.type === 'Command' ? checkInput(first, walk) : undefined
    if (given) return given
    if (first.type === 'Command' && first.name && /^(?:echo|printf)$/.test(first.name.value)) {
      const text = first.args.map((a) => (a.type === 'Word' ? textOf(a, walk) : '')).join(' ')
      if (/\\[x0-7u]/.test(text)) return 'it runs decoded code'
      const why = checkText(text, walk)
      if (why) return why
    }
  }
  return undefined
}

/** A shell that runs its standard input, also with sudo, `at` or xargs. */
const runsInput = (name: Word, args: readonly SyntaxNode[], walk: Walk): boolean => {
  const argv = [name, ...args.filter((a) => a.type === 'Word')].map((w) => textOf(w, walk))
  const at = argv.findIndex(
    (word) =>
      isShell(word) ||
      /^(?:python[\d.]*|perl|ruby|node|php|at|batch|source)$/.test(word.replace(/^.*\//, '')),
  )
  return at >= 0 && !argv.slice(at + 1).some((a) => /^-[a-z]*[ce]$/.test(a))
}
