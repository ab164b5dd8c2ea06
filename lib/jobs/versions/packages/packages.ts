/** Plans how apt brings back the packages that a guest had before. It changes nothing. */
import { someOf } from '../../../base/format.ts'
import { isPlainPath } from '../../../base/sanitize.ts'
import type { PackageChange } from '../../../cluster/changes/types.ts'
import { causeIn } from '../../steps/detached.ts'
import { linesAfter } from '../../updates/images/projects.ts'
import { type Package, parsePlan, whyNoUpdate } from '../../updates/packages.ts'
import { FIND_FORMER, SIMULATE } from './apt-scripts.ts'
import { holdsDatabase, whyNotOlder } from './databases.ts'
import type { HeldVersion } from './holds.ts'
import { refuse } from './refusal.ts'

/** `words` are for `apt-get install`, and `sum` is the checksum of its plan. `replaced` names files such as `*.dpkg-old`. */
export type FormerPackages = {
  packages: Package[]
  words: string[]
  sum: string
  replaced: string[]
  held: HeldVersion[]
}

/** Runs a script in the guest, and returns its output. */
export type Ask = (script: string, args: readonly string[]) => Promise<string>

/** `words` are missing if the former version is gone. `source` names the package from which Debian builds it. */
type Candidate = Package & { source: string | undefined; words: string[] | undefined }

/** Each round adds the packages that apt has complained about, and a request has 30 s. */
const MOST_ROUNDS = 5

/** While a dependency is unmet, apt refuses a call that has only files, even if they would meet it. */
const findWords = (output: string, pin: string): string[] | undefined => {
  const [word] = linesAfter(output, `offered ${pin}`)
  if (!word) return undefined
  return word !== pin && linesAfter(output, 'dependencies').length > 0 ? [word, pin] : [word]
}

const listCandidates = (firsts: readonly PackageChange[], output: string): Candidate[] =>
  firsts.flatMap(({ name, before: to }) => {
    const [from, source] = linesAfter(output, `installed ${name}`)[0]?.split(' ') ?? []
    const words = to ? findWords(output, `${name}=${to}`) : [`${name}-`]
    return from === to ? [] : { name, from, to, source, words }
  })

/** What an upgrade has newly installed stays, unless it is in the way. Packages of one source go back together. */
const choose = (candidates: readonly Candidate[], only?: readonly string[]): Candidate[] => {
  const named = candidates.filter(({ name }) => only?.includes(name) ?? true)
  if (!named.some(({ to }) => to)) return named
  const isSibling = ({ source, words }: Candidate): boolean =>
    Boolean(source && words) && named.some((one) => one.source === source)
  return candidates.filter((one) => one.to && (named.includes(one) || isSibling(one)))
}

const requireSafe = (packages: readonly Package[]): void => {
  const major = whyNoUpdate(packages)
  if (major) throw refuse('unsupported', `The packages cannot go back, because ${major}`)
  for (const { name, from, to } of packages) {
    if (!to && holdsDatabase(name))
      throw refuse('database', `Going back would remove the database ${name}. Do that by hand.`)
    const why = from && whyNotOlder(name, from, to)
    if (why) throw refuse('database', why)
  }
}

const listWords = (chosen: readonly Candidate[]): string[] => {
  const gone = chosen.filter(({ words }) => !words).map(({ name, to }) => `${name} ${to}`)
  if (gone.length === 0) return chosen.flatMap(({ words }) => words!)
  throw refuse(
    'gone',
    `Neither a repository nor the cache of apt still has ${someOf(gone)}, and Jarvis has kept no copy. If you have the package file, put it into /var/cache/apt/archives.`,
  )
}

const resolve = async (
  ask: Ask,
  candidates: readonly Candidate[],
  first: readonly Candidate[],
  options: readonly string[] = [],
) => {
  const chosen = [...first]
  for (let round = 1; ; round++) {
    requireSafe(chosen)
    const words = [...options, ...listWords(chosen)]
    const output = await ask(SIMULATE, words)
    const [[sum], packages] = [linesAfter(output, 'sum'), parsePlan(output)]
    const others = packages
      .filter(({ name, from }) => from && !chosen.some((one) => one.name === name))
      .map(({ name }) => name)
    if (sum && others.length === 0) return { packages, words, sum }
    const unmet = output.match(/^ .*(?:Depends|Breaks|Conflicts): .*/gm)?.join(' ') ?? ''
    const blamed = sum ? others : unmet.split(/[\s:]+/)
    const more = candidates.filter((one) => blamed.includes(one.name) && !chosen.includes(one))
    if (more.length === 0 || round === MOST_ROUNDS)
      throw refuse(
        'dependencies',
        sum
          ? `apt would also remove or replace ${someOf(others)}, which this change did not touch.`
          : `apt refuses to go back: ${unmet.trim() || causeIn(output)}`,
      )
    chosen.push(...more)
  }
}

