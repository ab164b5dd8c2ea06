/** The tool that reboots nodes as an update does, without installing anything. */

import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import type { Kernel } from '../../cluster/probes/commands/kernel.ts'
import { readKernel } from '../../jobs/updates/node-boot.ts'
import { defineActionTool } from '../define-tool.ts'
import { requireOperateRole } from '../guests/target.ts'
import { TAKES_NODE_DOWN } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'
import { inTurn, nodesInput, startsNodeJob, withReboot } from './node-plan.ts'

const describeKernel = (node: string, kernel: Kernel | undefined): string => {
  if (!kernel?.next) return `which kernel ${node} boots next is not known`
  const { running, next, isPinned } = kernel
  const boots = next === running ? 'boots it again' : `boots ${next}`
  return `${node} runs kernel ${running} and ${boots}${isPinned ? ', which is pinned' : ''}`
}

export const nodeRollingReboot = defineActionTool({
  name: 'node_rolling_reboot',
  title: 'Reboot nodes in turn',
  description:
    'Reboots nodes in turn, keeping quorum; guests are shut down, or migrated, and brought back. Needs approval. Returns a job.',
  topic: 'nodes',
  proof: 'the job runs; it ends when each node and its guests are back',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'guests go down, and the cluster loses a vote' },
    taint: 'if suspicious',
    ...TAKES_NODE_DOWN,
  },
  words: {
    action: 'Reboot {label}',
    button: 'Reboot',
    event: 'rolling reboot of',
    noun: 'Reboot',
    doing: 'being rebooted',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () => z.strictObject({ nodes: nodesInput(), migrate: z.boolean().optional() }),
  key: ({ nodes }) => keyOf('node', nodes[0]!),
  async prepare(context, { nodes: wanted, migrate = false }, onBehalfOf) {
    requireOperateRole(context)
    const { site } = clusterJobsOf(context)
    const names = inTurn(context, wanted)
    const planned = await Promise.all(
      names.map(async (node) => {
        const update = { node, run: '', packages: [], reboots: true, moves: [] }
        const kernel = await readKernel(site, node)
        return withReboot(context, { update, facts: [describeKernel(node, kernel)] }, migrate)
      }),
    )
    return startsNodeJob(context, planned, onBehalfOf, {
      before: `Online: ${names.join(', ')}.`,
      calls: names.map(
        (node) => `POST /nodes/${node}/status command=reboot; bring its guests back`,
      ),
      expected: `${names.join(', ')}: rebooted, one at a time. The first failure ends the job.`,
      undo: 'none; if a node does not come back, you need its console',
      stays: 'The disks of all guests',
    })
  },
})
