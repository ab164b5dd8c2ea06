/** Nodes that have too much to do: memory, swap, processor, disks, log. */
import { bytes, count, percent } from '../../../base/format.ts'
import { explainLoad } from '../../../cluster/state/load.ts'
import { shareOf } from '../../diagnosis/scene.ts'
import { onNode, type Repair } from '../../repairs/repair.ts'
import { advice, FACT, failure, LOAD, subject } from '../define.ts'
import { judgeNodes, nodeFactRule } from '../fact-rules.ts'
import type { ManualFor, ProblemTarget, Reasoned } from '../manual.ts'
import { nodeKey, seesLoad, seesNode, usage } from '../scene.ts'
import type { ProblemRule } from '../types.ts'

/** Rates come with the network traffic of a node. */
const seesRates: ProblemRule['sees'] = (scene, object) => {
  const node = scene.snapshot.nodes.find((n) => nodeKey(n) === object)
  return seesNode(scene, object) && (!node || node.net !== undefined)
}

/** ZFS gives its cache back down to this part of the memory (man 4 zfs, zfs_arc_min). */
const LEAST_CACHE = 1 / 32

const memory: ProblemRule = {
  reads: 'poll',
  find: (scene) =>
    judgeNodes(scene, (node, { memory: limit }) => {
      if (!node.memory) return undefined
      const { used, total } = node.memory
      const cache = node.zfsCache ?? 0
      const shrinkable = Math.max(0, cache - total * LEAST_CACHE)
      if ((used - shrinkable) / total < limit) return undefined
      return {
        says: 'is low on memory',
        evidence: [
          usage('Memory', node.memory),
          ...(cache > 0 ? [{ label: 'ZFS cache (ARC)', value: bytes(cache) }] : []),
        ],
        nextStep: `Give its guests less memory, or migrate one.${cache > 0 ? ' The limits of the ZFS cache are zfs_arc_min and zfs_arc_max in /etc/modprobe.d/zfs.conf.' : ''}`,
      }
    }),
  sees: seesLoad,
}

const cpu: ProblemRule<'cpu'> = {
  reads: 'poll',
  find: (scene) =>
    judgeNodes(scene, (node, { cpu: limit }) =>
      (node.cpu ?? 0) < limit
        ? undefined
        : {
            says: 'has high CPU usage',
            evidence: [{ label: 'CPU usage', value: percent(node.cpu) }],
          },
    ),
  sees: seesLoad,
}

const swap: ProblemRule<'swap'> = {
  reads: 'rates',
  find: (scene) =>
    judgeNodes(scene, (node, { swap: limit }) => {
      const share = shareOf(node.swap)
      if (share === undefined || share < limit) return undefined
      return {
        says: 'has high swap usage',
        evidence: [usage('Swap', node.swap!)],
        nextStep: 'Give its guests less memory, or move one to another node.',
      }
    }),
  sees: seesRates,
}

const ioWait: ProblemRule<'ioWait'> = {
  reads: 'rates',
  find: (scene) =>
    judgeNodes(scene, (node, { ioWait: limit }) =>
      (node.ioWait ?? 0) < limit
        ? undefined
        : {
            says: 'has high IO delay',
            evidence: [{ label: 'IO delay', value: percent(node.ioWait) }],
          },
    ),
  sees: seesRates,
}

/** A log that takes this part of the root disk is worth a word. */
const LARGE_LOG = 0.1

const largeLog = nodeFactRule('journal', ({ size }, { root }) =>
  root && size > root.total * LARGE_LOG
    ? [
        {
          says: `keeps a log of ${bytes(size)} on its root disk`,
          severity: 'info',
          evidence: [{ label: 'Root disk', value: bytes(root.total) }],
          nextStep: 'Make it smaller: journalctl --vacuum-size=500M',
        },
      ]
    : [],
)

const log: ProblemRule = {
  ...largeLog,
  sees: (scene, object) => largeLog.sees(scene, object) && seesLoad(scene, object),
}

const outOfMemory = nodeFactRule('journal', ({ outOfMemory: killed }) =>
  killed === 0
    ? []
    : [
        {
          says: `ran out of memory and ended ${count(killed, 'process', 'processes')} in the last hour`,
          evidence: [{ label: 'Kernel log', value: 'Out of memory' }],
          nextStep: 'Give its guests less memory, or move one to another node.',
        },
      ],
)

const trimLog: Repair = {
  name: 'trim-log',
  title: 'Trim journal',
  phrase: [['trim', 'the journal']],
  when: 'The log of a node is too large.',
  tools: ['journal_trim'],
  steps: onNode('journal_trim'),
  onRealNode: 'yes',
}

const YOUR_CHOICE = 'Which guest to limit, stop or migrate is your choice.'

const relieveMemory: Reasoned = () => ({
  why: YOUR_CHOICE,
  commands: [['See what uses the memory', 'top -bc -n 1 -w120 -o %MEM | head -n 20']],
  tab: 'node/summary',
})

const whyByHand = ({ node: name, snapshot }: ProblemTarget, part: 'cpu' | 'disks'): string => {
  const node = snapshot.nodes.find((one) => one.name === name)
  return node && explainLoad(node, snapshot)[part].culprit
    ? YOUR_CHOICE
    : 'Whether to wait for this work or to end it is your choice.'
}

const relieveCpu: Reasoned = (target) => ({
  why: whyByHand(target, 'cpu'),
  commands: [['See what uses the CPU', 'top -bc -n 1 -w120 | head -n 20']],
  tab: 'node/summary',
})

const relieveDisks: Reasoned = (target) => ({
  why: whyByHand(target, 'disks'),
  commands: [
    ['Look for a backup or a migration', 'pvenode task list --source active'],
    ['Compare what the guests have written', 'pvesh get /cluster/resources --type vm'],
    ['Look for disk errors', 'journalctl -k -b -p err'],
  ],
  tab: 'node/summary',
})

const vacuum: ManualFor = () => ({
  commands: [['Delete the oldest entries', 'journalctl --rotate --vacuum-size=500M']],
  tab: 'node/syslog',
})

export const loadProblems = subject(
  {
    'node.memory': advice('High memory usage', memory, LOAD, {
      recovery: '{name} is no longer low on memory',
      manual: relieveMemory,
    }),
    'node.out-of-memory': failure('Node ran out of memory', outOfMemory, FACT, {
      recovery: '{name} has not run out of memory for an hour',
      manual: relieveMemory,
    }),
    'node.swap': advice('High swap usage', swap, LOAD, {
      recovery: '{name} no longer uses much swap',
      manual: relieveMemory,
    }),
    'node.io-wait': advice('High IO delay', ioWait, LOAD, {
      recovery: '{name} no longer waits for its disks',
      manual: relieveDisks,
    }),
    'node.cpu': advice('High CPU usage', cpu, LOAD, {
      recovery: 'The CPU usage of {name} is no longer high',
      manual: relieveCpu,
    }),
    'node.log': advice('Journal too large', log, FACT, {
      recovery: 'The journal of {name} is no longer too large',
      repair: trimLog,
      isMeasured: true,
      manual: vacuum,
    }),
  },
  {
    cpu: { unit: 'percent', usual: 0.95, labels: { node: 'CPU' } },
    swap: { unit: 'percent', usual: 0.8, labels: { node: 'Swap' } },
    ioWait: { unit: 'percent', usual: 0.4, labels: { node: 'IO delay' } },
  },
)
