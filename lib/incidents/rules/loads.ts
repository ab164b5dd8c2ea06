/** Nodes that have too much to do: memory, swap, processor, disks, log. */
import { bytes, count, percent } from '../../base/format.ts'
import { judgeNodes, nodeFactRule } from '../fact-rules.ts'
import { nodeKey, seesLoad, seesNode, shareOf, usage } from '../scene.ts'
import type { Rule } from '../types.ts'

/** Rates come with the network traffic of a node. */
const seesRates: Rule['sees'] = (scene, object) => {
  const node = scene.snapshot.nodes.find((n) => nodeKey(n) === object)
  return seesNode(scene, object) && (!node || node.net !== undefined)
}

/** ZFS gives its cache back down to this part of the memory (man 4 zfs, zfs_arc_min). */
const LEAST_CACHE = 1 / 32

const memory: Rule = {
  kind: 'node.memory',
  find: (scene) =>
    judgeNodes(scene, (node, { memory: limit }) => {
      if (!node.memory) return undefined
      const { used, total } = node.memory
      const cache = node.zfsCache ?? 0
      const shrinkable = Math.max(0, cache - total * LEAST_CACHE)
      if ((used - shrinkable) / total < limit) return undefined
      return {
        says: 'has hardly any memory left',
        evidence: [
          usage('Memory', node.memory),
          ...(cache > 0 ? [{ label: 'ZFS cache (ARC)', value: bytes(cache) }] : []),
        ],
        nextStep: `Give its guests less memory, or migrate one.${cache > 0 ? ' The limits of the ZFS cache are zfs_arc_min and zfs_arc_max in /etc/modprobe.d/zfs.conf.' : ''}`,
      }
    }),
  sees: seesLoad,
}

const cpu: Rule = {
  kind: 'node.cpu',
  find: (scene) =>
    judgeNodes(scene, (node, { cpu: limit }) =>
      (node.cpu ?? 0) < limit
        ? undefined
        : {
            says: 'has had no free processor time for a while',
            evidence: [{ label: 'Processor', value: percent(node.cpu) }],
          },
    ),
  sees: seesLoad,
}

const swap: Rule = {
  kind: 'node.swap',
  find: (scene) =>
    judgeNodes(scene, (node, { swap: limit }) => {
      const share = shareOf(node.swap)
      if (share === undefined || share < limit) return undefined
      return {
        says: 'has used up its swap, so everything on it gets slow',
        evidence: [usage('Swap', node.swap!)],
        nextStep: 'Give its guests less memory, or move one to another node.',
      }
    }),
  sees: seesRates,
}

const ioWait: Rule = {
  kind: 'node.io-wait',
  find: (scene) =>
    judgeNodes(scene, (node, { ioWait: limit }) =>
      (node.ioWait ?? 0) < limit
        ? undefined
        : {
            says: 'waits for its disks most of the time',
            evidence: [{ label: 'Waiting', value: percent(node.ioWait) }],
            nextStep: 'See which guest writes so much, or whether a disk is failing.',
          },
    ),
  sees: seesRates,
}

/** A log that takes this part of the root disk is worth a word. */
const LARGE_LOG = 0.1

const largeLog = nodeFactRule('node.log', 'journal', ({ size }, { root }) =>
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

const log: Rule = {
  ...largeLog,
  sees: (scene, object) => largeLog.sees(scene, object) && seesLoad(scene, object),
}

const outOfMemory = nodeFactRule('node.out-of-memory', 'journal', ({ outOfMemory: killed }) =>
  killed === 0
    ? []
    : [
        {
          says: `ran out of memory and ended ${count(killed, 'process', 'processes')} in the last hour`,
          evidence: [{ label: 'Log of the kernel', value: 'Out of memory' }],
          nextStep: 'Give its guests less memory, or move one to another node.',
        },
      ],
)

export const loadRules: readonly Rule[] = [memory, outOfMemory, swap, ioWait, cpu, log]
