/** Starts, shuts down, reboots and stops guests. */

import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { type GuestVerb, whyNot } from '../../cluster/proxmox/guest-actions.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { GuestStatus, Write, WriteOptions } from '../../cluster/proxmox/types.ts'
import { isStartExplained } from '../../incidents/diagnosis/suspects/settings.ts'
import { decideStep } from '../../incidents/repairs/decide.ts'
import { type ActionTool, defineActionTool, type Plan, type ToolContext } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { guestTarget, readGuestBack, requireOperateRole, vmidInput } from './target.ts'

/** Allowed difference between a node's clock and ours, in seconds. */
const MAX_CLOCK_DIFFERENCE_S = 3

/** pve-ha-manager PVE/HA/Resources/PVEVM.pm sets `forceStop`. */
const FORCED_BY_HA = {
  goes: 'If it still runs after 60 s, HA forces it off, and unsaved data is lost',
}

type GuestPowerTool = Pick<
  ActionTool,
  'name' | 'title' | 'description' | 'rules' | 'words' | 'tasks' | 'proof' | 'idempotent'
> & {
  verb: Extract<GuestVerb, 'start' | 'shutdown' | 'reboot' | 'stop'>
  expected: 'running' | 'stopped'
  undo: string
  card?: Pick<Plan, 'goes' | 'stays'> | undefined
  run(
    guests: ToolContext['proxmox']['guests'],
    ref: GuestRef,
    options: WriteOptions,
  ): Promise<Write>
  /** A further check besides the state. `seconds`: time since the action started. */
  isExpected?: (status: GuestStatus, seconds: number) => boolean
}

/** An ordinary start of a container often logs only that a hook has failed. */
const needsDebugOutput = (context: ToolContext, { kind, vmid }: GuestRef): boolean =>
  kind === 'lxc' &&
  context
    .problems()
    .some((one) => one.object === keyOf('guest', vmid) && one.failedStart && !isStartExplained(one))

const guestPowerTool = ({ verb, expected, undo, card, run, isExpected, ...tool }: GuestPowerTool) =>
  defineActionTool({
    ...tool,
    topic: 'guests',
    input: () => z.strictObject({ vmid: vmidInput }),
    key: ({ vmid }) => keyOf('guest', vmid),
    async prepare(context, { vmid }) {
      requireOperateRole(context)
      const target = await guestTarget(context, vmid)
      const { ref, label, state, guest } = target
      const isForced = verb === 'shutdown' && ref.kind === 'qemu' && target.status?.ha?.managed
      const isDebugged = verb === 'start' && needsDebugOutput(context, ref)
      const { guests } = context.proxmox
      return {
        label,
        targets: target.targets,
        fingerprint: isForced ? `${target.fingerprint}|forced` : target.fingerprint,
        plan: {
          before: `${label} is ${state} on ${ref.node}.`,
          calls: [
            `POST /nodes/${ref.node}/${ref.kind}/${vmid}/status/${verb}${isDebugged ? ' debug=1' : ''}`,
          ],
          expected: `${label} is ${expected}.`,
          undo,
          ...card,
          ...(isForced && FORCED_BY_HA),
        },
        whyNot: whyNot(verb, guest),
        interruptsNothing: verb === 'start' && state === 'stopped',
        run: ({ closing }) =>
          isDebugged
            ? guests.startWithDebug(ref, { signal: closing })
            : run(guests, ref, { signal: closing }),
        readBack: (since, retry) =>
          readGuestBack(context, target, { state: expected, shows: isExpected }, since, retry),
      }
    },
  })

export const guestStart = guestPowerTool({
  name: 'guest_start',
  title: 'Start a guest',
  description:
    'Starts a stopped container or VM and waits until it runs. Its services may need longer.',
  verb: 'start',
  proof: 'the guest is running',
  idempotent: true,
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'a started guest can be shut down again' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3', 'as guest start'],
  },
  words: {
    action: 'Start {label}',
    button: 'Start',
    event: 'start of',
    tag: 'starting',
    noun: 'Start',
    doing: 'being started',
  },
  tasks: ['vzstart', 'qmstart', 'hastart'],
  expected: 'running',
  undo: 'guest_shutdown',
  run: (guests, ref, options) => guests.start(ref, options),
})

