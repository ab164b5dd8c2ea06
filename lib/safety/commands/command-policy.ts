/**
 * Decides what a command line may do: checks its syntax, then every program against the allow-list.
 * Unknown commands need approval. What runs is rebuilt from the checked words, never the original
 * text.
 */
import { parse } from 'unbash'
import { AppError } from '../../base/errors.ts'
import { lazy } from '../../base/lazy.ts'
import { higher, rankOf, type Tier } from '../tiers.ts'
import { type AllowList, createAllowList, type MatchedRule, rules } from './allow-list.ts'
import { cutsArgumentLists } from './argument-lists.ts'
import type { DestroyedGuest } from './destroys-guest.ts'
import { environmentFilter, withoutDoubleFilters } from './environment-filter.ts'
import { type CommandLocation, findForbidden } from './forbidden/forbidden.ts'
import { canExpand } from './listable-files.ts'
import { PERSON_ONLY, refused, SIMPLIFY } from './refusal.ts'
import type { CommandRule, SandboxAccess, ShellTarget } from './rule.ts'
import { type Arg, type CommandStep, parseLine, plainArg, rebuildLine } from './syntax.ts'
import { decideUnlisted } from './unlisted-command.ts'

/** A step that a rule allows, with what the sandbox must leave to it. */
export type AllowedStep = CommandStep & { access: readonly SandboxAccess[] }

export type CommandDecision = {
  tier: Tier
  /** Whether it may run, directly or after an approval. */
  runnable: boolean
  rule: string
  /** A sentence's end: "it …". */
  reason: string
  next?: string | undefined
  /** The line to run with a shell. Only if `runnable`. */
  line?: string | undefined
  /** The arguments, if the line is a single command that needs no shell. */
  argv?: string[] | undefined
  /** The steps of `line`, for the sandbox. Only if rules allow all of them. */
  steps?: readonly AllowedStep[] | undefined
  targets: ShellTarget[]
  /** Set if it deletes or rolls back a guest. */
  destroys?: DestroyedGuest | undefined
}

export type CommandPolicy = {
  /** Never throws. The same text always gets the same decision. `place`: a node, unless said. */
  judge(text: string, place?: CommandLocation): CommandDecision
  /** Checks every rule against its own examples. If one fails, all commands are refused. */
  check(): void
  /** Number of programs and sub-commands in the allow-list. */
  size: number
}

/** `check` takes about 0.3 s right after the start, so it is a separate call. */
export const createCommandPolicy = (given?: readonly CommandRule[]): CommandPolicy => {
  const allowList = lazy(() => createAllowList(given ?? rules))
  let wrong: AppError | undefined
  const judge = (text: string, place: CommandLocation = 'node') =>
    wrong
      ? refused('RED', 'table', wrong.message, wrong.next!)
      : decideLine(allowList(), String(text), place)
  return {
    judge,
    get size() {
      return allowList().size
    },
    check() {
      wrong = contradictions(given ?? rules, judge)
      if (wrong) throw wrong
    },
  }
}

/** A person cannot read a longer command on an approval card. */
const MAX_ASKED_CHARACTERS = 300

const decideLine = (
  allowList: AllowList,
  text: string,
  place: CommandLocation,
): CommandDecision => {
  const parsed = parse(text.slice(0, 64 * 1024))
  const shape = parseLine(text, parsed)
  const steps = shape.ok ? shape.steps.map((step) => decideStep(allowList, step)) : []
  if (shape.ok && steps.every((s) => s.tier === 'GREEN')) return allowed(shape.steps, steps)
  const black = findForbidden(text, parsed, place)
  if (black) return refused('BLACK', 'black', black, PERSON_ONLY)
  if (!shape.ok) return refused('RED', 'shape', shape.why, SIMPLIFY)
  const blocked = steps.find((s) => !s.runnable)
  if (blocked) return blocked
  if (steps.filter((s) => s.tier !== 'GREEN').length > 1)
    return refused(
      'RED',
      'one-change',
      'it changes more than one thing',
      'Make one change per command.',
    )
  const decision = allowed(shape.steps, steps)
  return decision.line!.length <= MAX_ASKED_CHARACTERS
    ? decision
    : refused(
        'RED',
        'length',
        `it needs an approval and is longer than ${MAX_ASKED_CHARACTERS} characters, which a person cannot check`,
        SIMPLIFY,
      )
}