const findVersions = async (ask: Ask, items: readonly PackageChange[]): Promise<string> => {
  const output = await ask(
    FIND_FORMER,
    items.map(({ name, before = '' }) => `${name}=${before}`),
  )
  if (output === 'no-apt\n')
    throw refuse(
      'unsupported',
      'Jarvis reverts packages only with apt, which this guest does not have. A snapshot or backup from before the update has the former version.',
    )
  if (!output.endsWith('end\n')) throw refuse('state', 'The guest has not listed its packages.')
  return output
}

/** `items` come with the oldest first, and `only` limits them by name. Returns undefined if all are back, and refuses with `conflict`. */
export const planFormerPackages = async (
  ask: Ask,
  items: readonly PackageChange[],
  only?: readonly string[],
): Promise<FormerPackages | undefined> => {
  // A named package that was installed and then upgraded goes back to its former version, and is not removed.
  const findFirst = (name: string): PackageChange | undefined => {
    const own = items.filter((one) => one.name === name)
    return (only?.includes(name) && own.find(({ before }) => before !== undefined)) || own[0]
  }
  const firsts = items.filter((item) => item === findFirst(item.name))
  const unknown = only?.find((name) => !firsts.some((one) => one.name === name))
  if (unknown) throw refuse('state', `These changes did not touch the package ${unknown}.`)
  const output = await findVersions(ask, firsts)
  const candidates = listCandidates(firsts, output)
  const chosen = choose(candidates, only)
  if (chosen.length === 0) return undefined
  const { packages, words, sum } = await resolve(ask, candidates, chosen)
  const changed = packages.filter(({ from, to }) => from && to)
  const replaced = changed.flatMap(({ name }) => linesAfter(output, `replaced ${name}`))
  const held = changed.flatMap(({ name, from, to }) => {
    // After two upgrades, apt would otherwise install the version in between.
    const passed = items.flatMap((one) => (one.name === name && one.after) || [])
    return [...new Set([from!, ...passed])]
      .filter((version) => version !== to)
      .map((version): HeldVersion => ({ name, version }))
  })
  // The script gets these paths in one argument, with blanks between them.
  const plain = replaced.filter((path) => isPlainPath(path) && !path.includes(' '))
  return { packages, words, sum, replaced: plain, held }
}

export const toPins = (held: readonly HeldVersion[]): string[] =>
  held.filter(({ digests }) => !digests).map(({ name, version }) => `${name}=${version}`)

/** Returns the arguments for the run of apt. */
export const toAptArguments = ({
  packages,
  words,
  sum,
  replaced,
  held,
}: FormerPackages): string[] => {
  const removed = packages.filter(({ from }) => !from).map(({ name }) => name)
  return ['back', sum, toPins(held).join(' '), removed.join(' '), replaced.join(' '), ...words]
}

const isAsReverted = ({ name, from }: Candidate, reverted: readonly Package[]): boolean =>
  reverted.some((one) => one.name === name && one.to === from)

/** Returns the arguments that undo the run with this name. A package that has got yet another version since then stays. */
export const planUndo = async (
  ask: Ask,
  { packages, held }: FormerPackages,
  run: string,
): Promise<string[]> => {
  const items = packages.map(({ name, from }) => ({ name, before: from }))
  const candidates = listCandidates(items, await findVersions(ask, items)).filter((one) =>
    isAsReverted(one, packages),
  )
  const { words, sum } = await resolve(ask, candidates, candidates)
  return ['undo', run, toPins(held).join(' '), sum, ...words]
}

/** Refuses with `conflict` unless all packages can get the versions that the revert has replaced. */
export const requireUndoable = async (ask: Ask, { packages }: FormerPackages): Promise<void> => {
  const items = packages.map(({ name, from }) => ({ name, before: from }))
  const candidates = listCandidates(items, await findVersions(ask, items))
  const updated = candidates.find((one) => !isAsReverted(one, packages))
  if (updated)
    throw refuse(
      'state',
      `${updated.name} has been updated again, and Undo would drop that update.`,
    )
  await resolve(ask, candidates, candidates)
}

/** Plans how apt installs the present versions once more. Refuses with `conflict`. */
export const planReinstall = async (
  ask: Ask,
  names: readonly string[],
): Promise<FormerPackages> => {
  const installed = await findVersions(
    ask,
    names.map((name) => ({ name })),
  )
  const items = names.map((name) => {
    const before = linesAfter(installed, `installed ${name}`)[0]?.split(' ')[0]
    if (!before) throw refuse('state', `The package ${name} is not installed.`)
    return { name, before }
  })
  const offered = await findVersions(ask, items)
  const chosen = items.map(({ name, before: to }): Candidate => {
    const words = findWords(offered, `${name}=${to}`)
    return { name, from: to, to, source: undefined, words }
  })
  return { ...(await resolve(ask, chosen, chosen, ['--reinstall'])), replaced: [], held: [] }
}
