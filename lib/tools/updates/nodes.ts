/** The tool that updates nodes. Its approval lists the packages, and exactly those are installed. */

import * as z from 'zod'
import { AppError } from '../../base/errors.ts'
import { someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { nodeMachine } from '../../cluster/machine.ts'
import { needsReboot } from '../../cluster/probes/commands/kernel.ts'
import { newRunName } from '../../jobs/steps/detached.ts'
import { describeLeftovers, hasLeftovers } from '../../jobs/updates/leftovers.ts'
import { readWaiting, type Waiting } from '../../jobs/updates/manager.ts'
import { readKernel } from '../../jobs/updates/node-boot.ts'
import type { NodeUpdate } from '../../jobs/updates/node-job.ts'
import {
  countPackages,
  describePackage,
  hasKernel,
  whyNoUpdate,
} from '../../jobs/updates/packages.ts'
import { defineActionTool, refusal, type ToolContext } from '../define-tool.ts'
import { requireOperateRole } from '../guests/target.ts'
import { TAKES_NODE_DOWN } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'
import { inTurn, type NodePlan, nodesInput, startsNodeJob, withReboot } from './node-plan.ts'

type Options = { reboot: boolean; migrate: boolean }

/** Undefined if no update waits. */
const planNode = async (
  context: ToolContext,
  { node, packages, kept = [] }: Waiting & { node: string },
  { reboot, migrate }: Options,
): Promise<NodePlan | undefined> => {
  const { site } = clusterJobsOf(context)
  const why = whyNoUpdate(packages)
  if (why) throw refusal('state', 'conflict', `${node} is not updated: ${why}`)
  if (packages.length === 0) return undefined
  const update: NodeUpdate = { node, packages, kept, run: newRunName(), reboots: false, moves: [] }
  const kernel = await readKernel(site, node)
  const isNeeded = (kernel && needsReboot(kernel)) || (hasKernel(packages) && !kernel?.isPinned)
  const facts: string[] = []
  if (!kernel?.next && isNeeded) facts.push(`which kernel ${node} boots next is not known`)
  if (kernel?.isPinned && hasKernel(packages))
    facts.push(`kernel ${kernel.next} is pinned on ${node}, so it does not boot the new one`)
  if (isNeeded && reboot) return withReboot(context, { update, facts }, migrate)
  if (isNeeded) facts.push(`${node} uses its new kernel only after a reboot`)
  if (packages.some(({ name }) => /^ceph-(?:osd|mon|mgr|mds)$/.test(name)))
    facts.push(`the daemons of Ceph on ${node} keep running their old code until you restart them`)
  if (packages.some(({ name }) => name === 'pve-qemu-kvm'))
    facts.push(
      `running VMs on ${node} keep the old QEMU until they are migrated, or shut down and started`,
    )
  return { update, facts, hazards: [], goes: [] }
}

const describeCalls = ({ node, reboots, moves, movedByHa = [] }: NodeUpdate): string => {
  const before = moves.length + movedByHa.length > 0 ? `migrate the guests of ${node}; ` : ''
  const after = reboots ? '; reboot it; bring its guests back' : ''
  return `${before}ssh ${node} apt-get install, with the listed versions; verify its services${after}`
}

export const nodeUpdate = defineActionTool({
  name: 'node_update',
  title: 'Update the packages of nodes',
  description:
    'Updates nodes in turn, keeping quorum. A new kernel means a reboot; guests are shut down, or migrated, and brought back. Needs approval. Returns a job.',
  topic: 'nodes',
  proof: 'the job runs; it ends when the services of each node run and its guests are back',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'the update of a node cannot be undone' },
    taint: 'if suspicious',
    ...TAKES_NODE_DOWN,
  },
  words: {
    action: 'Update {label}',
    button: 'Update',
    event: 'update of',
    noun: 'Update',
    doing: 'being updated',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      nodes: nodesInput(),
      reboot: z.boolean().optional().meta({ description: 'Default: true.' }),
      migrate: z.boolean().optional(),
    }),
  key: ({ nodes }) => keyOf('node', nodes[0]!),
  async prepare(context, { nodes: wanted, reboot = true, migrate = false }, onBehalfOf) {
    requireOperateRole(context)
    const names = inTurn(context, wanted)
    const { site } = clusterJobsOf(context)
    const waiting = await Promise.all(
      names.map(async (node) => ({ node, ...(await readWaiting(site, nodeMachine(node), node)) })),
    )
    const withKept = waiting.filter(hasLeftovers)
    const all = await Promise.all(waiting.map((one) => planNode(context, one, { reboot, migrate })))
    const planned = all.filter((plan) => plan !== undefined)
    if (planned.length === 0 && withKept.length > 0) {
      const reasons = withKept.map((one) => `On ${one.node}, ${describeLeftovers(one).join(' ')}`)
      throw refusal('state', 'conflict', `No update can be installed. ${reasons.join(' ')}`)
    }
    if (planned.length === 0)
      throw new AppError('conflict', `No update waits on ${names.join(', ')}.`, {
        next: 'Proxmox refreshes the package lists daily; apt update does it now.',
        code: 'nothing-to-mend',
        details: { rule: 'state' },
      })
    const nodes = planned.map(({ update }) => update)
    return startsNodeJob(context, planned, onBehalfOf, {
      before: `Waiting: ${nodes.map((one) => `${countPackages(one.packages)} on ${one.node}`).join(', ')}.`,
      title: `Update the ${nodes.length > 1 ? 'nodes' : 'node'} ${someOf(nodes.map(({ node }) => node))}`,
      calls: nodes.map(describeCalls),
      expected: `${nodes.map(({ node }) => node).join(', ')}: updated, one at a time. The first failure ends the job.`,
      summary: `Jarvis installs ${countPackages(nodes.flatMap(({ packages }) => packages))}${nodes.length > 1 ? ', node by node' : ''}. This cannot be undone.`,
      undo: 'none; a node has no snapshot',
      goes: 'Updated services restart, except for Ceph and running VMs',
      stays: 'Configuration files that you have changed',
      checked: ['no package of Proxmox is removed, and the major release stays'],
      listings: [
        ...nodes.map(({ node, packages }) => ({
          title: node,
          isDetail: true,
          lines: packages.map(describePackage),
        })),
        ...withKept.map((one) => ({
          title: `${one.node}: left alone`,
          isDetail: true,
          lines: describeLeftovers(one, Infinity),
        })),
      ],
    })
  },
})