const CUTS_ARGUMENTS: Pick<CommandDecision, 'tier' | 'rule' | 'reason'> = {
  tier: 'RED',
  rule: 'argument-list',
  reason:
    'it takes the arguments of processes apart, so passwords in them cannot be masked; choose columns with ps -o instead',
}

const allowed = (
  given: readonly CommandStep[],
  decisions: readonly CommandDecision[],
): CommandDecision => {
  const tier = decisions.map((d) => d.tier).reduce(higher)
  const written = withoutDoubleFilters<CommandStep | AllowedStep>(
    given.flatMap((step, i): readonly CommandStep[] => decisions[i]!.steps ?? [step]),
  )
  const steps = written.filter((step): step is AllowedStep => 'access' in step)
  const [only] = written
  const bare = written.length === 1 && only!.redirects.length === 0
  return {
    ...decisions.find((d) => d.tier === tier)!,
    ...(tier !== 'RED' && cutsArgumentLists(written) && CUTS_ARGUMENTS),
    line: rebuildLine(written),
    ...(bare && !only!.args.some((a) => a.glob) && { argv: only!.args.map((a) => a.value) }),
    steps: steps.length === written.length ? steps : undefined,
    targets: decisions.flatMap((d) => d.targets),
  }
}

const decideStep = (allowList: AllowList, given: CommandStep): CommandDecision => {
  const step = { ...given, args: withoutBuiltIn(given.args) }
  const [program, ...rest] = step.args as [Arg, ...Arg[]]
  const words = rest.map((a) => a.value)
  const name = program.value
  if (!/^[a-z][\w.+-]*$/i.test(name))
    return refused(
      'RED',
      'program',
      'it names the program by its path or with unusual characters',
      'Use only the name of the program.',
    )
  const found = allowList.find(name, words)
  if (!found) return decideUnlisted(name, rest)
  const { rule } = found
  const allowedStep = { ...step, ...accessOf(step, found) }
  // A shell expands patterns, so check where they can match. Outside the sandbox there is none.
  const isExact = allowedStep.access.includes('root')
  if (rest.some((a) => a.glob && (isExact || !canExpand(a.value))))
    return refused(
      'RED',
      'pattern',
      'it has a pattern that could match secrets',
      'Use the name of the file.',
    )
  if (!takesExpansions(allowList, name, rest, rule))
    return refused(
      'RED',
      'pattern',
      'it has a pattern in the place of a single argument',
      'Put the pattern in quotes, or use the name of the file.',
    )
  const target = rule.target?.(found.given)
  return {
    tier: rule.tier,
    runnable: true,
    rule: rule.name,
    reason: rule.tier === 'GREEN' ? 'it only reads' : `it ${rule.why}`,
    targets: target ? [target] : [],
    steps: rule.hidesEnvironment ? [allowedStep, environmentFilter] : [allowedStep],
  }
}

/** Enough to pass a flag with two values and the first operand. */
const EXPANSIONS = [2, 3, 4]

/**
 * The shell makes several words of a pattern, and the rule must allow each in its place: of
 * `grep /etc/*`, all but the first are files.
 */
const takesExpansions = (
  allowList: AllowList,
  name: string,
  args: readonly Arg[],
  rule: CommandRule,
) =>
  !args.some(({ glob }) => glob) ||
  EXPANSIONS.every((count) => {
    const words = args.flatMap(({ glob, value }) => Array<string>(glob ? count : 1).fill(value))
    return allowList.find(name, words)?.rule === rule
  })

