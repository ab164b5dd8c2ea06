/** The plan of a job that takes nodes in turn: their order, their reboots, and what its card says of them. */
import { createHash } from 'node:crypto'
import * as z from 'zod'
import { harmless } from '../../base/sanitize.ts'
import { cephDaemonsOn, nameDaemons } from '../../cluster/proxmox/ceph/daemons.ts'
import type { GuestResource } from '../../cluster/proxmox/types.ts'
import { readSettings } from '../../jobs/steps/settings.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import { readBoot } from '../../jobs/updates/node-boot.ts'
import { whyCephObjects } from '../../jobs/updates/node-ceph.ts'
import { whyDisarmed } from '../../jobs/updates/node-ha.ts'
import type { NodeUpdate } from '../../jobs/updates/node-job.ts'
import { planMoves, requireShutdown } from '../../jobs/updates/node-moves.ts'
import { type OnBehalfOf, type PreparedAction, refusal, type ToolContext } from '../define-tool.ts'
import { findNode, nodeInput } from '../find-target.ts'
import { describeUnpinnedCards } from '../nodes/card-names.ts'
import {
  describeMargin,
  findHazards,
  readVotes,
  requireQuorumWithout,
  warnOfMargin,
} from '../nodes/quorum-check.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'

const MOST_NODES = 32

export const nodesInput = () => z.array(nodeInput).min(1).max(MOST_NODES)

export type NodePlan = {
  update: NodeUpdate
  facts: string[]
  /** Machines may not request it while there is one. */
  hazards: string[]
  warnings?: string[]
  goes: string[]
}

/** Whether Jarvis runs in it or on it. */
const isOwn = ({ protection }: ToolContext, kind: 'node' | 'guest', id: string | number): boolean =>
  protection()?.of({ kind, id: String(id) })?.vital === true

/** The node of Jarvis comes last. */
export const inTurn = (context: ToolContext, wanted: readonly string[]): string[] => {
  const ownLast = (name: string) => Number(isOwn(context, 'node', name))
  const names = new Set(wanted.map((name) => findNode(context.snapshot(), name).name))
  return [...names].sort((a, b) => ownLast(a) - ownLast(b))
}

const namesOf = (guests: readonly GuestResource[]): string =>
  guests.map(({ vmid, name }) => `${vmid} ${harmless(name, 40)}`.trim()).join(', ')

const requireReturn = async (site: JobSite, own: GuestResource): Promise<void> => {
  const { node, type: kind, vmid, hastate } = own
  if (hastate === 'started' || (await readSettings(site, { node, kind, vmid })).onboot === '1')
    return
  throw refusal(
    'state',
    'conflict',
    `Jarvis runs in ${namesOf([own])}, which would stay off after the reboot of ${node}.`,
    'Switch on its option "Start at boot".',
  )
}

const describeOsds = async ({ proxmox, ssh }: JobSite, node: string): Promise<string[]> => {
  const { osd } = await cephDaemonsOn(proxmox, node)
  if (osd.length === 0) return []
  return ssh
    ? [`Jarvis sets noout on ${nameDaemons('osd', osd)} until ${node} is back`]
    : [`without SSH, Jarvis cannot set noout, so Ceph rebalances if ${node} is away for 10 minutes`]
}

