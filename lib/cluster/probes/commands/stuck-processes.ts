import { plainName, probeCommand, unreadable } from '../command.ts'

/** Names that are passed on. A process of a container can call itself anything. */
const KNOWN = new Set(['nfsd', 'smbd', 'kvm', 'rsync', 'tar', 'txg_sync', 'pvestatd', 'vgs', 'lvs'])

/**
 * Processes in state D (uninterruptible) that did not get on within 5 s, by name; strangers count as
 * `other`. A process that works with a disk is in this state as well, but switches all the time.
 */
export const stuckProcesses = probeCommand<Record<string, number>>({
  program: '/proc',
  lines: /^(?:==$|\/proc\/\d+\/status:\w+:)/,
  script: `waiting() {
  grep -lsE '^State:\\s+D' /proc/[0-9]*/status | xargs -r grep -HsE '^(Name|voluntary_ctxt_switches):'
}
waiting
echo ==
sleep 5
waiting
exit 0`,
  parse(output) {
    const [before, after] = output.split(/^==\n/m).map(processesIn)
    if (!before || !after) throw unreadable('/proc')
    const counts: Record<string, number> = {}
    for (const [pid, { name, switches }] of after) {
      if (before.get(pid)?.switches !== switches) continue
      const known = KNOWN.has(name) ? name : 'other'
      counts[known] = (counts[known] ?? 0) + 1
    }
    return counts
  },
})

type Process = { name: string; switches: string }

/** By process id. Lines: `/proc/2041/status:Name:	nfsd`. */
const processesIn = (text: string): Map<string, Process> => {
  const found = new Map<string, Process>()
  for (const [, pid = '', field, value = ''] of text.matchAll(
    /^\/proc\/(\d+)\/status:(\w+):\s*(.*)$/gm,
  )) {
    const process = found.get(pid) ?? { name: '', switches: '' }
    if (field === 'Name') process.name = plainName(value)
    else process.switches = value
    found.set(pid, process)
  }
  return found
}