const NEEDS: readonly (readonly [RegExp, SandboxAccess])[] = [
  [/^\/proc\/(?:self\/|\d+\/)?net(?:\/|$)|^\/proc\/sys\/net(?:\/|$)/, 'network'],
  [/^\/(?:(?:var\/)?run(?:\/|$)|$)/, 'run'],
  // Proxmox shows the files of the cluster to the group of its web server, except for `priv`.
  [/^\/etc\/pve(?:\/|$)/, 'cluster'],
  [/^\/var\/log(?:\/|$)/, 'logs'],
  // Only their own daemons may open these folders.
  [/^\/var\/log\/(?:pveproxy|ceph)(?:\/|$)/, 'dac_read_search'],
  [/^\/proc\/slabinfo$/, 'dac_read_search'],
]

/**
 * Returns what a program needs from the host to read a path, in addition to the needs of its own rule.
 * `path` may contain `*` and `?`. Words that are not absolute paths need nothing.
 */
const accessForPath = (path: string): SandboxAccess[] =>
  path.startsWith('/')
    ? NEEDS.filter(([pattern]) => pattern.test(path)).map(([, access]) => access)
    : []

/** Outside the sandbox, a program gets exactly the arguments that its rule has written. */
const accessOf = (
  { args }: CommandStep,
  { rule, given }: MatchedRule,
): Pick<AllowedStep, 'access' | 'args'> => {
  const own = typeof rule.access === 'function' ? rule.access(given) : (rule.access ?? [])
  const [program = '', ...sub] = rule.name.split(' ')
  const written = [program, ...(rule.anywhere ? [] : sub), ...given.written]
  if (rule.tier !== 'GREEN' || own.includes('root'))
    return { args: written.map(plainArg), access: ['root'] }
  return {
    args: rule.rewrite ? withPatterns(written, args) : args,
    access: [...new Set([...own, ...written.flatMap(accessForPath)])],
  }
}

/** Patterns for the shell stay patterns. Everything else is quoted. */
const withPatterns = (words: readonly string[], before: readonly Arg[]): Arg[] =>
  words.map((value) => before.find((a) => a.glob && a.value === value) ?? plainArg(value))

/** Built-ins of the shell that have a program of the same meaning. */
const withoutBuiltIn = (args: Arg[]): Arg[] => {
  const [first, second] = args.map((a) => a.value)
  if (first === '[' && args.at(-1)!.value === ']') return [plainArg('test'), ...args.slice(1, -1)]
  if (first === 'command' && second === '-v') return [plainArg('which'), ...args.slice(2)]
  return first === 'type' ? [plainArg('which'), ...args.slice(1)] : args
}

/** As in the execpolicy of Codex, every rule has examples that prove it. */
const contradictions = (
  all: readonly CommandRule[],
  judge: (text: string) => CommandDecision,
): AppError | undefined => {
  const wrong = all.flatMap((rule) => [
    ...rule.match.filter((line) => judge(line).tier !== rule.tier),
    ...(rule.notMatch ?? []).filter((line) => rankOf(judge(line).tier) <= rankOf(rule.tier)),
  ])
  if (wrong.length === 0) return undefined
  return new AppError(
    'broken',
    `Command rules contradict their examples: ${wrong.slice(0, 5).join(' / ')}.`,
    { next: 'This is a bug in Jarvis. Please report it.' },
  )
}

/** How commands run. The environment must not contain secrets. */
export const RUN_OPTIONS = {
  env: {
    LC_ALL: 'C.UTF-8',
    PATH: '/usr/sbin:/usr/bin:/sbin:/bin',
    PAGER: 'cat',
    SYSTEMD_PAGER: '',
    SYSTEMD_COLORS: '0',
    GIT_PAGER: 'cat',
    LESSSECURE: '1',
    TERM: 'dumb',
  },
  timeoutMs: 30_000,
  maxOutputBytes: 256 * 1024,
} as const
