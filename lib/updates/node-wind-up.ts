/** Says in what state an update that ended badly has left its node, and starts the guests of its reboot. */
import { count } from '../base/format.ts'
import { nodeKey } from '../job-steps/holds.ts'
import { followUpIn, leaveRunning } from '../job-steps/power.ts'
import { recall } from '../job-steps/step.ts'
import type { JobSite } from '../job-steps/types.ts'
import type { Left, WindUpContext } from '../jobs/types.ts'
import type { Asked, NodesInput } from './node-job.ts'

export const windUpNodes = async (
  site: JobSite,
  context: WindUpContext<NodesInput>,
): Promise<Left | undefined> => {
  const { job, input } = context
  const isDone = (name: string) => job.steps.some((s) => s.name === name && s.state === 'done')
  const open = input.nodes.filter(({ node }) =>
    job.steps.some(({ phase, state }) => phase === node && state !== 'done'),
  )
  const [update] = open
  if (!update) return undefined
  const { node, reboots, moves } = update
  const key = nodeKey(site.id, node)
  if (context.savedBy(`Install ${node}`) === undefined && !job.by.continuedBy) {
    const args = { nodes: open.map((one) => one.node) }
    const followUp = followUpIn(site.id, 'Request the update again', 'node_update', args)
    return { key, text: `Nothing was installed on ${node}.`, isAsBefore: true, followUp }
  }
  if (!isDone(`Install ${node}`)) return { key, text: `${node} may be partly updated.` }

  const asked = recall<Asked>(context, `Reboot ${node}`, 'asked')
  const isPending = reboots && !asked
  const sentences = [`${node} is updated${isPending ? ', and still needs its reboot' : ''}.`]
  let followUp = isPending ? followUpIn(site.id, 'Reboot it', 'node_reboot', { node }) : undefined
  const { guests: rows } = await site.proxmox.cluster.resources()
  for (const { vmid, to } of moves)
    if (rows.some((row) => row.vmid === vmid && row.node === to))
      sentences.push(`${vmid} is still on ${to}.`)
  if (asked && !isDone(`Reboot ${node}`))
    sentences.push(
      `Its reboot was requested, which shuts down ${count(asked.guests.length, 'guest')}.`,
    )
  const stayed = isDone(`Reboot ${node}`) ? asked!.guests : []
  for (const ref of stayed) {
    if (!rows.some((row) => row.vmid === ref.vmid && row.node === node)) continue
    const power = await leaveRunning(site, context, ref, job.lapsed === undefined)
    if (power.followUp) sentences.push(`${ref.vmid} is still shut down.`)
    followUp ??= power.followUp && { ...power.followUp, text: `Start ${ref.vmid}` }
  }
  return { key, text: sentences.join(' '), followUp }
}
