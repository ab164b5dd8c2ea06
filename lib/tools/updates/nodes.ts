/** The tool that updates nodes. Its approval lists the packages, and exactly those are installed. */
import { createHash } from 'node:crypto'
import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { hostKeysIn, rawKeysIn, readSettings } from '../../job-steps/settings.ts'
import { disksIn } from '../../proxmox/guest-disks.ts'
import type { GuestResource } from '../../proxmox/types.ts'
import { newRunName, readWaiting } from '../../updates/manager.ts'
import type { NodeUpdate } from '../../updates/node-job.ts'
import { countPackages, describePackage, hasKernel, whyNoUpdate } from '../../updates/packages.ts'
import { defineActionTool, refusal, type ToolContext } from '../define-tool.ts'
import { findNode, nodeInput } from '../find-target.ts'
import { requireOperateRole } from '../guests/target.ts'
import {
  describeMargin,
  findHazards,
  readVotes,
  requireQuorumWithout,
} from '../nodes/quorum-check.ts'
import { LEAVES_GUEST_ALONE } from '../restores/find-backups.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'

const MOST_NODES = 32

/** Whether Jarvis runs in it or on it. */
const isOwn = ({ protection }: ToolContext, kind: 'node' | 'guest', id: string | number): boolean =>
  protection()?.of({ kind, id: String(id) })?.vital === true

const refOf = ({ node, type: kind, vmid }: GuestResource) => ({ node, kind, vmid })
const namesOf = (guests: readonly GuestResource[]): string =>
  guests.map(({ vmid, name }) => `${vmid} ${harmless(name, 40)}`.trim()).join(', ')

/**
 * Moves the `running` guests of a node, each to a node with its storages and enough free memory. Of
 * those it takes the one with the most memory that no running guest may claim. Free memory changes
 * by the second, and another target would void the approval.
 */
const planMoves = async (context: ToolContext, node: string, running: GuestResource[]) => {
  const on = (name: string) => running.filter((guest) => guest.node === name)
  const { site } = clusterJobsOf(context)
  const others = (await site.proxmox.nodes.list()).filter(
    (row) => row.node !== node && row.status === 'online',
  )
  const places = await Promise.all(
    others.map(async ({ node, mem = 0, maxmem = 0 }) => ({
      ...{ node, free: maxmem - mem },
      unclaimed: on(node).reduce((rest, guest) => rest - (guest.maxmem ?? 0), maxmem),
      storages: (await site.proxmox.nodes.storages(node)).filter(({ active }) => active),
    })),
  )
  const moves: NodeUpdate['moves'] = []
  for (const guest of on(node)) {
    const ref = refOf(guest)
    const [settings, { ha }] = await Promise.all([
      readSettings(site, ref),
      site.proxmox.guests.status(ref),
    ])
    const isTied = [...hostKeysIn(settings), ...rawKeysIn(settings)].length > 0
    if (isTied || ha?.managed || isOwn(context, 'guest', guest.vmid)) continue
    const disks = disksIn(settings).filter(({ volume }) => volume !== 'none')
    const needs = guest.maxmem ?? 0
    const place = places
      .sort((a, b) => b.unclaimed - a.unclaimed || a.node.localeCompare(b.node))
      .find(
        ({ free, storages }) =>
          free > needs && disks.every((disk) => storages.some((s) => s.storage === disk.storage)),
      )
    if (!place) continue
    place.free -= needs
    place.unclaimed -= needs
    moves.push({ ...ref, to: place.node })
  }
  return moves
}

type Options = { reboot: boolean; migrate: boolean }

