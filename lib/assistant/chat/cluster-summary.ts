/** Summarises the cluster for the prompt of a model, with the most important objects first. */

import { isFresh } from '../../base/clock.ts'
import { age, bytes, percent } from '../../base/format.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { DEFAULT_SITE, refIn } from '../../base/sites.ts'
import { areBackupsListed, isNeverBackedUp } from '../../cluster/backups/condition.ts'
import type {
  BackupState,
  ClusterSnapshot,
  GuestState,
  NodeState,
  SiteState,
  SourceStatus,
  StorageState,
} from '../../cluster/state/types.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'

const MAX_GUESTS = 30
const MAX_STORAGES = 8

/** Contains only names and states, never notes or logs written by others. */
export const summaryOf = (
  snapshot: ClusterSnapshot,
  problems: readonly PresentProblem[] = [],
): string =>
  [
    dataAge(snapshot),
    problemLine(problems),
    backupLine(snapshot),
    ...clusterLines(snapshot),
    `Nodes: ${snapshot.nodes.map(nodeWords).join('; ') || 'none known'}.`,
    guestLines(snapshot.guests),
    `Storages: ${storageWords(snapshot.storages)}.`,
    taskLine(snapshot),
  ].join('\n')

/** One sentence per object, by its name. Without load and usage, which change at every poll. */
export type ClusterSentences = ReadonlyMap<string, string>

export const factsOf = (
  snapshot: ClusterSnapshot,
  problems: readonly PresentProblem[] = [],
): ClusterSentences =>
  new Map([
    [
      'data',
      isFresh(snapshot.parts.resources, snapshot.now) ? 'The data is fresh.' : dataAge(snapshot),
    ],
    ['problems', problemLine(problems)],
    ['backups', backupLine(snapshot, false)],
    ['cluster', clusterLines(snapshot).join(' ')],
    ['tasks', taskLine(snapshot)],
    ...snapshot.nodes.map(({ name, reach }) => fact(`Node ${nameOf(name)}`, reach)),
    ...snapshot.storages.map(({ id, condition }) => fact(`Storage ${nameOf(id)}`, condition)),
    ...snapshot.guests.map((guest): [string, string] => [
      `Guest ${refIn(guest.site, guest.vmid)}`,
      `${guestWords({ ...guest, memory: undefined })}.`,
    ]),
  ])

const fact = (name: string, state: string): [string, string] => [name, `${name} is ${state}.`]

export const changesSince = (before: ClusterSentences, now: ClusterSentences): string[] => [
  ...[...now].filter(([name, says]) => before.get(name) !== says).map(([, says]) => says),
  ...[...before.keys()].filter((name) => !now.has(name)).map((name) => `${name} is gone.`),
]

const MAX_UNSAVED = 8

const namesOf = (backups: BackupState[]): string => {
  const names = backups
    .slice(0, MAX_UNSAVED)
    .map(({ site, vmid, name }) => `${refIn(site, vmid)} ${nameOf(name)}`)
  const more = backups.length - names.length
  return `${names.join('; ') || 'none'}${more > 0 ? `; and ${more} more` : ''}`
}

/** A token that may not see backups gets an empty list, which must not read as "none". */
const backupLine = ({ backups, parts, now }: ClusterSnapshot, withAge = true): string => {
  if (!areBackupsListed(parts.backups)) return 'Backups: unknown.'
  const missing = backups.filter((b) => isNeverBackedUp(parts.backups, b))
  const unknown = backups.filter((b) => !b.last && b.isIncomplete)
  const unsure = unknown.length > 0 ? ` Unknown for: ${namesOf(unknown)}.` : ''
  const line = `Guests WITHOUT a backup: ${namesOf(missing)}.${unsure}`
  const oldest = Math.min(...backups.map(({ last }) => last?.at ?? Number.POSITIVE_INFINITY))
  return withAge && Number.isFinite(oldest)
    ? `${line} The others have one that is at most ${age(oldest, now)} old.`
    : line
}

const clusterLines = (snapshot: ClusterSnapshot): string[] =>
  snapshot.sites
    ? [SITES, ...snapshot.sites.map((site) => siteLine(site, snapshot.now))]
    : [clusterLine(snapshot)]

const SITES = `berlin:303 is guest 303 of the site berlin; names without a site are in ${DEFAULT_SITE}. If several sites have a name, ask which is meant.`

