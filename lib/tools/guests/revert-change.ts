/** Sets back a recorded change of a guest's configuration, and restarts the guest if that needs it. */

import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import type { SettingChange } from '../../changes/types.ts'
import type { GuestConfig } from '../../proxmox/guest-decode.ts'
import { defineActionTool, refusal, type ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import { readUntilExpected } from '../verify.ts'
import {
  type Call,
  configOf,
  configWriter,
  differenceOf,
  keysNotSet,
  keysPending,
  lossBy,
  privilegesFor,
  runInTurn,
  whyUnchangeable,
} from './config-writer.ts'
import {
  type GuestTarget,
  guestTarget,
  readGuestBack,
  requireOperateRole,
  vmidInput,
} from './target.ts'

export const guestRevertChange = defineActionTool({
  name: 'guest_revert_change',
  title: 'Revert a configuration change',
  description:
    'Sets back a recorded change of the network, memory, CPU or boot settings of a guest, and restarts it if the change needs that. Needs approval.',
  topic: 'guests',
  hidden: true,
  proof: 'the configuration has the former values, and none of them is pending',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'it undoes a change that somebody has made' },
    taint: 'if suspicious',
    approver: 'operate',
    destroysGuest: false,
    takesNodeDown: false,
    hiddenFromViewers: 'nothing',
    proposable: false,
    exemptions: [],
  },
  words: {
    action: 'Revert a change of {label}',
    button: 'Revert',
    event: 'revert of a change of',
    tag: 'reverting',
    noun: 'Revert',
    doing: 'being reconfigured',
    afterFailure: 'Check its settings, and whether it runs.',
  },
  tasks: ['vzstart', 'qmstart', 'hastart', 'vzreboot', 'qmreboot'],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      change: z.int().min(1).meta({ description: 'The id of the change.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, change }) {
    const target = await guestTarget(context, vmid)
    const { label, ref, state } = target
    const recorded = context.changes?.revertOf(vmid, change)
    if (!recorded)
      throw refusal('state', 'conflict', `${label} has no configuration change ${change}.`)
    const config = await configOf(context, target)
    const back = recorded.settings.map(({ key, before, after }) => ({
      key,
      before: after,
      after: before,
    }))
    const settings = back.filter(({ key, before }) => config.all[key] === before)
    const left = [...recorded.left, ...back.filter((s) => !settings.includes(s)).map((s) => s.key)]
    const isEmpty = settings.length === 0
    const writer = isEmpty
      ? undefined
      : await configWriter(context, target, privilegesFor(vmid, settings))
    const power = await powerStep(context, target, config, settings)
    const calls = [writer?.set(settings, config.digest), power].filter((call) => call !== undefined)
    // After a restart of Jarvis the values are set already, and nothing is left in `settings`.
    const expected = isEmpty ? back : settings
    const goes = lossBy(target, settings)
    const checks = clusterJobsOf(context).site.checksOf(vmid)
    const isOut =
      state === 'stopped' || (checks.length > 0 && checks.every(({ status }) => status === 'down'))
    const interrupts = power !== undefined || settings.some(({ key }) => /^net\d/.test(key))
    return {
      label,
      targets: target.targets,
      fingerprint: `${target.fingerprint}|${JSON.stringify([settings, left, power?.says])}`,
      plan: {
        before: `${label} is ${state} on ${ref.node}.`,
        calls: calls.map(({ text }) => text),
        expected: `${label} has its former settings. ${power?.says ?? 'It is not restarted.'}`,
        undo: 'make the change again',
        goes,
        keepsData: true,
        isHarmless: !goes && (isOut || !interrupts),
        warnings: left.length > 0 ? [`Not reverted: ${harmless(left.join(', '))}`] : [],
        stays: 'Its data',
        listings: [differenceOf(settings)],
      },
      whyNot:
        whyUnchangeable(target) ??
        (isEmpty
          ? `Nothing of this change can be reverted: ${harmless(left.join(', '))} changed again, or must be set in Proxmox.`
          : undefined),
      run: (signals) => runInTurn(calls, signals),
      async readBack(since, retry) {
        const runs =
          power && (await readGuestBack(context, target, { state: 'running' }, since, retry))
        return readUntilExpected({ clock: context.clock, label, retry }, async () => {
          const missing = keysNotSet(expected, await context.proxmox.guests.config(ref))
          const pending = await keysPending(context, target, expected)
          const sentences = [
            missing.length > 0
              ? `Not reverted on ${label}: ${missing.join(', ')}.`
              : `${label} has its former settings.`,
            pending.length > 0 && `Pending until its next restart: ${pending.join(', ')}.`,
            runs?.text,
          ]
          return {
            asExpected: missing.length + pending.length === 0 && runs?.asExpected !== false,
            text: sentences.filter(Boolean).join(' '),
          }
        })
      },
    }
  },
})

/** Cloud-init reads these only while the guest boots, and Proxmox does not list them as pending. */
const CLOUD_INIT = /^(?:ipconfig\d+|nameserver|searchdomain)$/

/** What Proxmox applies to a running guest (`vmconfig_hotplug_pending` of pve-container and qemu-server). */
const isAppliedAtOnce = ({ key, after }: SettingChange, kind: string, { all }: GuestConfig) => {
  if (kind === 'lxc') return !CLOUD_INIT.test(key) && (key !== 'memory' || after !== undefined)
  if (/^net\d/.test(key)) return /^1$|network/.test(all.hotplug ?? '1')
  return key === 'onboot'
}

const DOWN = ['guest.crashed', 'guest.stopped', 'guest.crash-loop']

/** A guest that somebody has stopped stays off. */
const powerStep = async (
  context: ToolContext,
  target: GuestTarget,
  config: GuestConfig,
  settings: readonly SettingChange[],
): Promise<(Call & { says: string }) | undefined> => {
  const { guests } = context.proxmox
  const { ref, state } = target
  const post = `POST /nodes/${ref.node}/${ref.kind}/${ref.vmid}/status`
  const object = keyOf('guest', ref.vmid)
  const isDown = context.problems().some((p) => p.object === object && DOWN.includes(p.kind))
  if (state === 'stopped' && isDown) {
    requireOperateRole(context)
    const run: Call['run'] = ({ closing }) => guests.start(ref, { signal: closing })
    return { text: `${post}/start`, says: 'It is started.', run }
  }
  if (state !== 'running' || settings.every((s) => isAppliedAtOnce(s, ref.kind, config)))
    return undefined
  requireOperateRole(context)
  const isCertain = ref.kind === 'qemu' && settings.some(({ key }) => CLOUD_INIT.test(key))
  const others = (await guests.pending(ref)).filter((key) => !settings.some((s) => s.key === key))
  const also =
    others.length > 0 ? ` That also applies what is pending: ${harmless(others.join(', '))}.` : ''
  return {
    text: `${post}/reboot`,
    says: `It is restarted${isCertain ? '' : ', unless Proxmox applies them at once'}.${also}`,
    run: async ({ closing }) =>
      isCertain || (await keysPending(context, target, settings)).length > 0
        ? guests.reboot(ref, { signal: closing })
        : { outcome: Promise.resolve({ result: 'ok' }) },
  }
}
