/** Reboots nodes and shuts them down, if the cluster keeps its quorum. */

import * as z from 'zod'
import { minutes, seconds, sleep, stopwatch } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import { duration, someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import { type Boot, readBoot } from '../../jobs/updates/node-boot.ts'
import { whyCephObjects } from '../../jobs/updates/node-ceph.ts'
import { whyDisarmed } from '../../jobs/updates/node-ha.ts'
import { whyShutdownHangs } from '../../jobs/updates/node-moves.ts'
import {
  type ActionTool,
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  refusal,
  type Signals,
  type ToolContext,
} from '../define-tool.ts'
import { findNode, nodeInput } from '../find-target.ts'
import { requireOperateRole } from '../guests/target.ts'
import { TAKES_NODE_DOWN } from '../presets.ts'
import { describeUnpinnedCards } from './card-names.ts'
import { prepareNextKernel } from './next-kernel.ts'
import {
  describeMargin,
  describeRunningGuests,
  findHazards,
  readVotes,
  requireQuorumWithout,
  warnOfMargin,
} from './quorum-check.ts'

type NodePowerTool = Pick<
  ActionTool,
  'name' | 'title' | 'description' | 'rules' | 'words' | 'proof'
> & {
  command: 'reboot' | 'shutdown'
  /** The command that a person can run on the node instead. */
  byHand: string
  undo: string
}

/** Guests shut down first, and a server with much memory takes minutes to boot. */
const TIME_LIMIT_MS = minutes(10)
const POLL_INTERVAL_MS = seconds(1)
/** Allowed difference between a node's clock and ours. */
const MAX_CLOCK_DIFFERENCE_S = 3

const kernelInput = (): z.ZodOptional<z.ZodString> =>
  z
    .string()
    .regex(/^\d[\w.+~-]{1,63}$/)
    .optional()
    .meta({ description: 'For this boot only.' })

const describeApplications = ({ applications, site }: ToolContext, node: string): string[] => {
  const names = (applications?.listOn(site, keyOf('node', node)) ?? [])
    .filter(({ state }) => state !== 'stopped' && state !== 'removed')
    .map(({ name }) => harmless(name))
  return names.length > 0 ? [`the node itself runs ${someOf(names, 10)}`] : []
}

const nodePowerTool = ({ command, byHand, undo, ...tool }: NodePowerTool) =>
  defineActionTool({
    ...tool,
    topic: 'nodes',
    tasks: [],
    input: (): z.ZodType<{ node: string; kernel?: string | undefined }> =>
      command === 'reboot'
        ? z.strictObject({ node: nodeInput, kernel: kernelInput() })
        : z.strictObject({ node: nodeInput }),
    key: ({ node }) => keyOf('node', node),
    async prepare(context, { node: wanted, kernel }): Promise<PreparedAction> {
      requireOperateRole(context)
      const { name: node } = findNode(context.snapshot(), wanted)
      const votes = await readVotes(context, node)
      requireQuorumWithout(votes, node, byHand)
      const [ofCluster, ofNode, guests, boot] = await Promise.all([
        findHazards(context, votes),
        votes.isOnline && !votes.standalone ? findObjections(context, node) : [],
        describeRunningGuests(context, node),
        votes.isOnline ? checkBoot(context, node, kernel) : undefined,
      ])
      const hazards = [...ofCluster, ...ofNode, ...(boot?.hazards ?? [])]
      if (boot?.whyNot && command === 'reboot') throw refusal('state', 'conflict', boot.whyNot)
      // A shutdown may be urgent, as in a power cut.
      if (boot?.whyNot) hazards.push(boot.whyNot.replace(/\.$/, ''))
      const next =
        kernel && votes.isOnline ? await prepareNextKernel(context, node, kernel) : undefined
      const warnings = [...hazards, ...warnOfMargin(votes), ...describeUnpinnedCards(context, node)]
      if (next) warnings.push(next.warning)
      const back = kernel ? `runs kernel ${kernel} until its next boot` : 'is online again'
      const own = warningForJarvis(context, node)
      const state = votes.isOnline ? 'online' : 'offline'
      const wait = (since: number, signals: Signals) =>
        waitFor(context, { node, command, since }, signals)
      return {
        label: node,
        targets: [{ kind: 'node', id: node, node }],
        fingerprint: [
          state,
          votes.online,
          guests,
          own.length,
          ...hazards.map((h) => h.replace(/ \d.*$/, '')),
        ].join('|'),
        plan: {
          before: `${node} is ${state}.`,
          calls: [...(next?.calls ?? []), `POST /nodes/${node}/status command=${command}`],
          expected: command === 'reboot' ? `${node} ${back}.` : `${node} is offline.`,
          undo,
          goes: [guests, ...describeApplications(context, node), ...own].join('; '),
          stays: 'The disks of its guests',
          checked: [describeMargin(votes), ...(boot?.facts ?? [])],
          warnings,
        },
        whyNot: votes.isOnline ? undefined : `${node} is already offline.`,
        notForMachines:
          hazards[0] && `This is a bad time to take ${node} down: ${hazards.join('; ')}.`,
        async run(signals) {
          const since = context.clock.now()
          const power = (): Promise<unknown> => context.proxmox.nodes.power(node, command)
          await (next ? next.boot(power, signals) : power())
          context.expectDown?.(node, command)
          return { outcome: wait(since, signals) }
        },
        resume: wait,
        readBack: (since) => readBack(context, { node, command, since }, kernel),
      }
    },
  })

/** A person can still reboot a node whose SSH hangs. */
const checkBoot = async (
  { clusterJobs, site }: ToolContext,
  node: string,
  kernel: string | undefined,
): Promise<Boot | undefined> =>
  clusterJobs &&
  readBoot(clusterJobs.siteOf(site), node, kernel).catch(() => ({
    facts: [],
    hazards: [`whether ${node} is ready to boot is not known`],
  }))

/** What HA and Ceph have against it. A person can take a node down although they cannot be asked. */
const findObjections = async (
  { clusterJobs, site }: ToolContext,
  node: string,
): Promise<string[]> => {
  const jobSite = clusterJobs?.siteOf(site)
  if (!jobSite) return []
  const objections = await Promise.all([
    whyShutdownHangs(jobSite, node).catch(() => `whether HA lets ${node} shut down is not known`),
    whyDisarmed(jobSite).then(
      (why) => why?.replace(/\.$/, ''),
      () => undefined,
    ),
    whyCephObjects(jobSite, node).catch(() => `whether Ceph needs ${node} is not known`),
  ])
  return objections.filter((why) => why !== undefined)
}

/** A warning if Jarvis runs on the node. */
const warningForJarvis = ({ protection }: ToolContext, node: string): string[] => {
  const graph = protection()
  if (!graph) return ['whether Jarvis itself runs there is unknown']
  const protectedObject = graph.of({ kind: 'node', id: node })
  if (!protectedObject?.vital) return []
  return [`JARVIS ITSELF: ${protectedObject.why[0]}; it is unavailable until the node is back`]
}

type PowerChange = { node: string; command: 'reboot' | 'shutdown'; since: number }
type NodePower = {
  online: boolean | undefined
  uptime?: number | undefined
  kernel?: string | undefined
}

const read = async ({ proxmox }: ToolContext, node: string): Promise<NodePower> => {
  try {
    const { cluster, nodes } = await proxmox.cluster.status()
    const online = nodes.some((n) => n.name === node && n.online)
    if (!online) return { online }
    const { uptime, kernel } = (await proxmox.nodes.status(node).catch(() => undefined)) ?? {}
    return { online: uptime === undefined && !cluster ? undefined : online, uptime, kernel }
  } catch (thrown) {
    const { kind } = toAppError(thrown)
    if (kind === 'unreachable' || kind === 'timeout') return { online: undefined }
    throw thrown
  }
}

/** For a reboot, being online proves nothing: the uptime must have restarted. */
const isComplete = ({ command }: PowerChange, { online, uptime }: NodePower, waitedMs: number) =>
  command === 'shutdown'
    ? online === false
    : online === true && uptime !== undefined && uptime <= waitedMs / 1000 + MAX_CLOCK_DIFFERENCE_S

const waitFor = async (
  context: ToolContext,
  change: PowerChange,
  { stopped, closing }: Signals,
): Promise<WriteOutcome> => {
  const { clock } = context
  const ended = AbortSignal.any([stopped, closing])
  const waitedMs = stopwatch(clock, change.since)
  for (;;) {
    const seen = await read(context, change.node).catch((): NodePower => ({ online: undefined }))
    if (isComplete(change, seen, waitedMs())) return { result: 'ok' }
    if (ended.aborted)
      return {
        result: 'failed',
        unknown: true,
        text: 'The wait was cancelled, but the node continues to go down',
      }
    if (waitedMs() >= TIME_LIMIT_MS) return timedOut(change, seen)
    await sleep(clock, POLL_INTERVAL_MS, ended).catch(() => undefined)
  }
}

const timedOut = ({ command }: PowerChange, { online }: NodePower): WriteOutcome => {
  const limit = duration(TIME_LIMIT_MS / 1000)
  if (online === undefined)
    return { result: 'failed', unknown: true, text: `The state was unknown for ${limit}` }
  return {
    result: 'failed',
    text: online
      ? `The node is still online after ${limit}`
      : command === 'reboot'
        ? `The node is not back after ${limit}`
        : `The node is not off after ${limit}`,
  }
}

const readBack = async (
  context: ToolContext,
  change: PowerChange,
  kernel: string | undefined,
): Promise<ReadBack> => {
  const { node } = change
  const seen = await read(context, node).catch((): NodePower => ({ online: undefined }))
  await context.refresh?.().catch(() => undefined)
  if (seen.online === undefined)
    return { asExpected: false, text: `The state of ${node} is unknown.` }
  if (kernel && seen.kernel && !seen.kernel.split(' ').includes(kernel))
    return { asExpected: false, text: `${node} is online, but does not run kernel ${kernel}.` }
  const since = seen.uptime === undefined ? '' : `, up for ${duration(seen.uptime)}`
  return {
    asExpected: isComplete(change, seen, context.clock.now() - change.since),
    text: `${node} is ${seen.online ? `online${since}` : 'offline'}.`,
    data: { node, online: seen.online, ...(seen.uptime !== undefined && { uptimeS: seen.uptime }) },
  }
}

export const nodeReboot = nodePowerTool({
  name: 'node_reboot',
  title: 'Reboot a node',
  description:
    'Shuts down all guests of a node, reboots it, and waits up to 10 minutes until it is back. Refused if the cluster would lose quorum. Needs approval.',
  command: 'reboot',
  proof: 'the cluster shows the node online, and its uptime has restarted',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'all guests of the node go down, and the cluster loses its vote',
    },
    taint: 'if suspicious',
    ...TAKES_NODE_DOWN,
    approver: 'operate',
    proposable: true,
  },
  words: {
    action: 'Restart {label}',
    button: 'Restart',
    event: 'reboot of',
    noun: 'Reboot',
    doing: 'being restarted',
    afterFailure: 'Check its console. wake_node wakes a node that stayed off.',
  },
  byHand: 'systemctl reboot',
  undo: 'none; if it does not come back, you need its console',
})

export const nodeShutdown = nodePowerTool({
  name: 'node_shutdown',
  title: 'Shut a node down',
  description:
    'Shuts down all guests of a node and the node itself, and waits until it is offline. Refused if the cluster would lose quorum. Needs approval.',
  command: 'shutdown',
  proof: 'the cluster shows the node offline',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'all guests of the node go down, and the node may not come back by itself',
    },
    taint: 'if suspicious',
    ...TAKES_NODE_DOWN,
    approver: 'operate',
    proposable: true,
  },
  words: {
    action: 'Shut down {label}',
    button: 'Shut down',
    event: 'shutdown of',
    noun: 'Shutdown',
    doing: 'being shut down',
    afterFailure: 'Check its console.',
  },
  byHand: 'systemctl poweroff',
  undo: 'wake it, if Wake-on-LAN is enabled',
})
