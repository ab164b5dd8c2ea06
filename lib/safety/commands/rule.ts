/**
 * The format of a rule: the flags and operands that a program may have, and its tier. Flags are
 * parsed like getopt does; abbreviations are rejected.
 */
import type { Tier } from '../tiers.ts'
import { type ArgumentCheck, argumentType } from './argument-types.ts'

/**
 * What the sandbox leaves to a program: the host's `network` or `ipc` namespace, the system bus
 * (`services`), everything in /`run` with its sockets, `logs` for administrators, the configuration
 * of the `cluster`, or a Linux capability. `root`: the program works only as root, so it runs
 * outside the sandbox, with arguments in a fixed notation.
 */
export type SandboxAccess =
  | 'network'
  | 'ipc'
  | 'services'
  | 'run'
  | 'logs'
  | 'cluster'
  | 'dac_read_search'
  | 'net_admin'
  | 'net_raw'
  | 'sys_resource'
  | 'syslog'
  | 'root'

export type CommandRule = {
  /** The program with its sub-commands: `zfs list`. */
  name: string
  tier: Tier
  /** What it does, for people. Not needed for read-only rules. */
  why?: string | undefined
  /**
   * `-a --all -n:number --color?:word`: a plain flag, one with a value, one with an optional
   * attached value. `-alh` means three flags, `-#` a number such as `-20`. lsof also has `+D`.
   */
  flags?: string | undefined
  /**
   * How the program parses flags. `pve` accepts `-full 1` and `--full 1`, `words` needs whole words
   * like `find`, and in `text` a dash has no meaning.
   */
  style?: 'gnu' | 'pve' | 'words' | 'text' | undefined
  /** Sub-commands may follow flags, as in `systemctl --no-pager status`. */
  anywhere?: boolean | undefined
  /** Types of the operands in order. The last one may end in `?`, `*` or `+`: `pattern file*`. */
  operands?: string | undefined
  /** At least one of these flags is required. */
  needs?: string | undefined
  /** What the program needs beyond public files. Default: nothing, so the sandbox hides the rest. */
  access?:
    | readonly SandboxAccess[]
    | ((parsed: ParsedArguments) => readonly SandboxAccess[])
    | undefined
  /** A check that the notation cannot express. */
  check?: ((parsed: ParsedArguments) => boolean) | undefined
  /**
   * For programs with a language of their own: the arguments to run, written anew from what was
   * understood. Undefined if they are not allowed.
   */
  rewrite?: ((parsed: ParsedArguments) => readonly string[] | undefined) | undefined
  /** Its output has the environment of containers, which is left out; see `environment-filter.ts`. */
  hidesEnvironment?: boolean | undefined
  /** The object that it changes, for the dependency graph. */
  target?: ((parsed: ParsedArguments) => ShellTarget | undefined) | undefined
  /** Examples that this rule allows, and examples that need a higher tier. */
  match: readonly string[]
  notMatch?: readonly string[] | undefined
}

export type ShellTarget = { kind: 'guest' | 'service' | 'container' | 'node'; id: string }

/** Parsed arguments. */
export type ParsedArguments = {
  /** Flags by their name in the rule, with their values. */
  flags: { name: string; value?: string | undefined }[]
  operands: string[]
  /** All words after the program. */
  words: readonly string[]
  /**
   * The same in a fixed notation, from the names in the rule and checked values only, or from
   * `rewrite`.
   */
  written: string[]
  has(name: string): boolean
}

type Flag = { name: string; kind?: ArgumentCheck; optional?: boolean }
type GivenFlag = ParsedArguments['flags'][number]
type Operand = { kind: ArgumentCheck; repeat: '' | '?' | '*' | '+' }

export type CompiledRule = {
  rule: CommandRule
  program: string
  sub: readonly string[]
  /** Returns the parsed arguments if the rule allows them. */
  parse(args: readonly string[]): ParsedArguments | undefined
}

