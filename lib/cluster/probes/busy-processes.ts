/** Measures which programs of a busy node use its CPU. A calm node is not asked. */
import { minutes, seconds } from '../../base/clock.ts'
import { OF_A_GUEST } from '../inside/node-units.ts'
import {
  matches,
  plainName,
  probeCommand,
  runProbe,
  type SshAccess,
  unreadable,
} from './command.ts'
import type { createProbeResults } from './results.ts'
import type { Probe } from './scheduler.ts'

/** `count` of its processes have worked, and taken `share` of all cores of the node. */
export type BusyProgram = { name: string; count: number; share: number }

const EVERY_MS = minutes(1)
const MOST_PROGRAMS = 5

/**
 * Reads the CPU time of each process twice, because `ps` gives only the average since its start. It leaves out
 * the guests. A name may hold brackets and blanks, so the fields are counted from the last bracket (proc(5)).
 */
export const busyProcesses = probeCommand<BusyProgram[]>({
  program: 'awk',
  script: `# jarvis busy-processes
sample() { head -n 1 /proc/stat; cat /proc/[0-9]*/stat 2>/dev/null; }
{ sample; sleep 2; sample; } | awk '
  function isOfGuest(pid,  file, line, found) {
    file = "/proc/" pid "/cgroup"
    while ((getline line < file) > 0) if (line ~ "${OF_A_GUEST}") found = 1
    close(file); return found
  }
  $1 == "cpu" { round++; total = -total; for (i = 2; i <= 9; i++) total += $i; next }
  /^[0-9]+ [(].*[)] / {
    rest = $0; sub(/^.*[)] /, "", rest); split(rest, field, " "); ticks = field[12] + field[13]
    if (round == 1) { before[$1] = ticks; next }
    ticks -= before[$1]
    if (ticks <= 0 || isOfGuest($1)) next
    name = substr($0, length($1) + 3, length($0) - length($1) - length(rest) - 4)
    sub("/[u0-9].*", "", name); used[name] += ticks; counts[name]++
  }
  END {
    printf "total %.0f\\n", total
    for (name in used) printf "process %.0f %d %s\\n", used[name], counts[name], name
  }'`,
  lines: /^(?:total \d{1,12}|process \d{1,12} \d{1,7} .*)$/,
  parse(output) {
    const total = Number(matches(output, /^total (\d+)$/gm)[0])
    if (!total) throw unreadable('awk')
    return [...output.matchAll(/^process (\d+) (\d+) (.*)$/gm)]
      .map(([, ticks, count, name = '']) => ({
        name: plainName(name),
        count: Number(count),
        share: Math.min(1, Number(ticks) / total),
      }))
      .sort((a, b) => b.share - a.share)
      .slice(0, MOST_PROGRAMS)
  },
})

type Options = {
  ssh: SshAccess
  store: ReturnType<typeof createProbeResults>['store']
  /** The names of the busy nodes. */
  nodes(): string[]
}

export const busyProcessProbe = ({ ssh, store, nodes }: Options): Probe => ({
  name: 'busyProcesses',
  every: EVERY_MS,
  needsApi: false,
  nodes,
  read(node) {
    const reading = runProbe(ssh, node, busyProcesses.script, seconds(30))
    return store('busyProcesses', node, EVERY_MS, reading.then(busyProcesses.parse))
  },
})