/** Adds the reboot to the plan of a node. */
export const withReboot = async (
  context: ToolContext,
  { update, facts }: Pick<NodePlan, 'update' | 'facts'>,
  migrate: boolean,
): Promise<NodePlan> => {
  const { site } = clusterJobsOf(context)
  const { node, packages } = update
  const votes = await readVotes(context, node)
  const byHand = `systemctl reboot${packages.length > 0 ? ', after an update with reboot=false' : ''}`
  requireQuorumWithout(votes, node, byHand)
  if (!votes.isOnline) throw refusal('state', 'conflict', `${node} is offline.`)
  const boot = await readBoot(site, node)
  if (boot.whyNot) throw refusal('state', 'conflict', boot.whyNot)
  const { guests } = await site.proxmox.cluster.resources()
  const running = guests.filter((guest) => guest.node === node && guest.status === 'running')
  const own = running.find(({ vmid }) => isOwn(context, 'guest', vmid))
  if (own) await requireReturn(site, own)
  const disarmed = await whyDisarmed(site)
  if (disarmed)
    throw refusal('state', 'conflict', disarmed, 'Arm it first: ha-manager crm-command arm-ha')
  await requireShutdown(site, node)
  const { moves, movedByHa, staying, strays } = await planMoves(site, node, {
    migrate,
    own: own?.vmid,
  })
  if (migrate && movedByHa.length > 0 && !site.ssh)
    throw refusal(
      'state',
      'conflict',
      'The maintenance mode of HA needs SSH.',
      'See /settings/ssh.',
    )
  const leaving = [...moves, ...movedByHa]
  const down = running.filter(({ vmid }) => !leaving.some((ref) => ref.vmid === vmid))
  const restarted = leaving.filter(({ kind }) => kind === 'lxc').map(({ vmid }) => vmid)
  const ceph = votes.standalone ? undefined : await whyCephObjects(site, node)
  return {
    // Without SSH, the shutdown policy of HA starts the maintenance mode.
    update: {
      ...update,
      reboots: true,
      moves,
      movedByHa: site.ssh ? movedByHa : [],
      shownHazards: boot.hazards,
    },
    hazards: [
      ...(await findHazards(context, votes)),
      ...boot.hazards,
      ...(ceph ? [`${ceph}, so ${node} waits`] : []),
      ...strays.map(
        ({ vmid, nodes }) =>
          `HA may move ${vmid} to ${nodes.join(' or ')}, where it has no replica, unless a rule of HA prevents that`,
      ),
    ],
    warnings: [...warnOfMargin(votes), ...describeUnpinnedCards(context, node)],
    facts: [
      ...facts,
      `${node}: ${describeMargin(votes)}`,
      ...boot.facts,
      ...(votes.standalone ? [] : await describeOsds(site, node)),
      ...moves.map(({ vmid, to }) => `${vmid} migrates to ${to} and back`),
      ...movedByHa.map(({ vmid }) => `HA moves ${vmid} while ${node} is in maintenance mode`),
      ...staying.map(({ vmid, why }) => `${vmid} goes down with ${node}: ${why}`),
    ],
    goes: [
      `${node} reboots${down.length > 0 ? `, which shuts down ${namesOf(down)}` : ''}`,
      ...(restarted.length > 0 ? [`each migration restarts ${restarted.join(', ')}`] : []),
      ...(leaving.length > 0 ? ['a guest that can no longer move goes down with its node'] : []),
      ...(isOwn(context, 'node', node) ? [`JARVIS ITSELF is away until ${node} is back`] : []),
    ],
  }
}

type Card = PreparedAction['plan']

/** The action that starts the job. The plans add to `goes`, `warnings` and `checked` of the card. */
export const startsNodeJob = (
  context: ToolContext,
  planned: readonly NodePlan[],
  onBehalfOf: OnBehalfOf,
  card: Card,
): PreparedAction => {
  const nodes = planned.map(({ update }) => update)
  const label = nodes.map(({ node }) => node).join(', ')
  const hazards = [...new Set(planned.flatMap((one) => one.hazards))]
  const shown = nodes.map(({ run: _, kept: _kept, ...rest }) => rest)
  const goes = new Set([card.goes, ...planned.flatMap((one) => one.goes)].filter(Boolean))
  return {
    ...startsJob(context, 'nodeUpdate', { label, nodes }, onBehalfOf),
    label,
    targets: nodes.map(({ node }) => ({ kind: 'node', id: node, node })),
    fingerprint: createHash('sha256').update(JSON.stringify(shown)).digest('hex'),
    notForMachines: hazards[0] && `This is a bad time for a reboot: ${hazards.join('; ')}.`,
    plan: {
      ...card,
      goes: [...goes].join('; '),
      checked: [...(card.checked ?? []), ...planned.flatMap(({ facts }) => facts)],
      warnings: [...hazards, ...new Set(planned.flatMap(({ warnings = [] }) => warnings))],
    },
  }
}
