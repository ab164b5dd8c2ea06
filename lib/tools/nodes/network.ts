import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import { count, rate } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import { paths } from '../../base/urls.ts'
import { defineReadOnlyTool, type ReadResult, refusal, type ToolContext } from '../define-tool.ts'
import { findOnlineNode, joinNames, nodeInput } from '../find-target.ts'
import { guestTarget, vmidInput } from '../guests/target.ts'
import { dataAge, joinLines, renderTable } from '../text-table.ts'

const TIMEOUT_MS = seconds(8)

export const networkStatus = defineReadOnlyTool({
  name: 'network_status',
  title: 'State of networks',
  description:
    'Network traffic of all nodes. With node: its interfaces, bridges and addresses. With vmid: addresses and traffic of the guest.',
  topic: 'nodes',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the state of networks' },
    taint: 'if suspicious',
  },
  asked: [
    {
      title: 'Network interfaces',
      words: 'gateway bond subnet',
      weak: 'network interface nic bridge',
      beside: 'config setting',
      of: ['node'],
      page: paths.nodes(),
    },
  ],
  input: () => z.strictObject({ node: nodeInput.optional(), vmid: vmidInput.optional() }),
  read: async (context, { node, vmid }) => {
    if (node !== undefined && vmid !== undefined)
      throw refusal('arguments', 'invalid', 'Give a node or a guest, not both.', 'Make two calls.')
    if (vmid !== undefined) return guestNetwork(context, vmid)
    return node === undefined ? allNodes(context) : nodeNetwork(context, node)
  },
})

const allNodes = ({ snapshot, clock }: ToolContext): ReadResult => {
  const { nodes, parts } = snapshot()
  const { text, shown } = renderTable(
    [`${count(nodes.length, 'node')}, ${dataAge(parts.status, clock.now())}.`],
    {
      titles: ['NODE', 'STATE', 'ADDRESS', 'IN#', 'OUT#'],
      rows: nodes,
      cells: (n) => [
        nameOf(n.name, 24),
        n.reach === 'offline' ? 'offline' : n.reach,
        nameOf(n.address) || '–',
        rate(n.net?.in),
        rate(n.net?.out),
      ],
    },
  )
  return {
    text,
    data: {
      nodes: shown.map((n) => ({
        node: nameOf(n.name),
        reach: n.reach,
        in: n.net?.in ?? null,
        out: n.net?.out ?? null,
      })),
    },
  }
}

const nodeNetwork = async (
  { proxmox, snapshot, clock }: ToolContext,
  wanted: string,
): Promise<ReadResult> => {
  const { name, net } = findOnlineNode(snapshot(), wanted, clock.now())
  const all = await proxmox.nodes.network(name, { timeout: TIMEOUT_MS })
  const traffic = net ? ` In ${rate(net.in)}, out ${rate(net.out)}.` : ''
  const { text, shown } = renderTable(
    [`${nameOf(name)}, ${count(all.length, 'interface')}, read just now.${traffic}`],
    {
      titles: ['INTERFACE', 'TYPE', 'STATE', 'ADDRESS', 'GATEWAY', 'PORTS'],
      rows: all,
      cells: (i) => [
        nameOf(i.name, 20),
        nameOf(i.type, 12),
        i.active ? 'up' : 'down',
        nameOf(i.cidr) || '–',
        nameOf(i.gateway) || '–',
        i.ports
          .slice(0, 8)
          .map((p) => nameOf(p, 16))
          .join(',') || '–',
      ],
    },
  )
  return {
    text,
    data: {
      node: name,
      interfaces: shown.map((i) => ({
        name: nameOf(i.name),
        type: nameOf(i.type),
        up: i.active,
        cidr: i.cidr ? nameOf(i.cidr) : null,
        ports: i.ports.slice(0, 16).map((p) => nameOf(p)),
      })),
    },
  }
}

const guestNetwork = async (context: ToolContext, vmid: number): Promise<ReadResult> => {
  const { ref, label, state: word, status } = await guestTarget(context, vmid)
  const { interfaces, why } =
    word === 'running' ? await addressesOf(context, ref) : { interfaces: [] }
  const net = context.snapshot().guests.find((g) => g.vmid === vmid)?.net
  const rows = interfaces.slice(0, 16).map((i) => ({
    name: nameOf(i.name, 20),
    mac: nameOf(i.mac) || null,
    addresses: i.addresses.slice(0, 8).map((a) => nameOf(a)),
  }))
  return {
    text: joinLines([
      `${label} on ${nameOf(ref.node)} is ${word}${status ? '' : ': its node does not answer'}.`,
      net && `In ${rate(net.in)}, out ${rate(net.out)}`,
      word === 'running' ? why : 'Addresses are known only while it is running.',
      ...rows.map((i) => `${i.name} ${i.mac ?? ''} ${joinNames(i.addresses)}`),
      interfaces.length > rows.length && `… and ${interfaces.length - rows.length} more`,
    ]),
    data: {
      vmid,
      node: ref.node,
      state: word,
      in: net?.in ?? null,
      out: net?.out ?? null,
      interfaces: rows,
    },
  }
}

type Ref = Parameters<ToolContext['proxmox']['guests']['interfaces']>[0]
type Interfaces = Awaited<ReturnType<ToolContext['proxmox']['guests']['interfaces']>>

/**
 * Only the guest agent knows the addresses of a virtual machine. A missing agent is not an error.
 */
const addressesOf = async (
  { proxmox }: ToolContext,
  ref: Ref,
): Promise<{ interfaces: Interfaces; why?: string }> => {
  try {
    return { interfaces: await proxmox.guests.interfaces(ref, { timeout: TIMEOUT_MS }) }
  } catch (thrown) {
    const who =
      ref.kind === 'qemu'
        ? 'The guest agent did not return addresses'
        : 'The container did not return addresses'
    // Omits the error text, because the guest may have chosen it.
    return { interfaces: [], why: `${who} (${toAppError(thrown).kind}).` }
  }
}