export const guestShutdown = guestPowerTool({
  name: 'guest_shutdown',
  title: 'Shut a guest down',
  description:
    'Shuts down a container or VM cleanly and waits until it is off. Only HA forces it, after 60 s.',
  verb: 'shutdown',
  proof: 'the guest is stopped',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'the guest shuts down cleanly and can be started again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Shut down {label}',
    button: 'Shut down',
    event: 'shutdown of',
    tag: 'shutting down',
    noun: 'Shutdown',
    doing: 'being shut down',
  },
  tasks: ['vzshutdown', 'qmshutdown', 'hastop'],
  expected: 'stopped',
  undo: 'guest_start',
  card: { goes: 'Its services are down until it is started again' },
  run: (guests, ref, options) => guests.shutdown(ref, options),
})

export const guestReboot = guestPowerTool({
  name: 'guest_reboot',
  title: 'Reboot a guest',
  description: 'Reboots a whole container or VM. For one app, use application_restart.',
  verb: 'reboot',
  proof: 'the guest is running, and its uptime has restarted',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'the guest shuts down cleanly and starts again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Reboot {label}',
    button: 'Reboot',
    event: 'reboot of',
    tag: 'restarting',
    noun: 'Reboot',
    doing: 'being restarted',
  },
  tasks: ['vzreboot', 'qmreboot'],
  expected: 'running',
  undo: 'none; it runs as before',
  card: { goes: 'Its services are down until it is back' },
  run: (guests, ref, options) => guests.reboot(ref, options),
  // The state proves nothing, because the guest was running before. Its uptime must have restarted.
  isExpected: ({ uptime }, seconds) => uptime <= seconds + MAX_CLOCK_DIFFERENCE_S,
})

export const guestStop = guestPowerTool({
  name: 'guest_stop',
  title: 'Force stop a guest',
  description:
    'Forces a guest off; unsaved data is lost. Use guest_shutdown unless it hangs. Needs approval.',
  verb: 'stop',
  proof: 'the guest is stopped',
  idempotent: true,
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'a forced stop loses unsaved data' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Force stop {label}',
    button: 'Force stop',
    event: 'hard stop of',
    tag: 'stopping',
    noun: 'Forced stop',
    doing: 'being forced off',
  },
  tasks: ['vzstop', 'qmstop', 'hastop'],
  expected: 'stopped',
  undo: 'start it again; unsaved data stays lost',
  card: { goes: 'Unsaved data in memory is lost', stays: 'Its disks' },
  run: (guests, ref, options) => guests.stop(ref, options),
})

/** The owner allows a forced stop in advance with `mayReboot`, for a VM that is proved to be frozen. */
const isStopAllowed = ({ problems, clock }: ToolContext, vmid: number): boolean =>
  problems()
    .filter(({ object }) => object === keyOf('guest', vmid))
    .some(({ outage }) => decideStep('force-stop', { now: clock.now(), outage }).when === 'now')

export const guestStopFrozen = defineActionTool({
  name: 'guest_stop_frozen',
  title: 'Force stop a frozen guest',
  description:
    'Stops a guest that no longer responds, like pulling the plug, so that it can be started again.',
  topic: 'guests',
  hidden: true,
  proof: guestStop.proof,
  idempotent: true,
  rules: {
    ...guestStop.rules,
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'unless nothing of the guest answers, and its checks allow a reboot',
      reason: 'nothing in it answers, and its owner allows a reboot',
    },
    proposable: false,
    exemptions: ['asking at level 3'],
  },
  words: guestStop.words,
  tasks: guestStop.tasks,
  input: () => z.strictObject({ vmid: vmidInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid }) {
    const prepared = await guestStop.prepare(context, { vmid })
    if (isStopAllowed(context, vmid)) return prepared
    return { ...prepared, minimum: { tier: 'RED', reason: 'a forced stop loses unsaved data' } }
  },
})
