/** Nodes: reachability, root disk, temperature and maintenance. */

import { hours, isFresh, minutes, seconds } from '../../../base/clock.ts'
import { sensorLabel } from '../../../base/display-names.ts'
import { bytes, count, dateTime, list, percent, timeOfDay } from '../../../base/format.ts'
import { keyOf, parseKey } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { paths } from '../../../base/urls.ts'
import { guestName } from '../../../cluster/state/find-guest.ts'
import type { GuestState, NodeState, Sensor } from '../../../cluster/state/types.ts'
import { shareOf } from '../../diagnosis/scene.ts'
import { nodeOf, onNode, type Repair, type RepairScene } from '../../repairs/repair.ts'
import { lostNodes, QUORUM_LOST } from '../causes/quorum.ts'
import { advice, FACT, failure, lasting, ONE_OFF, STATE, subject } from '../define.ts'
import { about, judgeNodes, nodeFactRule } from '../fact-rules.ts'
import { type ManualFor, onlineNode, type Reasoned, sh } from '../manual.ts'
import {
  hasNoSpareVote,
  nodeKey,
  onlineNodes,
  realGuestsOn,
  seesLoad,
  seesNode,
  usage,
} from '../scene.ts'
import type { Evidence, Finding, ProblemRule, Scene } from '../types.ts'
import { describeFill, pageLine, usedLine } from '../words.ts'
import { JARVIS_HOST } from './access.ts'
import { unwantedEnd } from './guests-down.ts'
import { emptyLog } from './inside-file-systems.ts'

const titleOf = (node: NodeState) => ({ object: nodeKey(node), name: nameOf(node.name) })

/** Jarvis does not wake it by itself, because its owner may have opened its case. */
const SHUT_DOWN_OR_HANGING = {
  says: 'was shut down, or hangs in a reboot',
  words: {
    why: [
      'It went down in order and has not come back. Jarvis could not read whether a shutdown or a reboot was meant.',
    ],
  },
  nextStep:
    'If you have shut it down, choose "Keep stopped". Otherwise look at its screen, or wake it.',
  mayRepair: false,
} satisfies Partial<Finding>

/** A lost node is one problem: its guests are not judged until it is back. */
const lost: ProblemRule = {
  reads: 'poll',
  find: (scene) =>
    lostNodes(scene).map((node) => ({
      ...titleOf(node),
      since: node.since,
      says: `is offline${guestsOn(scene, node)}`,
      severity: 'crit',
      evidence: [...waitingGuests(scene, [node]), ...quorumAtRisk(scene)],
      nextStep: 'Wake the node, or check its power and network.',
      ...(node.mayBeShutDown && SHUT_DOWN_OR_HANGING),
    })),
  sees: ({ snapshot: { parts }, now }) => isFresh(parts.status, now) && !parts.status.failure,
}

/** Nobody is alerted, unless a restart may be taking too long: then the node is offline. */
const asked: ProblemRule = {
  reads: 'poll',
  find: ({ snapshot: { nodes } }) =>
    nodes
      .filter((n) => n.planned)
      .map((node) => ({
        ...titleOf(node),
        since: node.since,
        says: node.plannedBy
          ? `was shut down by ${nameOf(node.plannedBy)}`
          : `${node.planned === 'reboot' ? 'is restarting' : 'is shut down'}, as requested`,
        severity: 'info',
        evidence: [],
      })),
  sees: lost.sees,
}

const RESTART_SHOWN_MS = hours(1)

/** `withRestartStory` adds what is not back, and decides when the owner is told. */
const restarted: ProblemRule = {
  reads: 'poll',
  find: (scene) =>
    scene.snapshot.nodes.flatMap((node) => {
      const { at = 0, readyAt, wasShutDown } = scene.boots?.get(node.name) ?? {}
      if (wasShutDown !== false || !readyAt || scene.now - readyAt > RESTART_SHOWN_MS) return []
      const guests = realGuestsOn(scene, node.name)
      const off = guests.filter((guest) => unwantedEnd(guest, scene))
      const running = guests.filter(({ condition }) => condition === 'running').length
      const share = `${running} of ${running + off.length}`
      const back = {
        label: 'Guests that run again',
        value: share,
        sentence: `${share} guests are running again.`,
      }
      // Its owner has heard of the outage already.
      const wasReported =
        scene.hadIncident?.('node.lost', nodeKey(node), at) ||
        scene.hadIncident?.('quorum.lost', 'cluster', at)
      return about(node, {
        since: at,
        severity: wasReported ? 'info' : 'warn',
        says: 'has restarted after a power cut or a crash',
        evidence: [
          {
            label: 'Booted',
            value: dateTime(at, scene.timeZone ?? 'UTC').slice(0, 16),
            sentence: `It booted at ${timeOfDay(at, scene.timeZone ?? 'UTC')}.`,
            isEssential: true,
          },
          ...(running + off.length > 0 ? [back] : []),
          ...named('Still off', off),
        ],
        nextStep:
          'Unless you know of a power cut, read the end of its last journal: journalctl -b -1 -e',
        detail: String(readyAt),
      })
    }),
  sees: () => true,
}

