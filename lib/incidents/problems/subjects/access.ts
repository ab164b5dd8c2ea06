/** Nodes that are on, but do not let Jarvis in. */

import { minutes } from '../../../base/clock.ts'
import { list } from '../../../base/format.ts'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import type { NodeState, PollFailure } from '../../../cluster/state/types.ts'
import { revertNodeChange } from '../../repairs/node.ts'
import { nodeOf, type Repair } from '../../repairs/repair.ts'
import { advice, FACT, failure, RECHECKED, subject, twice } from '../define.ts'
import { about, isKnownOn, settingRule } from '../fact-rules.ts'
import { type ManualFor, type Reasoned, sh } from '../manual.ts'
import { onlineNodes, seesNode } from '../scene.ts'
import type { ProblemRule, Scene } from '../types.ts'
import { reasonLine, sentenceLine } from '../words.ts'

const failuresOf = (
  scene: Scene,
  topic: 'thinPools' | 'failedUnits',
): { node: NodeState; failure: PollFailure }[] =>
  onlineNodes(scene).flatMap((node) => {
    const { failure } = scene.probes.node(topic, node.name)
    return failure && ACCESS.has(failure.kind) ? [{ node, failure }] : []
  })

const ACCESS: ReadonlySet<PollFailure['kind']> = new Set([
  'unreachable',
  'untrusted',
  'unauthorized',
])

/** pvedaemon has died, or pveproxy: the cluster still sees the node, but nothing can be changed on it. */
const api: ProblemRule = {
  reads: 'thinPools',
  find: (scene) =>
    failuresOf(scene, 'thinPools')
      .filter(({ node }) => !node.justBack && !node.isGoingDown)
      .filter(() => !scene.snapshot.parts.resources.failure)
      .map(({ node, failure }) =>
        about(node, {
          says: 'is online, but its API is not responding',
          evidence: [reasonLine(harmless(failure.text))],
          cause: failure.kind,
          nextStep: 'Restart its services over SSH: systemctl restart pvedaemon pveproxy',
        }),
      ),
  sees: (scene, object) => seesNode(scene, object) && isKnownOn(scene, 'thinPools', object),
}

/** One line for all nodes: usually the key or the host keys are missing everywhere. */
const ssh: ProblemRule = {
  reads: 'failedUnits',
  find(scene) {
    const closed = failuresOf(scene, 'failedUnits')
    const [first] = closed
    if (!first) return []
    // What has never worked is a matter of the set-up.
    const isLost =
      scene.severityOf?.('node.ssh cluster') === 'warn' ||
      closed.some(({ node }) => scene.probes.node('failedUnits', node.name).at !== undefined)
    const effect = 'Until it can, Jarvis cannot examine or repair the applications there.'
    return [
      {
        object: 'cluster',
        name: 'Jarvis',
        says: `cannot log in over SSH to ${list(closed.map(({ node }) => nameOf(node.name)))}`,
        severity: isLost ? 'warn' : 'info',
        nodes: closed.map(({ node }) => node.name),
        evidence: [reasonLine(harmless(first.failure.text)), sentenceLine('Effect', effect)],
        nextStep:
          first.failure.next ??
          'Check that SSH runs there, and accepts the key of Jarvis. The command jarvis doctor tests that.',
      },
    ]
  },
  sees: (scene) =>
    onlineNodes(scene).length > 0 &&
    onlineNodes(scene).every(({ name }) => scene.probes.node('failedUnits', name).isKnown),
}

export const startApi: Repair = {
  name: 'start-api',
  title: 'Start API services',
  phrase: [['start', 'the API services']],
  when: 'The API of a node is not responding, but SSH is.',
  tools: ['service_start'],
  steps: (problem, { snapshot: { cluster, nodes } }) => {
    // If no API answers, one is enough to see and repair the others.
    const any = nodes.find(({ name }) => name === cluster.entry) ?? nodes[0]
    const node = nodeOf(problem) ?? any?.name
    if (node === undefined || problem.cause !== 'unreachable' || problem.isOutOfReach)
      return undefined
    return ['pvedaemon', 'pveproxy'].map((service) => ({
      tool: 'service_start',
      args: { node, service },
    }))
  },
  overWithinMs: minutes(2),
  onRealNode: 'yes',
}

export const JARVIS_HOST = 'the machine of Jarvis'
export const DOCTOR = ['Test every connection, and see what to change', 'jarvis doctor'] as const

/** `unreachable`: nothing answers. Otherwise the node refuses the token, or shows another certificate. */
export const restartApi: ManualFor = ({ problem: { cause } }) =>
  cause === 'unreachable'
    ? {
        why: 'Jarvis knows no node on which it could start the API.',
        commands: [
          ['See why it is down', 'systemctl status pvedaemon pveproxy pve-cluster'],
          ['Restart it', 'systemctl restart pvedaemon pveproxy'],
        ],
        tab: 'node/services',
      }
    : {
        why: 'Jarvis cannot give itself access, and trusts a new certificate only if you do.',
        commands: [DOCTOR, ['Connect again', 'jarvis setup']],
        on: JARVIS_HOST,
        tab: 'dc/apitokens',
      }

const admitKey: Reasoned = () => ({
  why: 'Jarvis cannot give itself access, and trusts a new host key only if you do.',
  commands: [DOCTOR],
  on: JARVIS_HOST,
  tab: 'node/jsconsole',
})

const keyInPmxcfs = settingRule(
  'lacksSpareKey',
  (isMissing) => isMissing,
  (nodes) => ({
    name: 'Jarvis',
    says: `could not log in to ${nodes} if pve-cluster failed`,
    nextStep:
      'Its key lies in /etc/pve, which vanishes with pve-cluster. Copy it to authorized_keys2.',
  }),
)

const copyKey: Repair = {
  name: 'copy-ssh-key',
  title: 'Copy the key',
  when: 'The SSH key of Jarvis lies only in /etc/pve.',
  tools: ['ssh_key_copy'],
  steps: ({ nodes }) => nodes?.map((node) => ({ tool: 'ssh_key_copy', args: { node } })),
  needsClick: true,
  onRealNode: 'no',
}

const copyKeyByHand: ManualFor = ({ node: own, problem: { nodes = [own] } }) => ({
  why: 'Only a person may give Jarvis another way to log in.',
  commands: nodes.map((node) => [
    `Copy it on ${nameOf(node)}`,
    sh`jarvis tool ssh_key_copy --node=${node}`,
  ]),
  on: JARVIS_HOST,
  tab: undefined,
})

export const accessProblems = subject({
  'node.api': failure('Node API not responding', api, RECHECKED, {
    recovery: 'The API of {name} answers again',
    repair: startApi,
    sequence: [startApi, revertNodeChange],
    manual: restartApi,
  }),
  'node.ssh': failure('SSH login failed', ssh, twice(5), {
    recovery: 'SSH to the nodes works again',
    manual: admitKey,
  }),
  'node.ssh-key': advice('SSH key needs pve-cluster', keyInPmxcfs, FACT, {
    repair: copyKey,
    manual: copyKeyByHand,
  }),
})