/** Parses the notation of a rule. Throws for an unknown argument type. */
export const compileRule = (rule: CommandRule): CompiledRule => {
  const [program = '', ...sub] = rule.name.split(' ')
  const flags = readFlags(rule.flags ?? '')
  const operands = readOperands(rule.operands ?? '')
  const needs = rule.needs?.split(' ')
  const parseArguments = parsers[rule.style ?? 'gnu']
  return {
    rule,
    program,
    sub,
    parse(args) {
      const rest = rule.anywhere ? args : afterSub(args, sub)
      const parsed = rest && parseArguments(rest, flags)
      if (!parsed) return undefined
      if (rule.anywhere && !sub.every((word) => parsed.operands.shift() === word)) return undefined
      if (!fitsOperands(parsed.operands, operands)) return undefined
      if (needs && !needs.some((n) => parsed.has(n))) return undefined
      if (rule.check && !rule.check(parsed)) return undefined
      if (!rule.rewrite) return parsed
      const written = rule.rewrite(parsed)
      return written && { ...parsed, written: [...written] }
    },
  }
}

/** Flags and operands as words, for rules that rewrite one of them. */
export const argumentsOf = ({ flags, operands }: Pick<ParsedArguments, 'flags' | 'operands'>) => [
  ...flags.flatMap((flag) => writeFlag(flag)),
  ...(operands.some((word) => /^-./.test(word)) ? ['--'] : []),
  ...operands,
]

const afterSub = (args: readonly string[], sub: readonly string[]) =>
  sub.every((word, i) => args[i] === word) ? args.slice(sub.length) : undefined

const readFlags = (notation: string): Map<string, Flag> => {
  const flags = new Map<string, Flag>()
  for (const token of notation.split(/\s+/).filter(Boolean)) {
    const [, name = '', mark, kind] = /^([-+]-?[^:?]+|-\?|!)(\?)?(?::(\w+))?$/.exec(token) ?? []
    const known = kind === undefined ? {} : { kind: argumentType(kind), optional: mark === '?' }
    if (/^-[^-]{2,}$/.test(name) && kind === undefined)
      for (const letter of name.slice(1)) flags.set(`-${letter}`, { name: `-${letter}` })
    flags.set(name, { name, ...known })
  }
  return flags
}

const readOperands = (notation: string): Operand[] =>
  notation
    .split(/\s+/)
    .filter(Boolean)
    .map((token) => {
      const [, kind = '', repeat = ''] = /^(\w+)([?*+]?)$/.exec(token) ?? []
      return { kind: argumentType(kind), repeat: repeat as Operand['repeat'] }
    })

const fitsOperands = (values: readonly string[], operands: readonly Operand[]): boolean => {
  let at = 0
  for (const { kind, repeat } of operands) {
    let n = 0
    const most = repeat === '*' || repeat === '+' ? Number.POSITIVE_INFINITY : 1
    while (n < most && at < values.length && kind(values[at]!)) {
      n += 1
      at += 1
    }
    if (n === 0 && (repeat === '' || repeat === '+')) return false
  }
  return at === values.length
}

const emptyArguments = (words: readonly string[]): ParsedArguments => {
  const parsed: ParsedArguments = {
    flags: [],
    operands: [],
    words,
    written: [],
    has: (name) => parsed.flags.some((f) => f.name === name),
  }
  return parsed
}

/**
 * Like getopt_long: combined flags, attached values, `--name=value`, operands anywhere, `--` ends
 * the flags.
 */
const parseGnu = (
  words: readonly string[],
  flags: Map<string, Flag>,
): ParsedArguments | undefined => {
  const parsed = emptyArguments(words)
  for (let i = 0; i < words.length; i++) {
    const word = words[i]!
    if (word === '--') {
      parsed.written.push(word)
      for (const operand of words.slice(i + 1)) addOperand(parsed, operand)
      return parsed
    }
    if (word === '-' || !(word.startsWith('-') || flags.has(word.slice(0, 2)))) {
      addOperand(parsed, word)
      continue
    }
    const used = word.startsWith('--')
      ? parseLong(word, words[i + 1], flags, parsed)
      : parseShort(word, words[i + 1], flags, parsed)
    if (used === undefined) return undefined
    i += used
  }
  return parsed
}

