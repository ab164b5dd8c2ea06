/** Finds a guest or node in which the fixed scripts of a tool can run. */

import { AppError } from '../../base/errors.ts'
import { maskOutput } from '../../base/mask/file.ts'
import { nameOf } from '../../base/sanitize.ts'
import { isWindows } from '../../cluster/guest-inventory.ts'
import { isOfProxmox } from '../../cluster/inside/node-units.ts'
import {
  type Machine,
  machineKey,
  nodeMachine,
  runOn,
  type ScriptCall,
} from '../../cluster/machine.ts'
import type { ExecResult } from '../../cluster/ssh/exec.ts'
import type { Holds } from '../../jobs/holds.ts'
import { holdInside } from '../../jobs/steps/holds.ts'
import { isClusterStack } from '../../safety/tiers.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { findAnsweringNode } from '../find-target.ts'
import { findGuestSeenBySsh, type GuestTarget, guestTarget } from '../guests/target.ts'
import type { MachineArgs } from './machine-input.ts'

export const refuseLocked = (label: string): AppError =>
  new AppError('conflict', `${label} is locked.`, {
    next: 'Wait until its task has ended.',
    code: 'locked',
    details: { rule: 'state' },
  })

export type ReachedMachine = Pick<GuestTarget, 'label' | 'targets' | 'fingerprint'> & {
  ref: Machine
  /** A node has these, because its key alone keeps no action away from a trial. */
  holds?: Holds
  /** How commands get there, for plans. */
  via: string
  run(call: ScriptCall): Promise<ExecResult>
}

export type ReachedGuest = GuestTarget & Pick<ReachedMachine, 'via' | 'run'>

const MOST_BYTES = 256 * 1024

/** Throws `not-found`, or `conflict` with what is missing. */
export const reachGuest = async (context: ToolContext, vmid: number): Promise<ReachedGuest> => {
  const target = findGuestSeenBySsh(context, vmid) ?? (await guestTarget(context, vmid))
  const { ref, label, state, status, guest } = target
  const { ssh } = context
  if (!ssh)
    throw refusal(
      'ssh',
      'conflict',
      `Services in ${label} need SSH to ${ref.node}, but no SSH key is configured.`,
      'Connect SSH at /settings/ssh.',
    )
  if (guest.lock) throw refuseLocked(label)
  if (state !== 'running')
    throw refusal('state', 'conflict', `${label} is ${state === 'other' ? 'not running' : state}.`)
  if (ref.kind === 'qemu' && status && !status.agent)
    throw refusal(
      'agent',
      'conflict',
      `${label} has no guest agent.`,
      'Install qemu-guest-agent in the guest and enable it in its options (agent: 1).',
    )
  if (ref.kind === 'qemu' && status && isWindows((await context.proxmox.guests.config(ref)).all))
    throw refusal('state', 'conflict', `${label} runs Windows.`, 'This needs Linux.')
  return {
    ...target,
    via: `ssh ${ref.node} ${ref.kind === 'lxc' ? `lxc-attach -n ${vmid}` : `(guest agent of ${vmid})`} --`,
    run: (call) => runOn(ssh, ref, { maxBytes: MOST_BYTES, ...call }),
  }
}

export const reachMachine = async (
  context: ToolContext,
  { vmid, node }: MachineArgs,
): Promise<ReachedMachine> => {
  if (node === undefined) return reachGuest(context, vmid!)
  const { name } = findAnsweringNode(context.snapshot(), node, context.clock.now())
  const ref = nodeMachine(name)
  // Most nodes are protected for their guests or their vote, and no application takes those away.
  const hasJarvis = context.clusterJobs?.siteOf(context.site).runsIn(machineKey(ref)) ?? true
  return {
    ref,
    label: name,
    targets: [{ kind: hasJarvis ? 'node' : 'service', id: name, node: name }],
    holds: holdInside(context.site, ref),
    fingerprint: name,
    via: `ssh ${name}`,
    run: (call) => runOn(context.ssh, ref, { maxBytes: MOST_BYTES, ...call }),
  }
}

/** The units of Proxmox have tools of their own, which know the rules for the cluster. */
export const requireApplication = (ref: Machine, unit: string): void => {
  if (ref.kind === 'node' && (isOfProxmox(unit) || isClusterStack(unit)))
    throw refusal(
      'service',
      'conflict',
      `${nameOf(unit)} is a part of ${ref.node} itself, and not an application.`,
      'Use the tools for nodes, such as service_restart.',
    )
}

/** Programs repeat the line that they cannot read, so the passwords of the watched files are masked in their logs. */
export const maskLog = ({ changes }: ToolContext, ref: Machine, log: string): string[] =>
  maskOutput(log)
    .split('\n')
    .filter(Boolean)
    .map((line) => changes?.surveyor?.mask(machineKey(ref), line) ?? line)