/** Readings travel through corosync, and need some seconds more than the quorum to come back. */
const canCarryReadings = ({ snapshot, sinceOf }: Scene): boolean =>
  snapshot.cluster.quorate !== false && sinceOf?.(QUORUM_LOST) === undefined

/** The cluster sees the node, but no new figures come from it: pvestatd has stopped or hangs. */
const silent: ProblemRule = {
  reads: 'poll',
  find: (scene) =>
    isFresh(scene.snapshot.parts.resources, scene.now) && canCarryReadings(scene)
      ? scene.snapshot.nodes
          .filter((node) => isSilent(node) && !node.isGoingDown && !isBooting(scene, node))
          .map((node) => ({
            ...titleOf(node),
            says: 'is in the cluster, but sends no readings',
            severity: 'warn',
            evidence: [],
            nextStep:
              'Its service pvestatd needs a restart. If that fails, see "journalctl -u pvestatd" on the node.',
          }))
      : [],
  sees: (scene, object) => canCarryReadings(scene) && seesNode(scene, object),
}

/** Five minutes after the last report, the cluster drops the load values of a node. */
const isSilent = ({ reach, permitted, cpu, memory, isSilent }: NodeState): boolean =>
  isSilent ||
  reach === 'unknown' ||
  (reach === 'online' && permitted && !memory && cpu === undefined)

/** From the API of a node to its first report: 10 s measured on PVE 9.2.11, more on slow disks. */
const FIRST_REPORT_MS = minutes(1)

const isBooting = ({ now }: Scene, { since, isSilent }: NodeState): boolean =>
  !isSilent && now - since < FIRST_REPORT_MS

const MOST_NAMED = 12

export const named = (label: string, guests: readonly GuestState[]): Evidence[] => {
  const names = guests.map(guestName)
  if (names.length === 0) return []
  const more = names.length > MOST_NAMED ? ` and ${names.length - MOST_NAMED} more` : ''
  return [{ label, value: names.slice(0, MOST_NAMED).join(', ') + more }]
}

/** The node may run on without its network, so only HA, which fences it, starts its guests elsewhere. */
export const waitingGuests = (scene: Scene, nodes: readonly NodeState[]): Evidence[] =>
  named(
    'Guests that wait for it',
    nodes.flatMap(({ name }) => realGuestsOn(scene, name)).filter((g) => !g.ha),
  ).map((line) => ({ ...line, sentence: `The guests there are ${line.value}.` }))

const quorumAtRisk = ({ snapshot: { cluster } }: Scene): Evidence[] =>
  hasNoSpareVote(cluster) ? [pageLine('Quorum', 'lost if one more node fails')] : []

const guestsOn = (scene: Scene, node: NodeState) => {
  const n = realGuestsOn(scene, node.name).length
  return n > 0 ? `, with ${count(n, 'guest')}` : ''
}

/** Worth knowing before it is a problem: a root disk also holds logs, kernels and templates. */
const DISK_INFO = 0.7

const disk: ProblemRule = {
  reads: 'poll',
  find: (scene) =>
    judgeNodes(scene, (node, { diskWarn, diskCrit }) => {
      const share = shareOf(node.root)
      if (share === undefined || share < Math.min(DISK_INFO, diskWarn)) return undefined
      const large = scene.probes.node('largeFolders', node.name)
      return {
        says: `has a root disk that is ${percent(share)} full`,
        words:
          share < diskWarn
            ? undefined
            : { headline: describeFill('The root disk of {name}', share >= diskCrit) },
        severity: share >= diskCrit ? 'crit' : share >= diskWarn ? 'warn' : 'info',
        evidence: [
          usedLine(usage('Root disk', node.root!)),
          ...(large.isKnown ? large.value : []).map(({ path, size }) => ({
            label: path,
            value: bytes(size),
          })),
        ],
        nextStep: 'Delete old kernels, logs or backups on it.',
      }
    }),
  sees: seesLoad,
}

