/** Nodes: reachability, root disk, temperature and maintenance. */
import { isFresh } from '../../base/clock.ts'
import { count, percent } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { NodeState, Sensor } from '../../cluster/state/types.ts'
import { about, judgeNodes } from '../fact-rules.ts'
import { nodeKey, onlineNodes, realGuestsOn, seesNode, shareOf, usage } from '../scene.ts'
import type { Rule, Scene } from '../types.ts'

const titleOf = (node: NodeState) => ({ object: nodeKey(node), name: nameOf(node.name) })

/** A lost node is one problem: its guests are not judged until it is back. */
const lost: Rule = {
  kind: 'node.lost',
  find: (scene) =>
    scene.snapshot.nodes
      .filter((n) => n.reach === 'offline' && !n.planned)
      .map((node) => ({
        ...titleOf(node),
        since: node.since,
        says: `is lost${guestsOn(scene, node)}`,
        severity: 'crit',
        evidence: waitingGuests(scene, node),
        nextStep: node.mac ? 'Wake it, or look at its power and network.' : undefined,
      })),
  sees: ({ snapshot: { parts }, now }) => isFresh(parts.status, now) && !parts.status.failure,
}

/** Nobody is alerted, unless the restart takes too long: then the node is lost. */
const asked: Rule = {
  kind: 'node.down',
  find: ({ snapshot: { nodes } }) =>
    nodes
      .filter((n) => n.planned)
      .map((node) => ({
        ...titleOf(node),
        since: node.since,
        says: `${node.planned === 'reboot' ? 'is restarting' : 'is shut down'}, as requested`,
        severity: 'info',
        evidence: [],
      })),
  sees: lost.sees,
}

/**
 * The cluster sees the node, but no figures come from it: pvestatd has stopped, or the API of the node
 * does not work (seen on PVE 9.2.11, after 5 minutes).
 */
const silent: Rule = {
  kind: 'node.silent',
  find: ({ snapshot: { nodes, parts }, now }) =>
    isFresh(parts.resources, now)
      ? nodes.filter(isSilent).map((node) => ({
          ...titleOf(node),
          says: 'is in the cluster, but sends no readings',
          severity: 'warn',
          evidence: [],
          nextStep: 'Restart pvestatd on it.',
        }))
      : [],
  sees: seesNode,
}

/** Five minutes after the last report, the cluster drops the load values of a node. */
const isSilent = ({ reach, permitted, cpu, memory }: NodeState): boolean =>
  reach === 'unknown' || (reach === 'online' && permitted && !memory && cpu === undefined)

const MOST_NAMED = 12

/** The node may run on without its network, so only HA, which fences it, starts its guests elsewhere. */
const waitingGuests = (scene: Scene, node: NodeState) => {
  const names = realGuestsOn(scene, node.name)
    .filter((g) => !g.ha)
    .map((g) => `${g.vmid} ${nameOf(g.name)}`.trim())
  if (names.length === 0) return []
  const more = names.length > MOST_NAMED ? ` and ${names.length - MOST_NAMED} more` : ''
  return [{ label: 'Guests that wait for it', value: names.slice(0, MOST_NAMED).join(', ') + more }]
}

const guestsOn = (scene: Scene, node: NodeState) => {
  const n = realGuestsOn(scene, node.name).length
  return n > 0 ? `, with ${count(n, 'guest')}` : ''
}

/** Worth knowing before it is a problem: a root disk also holds logs, kernels and templates. */
const DISK_INFO = 0.7

const disk: Rule = {
  kind: 'node.disk',
  find: (scene) =>
    judgeNodes(scene, (node, { diskWarn, diskCrit }) => {
      const share = shareOf(node.root)
      if (share === undefined || share < Math.min(DISK_INFO, diskWarn)) return undefined
      return {
        says: `has a root disk that is ${percent(share)} full`,
        severity: share >= diskCrit ? 'crit' : share >= diskWarn ? 'warn' : 'info',
        evidence: [usage('Root disk', node.root!)],
        nextStep: 'Delete old kernels, logs or backups on it.',
      }
    }),
  sees: seesNode,
}

/** Each sensor is compared with its own limits: a warm processor can hide a hot disk. */
const hot: Rule = {
  kind: 'node.hot',
  find: (scene) =>
    judgeNodes(scene, ({ temperatures }) => {
      const worst = mostOverLimit(temperatures?.sensors ?? [])
      if (!worst) return undefined
      const { name, celsius, warn, crit } = worst
      return {
        says: `is too hot: ${nameOf(name)} at ${Math.round(celsius)}\u2009°C`,
        severity: celsius >= crit ? 'crit' : 'warn',
        evidence: [
          { label: nameOf(name), value: `${Math.round(celsius)}\u2009°C, limit ${warn}\u2009°C` },
        ],
        nextStep: 'Check its fans and the air around it.',
      }
    }),
  sees: (scene, object) =>
    seesNode(scene, object) && isFresh(scene.snapshot.parts.temperatures, scene.now),
}

const mostOverLimit = (sensors: readonly Sensor[]): Sensor | undefined =>
  sensors
    .filter((s) => s.celsius >= s.warn && !s.isUnjudged)
    .sort((a, b) => b.celsius - b.warn - (a.celsius - a.warn))[0]

/** HA keeps guests away from the node until the mode ends. */
const maintenance: Rule = {
  kind: 'node.maintenance',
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

export const nodeRules: readonly Rule[] = [lost, asked, silent, disk, hot, maintenance]
