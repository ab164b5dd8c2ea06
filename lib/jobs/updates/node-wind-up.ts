/** Says in what state a job that ended badly has left its node, and starts the guests of its reboot. */
import { errorText, toAppError } from '../../base/errors.ts'
import type { FollowUp, Left } from '../../base/job.ts'
import { nodeKey } from '../steps/holds.ts'
import { followUpIn, leaveRunning } from '../steps/power.ts'
import type { JobSite } from '../steps/types.ts'
import type { WindUpContext } from '../types.ts'
import { clearNoout, describeNoout } from './node-ceph.ts'
import { setMaintenance } from './node-ha.ts'
import type { NodesInput, NodeUpdate } from './node-job.ts'
import { ownNoout } from './node-noout.ts'
import { beganMaintenance, findAbsent, STEPS } from './node-reboot.ts'
import { nodeRecord, type RequestedReboot } from './node-record.ts'

type Context = WindUpContext<NodesInput>

const howToEnd = (node: string): string =>
  `end that mode with "ha-manager crm-command node-maintenance disable ${node}".`

/** Whether no package has changed. Trying a step again erases what it has saved. */
const isUntouched = (context: Context, node: string): boolean => {
  const { job, savedBy } = context
  const install = `${STEPS.install} ${node}`
  if (job.steps.some(({ name, attempt }) => name === install && attempt === 0)) return true
  if (job.by.continuedBy) return false
  return savedBy(install) === undefined || nodeRecord.of(context, install)['is unchanged'] === true
}

/** Returns what is left to say. */
const endMaintenance = async (site: JobSite, context: Context, node: string): Promise<string[]> => {
  if (!beganMaintenance(context, node)) return []
  const stays = `${node} may still be in the maintenance mode of HA. If so, ${howToEnd(node)}`
  if (!context.mayAct()) return [stays]
  return setMaintenance(site, node, 'disable').then(
    () => [],
    (thrown) => [stays, errorText(toAppError(thrown))],
  )
}

/** Returns what is left to say. */
const windUpNoout = async (site: JobSite, context: Context, node: string): Promise<string[]> => {
  const ids = ownNoout(context, `${STEPS.reboot} ${node}`)
  if (ids.length === 0) return []
  if (!context.mayAct()) return [describeNoout(ids)]
  return clearNoout(site, node, ids).then(
    () => [],
    (thrown) => [describeNoout(ids), errorText(toAppError(thrown))],
  )
}

const windUpGuests = async (
  site: JobSite,
  context: Context,
  update: NodeUpdate,
  asked?: RequestedReboot,
) => {
  const sentences: string[] = []
  const starts: FollowUp[] = []
  const returns: FollowUp[] = []
  const leave = context.job.steps.find(({ name }) => name === `${STEPS.leave} ${update.node}`)
  if (!asked && !leave?.attempt) return { sentences, followUp: undefined }
  for (const { ref, is } of await findAbsent(site, update, asked?.guests ?? [])) {
    const { vmid, node } = ref
    if (is === 'unknown') sentences.push(`${vmid} is on ${node}, which does not answer.`)
    if (is === 'given up by HA') sentences.push(`HA cannot start ${vmid} on ${node}.`)
    if (is !== 'off' && is !== 'away') continue
    const isSafe = context.job.lapsed === undefined
    const { followUp } = is === 'off' ? await leaveRunning(site, context, ref, isSafe) : {}
    if (followUp) {
      sentences.push(`${vmid} is still shut down on ${node}.`)
      starts.push({ ...followUp, text: `Start ${vmid}` })
    } else if (node !== update.node) {
      sentences.push(`${vmid} is still on ${node}.`)
      const args = { vmid, target: update.node }
      returns.push(followUpIn(site.id, `Migrate ${vmid} back`, 'guest_migrate', args))
    }
  }
  return { sentences, followUp: starts[0] ?? returns[0] }
}

export const windUpNodes = async (site: JobSite, context: Context): Promise<Left | undefined> => {
  const { job, input } = context
  const isDone = (name: string) => job.steps.some((s) => s.name === name && s.state === 'done')
  const open = input.nodes.filter(({ node }) =>
    job.steps.some(({ phase, state }) => phase === node && state !== 'done'),
  )
  const [update] = open
  if (!update) return undefined
  const { node, reboots, packages } = update
  const key = nodeKey(site.id, node)
  const migrate = input.nodes.some(({ moves, movedByHa = [] }) => moves.length + movedByHa.length)
  const again = (text: string, tool: string, nodes: readonly NodeUpdate[]) =>
    followUpIn(site.id, text, tool, { nodes: nodes.map((one) => one.node), migrate })
  const installs = packages.length > 0
  if (installs && isUntouched(context, node)) {
    const sentences = await endMaintenance(site, context, node)
    const guests = await windUpGuests(site, context, update)
    sentences.push(...guests.sentences)
    return {
      key,
      text: [`Nothing was installed on ${node}.`, ...sentences].join(' '),
      isAsBefore: sentences.length === 0,
      followUp: guests.followUp ?? again('Request the update again', 'node_update', open),
    }
  }
  // No guest is sent back to a node that may be broken.
  if (installs && !isDone(`${STEPS.verify} ${node}`)) {
    const isInstalled = isDone(`${STEPS.install} ${node}`)
    const sentences = [
      isInstalled
        ? `${node} is updated${reboots ? ', and still needs its reboot' : ''}.`
        : `${node} may be partly updated.`,
    ]
    if (beganMaintenance(context, node))
      sentences.push(`It stays in the maintenance mode of HA. Once it works, ${howToEnd(node)}`)
    const guests = await windUpGuests(site, context, update)
    const followUp =
      isInstalled && reboots
        ? again('Request the reboot', 'node_rolling_reboot', [update])
        : undefined
    return { key, text: [...sentences, ...guests.sentences].join(' '), followUp }
  }

  const rebooting = `${STEPS.reboot} ${node}`
  const { asked } = nodeRecord.of(context, rebooting)
  const isPending = reboots && !asked
  const sentences = await windUpNoout(site, context, node)
  sentences.push(...(await endMaintenance(site, context, node)))
  if (installs)
    sentences.push(`${node} is updated${isPending ? ', and still needs its reboot' : ''}.`)
  else if (isPending) sentences.push(`${node} has not been rebooted.`)
  const isBack = isDone(rebooting) || nodeRecord.of(context, rebooting)['is back']
  const isAway = asked !== undefined && !isBack
  if (isAway && asked.guests.length > 0) {
    const vmids = asked.guests.map(({ vmid }) => vmid).join(', ')
    sentences.push(`Its reboot was requested, so these guests may be down: ${vmids}.`)
  }
  // A cluster that cannot be read must not hide what is known, such as a flag that is still set.
  const guests = await windUpGuests(site, context, update, isAway ? undefined : asked).catch(
    (thrown) => {
      if (ownNoout(context, rebooting).length === 0) throw thrown
      return { sentences: ['The state of its guests is unknown.'], followUp: undefined }
    },
  )
  const text = [...sentences, ...guests.sentences].join(' ')
  if (isAway) return { key, text, followUp: followUpIn(site.id, 'Wake it', 'wake_node', { node }) }
  const waiting = installs ? [update] : open
  const followUp = isPending
    ? again('Request the reboot', 'node_rolling_reboot', waiting)
    : undefined
  return { key, text, followUp: guests.followUp ?? followUp }
}