const siteLine = (site: SiteState, now: number): string =>
  `Site ${site.id ?? DEFAULT_SITE}: ${isFresh(site.parts.resources, now) ? clusterLine(site) : 'DOES NOT ANSWER.'}`

const MAX_PROBLEMS = 8

const problemLine = (problems: readonly PresentProblem[]): string => {
  const urgent = problems.filter((p) => p.severity !== 'info')
  const said = urgent.slice(0, MAX_PROBLEMS).map((p) => `#${p.incident} ${p.name} ${p.says}`)
  const more = urgent.length - said.length
  return `Problems now: ${said.join('; ') || 'none'}${more > 0 ? `; and ${more} more` : ''}.`
}

const dataAge = ({ parts, now }: ClusterSnapshot): string => {
  const { at, limit, failure }: SourceStatus = parts.resources
  if (at === undefined) return 'No data about the cluster yet.'
  const stale = now - at > limit ? ' This data is STALE: say so.' : ''
  const why = failure ? ` Error: ${harmless(failure.text, 160)}` : ''
  return `Read ${age(at, now)} ago.${stale}${why}`
}

const clusterLine = ({ cluster }: Pick<ClusterSnapshot, 'cluster'>): string => {
  const { name, standalone, quorate, votes } = cluster
  if (standalone) return 'Single node, no cluster.'
  const word = quorate === undefined ? 'quorum unknown' : quorate ? 'quorate' : 'NO QUORUM'
  const counted = votes ? `, ${votes.online} of ${votes.total} votes, ${votes.needed} needed` : ''
  return `Cluster ${nameOf(name ?? '')}: ${word}${counted}.`
}

const nodeWords = (node: NodeState): string => {
  const { name, reach, cpu, memory, root, temperatures } = node
  if (reach !== 'online') return `${nameOf(name)} ${reach.toUpperCase()}`
  const parts = [
    cpu === undefined ? undefined : `CPU ${percent(cpu)}`,
    memory && `RAM ${bytes(memory.used)} of ${bytes(memory.total)}`,
    root && `root ${percent(root.used / root.total)}`,
    temperatures?.hottest && `${Math.round(temperatures.hottest.celsius)} °C`,
  ]
  return `${nameOf(name)} online (${parts.filter(Boolean).join(', ') || 'no figures'})`
}

const guestLines = (guests: readonly GuestState[]): string => {
  const real = guests.filter((g) => !g.template)
  const running = real.filter((g) => g.condition === 'running').length
  // Guests that are not running come first, because people ask about them.
  const sorted = [...real].sort(
    (a, b) => Number(a.condition === 'running') - Number(b.condition === 'running'),
  )
  const words = sorted.slice(0, MAX_GUESTS).map(guestWords)
  const more = real.length - words.length
  const rest = more > 0 ? `; and ${more} more (guest_list)` : ''
  return `Guests, ${running} of ${real.length} running: ${words.join('; ')}${rest}.`
}

const guestWords = ({
  site,
  vmid,
  name,
  kind,
  node,
  condition,
  cpu,
  memory,
  lock,
}: GuestState): string => {
  const figures =
    condition === 'running' && memory
      ? ` CPU ${percent(cpu ?? 0)} RAM ${bytes(memory.used)}/${bytes(memory.total)}`
      : ''
  const locked = lock ? ` locked(${nameOf(lock)})` : ''
  return `${refIn(site, vmid)} ${nameOf(name)} (${kind === 'lxc' ? 'container' : 'VM'} on ${nameOf(node)}) ${condition}${figures}${locked}`
}

const storageWords = (storages: readonly StorageState[]): string => {
  const fullest = [...storages].sort((a, b) => usage(b) - usage(a))
  const words = fullest.slice(0, MAX_STORAGES).map(({ id, condition, use, fullInDays }) => {
    const full = use ? `${percent(use.used / use.total)} of ${bytes(use.total)}` : condition
    const forecast = fullInDays === undefined ? '' : `, full in ${Math.round(fullInDays)} d`
    return `${nameOf(id)} ${full}${forecast}`
  })
  const more = storages.length - words.length
  return `${words.join('; ') || 'none known'}${more > 0 ? `; and ${more} more` : ''}`
}

const usage = ({ use }: StorageState) => (use && use.total > 0 ? use.used / use.total : 0)

const taskLine = ({ tasks }: ClusterSnapshot): string => {
  const running = tasks.filter((t) => t.outcome === 'running').length
  return running === 0 ? 'No tasks running.' : `${running} tasks running (recent_tasks).`
}
