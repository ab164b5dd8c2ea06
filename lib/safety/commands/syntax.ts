/**
 * Checks the syntax of a command line and rebuilds it. Allows simple commands with plain arguments,
 * joined by `|`, `&&`, `||` or `;`, and redirections to /dev/null. Everything else could hide
 * something from the person who approves it.
 */
import {
  type Command,
  type CommandNode,
  type ParsedScript,
  type PipelineNode,
  parse,
  type Redirection,
  type Word,
} from 'unbash'

/** One argument, as the program receives it. */
export type Arg = {
  value: string
  /** Contains `*` or `?`, which the shell on the node expands. */
  glob: boolean
  /** The quoted form, for the command line. */
  written: string
}

export type Operator = '' | '|' | '&&' | '||' | ';'

export type CommandStep = {
  /** The operator before it. Empty for the first command. */
  operator: Operator
  args: Arg[]
  /** `2>&1`, `>/dev/null`, … */
  redirects: string[]
}

export type ParsedLine = { ok: true; steps: CommandStep[] } | { ok: false; why: string }

/** Longer lines are scripts. */
export const MAX_CHARACTERS = 4096
export const MAX_COMMANDS = 12

/** The commands of a line, or why its syntax is refused. Never throws. */
export const parseLine = (text: string, parsed: ParsedScript = parse(text)): ParsedLine => {
  const why = textError(text)
  if (why) return { ok: false, why }
  const steps: CommandStep[] = []
  const wrong = readScript(parsed, steps) ?? findComment(text, parsed)
  if (wrong) return { ok: false, why: wrong }
  if (steps.length === 0) return { ok: false, why: 'it contains no command' }
  if (steps.length > MAX_COMMANDS)
    return { ok: false, why: `it contains more than ${MAX_COMMANDS} commands` }
  return { ok: true, steps }
}

const textError = (text: string): string | undefined => {
  if (text.length > MAX_CHARACTERS) return `it is longer than ${MAX_CHARACTERS} characters`
  if (/[^\x20-\x7e]/.test(text)) return 'it contains characters other than printable ASCII'
  return undefined
}

/** Each script reports its own errors. Nested scripts are refused anyway. */
const readScript = (script: ParsedScript, steps: CommandStep[]): string | undefined => {
  if (script.errors && script.errors.length > 0) return 'it is not a complete command'
  if (script.shebang !== undefined) return 'it is a script'
  for (const { command, background } of script.commands) {
    if (background) return 'part of it would run in the background'
    const operator = steps.length > 0 ? ';' : ''
    const wrong =
      command.type === 'AndOr'
        ? readChain(command.commands, command.operators, operator, steps)
        : readPipeline(command, operator, steps)
    if (wrong) return wrong
  }
  return undefined
}

const readChain = (
  nodes: readonly PipelineNode[],
  operators: readonly ('&&' | '||')[],
  first: Operator,
  steps: CommandStep[],
): string | undefined => {
  for (const [i, node] of nodes.entries()) {
    const wrong = readPipeline(node, i === 0 ? first : operators[i - 1]!, steps)
    if (wrong) return wrong
  }
  return undefined
}

const readPipeline = (
  node: PipelineNode,
  operator: Operator,
  steps: CommandStep[],
): string | undefined => {
  if (node.type !== 'Pipeline') return readCommand(node, operator, steps)
  if (node.prefixes.length > 0) return 'it begins with ! or time'
  if (node.operators.some((o) => o !== '|')) return 'it contains |&'
  for (const [i, command] of node.commands.entries()) {
    const wrong = readCommand(command, i === 0 ? operator : '|', steps)
    if (wrong) return wrong
  }
  return undefined
}

const readCommand = (
  node: CommandNode,
  operator: Operator,
  steps: CommandStep[],
): string | undefined => {
  if (node.type !== 'Command') return `it contains ${SYNTAX_NAMES[node.type] ?? 'shell syntax'}`
  if (!node.name || node.prefix.length > 0)
    return 'there is a variable or a redirection before the program'
  const args: Arg[] = []
  const redirects: string[] = []
  for (const part of [node.name, ...node.suffix]) {
    if (part.type === 'Assignment') return 'it sets a variable'
    const read = part.type === 'Word' ? argOf(part) : redirectOf(part)
    if (typeof read === 'string' && part.type === 'Word') return read
    if (read === undefined) return 'it redirects to something other than /dev/null'
    if (typeof read === 'string') redirects.push(read)
    else args.push(read)
  }
  if (args[0]!.value === '' || args[0]!.glob) return 'the name of the program is empty or a pattern'
  steps.push({ operator, args, redirects })
  return undefined
}

