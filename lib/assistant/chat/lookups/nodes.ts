/** The state of nodes. */

import { age, duration, percent } from '../../../base/format.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import { formatShare, type IntentContext, joinNames, plainText, withAge } from './saying.ts'

export const describeOffline = (n: NodeState, now: number): string =>
  `${plainText(n.name)} has been ${offlineState(n)} for ${age(n.since, now)}`

/** Shows a figure only if the node is online and the token may read it. */
export const ifOnline = (
  { snapshot: { parts, now } }: IntentContext,
  n: NodeState,
  says: () => string,
): string => {
  const text =
    n.reach !== 'online'
      ? `${describeOffline(n, now)}; its figures are not known`
      : n.permitted
        ? says()
        : `${plainText(n.name)} is online, but its figures are not known: the token may not read them`
  return withAge(parts.resources, now, `${text}.`)
}

export const describeNode = (n: NodeState, now: number): string => {
  if (n.reach !== 'online') return `${describeOffline(n, now)}.`
  const up = n.uptime === undefined ? '' : `, up for ${duration(n.uptime)}`
  const cpu = n.cpu === undefined ? 'not known' : percent(n.cpu)
  const figures = n.permitted
    ? `CPU ${cpu}, memory ${formatShare(n.memory)}, root disk ${formatShare(n.root)}.`
    : 'Its figures are not known: the token may not read them.'
  return `${plainText(n.name)} is online${up}. ${figures}`
}

/** All nodes, those that are not online first. */
export const nodesUp = ({ snapshot: { nodes, parts, now } }: IntentContext): string => {
  if (nodes.length === 0) return withAge(parts.resources, now, 'I see no nodes.')
  const here = nodes.filter((n) => n.reach === 'online').map((n) => plainText(n.name))
  const absent = nodes.filter((n) => n.reach !== 'online').map((n) => describeOffline(n, now))
  const of = nodes.length === 1 ? '1 node' : `${nodes.length} nodes`
  const says =
    absent.length === 0
      ? `${nodes.length > 1 ? `All ${of} are` : `${of} is`} online: ${joinNames(here)}.`
      : `${joinNames(absent)}. ${here.length} of ${of} ${here.length === 1 ? 'is' : 'are'} online${here.length > 0 ? `: ${joinNames(here)}` : ''}.`
  return withAge(parts.resources, now, says)
}

export const offlineState = ({ reach }: NodeState): string =>
  reach === 'offline' ? 'offline' : 'in an unknown state'
