/**
 * Wakes a node with magic packets and waits until it is back in the cluster. Needs no quorum,
 * because waking nodes is how a cluster regains it.
 */

import * as z from 'zod'
import { minutes, seconds, sleep, stopwatch } from '../../base/clock.ts'
import { messageOf, toAppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { nearest } from '../../base/suggest.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import type { Waker } from '../../cluster/wake-on-lan/wake.ts'
import {
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  refusal,
  type Signals,
  type ToolContext,
} from '../define-tool.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'

/** A server with much memory and many disks takes two minutes until its cluster services run. */
export const WAKE_LIMIT_MS = minutes(3)
const POLL_INTERVAL_MS = seconds(2)

export const wakeNode = defineActionTool({
  name: 'wake_node',
  title: 'Wake a node',
  description:
    'Wakes a node that has Wake-on-LAN enabled, and waits up to 3 minutes for it. Works without quorum.',
  topic: 'nodes',
  proof: 'the cluster shows the node online',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'a node that runs can be shut down again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    // Waking a node is how a cluster regains quorum, and it harms nothing.
    exemptions: ['quorum', 'protection', 'node limit', 'asking at level 3'],
  },
  words: {
    action: 'Wake {label}',
    button: 'Wake',
    event: 'wake-up of',
    noun: 'Wake-up',
    doing: 'being woken',
    afterFailure:
      'Check that Wake-on-LAN is enabled in its firmware and that the network cable is connected.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      node: nodeInput,
    }),
  key: ({ node }) => keyOf('node', node),
  prepare: async (context, { node }) => prepareWake(context, requireWaker(context), node),
})

const requireWaker = ({ wake }: ToolContext): Waker => {
  if (wake) return wake
  throw refusal('wake', 'failed', 'This server cannot send magic packets.')
}

/**
 * The members of the cluster. Undefined if no node answers, which can be the reason for waking one.
 */
const readMembers = async ({ proxmox }: ToolContext) => {
  try {
    return (await proxmox.cluster.status()).nodes
  } catch (thrown) {
    const error = toAppError(thrown)
    if (error.kind === 'unreachable' || error.kind === 'timeout') return undefined
    throw error
  }
}

const prepareWake = async (
  context: ToolContext,
  wake: Waker,
  node: string,
): Promise<PreparedAction> => {
  const members = await readMembers(context)
  const names = members?.map((m) => m.name) ?? wake.known()
  if (!names.includes(node)) throw unknownNode(node, names)
  const member = members?.find((m) => m.name === node)
  const mac = wake.macOf(node)
  const helpers = (members ?? []).filter((m) => m.online && m.name !== node).map((m) => m.name)
  const hasHelper = helpers.length > 0
  if (!mac && !hasHelper && !member?.online) throw unknownMac(node)
  return {
    label: node,
    targets: [{ kind: 'node', id: node }],
    fingerprint: `${member?.online ? 'on' : 'off'}|${mac}`,
    plan: {
      before: `${node} is ${member?.online ? 'online' : members ? 'offline' : 'in an unknown state'}.`,
      calls: [
        mac
          ? `Wake-on-LAN packets to ${mac}${hasHelper ? ', also through a running node' : ''}`
          : `POST /nodes/${node}/wakeonlan`,
      ],
      expected: `${node} is online.`,
      isHarmless: true,
      undo: 'shut the node down again',
    },
    whyNot: member?.online ? `${node} is already online.` : undefined,
    async run(signals) {
      if (!mac) await sendThroughCluster(wake, node)
      else if (!(await wake.send(node, member?.ip, helpers, signals.stopped)))
        return { outcome: failOutOfReach(context, signals) }
      return {
        outcome: waitUntilOnline(context, node, context.clock.now(), signals),
      }
    },
    resume: (since, signals) => waitUntilOnline(context, node, since, signals),
    readBack: () => readBack(context, node),
  }
}

/** Proxmox answers 500 if the node's options have no MAC (seen on PVE 9.2.11). */
const sendThroughCluster = async (wake: Waker, node: string) => {
  try {
    await wake.sendThroughCluster(node)
  } catch (error) {
    throw /no wake on lan mac/i.test(messageOf(error)) ? unknownMac(node) : error
  }
}

/** Waits until the node is online, the time is over, or the wait is cancelled. */
const waitUntilOnline = async (
  context: ToolContext,
  node: string,
  since: number,
  { stopped, closing }: Signals,
): Promise<WriteOutcome> => {
  const ended = AbortSignal.any([stopped, closing])
  const waitedMs = stopwatch(context.clock, since)
  for (;;) {
    const members = await readMembers(context).catch(() => undefined)
    if (members?.some((m) => m.name === node && m.online)) return { result: 'ok' }
    if (ended.aborted) return { result: 'failed', text: 'the wait was cancelled' }
    if (waitedMs() >= WAKE_LIMIT_MS)
      return { result: 'failed', text: 'the node is not online after 3 min' }
    await sleep(context.clock, POLL_INTERVAL_MS, ended).catch(() => undefined)
  }
}

const readBack = async (context: ToolContext, node: string): Promise<ReadBack> => {
  const members = await readMembers(context).catch(() => undefined)
  if (!members) return { asExpected: false, text: `The state of ${node} is unknown.` }
  const online = members.some((m) => m.name === node && m.online)
  if (online) await context.refresh?.()
  return {
    asExpected: online,
    text: `${node} is ${online ? 'online' : 'offline'}.`,
    data: { node, online },
  }
}

const unknownNode = (node: string, names: string[]) => {
  const similar = nearest(node, names)
  return refusal(
    'target',
    'not-found',
    `There is no node ${clean(node)}.`,
    similar === undefined ? undefined : `Did you mean ${clean(similar)}?`,
  )
}

/**
 * A node that comes back now was switched on by somebody else, so the action does not wait for it. The short
 * pause lets a repair go on to its next node, because a failure in the call itself would taint that repair.
 */
const failOutOfReach = async (
  { clock }: ToolContext,
  { stopped, closing }: Signals,
): Promise<WriteOutcome> => {
  await sleep(clock, POLL_INTERVAL_MS, AbortSignal.any([stopped, closing])).catch(() => undefined)
  return {
    result: 'failed',
    text: 'Jarvis is not in its network, and no running node could send the packet through Proxmox or over SSH',
  }
}

const unknownMac = (node: string) =>
  refusal(
    'mac',
    'conflict',
    `The MAC address of ${node} is unknown.`,
    `Add it to the configuration (mac: under cluster.nodes), or run on the node: pvenode config set --wakeonlan MAC. Jarvis reads that within 2 min while the node is online.`,
  )