/** Returns how many further words it used. Undefined if the flag is not allowed. */
const parseLong = (
  word: string,
  next: string | undefined,
  flags: Map<string, Flag>,
  parsed: ParsedArguments,
): 0 | 1 | undefined => {
  const at = word.indexOf('=')
  const name = at < 0 ? word : word.slice(0, at)
  const flag = flags.get(name)
  if (!flag) return undefined
  if (!flag.kind) return at < 0 ? add(parsed, { name }, 0) : undefined
  if (at >= 0) return addWithValue(parsed, flag, word.slice(at + 1), 0)
  return flag.optional ? add(parsed, { name }, 0) : addWithValue(parsed, flag, next, 1)
}

const parseShort = (
  word: string,
  next: string | undefined,
  flags: Map<string, Flag>,
  parsed: ParsedArguments,
): 0 | 1 | undefined => {
  if (/^-\d+$/.test(word) && flags.has('-#'))
    return add(parsed, { name: '-#', value: word }, 0, [word])
  for (let at = 1; at < word.length; at++) {
    const flag = flags.get(`${word[0]}${word[at]}`)
    if (!flag) return undefined
    if (!flag.kind) {
      add(parsed, { name: flag.name }, 0)
      continue
    }
    const rest = word.slice(at + 1)
    if (rest !== '') return addWithValue(parsed, flag, rest, 0)
    return flag.optional ? add(parsed, { name: flag.name }, 0) : addWithValue(parsed, flag, next, 1)
  }
  return 0
}

/** Like Proxmox' own tools: whole words with one dash or two, and optional values for booleans. */
const parsePve = (
  words: readonly string[],
  flags: Map<string, Flag>,
): ParsedArguments | undefined => {
  const parsed = emptyArguments(words)
  for (let i = 0; i < words.length; i++) {
    const word = words[i]!
    if (!word.startsWith('-')) {
      addOperand(parsed, word)
      continue
    }
    if (word === '--') return undefined
    const long = word.startsWith('--') ? word : `-${word}`
    const flag = flags.get(long.split('=', 1)[0]!)
    if (flag && !flag.kind && !long.includes('=')) {
      const isTruth = /^(?:0|1|yes|no|on|off|true|false)$/.test(words[i + 1] ?? '')
      const truth = isTruth ? [words[++i]!] : []
      add(parsed, { name: flag.name, value: truth[0] }, 0, [flag.name, ...truth])
      continue
    }
    const used = parseLong(long, words[i + 1], flags, parsed)
    if (used === undefined) return undefined
    i += used
  }
  return parsed
}

/** Like `find` and `ip`: every flag is a separate word, followed by its value. */
const parseWords = (
  words: readonly string[],
  flags: Map<string, Flag>,
): ParsedArguments | undefined => {
  const parsed = emptyArguments(words)
  for (let i = 0; i < words.length; i++) {
    const word = words[i]!
    const flag = flags.get(word)
    if (!flag) {
      if (word.startsWith('-')) return undefined
      addOperand(parsed, word)
      continue
    }
    const used = flag.kind
      ? addWithValue(parsed, flag, words[i + 1], 1)
      : add(parsed, { name: word }, 0)
    if (used === undefined) return undefined
    i += used
  }
  return parsed
}

const parseText = (words: readonly string[]): ParsedArguments => {
  const parsed = emptyArguments(words)
  for (const word of words) addOperand(parsed, word)
  return parsed
}

const parsers = { gnu: parseGnu, pve: parsePve, words: parseWords, text: parseText }

const add = (
  parsed: ParsedArguments,
  flag: GivenFlag,
  used: 0 | 1,
  written: readonly string[] = writeFlag(flag),
) => {
  parsed.flags.push(flag)
  parsed.written.push(...written)
  return used
}

const addOperand = (parsed: ParsedArguments, word: string) => {
  parsed.operands.push(word)
  parsed.written.push(word)
}

const addWithValue = (
  parsed: ParsedArguments,
  { name, kind, optional }: Flag,
  value: string | undefined,
  used: 0 | 1,
) =>
  value !== undefined && kind!(value)
    ? add(parsed, { name, value }, used, writeFlag({ name, value }, optional))
    : undefined

/** A short flag and its value are two words, unless the value is optional. */
const writeFlag = ({ name, value }: GivenFlag, optional = false): string[] =>
  value === undefined
    ? [name]
    : name.startsWith('--')
      ? [`${name}=${value}`]
      : optional
        ? [`${name}${value}`]
        : [name, value]
