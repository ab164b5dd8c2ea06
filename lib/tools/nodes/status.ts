import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { sensorLabel } from '../../base/display-names.ts'
import { toAppError } from '../../base/errors.ts'
import { age, duration, rate } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { sentenceOf } from '../../base/sentences/problem.ts'
import type { NodeStatus } from '../../cluster/proxmox/types.ts'
import type { NodeState } from '../../cluster/state/types.ts'
import { formatCpu } from '../cluster/status.ts'
import { defineReadOnlyTool, type ToolContext } from '../define-tool.ts'
import { findNode, joinNames, nodeInput } from '../find-target.ts'
import { dataAge, formatUsage, joinLines } from '../text-table.ts'

/** Limits how long one slow node can delay the answer. */
const TIMEOUT_MS = seconds(5)
const MAX_PROBLEMS = 10

export const nodeStatus = defineReadOnlyTool({
  name: 'node_status',
  title: 'State of a node',
  description:
    'State of one node: problems with what to do, load, memory, root disk, uptime, versions, temperature and guests, or since when it is offline.',
  topic: 'nodes',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the state of a node' },
    taint: 'if suspicious',
  },
  input: () => z.strictObject({ node: nodeInput }),
  read: async (context, { node: wanted }) => {
    const now = context.clock.now()
    const snapshot = context.snapshot()
    const node = findNode(snapshot, wanted)
    const guests = snapshot.guests.filter((g) => g.node === node.name)
    const { current, why } = await readCurrentStatus(context, node)
    const wrong = context
      .problems()
      .filter((p) => p.object === keyOf('node', node.name))
      .slice(0, MAX_PROBLEMS)
    return {
      text: joinLines([
        `${nameOf(node.name)} has been ${reachWords[node.reach]} for ${age(node.since, now)}; ${dataAge(snapshot.parts.resources, now)}.`,
        !node.permitted && `The API token cannot read its figures. ${harmless(node.grant)}`,
        why,
        current
          ? `CPU ${formatCpu(current.cpu, current.cpuinfo.cpus)}, load ${current.loadavg.slice(0, 3).join(' ')}`
          : node.cpu !== undefined && `CPU ${formatCpu(node.cpu, node.cores)}`,
        node.memory && `Memory ${formatUsage(current?.memory ?? node.memory)}`,
        current?.swap && `Swap ${formatUsage(current.swap)}`,
        node.root && `Root disk ${formatUsage(current?.rootfs ?? node.root)}`,
        node.uptime !== undefined && `Up for ${duration(current?.uptime ?? node.uptime)}`,
        node.net && `Network in ${rate(node.net.in)}, out ${rate(node.net.out)}`,
        node.temperatures?.hottest &&
          `Temperature ${Math.round(node.temperatures.hottest.celsius)} °C at ${sensorLabel(node.temperatures.hottest.name, nameOf)} (warns at ${node.temperatures.hottest.warn})`,
        current && `${nameOf(current.pveversion)}, kernel ${nameOf(current.kernel)}`,
        node.address !== undefined &&
          `Address ${nameOf(node.address)}${node.mac ? `, MAC ${nameOf(node.mac)}` : ''}`,
        `Guests: ${joinNames(guests.map((g) => `${g.vmid}:${g.name}`))}`,
        ...wrong.map((p) => `! ${sentenceOf(p)} ${p.nextStep ?? ''}`.trimEnd()),
      ]),
      data: {
        node: node.name,
        reach: node.reach,
        sinceS: (now - node.since) / 1000,
        permitted: node.permitted,
        cpu: current?.cpu ?? node.cpu ?? null,
        cores: current?.cpuinfo.cpus ?? node.cores ?? null,
        memory: current?.memory ?? node.memory ?? null,
        root: current?.rootfs ?? node.root ?? null,
        load: current?.loadavg ?? null,
        uptimeS: current?.uptime ?? node.uptime ?? null,
        version: current ? nameOf(current.pveversion) : null,
        guests: guests.map((g) => g.vmid).slice(0, 60),
        problems: wrong.map(({ severity, says }) => ({ severity, says })),
      },
    }
  },
})

const reachWords = { online: 'online', offline: 'offline', unknown: 'in an unknown state' }

type CurrentStatus = { current?: NodeStatus; why?: string }

/** Skips nodes that are not online: a request to one takes 30 s to fail. */
const readCurrentStatus = async (
  { proxmox }: ToolContext,
  { name, reach }: NodeState,
): Promise<CurrentStatus> => {
  if (reach !== 'online') return {}
  try {
    return { current: await proxmox.nodes.status(name, { timeout: TIMEOUT_MS }) }
  } catch (thrown) {
    return { why: `Cannot read its current figures: ${harmless(toAppError(thrown).message)}` }
  }
}
