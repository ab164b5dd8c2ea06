/** Compares a machine with its baseline while one of its services fails, and remembers the result. */
import { type Clock, hours, isWithin, seconds } from '../../../base/clock.ts'
import { isPlainPath } from '../../../base/sanitize.ts'
import { isOfProxmox } from '../../inside/node-units.ts'
import { clockIn } from '../../inside/parse-services.ts'
import type { Inside, ServiceOwner } from '../../inside/types.ts'
import { hasEnded, type Machine, machineKey, runOn } from '../../machine.ts'
import type { Ssh } from '../../ssh/ssh.ts'
import type { Survey } from '../services/types.ts'
import { COMPARE_BASELINE } from './compare-script.ts'
import { withContainers } from './containers.ts'
import { NO_CONTAINER } from './listing.ts'
import { type Comparison, type FileDifference, STATE_KINDS, type StateDifference } from './types.ts'

export type Comparisons = {
  /** Undefined while all services of the machine work, and if it has no baseline. */
  of(key: string): Comparison | undefined
  /** Throws if the machine does not answer. */
  follow(machine: Machine, inside: Inside, survey: Survey | undefined): Promise<void>
  /** The next look compares again. */
  expire(key: string): void
}

/** A comparison takes seconds of processor time, so the pauses grow with the age of a failure, within these bounds. */
const REST_MS = { least: seconds(45), most: hours(1) }

const GROUP =
  /^differs\t(\d{1,11})\t(deleted|moved|closed|changed)\t([^\t\n]+)\t(\d{1,7})\t(\d{1,7})\t([01])\t([\w+.-]{0,80})[^\t\n]*\t([^\t\n]*)\t([^\t\n]*)\t(\d{0,11})\t(cache|copy|unproved|)\t([01])$/gm
const TAKEN = /^taken (\d{1,11})$/m
const STATE = new RegExp(`^(gone|new) (${STATE_KINDS.join('|')}) (.{1,200})$`, 'gm')

/** A guest can write anything there. `at` is when the script has ended (ms). */
export const parseFileDifferences = (output: string, at: number): FileDifference[] => {
  const clock = clockIn(output, at)
  const toTime = (time: string | undefined): number | undefined => clock(seconds(Number(time)))
  const seenAt = toTime(TAKEN.exec(output)?.[1]) ?? at
  return [...output.matchAll(GROUP)].flatMap((row) => {
    const [
      ,
      time,
      how,
      path = '',
      count,
      lacking,
      hasShrunk,
      name,
      units = '',
      to = '',
      written,
      origin,
      sparesOwner,
    ] = row
    if (!isPlainPath(path) || (how === 'moved' && !isPlainPath(to))) return []
    return {
      how: how as FileDifference['how'],
      path,
      movedTo: how === 'moved' ? to : undefined,
      isLink: how === 'changed' && to !== '',
      at: toTime(time) ?? at,
      count: Number(count),
      lacking: Number(lacking),
      former: written ? { writtenAt: toTime(written) ?? 0, seenAt } : undefined,
      hasShrunk: hasShrunk === '1',
      isCache: origin === 'cache',
      isBeside: origin === 'copy',
      ...(origin === 'unproved' && { mustBeCut: true }),
      sparesOwner: sparesOwner === '1',
      package: name || undefined,
      loadedBy: [...new Set(units.match(/\S+/g))],
    }
  })
}

/** A deleted container has left no network, and nobody can join a deleted one. A container with other aliases, or with a new network, was made again. */
const hasLeft = ({ isNew, text }: StateDifference, all: readonly StateDifference[]): boolean => {
  const [name, network] = text.split(' ')
  const listJoined = (areNew: boolean): string[] =>
    all.flatMap((one) => (one.kind === 'joined' && one.isNew === areNew ? one.text : []))
  const isDeleted = listJoined(false).some(
    (one) => one === name || one === `${NO_CONTAINER} ${network}`,
  )
  return !isNew && !isDeleted && !listJoined(true).some((one) => one.startsWith(`${name} `))
}

export const parseComparison = (
  output: string,
  since: number,
  at: number,
): Comparison | undefined => {
  if (!hasEnded(output) || !/^compared$/m.test(output)) return undefined
  const state = [...output.matchAll(STATE)].map(
    ([, word, kind, text = '']): StateDifference => ({
      kind: kind as StateDifference['kind'],
      isNew: word === 'new',
      text,
      ...(isPlainPath(text) && output.includes(`\ncover ${kind} ${text}\n`) && { isCover: true }),
      ...(output.includes(`\npackaged ${kind} ${text}\n`) && { hidesPackage: true }),
    }),
  )
  const networks = output.match(/(?<=^network )[\d.]{7,15}\/\d{1,2}(?= )/gm) ?? []
  return {
    since,
    baseline: TAKEN.exec(output)?.[1] ?? '',
    files: parseFileDifferences(output, at),
    state: state.filter((one) => one.kind !== 'joined' || hasLeft(one, state)),
    networks,
  }
}

