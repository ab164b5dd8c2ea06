/** Plans the trial that sets back a recorded change of a guest's settings. */

import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { refIn } from '../../base/sites.ts'
import type { SettingChange } from '../../cluster/changes/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import type { GuestConfig } from '../../cluster/proxmox/guest-decode.ts'
import { hasFailedIn, planGoal, runsIn } from '../../jobs/judge/goal.ts'
import { seeGuest } from '../../jobs/steps/guest-mark.ts'
import { pathOf } from '../../jobs/steps/settings.ts'
import { invert, type TrialSettings } from '../../jobs/trials/settings.ts'
import { identifyChanges, isContested } from '../../jobs/trials/taken-back.ts'
import type { TrialInput } from '../../jobs/trials/types.ts'
import { type OnBehalfOf, type PreparedAction, refusal, type ToolContext } from '../define-tool.ts'
import {
  configOf,
  configWriter,
  differenceOf,
  lossBy,
  privilegesFor,
  whyUnchangeable,
} from '../guests/config-writer.ts'
import { type GuestTarget, guestTarget, requireOperateRole } from '../guests/target.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import { listOutages } from './outages.ts'

const BARRIERS = [/\bfirewall=1/, /\btag=\d+/, /\btrunks=[^,]+/, /\blink_down=1/]

/** A VLAN separates networks as a firewall does. So does a bridge, unless the guest cannot even start with it. */
const movesBarrier = ({ before = '', after = '' }: SettingChange, isRunning: boolean): boolean =>
  (isRunning ? [...BARRIERS, /\bbridge=[^,]+/] : BARRIERS).some(
    (rule) => rule.exec(before)?.[0] !== rule.exec(after)?.[0],
  )

export const prepareSettings = async (
  context: ToolContext,
  { vmid, change }: { vmid: number; change: number },
  onBehalfOf: OnBehalfOf,
): Promise<PreparedAction> => {
  const target = await guestTarget(context, vmid)
  const { label, ref, state } = target
  const recorded = context.changes?.revertOf(vmid, change)
  if (!recorded)
    throw refusal('state', 'conflict', `${label} has no configuration change ${change}.`)
  const config = await configOf(context, target)
  const back = invert(recorded.settings)
  const settings = back.filter(({ key, before }) => config.all[key] === before)
  const left = [...recorded.left, ...back.filter((s) => !settings.includes(s)).map((s) => s.key)]
  const isEmpty = settings.length === 0
  const writer = isEmpty
    ? undefined
    : await configWriter(context, target, privilegesFor(vmid, settings))
  const power = await powerStep(context, target, config, settings)
  const part = { settings, asRoot: writer?.asRoot === true, power: power?.does }
  const trial = await planTrial(context, target, change, part)
  const job = startsJob(context, 'changeRevert', trial, onBehalfOf, {
    awaitsEnd: true,
    goesFirst: true,
  })
  const goes = lossBy(target, settings)
  const checks = clusterJobsOf(context).site.checksOf(vmid)
  const isOut =
    state === 'stopped' || (checks.length > 0 && checks.every(({ status }) => status === 'down'))
  const interrupts = power !== undefined || settings.some(({ key }) => /^net\d/.test(key))
  const isHarmless = !goes && (isOut || !interrupts)
  const isPlain = (one: SettingChange): boolean =>
    one.before !== undefined && !movesBarrier(one, state === 'running')
  const isUndoable = isHarmless && left.length === 0 && settings.every(isPlain)
  const { clusterJobs, site } = clusterJobsOf(context)
  const place = { site, guest: trial.guest }
  return {
    ...job,
    mayRunUnanswered: isUndoable && !isContested(clusterJobs.jobs, place, trial.takesBack!),
    label,
    targets: target.targets,
    fingerprint: `${target.fingerprint}|${JSON.stringify([settings, left, power?.says])}`,
    plan: {
      before: `${label} is ${state} on ${ref.node}.`,
      calls: [`PUT ${pathOf(ref)}/config`, power?.text ?? []].flat(),
      expected: `${label} has its former settings. ${power?.says ?? 'It is not restarted.'}`,
      undo:
        state === 'running'
          ? 'Jarvis sets the present values again if its services are broken afterwards'
          : 'make the change again',
      goes,
      needsOnlyOperate: true,
      keepsData: true,
      isHarmless,
      isUndoable,
      warnings: left.length > 0 ? [`Not reverted: ${harmless(left.join(', '))}`] : [],
      stays: 'Its data',
      listings: [differenceOf(settings)],
    },
    whyNot:
      job.whyNot ??
      whyUnchangeable(target) ??
      (isEmpty
        ? `Nothing of this change can be reverted: ${harmless(left.join(', '))} changed again, or must be set in Proxmox.`
        : undefined),
  }
}

const planTrial = async (
  context: ToolContext,
  { label, ref, state }: GuestTarget,
  change: number,
  part: TrialSettings,
): Promise<TrialInput> => {
  const { site } = clusterJobsOf(context)
  const guest = { label, ref, mark: (await seeGuest(site, ref)).mark }
  const changes = site.changes.of(machineKey(ref)).filter(({ id }) => id === change)
  const outages = listOutages(context, { guest, changes }, [])
  const inside = state === 'running' ? site.insideOf(machineKey(ref)) : undefined
  const blamed = outages.flatMap(({ diagnoses }) => diagnoses[0]?.service ?? [])
  const services = blamed.filter(
    (one) => inside && (runsIn(inside, one) || hasFailedIn(inside, one)),
  )
  const failed = services.filter((one) => hasFailedIn(inside!, one))
  const isStarted = part.power === 'start'
  const proved = site.checksOf(ref.vmid).filter(({ hasPassed }) => hasPassed)
  const failing = isStarted
    ? proved.map(({ check }) => check.name)
    : outages.flatMap(({ checks }) => checks)
  const cure = planGoal(site, ref, { services, failing, wasDown: isStarted || failed.length > 0 })
  return {
    guest,
    title: `Revert of a change of ${refIn(site.id, label)}`,
    at: context.clock.now(),
    parts: [{ kind: 'settings', part }],
    takesBack: identifyChanges(
      { site },
      part.settings.map(({ key, before }) => `${key}=${before}`),
    ),
    starts: part.power ? [] : failed.map((one) => ({ ...one, how: 'restart' })),
    expected: state === 'running' || isStarted ? cure : undefined,
    isBlind: !inside || inside.isFromAgent === true,
    boots: part.power !== undefined,
    hasIncident: isStarted || outages.length > 0,
  }
}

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
): Promise<{ does: TrialSettings['power']; text: string; says: string } | undefined> => {
  const { guests } = context.proxmox
  const { ref, state } = target
  const post = `POST /nodes/${ref.node}/${ref.kind}/${ref.vmid}/status`
  const object = keyOf('guest', ref.vmid)
  const isDown = context.problems().some((p) => p.object === object && DOWN.includes(p.kind))
  if (state === 'stopped' && isDown) {
    requireOperateRole(context)
    return { does: 'start', text: `${post}/start`, says: 'It is started.' }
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
    does: isCertain ? 'reboot' : 'reboot-if-pending',
  }
}
