/** What runs on the nodes beside guests: services, Docker's firewall, clocks. */

import { minutes } from '../../../base/clock.ts'
import { duration } from '../../../base/format.ts'
import { defineProbe, plainName, unreadable } from '../../../cluster/probes/command.ts'
import { onNode, type Repair } from '../../repairs/repair.ts'
import { listSteps } from '../../repairs/sequences.ts'
import { startNodeUnit } from '../../repairs/service.ts'
import { FACT, failure, lasting, RECHECKED, subject } from '../define.ts'
import { dockerBlocksGuests, OPEN_BRIDGES } from '../docker-firewall.ts'
import { about, isKnownOn, nodeFactRule } from '../fact-rules.ts'
import { failedOnNode, restartOnNode } from '../failed-node-units.ts'
import type { ManualFor, Reasoned } from '../manual.ts'
import { cutOffRule } from '../of-nodes/cut-off.ts'
import { onlineNodes, realGuestsOn, seesNode } from '../scene.ts'
import type { ProblemRule } from '../types.ts'
import { JARVIS_HOST } from './access.ts'

/** Names that are passed on. A process of a container can call itself anything. */
const KNOWN = new Set(['nfsd', 'smbd', 'kvm', 'rsync', 'tar', 'txg_sync', 'pvestatd', 'vgs', 'lvs'])

/**
 * Processes in state D (uninterruptible) that did not get on within 5 s, by name; strangers count as
 * `other`. A process that works with a disk is in this state as well, but switches all the time.
 */