export const toLine = ({ kind, text }: StateDifference): string => `${kind} ${text}`

export const isLineOfMount = (line: string): boolean => /^(?:mount|read-only) /.test(line)

/** The removal of such a line cannot cut a machine off. The firewall of Proxmox would add its own rules again. */
export const isBlocking = ({ kind, isNew, text }: StateDifference): boolean =>
  isNew &&
  (kind === 'firewall'
    ? /^-A (?!PVEFW-).* -j (?:DROP|REJECT)\b/.test(text)
    : (kind === 'rule' || kind === 'route') &&
      /(?:^| )(?:blackhole|unreachable|prohibit)\b/.test(text))

/** The ip of BusyBox prints a blocking rule in this way, and leaves out selectors such as its port. */
const isAbridged = ({ kind, text }: StateDifference): boolean =>
  kind === 'rule' && text.includes(' lookup unspec ')

/** A trial can end this difference. It switches a new unit off, takes a mount away, and connects a container to its network again. */
export const isRemovable = (one: StateDifference): boolean =>
  (isBlocking(one) && !isAbridged(one)) ||
  one.kind === 'joined' ||
  one.isCover === true ||
  (one.kind === 'unit' && one.isNew && !isOfProxmox(one.text))

/** Returns the last start that each of these services has proved, in seconds by the clock of their machine. */
export const listProvedStarts = ({
  services,
  lagMs = 0,
}: Pick<Survey, 'services' | 'lagMs'>): number[] =>
  services.flatMap(({ provedAt }) => (provedAt ? Math.floor((provedAt - lagMs) / 1000) : []))

/** Goes by the baseline with which these services have last worked. Throws if the machine does not answer. */
export const compareForServices = async (
  { ssh, clock }: { ssh: Pick<Ssh, 'exec'>; clock: Pick<Clock, 'now'> },
  machine: Machine,
  survey: Survey,
  asked: readonly ServiceOwner[],
): Promise<Comparison | undefined> => {
  const services = survey.services.filter(({ name }) => asked.some((one) => one.name === name))
  const starts = listProvedStarts({ services, lagMs: survey.lagMs })
  const since = starts.length > 0 ? Math.min(...starts) : 0
  const containers = asked.filter(({ kind }) => kind === 'container')
  const call = withContainers(
    { script: COMPARE_BASELINE, args: [`${since}`] },
    { names: containers.map(({ name }) => name), mode: 'ro' },
  )
  const { stdout } = await runOn(ssh, machine, call)
  return parseComparison(stdout, since, clock.now())
}

type Entry = { failing: string; began: number; at: number; comparison: Comparison | undefined }

export const createComparisons = (
  ssh: Pick<Ssh, 'exec'>,
  clock: Pick<Clock, 'now'>,
): Comparisons => {
  const entries = new Map<string, Entry>()
  return {
    of: (key) => entries.get(key)?.comparison,
    async follow(machine, { examined, silentShares = [] }, survey) {
      const key = machineKey(machine)
      // A listing would hang at the mount point of such a share.
      if (!examined || !survey || silentShares.length > 0) return void entries.delete(key)
      const names = examined.services.map(({ name }) => name)
      const failing = names.toSorted().join()
      const known = entries.get(key)?.failing === failing ? entries.get(key) : undefined
      const restMs = Math.max(REST_MS.least, known ? (known.at - known.began) / 2 : 0)
      if (known && isWithin(known.at, Math.min(restMs, REST_MS.most), clock.now())) return
      const at = clock.now()
      const entry = { comparison: entries.get(key)?.comparison, began: at, ...known, failing, at }
      entries.set(key, entry)
      const found = await compareForServices({ ssh, clock }, machine, survey, examined.services)
      const former = entry.comparison?.files ?? []
      entry.comparison = found
      // A repair that was undone has touched the file again.
      for (const one of entry.comparison?.files ?? [])
        one.at = former.find(({ how, path }) => how === one.how && path === one.path)?.at ?? one.at
    },
    expire(key) {
      Object.assign(entries.get(key) ?? {}, { failing: undefined })
    },
  }
}