/** Each sensor is compared with its own limits: a warm processor can hide a hot disk. */
const hot: ProblemRule = {
  reads: 'temperatures',
  find: (scene) =>
    judgeNodes(scene, ({ temperatures }) => {
      const worst = mostOverLimit(temperatures?.sensors ?? [])
      if (!worst) return undefined
      const { name, celsius, warn, crit } = worst
      return {
        says: `is too hot: ${sensorLabel(name, nameOf)} at ${Math.round(celsius)}\u2009°C`,
        severity: celsius >= crit ? 'crit' : 'warn',
        evidence: [
          { label: nameOf(name), value: `${Math.round(celsius)}\u2009°C, limit ${warn}\u2009°C` },
        ],
        nextStep: 'Check its fans and airflow.',
      }
    }),
  sees(scene, object) {
    const node = scene.snapshot.nodes.find((n) => nodeKey(n) === object)
    const isRead = !node || (node.temperatures !== undefined && !node.temperatures.failure)
    return (
      seesNode(scene, object) && isRead && isFresh(scene.snapshot.parts.temperatures, scene.now)
    )
  },
}

const mostOverLimit = (sensors: readonly Sensor[]): Sensor | undefined =>
  sensors
    .filter((s) => s.celsius >= s.warn && !s.isUnjudged)
    .sort((a, b) => b.celsius - b.warn - (a.celsius - a.warn))[0]

/** HA keeps guests away from the node until the mode ends. */
const maintenance: ProblemRule = {
  reads: 'maintenance',
  find(scene) {
    const found = scene.probes.cluster('maintenance')
    return onlineNodes(scene)
      .filter(({ name }) => found.isKnown && found.value.includes(name))
      .map((node) =>
        about(node, {
          says: 'is in maintenance mode, so HA keeps guests away from it',
          severity: 'info',
          evidence: [],
          nextStep: `When you are done: ha-manager crm-command node-maintenance disable ${nameOf(node.name)}`,
        }),
      )
  },
  sees: (scene, object) => seesNode(scene, object) && scene.probes.cluster('maintenance').isKnown,
}

const noEvidence = nodeFactRule('crashEvidence', (state) =>
  state === 'on'
    ? []
    : [
        {
          says: 'does not log whether a guest crashed or was shut down from inside',
          severity: 'info',
          evidence: [{ label: 'Crash evidence', value: state }],
          nextStep:
            'Switch crash evidence on, so that crashed guests are restarted: two small files on the node.',
        },
      ],
)

/** The nodes of the problem whose MAC address is known. */
const nodesToWake = (problem: Finding, { snapshot, macOf }: RepairScene): string[] =>
  snapshot.nodes
    .filter(({ name }) => name === nodeOf(problem) || problem.nodes?.includes(name))
    .filter(({ name, mac }) => mac ?? macOf?.(name))
    .map(({ name }) => name)
    .sort()

export const wakeNode: Repair = {
  name: 'wake-node',
  title: 'Wake node',
  phrase: [['wake', 'the node']],
  when: 'A node is offline, or several have cost the quorum. Guests are started elsewhere only by HA.',
  tools: ['wake_node'],
  steps(problem, scene) {
    const nodes = nodesToWake(problem, scene)
    if (nodes.length === 0) return undefined
    // A node that stays off must not hold up the others.
    return problem.nodes
      ? nodes.map((node) => ({ tool: 'wake_node', args: { node }, isDetached: true }))
      : [{ tool: 'wake_node', args: { node: nodes[0] } }]
  },
  words(problem, scene) {
    if (!problem.nodes) return undefined
    const names = list(nodesToWake(problem, scene).map((name) => nameOf(name)))
    return { action: `Wake ${names}`, phrase: [['wake', names]], why: problem.nextStep }
  },
  overWithinMs: minutes(5),
  onRealNode: 'no',
}

const startGuests: Repair = {
  name: 'start-guests',
  title: 'Start these guests',
  phrase: [['start', 'these guests']],
  when: 'A node restarted unexpectedly, and guests that ran before stayed off.',
  tools: ['guest_start'],
  steps: ({ object }, { snapshot, problemsOf }) => {
    const down = snapshot.guests.filter(
      ({ node, vmid }) =>
        node === parseKey(object).ref &&
        problemsOf?.(keyOf('guest', vmid)).some(({ cause }) => cause === 'node-restart'),
    )
    return down.length > 0
      ? down.map(({ vmid }) => ({ tool: 'guest_start', args: { vmid } }))
      : undefined
  },
  needsClick: true,
  onRealNode: 'no; only its incident',
}

const restartStatistics: Repair = {
  name: 'restart-pvestatd',
  title: 'Restart pvestatd',
  phrase: [['restart', 'pvestatd']],
  when: 'A node is in the cluster, but sends no readings.',
  tools: ['service_restart'],
  // A restart, because systemd calls one that hangs active.
  steps: onNode('service_restart', () => ({ service: 'pvestatd' })),
  overWithinMs: minutes(2),
  onRealNode: 'yes',
}