const planNode = async (context: ToolContext, node: string, { reboot, migrate }: Options) => {
  const { site } = clusterJobsOf(context)
  const { packages } = await readWaiting(site, node, node)
  const why = whyNoUpdate(packages)
  if (why) throw refusal('state', 'conflict', `${node} is not updated: ${why}`)
  const update: NodeUpdate = { node, packages, run: newRunName(), reboots: false, moves: [] }
  if (!reboot || !hasKernel(packages)) {
    const facts = hasKernel(packages) ? [`${node} uses its new kernel only after a reboot`] : []
    return { update, facts, hazards: [], goes: [] }
  }

  const votes = await readVotes(context, node)
  requireQuorumWithout(votes, node, 'systemctl reboot, after an update with reboot=false')
  const { guests } = await site.proxmox.cluster.resources()
  const allRunning = guests.filter(({ status }) => status === 'running')
  const running = allRunning.filter((guest) => guest.node === node)
  const own = running.find(({ vmid }) => isOwn(context, 'guest', vmid))
  if (own && (await readSettings(site, refOf(own))).onboot !== '1')
    throw refusal(
      'state',
      'conflict',
      `Jarvis runs in ${namesOf([own])}, which would stay off after the reboot of ${node}.`,
      'Switch on its option "Start at boot".',
    )
  const moves = migrate ? await planMoves(context, node, allRunning) : []
  const staying = running.filter(({ vmid }) => !moves.some((move) => move.vmid === vmid))
  return {
    update: { ...update, reboots: true, moves },
    hazards: await findHazards(context, votes),
    facts: [
      `${node}: ${describeMargin(votes)}`,
      ...moves.map(({ vmid, to }) => `${vmid} migrates to ${to} and back`),
    ],
    goes: [
      `${node} reboots${staying.length > 0 ? `, which shuts down ${namesOf(staying)}` : ''}`,
      ...(isOwn(context, 'node', node) ? [`JARVIS ITSELF is away until ${node} is back`] : []),
    ],
  }
}

export const nodeUpdate = defineActionTool({
  name: 'node_update',
  title: 'Update the packages of nodes',
  description:
    'Updates nodes in turn, keeping quorum. A new kernel means a reboot; guests are shut down, or migrated, and brought back. Requires approval by a person. Returns a job.',
  topic: 'nodes',
  proof: 'the job runs; it ends when the services of each node run and its guests are back',
  rules: {
    ...LEAVES_GUEST_ALONE,
    tier: { lowest: 'RED', highest: 'RED', reason: 'the update of a node cannot be undone' },
    approver: 'admin',
    takesNodeDown: true,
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
      nodes: z.array(nodeInput).min(1).max(MOST_NODES),
      reboot: z.boolean().optional().meta({ description: 'Default: true.' }),
      migrate: z.boolean().optional(),
    }),
  key: ({ nodes }) => keyOf('node', nodes[0]!),
  async prepare(context, { nodes: wanted, reboot = true, migrate = false }, onBehalfOf) {
    requireOperateRole(context)
    const ownLast = (name: string) => Number(isOwn(context, 'node', name))
    const names = [...new Set(wanted.map((name) => findNode(context.snapshot(), name).name))]
    const all = await Promise.all(
      names
        .sort((a, b) => ownLast(a) - ownLast(b))
        .map((name) => planNode(context, name, { reboot, migrate })),
    )
    const planned = all.filter(({ update }) => update.packages.length > 0)
    if (planned.length === 0)
      throw refusal(
        'state',
        'conflict',
        `No update waits on ${names.join(', ')}.`,
        'Proxmox refreshes the package lists daily; apt update does it now.',
      )
    const nodes = planned.map(({ update }) => update)
    const label = nodes.map(({ node }) => node).join(', ')
    const hazards = [...new Set(planned.flatMap((one) => one.hazards))]
    const shown = nodes.map(({ run: _, ...rest }) => rest)
    return {
      ...startsJob(context, 'nodeUpdate', { label, nodes }, onBehalfOf),
      label,
      targets: nodes.map(({ node }) => ({ kind: 'node', id: node, node })),
      fingerprint: createHash('sha256').update(JSON.stringify(shown)).digest('hex'),
      notForMachines: hazards[0] && `This is a bad time for a reboot: ${hazards.join('; ')}.`,
      plan: {
        before: `Waiting: ${nodes.map((one) => `${countPackages(one.packages)} on ${one.node}`).join(', ')}.`,
        calls: nodes.map(
          ({ node, reboots }) =>
            `ssh ${node} apt-get install, with the listed versions; verify its services${reboots ? '; reboot it; bring its guests back' : ''}`,
        ),
        expected: `${label}: updated, one at a time. The first failure ends the job.`,
        undo: 'none; a node has no snapshot',
        goes: ['Updated services restart', ...planned.flatMap(({ goes }) => goes)].join('; '),
        stays: 'Configuration files that you have changed',
        checked: [
          'no package of Proxmox is removed, and the major release stays',
          ...planned.flatMap(({ facts }) => facts),
          ...hazards.map((hazard) => `CAREFUL: ${hazard}`),
        ],
        listings: nodes.map(({ node, packages }) => ({
          title: node,
          lines: packages.map(describePackage),
        })),
      },
    }
  },
})
