/** Compares a node with its baseline after one of its guests has failed to start. */
import { type Clock, isWithin, seconds } from '../../../base/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import type { Log } from '../../../base/log.ts'
import { guestScript, nodeMachine, runOn } from '../../machine.ts'
import type { Ssh } from '../../ssh/ssh.ts'
import { COMPARE_BASELINE } from './compare-script.ts'
import { parseComparison } from './comparisons.ts'
import type { Comparison } from './types.ts'

/** `goodAt`: the last start that has worked. Times in ms. `error` is the untrusted line of its log. */
export type FailedStart = { failedAt: number; goodAt: number; error: string }

/** `read`: those of its paths that a program of the error has in its code. */
export type StartComparison = Comparison & { read: string[] }

export type StartComparisons = {
  /** Begins a comparison unless there is one since that start. Undefined until the first has ended, and without a baseline. */
  of(node: string, start: FailedStart): StartComparison | undefined
  last(node: string): StartComparison | undefined
  /** It counts as running until the rules have read its result, because an alert waits for that. */
  isRunning(node: string): boolean
}

const MOST_PROGRAMS = 5
const READ_WITHIN_MS = seconds(20)

/**
 * Takes paths with line breaks between them, and names of programs. Prints the paths that occur in those programs, or
 * in the others of their packages, as /etc/subuid does in newuidmap. It only reads them.
 */
export const FIND_READERS = guestScript(
  'baseline-readers',
  String.raw`exec 2>/dev/null
paths=$1; shift
for name; do
  file=$(command -v -- "$name") && [ -f "$file" ] || continue
  echo "$file"
  package=$(dpkg -S "$(realpath "$file")" | sed -n '1s/: .*//p')
  [ -z "$package" ] || dpkg -L "$package" | grep -E '/s?bin/.' | head -n 20
done | sort -u | xargs -rd '\n' timeout 10 grep -ahoF -e "$paths" | sort -u`,
)

/** A program puts its name before its message, and Proxmox quotes the command that has failed. */
const listPrograms = (error: string): string[] =>
  [...new Set(error.match(/(?<![\w/.-])\/?[a-z][\w/.+-]{2,60}(?=: |(?: …)?' failed)/g))].slice(
    0,
    MOST_PROGRAMS,
  )

type Options = {
  ssh: Pick<Ssh, 'exec'>
  clock: Pick<Clock, 'now'>
  log: Pick<Log, 'debug'>
  hasBaseline(node: string): boolean
  onCompared(): void
}

type Entry = {
  at: number
  since: number
  isRunning: boolean
  unreadSince?: number | undefined
  found?: StartComparison | undefined
}

export const createStartComparisons = (options: Options): StartComparisons => {
  const { ssh, clock } = options
  const entries = new Map<string, Entry>()

  const compare = async (node: string, since: number, error: string): Promise<Entry['found']> => {
    const run = async (script: string, args: string[]): Promise<string> =>
      (await runOn(ssh, nodeMachine(node), { script, args })).stdout
    const found = parseComparison(await run(COMPARE_BASELINE, [`${since}`]), since, clock.now())
    if (!found) return undefined
    const [paths, programs] = [found.files.map(({ path }) => path), listPrograms(error)]
    if (paths.length === 0 || programs.length === 0) return { ...found, read: [] }
    return {
      ...found,
      read: (await run(FIND_READERS, [paths.join('\n'), ...programs])).split('\n'),
    }
  }

  return {
    of(node, { failedAt, goodAt, error }) {
      const [known, since] = [entries.get(node), Math.floor(goodAt / 1000)]
      // The clock of a node may be ahead, so a comparison counts for the failure that has asked for it.
      const isCurrent = known && known.at >= failedAt && known.since <= since
      if (known) known.unreadSince = undefined
      if (isCurrent || known?.isRunning || !options.hasBaseline(node)) return known?.found
      const entry: Entry = { ...known, at: Math.max(clock.now(), failedAt), since, isRunning: true }
      entries.set(node, entry)
      void compare(node, since, error)
        .catch((thrown) => {
          options.log.debug('changes: not compared', { node, reason: messageOf(thrown) })
          return undefined
        })
        .then((found) => {
          Object.assign(entry, { found, isRunning: false, unreadSince: clock.now() })
          options.onCompared()
        })
      return entry.found
    },
    last: (node) => entries.get(node)?.found,
    isRunning(node) {
      const { isRunning = false, unreadSince = 0 } = entries.get(node) ?? {}
      return isRunning || isWithin(unreadSince, READ_WITHIN_MS, clock.now())
    },
  }
}