const CLEANERS = ['package_cache_clean', 'kernels_remove'] as const

export const cleanRootDisk: Repair = {
  name: 'clean-root-disk',
  title: 'Free space',
  phrase: [['free', 'space']],
  when: 'The root disk of a node is filling up.',
  tools: CLEANERS,
  steps: (problem) =>
    problem.kind === 'node.sick' && problem.cause !== 'disk'
      ? undefined
      : CLEANERS.map((tool) => ({ tool, args: { node: nodeOf(problem) } })),
  needsClick: true,
  onRealNode:
    'in part: `package_cache_clean`; `kernels_remove` only on Debian 13, with empty kernel packages',
}

export const addCrashEvidence: Repair = {
  name: 'crash-evidence',
  title: 'Enable crash evidence',
  when: 'A node logs the same for a crash and a shutdown. Starts by itself only with repairs.crashEvidence.',
  tools: ['crash_evidence'],
  steps: ({ object }) => [{ tool: 'crash_evidence', args: { node: parseKey(object).ref } }],
  onRealNode: 'yes',
}

const powerOn: Reasoned = ({ node, snapshot }) => ({
  why: 'Unless it wakes on LAN, somebody has to check its power and its network cable.',
  commands: [['Wake it, if its options hold its MAC address', sh`pvenode wakeonlan ${node}`]],
  on: onlineNode(snapshot),
  tab: 'dc/cluster',
})

const readLastBoot: ManualFor = () => ({
  why: 'The node is back. The cause is usually its power supply, its memory or a watchdog.',
  commands: [['Read the end of its last journal', 'journalctl -b -1 -e']],
  tab: 'node/syslog',
})

const restartPvestatd: ManualFor = () => ({
  commands: [['Restart it', 'systemctl restart pvestatd']],
  tab: 'node/services',
})

const makeRoom: ManualFor = () => ({
  commands: [
    ['See what is large', 'du -xh -d 4 -t 500M / | sort -h'],
    ['Delete downloaded packages', 'apt-get clean'],
    ['Remove old kernels; read the list before you agree', 'apt-get autoremove --purge'],
  ],
  tab: 'node/jsconsole',
})

const cool: Reasoned = () => ({
  why: 'Somebody has to check its fans, dust and airflow.',
  commands: [['See whether load is the cause', 'top -bc -n 1 -w120 | head -n 20']],
  tab: 'node/summary',
})

const endMaintenance: Reasoned = ({ node }) => ({
  why: 'Only you know when the work on it is done.',
  commands: [['End maintenance mode', sh`ha-manager crm-command node-maintenance disable ${node}`]],
  tab: 'dc/ha',
})

const enableEvidence: ManualFor = ({ node }) => ({
  commands: [['Add the two files', sh`jarvis tool crash_evidence --node=${node}`]],
  on: JARVIS_HOST,
  tab: 'node/syslog',
})

const wake = (ref: string) => ({
  text: 'Wake',
  path: paths.wakeNode(ref),
  call: { tool: 'wake_node', args: { node: ref } },
})

export const nodeProblems = subject({
  'node.lost': failure('Node offline', lost, STATE, {
    worsensTo: ['node.sick'],
    repair: wakeNode,
    button: wake,
    manual: powerOn,
  }),
  'node.down': advice('Node down as requested', asked, FACT, { button: wake, manual: powerOn }),
  'node.restarted': failure('Node restarted unexpectedly', restarted, ONE_OFF, {
    repair: startGuests,
    manual: readLastBoot,
  }),
  'node.silent': failure('Node sends no readings', silent, lasting(seconds(10)), {
    recovery: '{name} sends readings again',
    repair: restartStatistics,
    manual: restartPvestatd,
  }),
  'node.disk': advice('Root disk full', disk, lasting(0, minutes(2)), {
    recovery: 'The root disk of {name} has room again',
    repair: cleanRootDisk,
    sequence: [emptyLog, cleanRootDisk],
    manual: makeRoom,
  }),
  'node.hot': failure('High temperature', hot, lasting(minutes(1), minutes(5)), {
    recovery: '{name} has cooled down',
    manual: cool,
  }),
  'node.maintenance': advice('Node in maintenance', maintenance, FACT, {
    recovery: '{name} is no longer in maintenance',
    manual: endMaintenance,
  }),
  'node.no-evidence': advice('Crash evidence off', noEvidence, FACT, {
    repair: addCrashEvidence,
    manual: enableEvidence,
  }),
})