const SYNTAX_NAMES: Record<string, string> = {
  Subshell: 'a subshell',
  BraceGroup: 'a group in braces',
  If: 'an if',
  For: 'a loop',
  ArithmeticFor: 'a loop',
  While: 'a loop',
  Select: 'a loop',
  Case: 'a case',
  Function: 'a function',
  Coproc: 'a coprocess',
  TestCommand: 'a [[ ]] test',
  ArithmeticCommand: 'arithmetic',
  Redirected: 'a group with a redirection',
}

const PLAIN = /^[\w@%+=:,./-]+$/

/** A word without expansions, or why it is refused. */
const argOf = (word: Word): Arg | string => {
  const { text } = word
  if (text === word.value && PLAIN.test(text)) return { value: text, glob: false, written: text }
  if (text.startsWith('~')) return 'it contains a ~ that the shell would expand'
  const { parts } = word
  if (!parts) return { value: word.value, glob: false, written: quote(word.value) }
  let value = ''
  let written = ''
  let glob = false
  for (const part of parts) {
    switch (part.type) {
      case 'Literal':
      case 'SingleQuoted':
        value += part.value
        written += quote(part.value)
        break
      case 'DoubleQuoted':
        for (const inner of part.parts) {
          if (inner.type !== 'Literal') return 'it contains a variable or a substitution'
          value += inner.value
          written += quote(inner.value)
        }
        break
      case 'Glob':
        if (part.kind === 'bracket')
          return 'it contains a [ ] pattern for the shell; put it in quotes'
        value += part.value
        written += part.value
        glob = true
        break
      default:
        return 'it contains a variable, a substitution or a pattern for the shell'
    }
  }
  return { value, glob, written: glob ? written : quote(value) }
}

/** Redirections that only discard output. Undefined for all others. */
const redirectOf = (redirect: Redirection): string | undefined => {
  if (redirect.type !== 'Redirect') return undefined
  const { operator, descriptor, target } = redirect
  const to = target?.text
  const from = descriptor === undefined ? undefined : 'value' in descriptor ? descriptor.value : -1
  if (operator === '>' && to === '/dev/null' && (from === undefined || from === 1 || from === 2))
    return `${from === 2 ? '2' : ''}>/dev/null`
  if (operator === '&>' && to === '/dev/null' && from === undefined) return '>/dev/null 2>&1'
  if (operator === '>&' && to === '1' && from === 2) return '2>&1'
  return undefined
}

/** Quotes a word for any Bourne-like shell. */
export const quote = (word: string): string =>
  PLAIN.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`

export const plainArg = (value: string): Arg => ({ value, glob: false, written: quote(value) })

/** Joins arguments into a line that has exactly their meaning. */
export const serialise = (argv: readonly string[]): string => argv.map(quote).join(' ')

/**
 * The line to run. Every word is quoted, so that a parsing mistake can only affect one argument.
 */
export const rebuildLine = (steps: readonly CommandStep[]): string =>
  steps
    .map(({ operator, args, redirects }) => {
      const line = [...args.map((a) => a.written), ...redirects].join(' ')
      return operator === '' ? line : operator === ';' ? `; ${line}` : ` ${operator} ${line}`
    })
    .join('')

/** Comments are refused: the person who approves the line sees them, but the shell ignores them. */
const findComment = (text: string, script: ParsedScript): string | undefined => {
  if (!text.includes('#')) return undefined
  const argumentSpans = script.commands.flatMap((s) => spansIn(s.command))
  for (let at = text.indexOf('#'); at >= 0; at = text.indexOf('#', at + 1))
    if (!argumentSpans.some(([from, to]) => from <= at && at < to)) return 'it contains a comment'
  return undefined
}

const spansIn = (node: { type: string }): [number, number][] => {
  if (node.type === 'Command') {
    const { name, suffix } = node as Command
    return [name, ...suffix].map((w) => [w?.pos ?? 0, w?.end ?? 0])
  }
  return ((node as { commands?: { type: string }[] }).commands ?? []).flatMap(spansIn)
}