export const stuckProcesses = defineProbe<Record<string, number>>({
  name: 'stuckProcesses',
  every: minutes(2),
  readsLog: false,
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

const sambaErrors = nodeFactRule('samba', ({ errors }) =>
  errors === 0
    ? []
    : [
        {
          says: 'has Samba errors in its log',
          severity: 'info',
          evidence: [{ label: 'Today', value: String(errors) }],
          nextStep: 'Read /var/log/samba/log.smbd on it.',
        },
      ],
)

const dockerBridges = cutOffRule('docker.blocks', dockerBlocksGuests, (blocks, node, scene) => {
  if (!blocks) return undefined
  const guests = realGuestsOn(scene, node).map(({ vmid }) => vmid)
  return {
    says: 'runs Docker, which blocks the network of its guests',
    severity: guests.length > 0 ? 'crit' : 'warn',
    evidence: [{ label: 'Policy for forwarded packets', value: 'DROP' }],
    nextStep: `Let them through: ${OPEN_BRIDGES}. Better: run Docker in a virtual machine.`,
    guests,
  }
})

const stuck = nodeFactRule(stuckProcesses, (counts) =>
  Object.entries(counts).map(([name, count]) => ({
    says:
      name === 'nfsd'
        ? 'has an NFS server that is stuck: its clients wait'
        : 'has processes that are stuck, because a disk or a share is not responding',
    severity: name === 'nfsd' ? 'crit' : 'warn',
    evidence: [{ label: name === 'other' ? 'Processes' : name, value: String(count) }],
    nextStep: 'Check its disks and shares. If they are OK, only a restart of the node ends this.',
    detail: name,
  })),
)

/** Tokens, certificates and HA work with clocks that differ by a few seconds (ms). */
const SKEW_WARN = 10_000
const SKEW_CRIT = 300_000

/** If all nodes agree on another time, the clock of this machine is wrong. */
const clocks: ProblemRule = {
  reads: 'clockAhead',
  find(scene) {
    const read = onlineNodes(scene).flatMap((node) => {
      const clock = scene.probes.node('clockAhead', node.name)
      return clock.isKnown ? [{ node, ahead: clock.value }] : []
    })
    const wrong = read.filter(({ ahead }) => Math.abs(ahead) >= SKEW_WARN)
    const [first] = wrong
    const isOurs = wrong.length > 1 && wrong.length === read.length
    if (first && isOurs && wrong.every(({ ahead }) => isNear(ahead, first.ahead)))
      return [{ ...describeClock(-first.ahead), object: 'jarvis', name: 'The machine of Jarvis' }]
    return wrong.map(({ node, ahead }) => about(node, describeClock(ahead)))
  },
  sees: (scene, object) =>
    object === 'jarvis'
      ? onlineNodes(scene).some(({ name }) => scene.probes.node('clockAhead', name).isKnown)
      : seesNode(scene, object) && isKnownOn(scene, 'clockAhead', object),
}

const isNear = (a: number, b: number) => Math.abs(a - b) < SKEW_WARN

const describeClock = (ahead: number) => ({
  says: `has a clock that is ${duration(Math.abs(ahead) / 1000)} ${ahead > 0 ? 'ahead' : 'behind'}`,
  severity: Math.abs(ahead) >= SKEW_CRIT ? ('crit' as const) : ('warn' as const),
  evidence: [],
  nextStep: 'Enable time synchronisation: timedatectl set-ntp true',
})

const openBridge: Repair = {
  name: 'open-bridge',
  title: 'Restore guest networking',
  phrase: [['restore', 'guest networking']],
  when: 'Docker on a node blocks the network of its guests.',
  tools: ['bridge_allow'],
  steps: onNode('bridge_allow'),
  overWithinMs: minutes(3),
  onRealNode: 'in part: with real bridges and iptables, without Proxmox',
}

const setClock: Repair = {
  name: 'set-clock',
  title: 'Synchronise clock',
  when: 'The clock of a node differs from the others by more than 10 s.',
  tools: ['time_sync'],
  steps: onNode('time_sync'),
  onRealNode: 'yes',
}

const acceptBridge: ManualFor = () => ({
  commands: [['Accept bridged packets until the next boot', OPEN_BRIDGES]],
  tab: 'node/jsconsole',
})

const findStuck: Reasoned = () => ({
  why: 'These processes cannot be killed. Their disk or share must answer, or the node must restart.',
  commands: [
    ['See what they wait for', "ps -eo state,pid,wchan:32,comm | grep '^D'"],
    ['See what the kernel says', 'journalctl -k -e'],
  ],
  tab: 'node/syslog',
})

const syncClock: ManualFor = ({ problem }) =>
  problem.object === 'jarvis'
    ? {
        why: 'Jarvis does not change its own machine. In a container, the clock is that of its host.',
        commands: [['Enable time synchronisation', 'timedatectl set-ntp true']],
        on: JARVIS_HOST,
        tab: undefined,
      }
    : {
        commands: [
          ['Check its time servers', 'chronyc sources'],
          ['Set the clock now', 'chronyc makestep'],
        ],
        tab: 'node/time',
      }

const readSambaLog: Reasoned = () => ({
  why: 'Clients write into this log, so Jarvis only counts its errors.',
  commands: [['Read them', 'tail -n 100 /var/log/samba/log.smbd']],
  tab: 'node/jsconsole',
})

export const serviceProblems = subject({
  'docker.blocks': failure('Docker blocks guests', dockerBridges, FACT, {
    recovery: 'Docker on {name} no longer blocks guests',
    repair: openBridge,
    manual: acceptBridge,
    persist: () => ({ tool: 'bridge_persist', args: {} }),
  }),
  'process.stuck': failure('Processes stuck', stuck, lasting(minutes(5)), {
    recovery: '{name} no longer has stuck processes',
    manual: findStuck,
  }),
  'service.failed': failure('Service failed', failedOnNode, FACT, {
    recovery: (detail) => `${detail} on {name} no longer fails`,
    repair: startNodeUnit,
    sequence: listSteps('node-unit'),
    manual: restartOnNode,
  }),
  'clock.wrong': failure('Clock drift', clocks, RECHECKED, {
    recovery: 'The clock of {name} is right again',
    repair: setClock,
    manual: syncClock,
  }),
  'samba.errors': failure('Samba errors', sambaErrors, FACT, { manual: readSambaLog }),
})
