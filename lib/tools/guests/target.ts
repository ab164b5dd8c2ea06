/** Finds a guest on its current node, with its real state. */
import * as z from 'zod'
import { harmless } from '../../base/sanitize.ts'
import { nearest } from '../../base/suggest.ts'
import { type ActionGuest, type PowerState, stateOf } from '../../cluster/proxmox/guest-actions.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { GuestResource, GuestStatus } from '../../cluster/proxmox/types.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import type { Target } from '../../safety/tiers.ts'
import { type ReadBack, refusal, type ToolContext } from '../define-tool.ts'
import { readUntilExpected } from '../verify.ts'

export const vmidInput = z.int().min(100).max(999_999_999).meta({ description: 'Such as 303.' })

export type GuestTarget = {
  ref: GuestRef
  /** `303 homeassistant`; safe to show. */
  label: string
  /** For the table of possible actions in lib/cluster/proxmox/guest-actions.ts. */
  guest: ActionGuest
  /** The state; `unknown` if it cannot be trusted. */
  state: PowerState
  row: GuestResource
  /** Undefined if the node is offline. */
  status: GuestStatus | undefined
  targets: Target[]
  /** Changes when the guest moves, starts, stops, is locked or renamed. */
  fingerprint: string
}

/** Throws `not-found` with a similar VMID. */
export const guestTarget = async ({ proxmox }: ToolContext, vmid: number): Promise<GuestTarget> => {
  const [{ guests }, members] = await Promise.all([
    proxmox.cluster.resources(),
    proxmox.cluster.status(),
  ])
  const row = guests.find((g) => g.vmid === vmid)
  if (!row) throw unknownGuest(vmid, guests)
  const { node, type: kind } = row
  const nodeOnline = members.nodes.some((n) => n.name === node && n.online)
  const ref = { node, kind, vmid }
  const status = nodeOnline ? await proxmox.guests.status(ref) : undefined
  const label = `${vmid} ${harmless(status?.name ?? row.name, 80)}`.trim()
  const guest = {
    vmid,
    kind,
    name: label,
    status: status?.status ?? row.status,
    qmp: status?.qmp,
    lock: status?.lock ?? row.lock,
    template: row.template,
    nodeOnline,
  }
  const state = stateOf(guest)
  const fingerprint = [node, kind, label, state, guest.lock ?? ''].join('|')
  const targets: Target[] = [{ kind: 'guest', id: String(vmid), node }]
  return { ref, label, guest, state, row, status, targets, fingerprint }
}

/** Finds a running guest for a tool that needs only SSH, while the API cannot tell of that guest. */
export const findGuestSeenBySsh = (context: ToolContext, vmid: number): GuestTarget | undefined => {
  const seen = findGuest(context.snapshot(), vmid)
  if (!seen?.isSeenBySsh) return undefined
  const { node, kind, name, template, tags, lock } = seen
  const label = `${vmid} ${harmless(name, 80)}`.trim()
  return {
    ref: { node, kind, vmid },
    label,
    guest: { vmid, kind, name: label, status: 'running', lock, template, nodeOnline: true },
    state: 'running',
    row: { type: kind, vmid, node, name, status: 'running', template, tags },
    status: undefined,
    targets: [{ kind: 'guest', id: String(vmid), node }],
    fingerprint: [node, kind, label, 'running', lock ?? ''].join('|'),
  }
}

/** Throws `forbidden` without a token for actions. Reads nothing, so call it first. */
export const requireOperateRole = ({ hasRole }: Pick<ToolContext, 'hasRole'>): void => {
  if (hasRole('operate')) return
  throw refusal(
    'role',
    'forbidden',
    'This needs an API token with the role operate, and Jarvis has none.',
    'Create one: jarvis setup --add operate',
  )
}

/**
 * Whether a start is still to come. After the reboot of a VM and after a rollback, Proxmox starts the
 * guest in a task of its own, or leaves that to HA.
 */
export const isStarting = async (
  { proxmox }: ToolContext,
  { ref, status }: Pick<GuestTarget, 'ref' | 'status'>,
): Promise<boolean> => {
  if (status?.ha?.managed) return true
  const tasks = await proxmox.nodes.tasks(ref.node, { source: 'active', vmid: ref.vmid })
  return tasks.some(({ type, endtime }) => /^(?:qm|vz)start$/.test(type) && endtime === undefined)
}

export type ExpectedState = {
  state: PowerState
  /**
   * A further check besides the state, such as the uptime. `seconds`: time since the action
   * started.
   */
  shows?: ((status: GuestStatus, seconds: number) => boolean) | undefined
}

/**
 * Reads the guest until it is in the expected state or the time is over, and updates the cluster
 * snapshot.
 */
export const readGuestBack = async (
  context: ToolContext,
  target: Pick<GuestTarget, 'ref' | 'label' | 'status'>,
  expected: ExpectedState,
  since: number,
  retry: boolean,
): Promise<ReadBack> => {
  const { proxmox, clock, updateGuestStatus } = context
  const { vmid } = target.ref
  const { label } = target
  // HA may have chosen another node.
  const { ref } = target.status?.ha?.managed
    ? await guestTarget(context, vmid).catch(() => target)
    : target
  const isUnderWay = expected.state === 'running' ? () => isStarting(context, target) : undefined
  let status: GuestStatus | undefined
  const back = await readUntilExpected({ clock, label, retry, isUnderWay }, async () => {
    status = await proxmox.guests.status(ref)
    const state = stateOf({ ...status, nodeOnline: true })
    const seconds = (clock.now() - since) / 1000
    return {
      asExpected: state === expected.state && (expected.shows?.(status, seconds) ?? true),
      text: `${label} is ${state}.`,
      data: { vmid, node: ref.node, state, uptimeS: status.uptime },
    }
  })
  if (status && back.data) updateGuestStatus({ vmid, status: status.status, qmp: status.qmp })
  return back
}

const unknownGuest = (vmid: number, guests: GuestResource[]) => {
  const similar = nearest(
    String(vmid),
    guests.map((g) => String(g.vmid)),
  )
  const meant = guests.find((g) => String(g.vmid) === similar)
  return refusal(
    'target',
    'not-found',
    `There is no guest ${vmid}, or the API token cannot see it.`,
    meant && `Did you mean ${`${meant.vmid} ${harmless(meant.name, 80)}`.trim()}?`,
  )
}
