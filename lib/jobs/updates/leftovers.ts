/** The newer packages that an update leaves, each with its reason and remedy. Pure. */
import { parseUpgradable } from '../../cluster/upgradable.ts'
import { NAME, type Package, parsePlan } from './packages.ts'
import { type BrokenRepository, describeBroken, parseBroken } from './repositories.ts'

/** Those that `apt_survey` prints. */
const OF_APT = ['held', 'repository', 'phased', 'removal', 'dependencies', 'kept-back'] as const

export type KeptPackage = Package & {
  reason: (typeof OF_APT)[number] | 'not-security' | 'not-chosen'
  removes?: string[]
}

/** A machine is up to date only if both are empty. Absent means unknown, as with apk. */
export type UpdateLeftovers = { kept?: KeptPackage[]; broken?: BrokenRepository[] }

const KEPT_LINE = new RegExp(`^kept ${NAME} (${OF_APT.join('|')})((?: [\\w.+:-]{1,200})*)$`, 'gm')

/** From a plan and the lines of `apt_survey`. All that is upgradable is either planned or kept. */
export const parseSurvey = (output: string): UpdateLeftovers & { packages: Package[] } => {
  const packages = parsePlan(output)
  const native = /^architecture (\S+)$/m.exec(output)?.[1]
  if (!native) return { packages }
  const reasons = new Map([...output.matchAll(KEPT_LINE)].map(([, name, ...why]) => [name, why]))
  const kept: KeptPackage[] = []
  for (const { name: bare, architecture, from, to, isSecurity } of parseUpgradable(output)) {
    const name = [native, 'all'].includes(architecture) ? bare : `${bare}:${architecture}`
    const planned = packages.find((one) => one.name === name)
    if (planned && isSecurity) planned.isSecurity = true
    if (planned && (planned.to === to || !planned.to)) continue
    const [reason = 'not-chosen', removes] = reasons.get(name) ?? []
    const one: KeptPackage = { name, from, to, reason: reason as KeptPackage['reason'] }
    if (isSecurity) one.isSecurity = true
    if (removes) one.removes = removes.trim().split(' ')
    kept.push(one)
  }
  return { packages, kept, broken: parseBroken(output) }
}

export const hasLeftovers = ({ kept = [], broken = [] }: UpdateLeftovers): boolean =>
  kept.length + broken.length > 0

export const isUpToDate = (left: UpdateLeftovers): boolean =>
  left.kept !== undefined && !hasLeftovers(left)

/** The upgrades among `waiting` that are not installed for this reason. */
export const keptFor = (
  reason: KeptPackage['reason'],
  waiting: readonly Package[],
): KeptPackage[] => waiting.filter(({ from, to }) => from && to).map((one) => ({ ...one, reason }))

/** Only a refresh of the lists finds broken repositories, so `last` adds them to a reading without one. */
export const withLastRefresh = (
  { kept = [] }: UpdateLeftovers,
  last: UpdateLeftovers = {},
): UpdateLeftovers => {
  const behind = (last.kept ?? []).filter(({ reason }) => reason === 'repository')
  return {
    kept: kept.map(
      (one) => behind.find(({ name, to }) => name === one.name && to === one.to) ?? one,
    ),
    broken: last.broken ?? [],
  }
}

/** In a message or result. */
const MOST_NAMES = 8

export const listOf = (names: readonly string[], most: number): string =>
  names.slice(0, most).join(', ') + (names.length > most ? ` and ${names.length - most} more` : '')

const explain = ({ reason, removes = [] }: KeptPackage, name: string): string =>
  ({
    held: `on hold. To end that, run "apt-mark unhold ${name}".`,
    repository: 'only in a repository that was left out. Fix that first.',
    phased: 'being released in phases. apt installs the update when this machine has its turn.',
    removal: `kept back, because the update would remove ${listOf(removes, MOST_NAMES)}. If you agree, run "apt install ${name}".`,
    dependencies: `kept back because of unmet dependencies. To see them, run "apt -s install ${name}".`,
    'kept-back': `kept back by apt. To see what the update needs, run "apt -s install ${name}".`,
    'not-security':
      'left out, because the schedule installs only security updates. Press Update to install the rest.',
    'not-chosen': 'not among the chosen versions. Start another update to install the rest.',
  })[reason]

const labelOf = ({ name, to, isSecurity }: KeptPackage): string =>
  `${name} ${to}${isSecurity ? ' (security)' : ''}`

/** Sentences. Packages with the same reason share an entry, which names `most`, security fixes first. */
export const describeLeftovers = (
  { kept = [], broken = [] }: UpdateLeftovers,
  most = MOST_NAMES,
): string[] => {
  const groups = new Map<string, KeptPackage[]>()
  for (const one of kept.toSorted((a, b) => Number(!a.isSecurity) - Number(!b.isSecurity))) {
    const key = `${one.reason} ${one.removes}`
    groups.set(key, [...(groups.get(key) ?? []), one])
  }
  const sentences = [...groups.values()].map((group) => {
    const [first, names] = [group[0]!, listOf(group.map(labelOf), most)]
    return group.length === 1
      ? `${names} is ${explain(first, first.name)}`
      : `${names} are ${explain(first, 'NAME')}`
  })
  return [...broken.map(describeBroken), ...sentences]
}

/** For the end of a result. The message of a schedule gives the reasons in lines of their own. */
export const sayLeftovers = (left: UpdateLeftovers, isScheduled: boolean): string[] => {
  if (!isScheduled) return describeLeftovers(left)
  return left.kept?.length ? [`It still lacks ${listOf(left.kept.map(labelOf), 3)}.`] : []
}

/** The first sentence of a result without packages. */
export const sayNothingToInstall = (label: string, left: UpdateLeftovers): string =>
  isUpToDate(left) ? `${label} is up to date.` : `${label} has no update that Jarvis can install.`
