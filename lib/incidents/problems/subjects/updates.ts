/** Packages that could be newer, and kernels that wait for a reboot. */

import { hours, seconds } from '../../../base/clock.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { paths } from '../../../base/urls.ts'
import { defineProbe, type OwnProbe, unreadable } from '../../../cluster/probes/command.ts'
import { type Kernel, needsReboot } from '../../../cluster/probes/commands/kernel.ts'
import type { ProbeResults } from '../../../cluster/probes/results.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import { LIST_UPGRADABLE, parseUpgradable, VERSION_LINE } from '../../../cluster/upgradable.ts'
import { nodeOf, type Repair } from '../../repairs/repair.ts'
import { advice, FACT, subject } from '../define.ts'
import { factOn, nodeFactRule, settingRule } from '../fact-rules.ts'
import type { ManualFor, Reasoned } from '../manual.ts'
import { onlineNodes } from '../scene.ts'
import type { Scene } from '../types.ts'
import { pageLine } from '../words.ts'

/** The number of packages that lack a version from Debian's security archive. */
export const securityUpdates = defineProbe<number>({
  name: 'securityUpdates',
  // Half a second of processor time.
  every: hours(1),
  limit: seconds(60),
  readsLog: false,
  program: 'apt',
  lines: new RegExp(`^Listing[.]{3}|${VERSION_LINE.source}`),
  script: LIST_UPGRADABLE,
  parse(output) {
    if (!output.startsWith('Listing...')) throw unreadable('apt')
    return parseUpgradable(output).filter(({ isSecurity }) => isSecurity).length
  },
})

/** `Home (2) and pve (5)` */
const withCounts = (scene: Scene, topic: OwnProbe<number> | 'updates'): string =>
  onlineNodes(scene)
    .flatMap(({ name }) => {
      const read = factOn(scene.probes, topic, name)
      return read.isKnown && read.value > 0 ? [`${nameOf(name)} (${read.value})`] : []
    })
    .join(', ')

const INSTALL = 'Install them on the page Updates, one node after the other.'

const security = settingRule(
  securityUpdates,
  (waiting) => waiting > 0,
  (_, scene) => ({
    name: 'Security updates',
    says: `are available on ${withCounts(scene, securityUpdates)}`,
    nextStep: INSTALL,
  }),
)

/** The API does not say which updates are for security, so all are named where SSH is missing. */
const updates = settingRule(
  'updates',
  (waiting, node, { probes }) => waiting > 0 && !factOn(probes, securityUpdates, node).isKnown,
  (_, scene) => ({
    name: 'Updates',
    says: `are available on ${withCounts(scene, 'updates')}, perhaps some for security`,
    nextStep: INSTALL,
  }),
)

const noUpdates = settingRule(
  'lacksSubscription',
  (lacks) => lacks,
  (nodes) => ({
    name: nodes,
    says: 'cannot get updates: the enterprise repository needs a subscription',
    nextStep: 'Under Updates > Repositories, switch to the no-subscription repository.',
  }),
)

/** Undefined unless it was read since the node booted. */
export const kernelOn = (
  probes: ProbeResults,
  node: NodeState,
  now: number,
): Kernel | undefined => {
  const read = probes.node('kernel', node.name)
  return read.isKnown && read.at >= now - seconds(node.uptime ?? Infinity) ? read.value : undefined
}

const rebootRequired = nodeFactRule('kernel', (_, node, { probes, now }) => {
  const kernel = kernelOn(probes, node, now)
  if (!kernel?.next || !needsReboot(kernel)) return []
  return [
    {
      says: `needs a reboot to run kernel ${kernel.next}`,
      severity: 'info',
      evidence: [
        { label: 'Runs', value: kernel.running },
        kernel.isPinned
          ? { label: 'Boots next', value: `${kernel.next} (pinned)` }
          : pageLine('Boots next', kernel.next),
      ],
      nextStep: 'Reboot it when its guests can pause, or migrate them first on the page Updates.',
    },
  ]
})

const rollingReboot: Repair = {
  name: 'rolling-reboot',
  title: 'Reboot it',
  phrase: [['reboot', 'it']],
  when: 'A node boots another kernel than the one that it runs.',
  tools: ['node_rolling_reboot'],
  steps: (problem) => [{ tool: 'node_rolling_reboot', args: { nodes: [nodeOf(problem)] } }],
  needsClick: true,
  onRealNode: 'in part: its tool, on a node that did not come back',
}

const rebootByHand: ManualFor = () => ({
  commands: [
    ['See its kernels, and which is pinned', 'proxmox-boot-tool kernel list'],
    ['Reboot it, which shuts down its guests', 'systemctl reboot'],
  ],
  tab: 'node/summary',
})

const switchRepository: Reasoned = () => ({
  why: 'Buying a subscription, or using less tested packages, is your choice.',
  commands: [
    ['Enter a subscription key', 'pvesubscription set KEY'],
    [
      'Or add the free repository, then disable the enterprise ones in Proxmox',
      'pvesh set /nodes/localhost/apt/repositories --handle no-subscription',
    ],
  ],
  tab: 'node/aptrepositories',
})

const upgrade: Reasoned = () => ({
  why: 'The update of a node cannot be undone and may need a reboot, so you start it.',
  commands: [['Install them, on one node after the other', 'apt update && apt dist-upgrade']],
  tab: 'node/apt',
})

const whenWaiting = {
  manual: upgrade,
  button: () => ({ text: 'Update…', path: paths.updates(), isPage: true }) as const,
}

export const updateProblems = subject({
  'updates.none': advice('No updates', noUpdates, FACT, { manual: switchRepository }),
  'updates.security': advice('Security updates', security, FACT, whenWaiting),
  'updates.reboot': advice('Reboot required', rebootRequired, FACT, {
    repair: rollingReboot,
    manual: rebootByHand,
  }),
  'updates.waiting': advice('Updates available', updates, FACT, whenWaiting),
})
