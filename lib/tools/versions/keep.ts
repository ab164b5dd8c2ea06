/** The tools that make and delete the copies of versions. */

import { seconds } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { count, someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { BASELINES_IN } from '../../cluster/changes/baseline/types.ts'
import { hasSupervisor } from '../../cluster/inside/home-assistant.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import { findMachine, nameMachine, namePlace } from '../../cluster/state/machines.ts'
import { holdInside } from '../../jobs/steps/holds.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import { hasAddOns } from '../../jobs/versions/add-on/versions.ts'
import { type KeepingPlan, listNeeded, planFreeing, planKeeping } from '../../jobs/versions/plan.ts'
import { measurePoolLack } from '../../jobs/versions/room.ts'
import { listPools, runKeeping } from '../../jobs/versions/run.ts'
import { VERSIONS_IN } from '../../jobs/versions/types.ts'
import type { ClusterJobs } from '../cluster-jobs.ts'
import {
  defineActionTool,
  type PreparedAction,
  refusal,
  type Signals,
  type ToolContext,
} from '../define-tool.ts'
import { keyOfArgs, type MachineArgs, machineInput } from '../inside/machine-input.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'

export const findDuePlan = (
  { versionConsent, clock, copies }: ClusterJobs,
  site: JobSite,
  key: string,
): KeepingPlan | undefined => {
  const inside = site.insideOf(key)
  const guest = findMachine(site.cluster.snapshot(), key)
  if (!inside || !guest) return undefined
  const services = site.changes.surveyOf(key)?.services ?? []
  const proofs = services.flatMap(({ provedAt }) => provedAt ?? [])
  const isLeftAlone = hasSupervisor(services) || (guest.vmid && copies.has(site.id, guest.vmid))
  return planKeeping({
    versions: site.changes.versions.of(key),
    inspection: site.changes.versions.inspectionOf(key),
    inside,
    hasConsent: versionConsent.read(),
    keepsCopies: site.changes.copies.isOn(),
    poolLack: measurePoolLack(listPools(site, guest)),
    bootedAt: clock.now() - seconds(guest.uptime ?? Infinity),
    provedAt: proofs.length > 0 && !isLeftAlone ? Math.max(...proofs) : undefined,
    now: clock.now(),
  })
}

/** A run deletes the files that were set aside even if no inspection has counted them yet. */
const describeLoss = ({ drop, dropsSetAside }: KeepingPlan): string | undefined => {
  const losses =
    drop.length > 0 ? ['Going back to these versions then needs a backup or a download.'] : []
  if (dropsSetAside)
    losses.push(
      'If you have gone back to a former program, the newer one is deleted too, so that step can no longer be undone.',
    )
  return losses.join(' ') || undefined
}

const warnOfOutage = (site: JobSite, key: string, drop: KeepingPlan['drop']): string[] => {
  const inside = site.insideOf(key)
  if (!inside) return []
  const names = listNeeded({ versions: site.changes.versions.of(key), inside })
    .filter(({ id }) => drop.some((one) => one.id === id))
    .map(({ subject, label = '' }) => harmless(`${subject} ${label}`.trim()))
  if (names.length === 0) return []
  return [
    `An application is down or has not worked since its update, and this deletes its way back to ${someOf(names)}.`,
  ]
}

const BASELINE_WORK: Record<NonNullable<KeepingPlan['baseline']>, string> = {
  take: 'take the baseline',
  drop: 'drop the baseline',
  'drop-keys': 'delete the copies of private keys',
}

const prepareRun = (
  context: ToolContext,
  key: string,
  plan: KeepingPlan | undefined,
): PreparedAction => {
  const { clusterJobs, site } = clusterJobsOf(context)
  const guest = findMachine(site.cluster.snapshot(), key)
  if (!guest) throw refusal('target', 'not-found', `There is no ${key.replace('/', ' ')}.`)
  const { vmid, node } = guest
  const label = nameMachine(guest)
  const { versions } = site.changes
  const { keep = [], drop = [] } = plan ?? {}
  const place = hasAddOns(versions.of(key)) ? "Home Assistant's local backups" : VERSIONS_IN
  const describe = (hasDeleted = false): string => {
    const kept = versions.of(key).filter(({ state }) => state === 'kept')
    if (kept.length > 0) return `Jarvis keeps ${count(kept.length, 'version')} ${namePlace(guest)}.`
    return hasDeleted
      ? `Jarvis has deleted the kept versions of ${label}.`
      : `Jarvis keeps no version ${namePlace(guest)}.`
  }
  const isHeld = (): boolean => clusterJobs.jobs.whyHeld(holdInside(site.id, guest)) !== undefined
  const findObstacle = (): string | undefined => {
    if (guest.condition !== 'running') return `${label} is not running.`
    if (guest.lock) return `${label} is locked.`
    if (isHeld()) return `A job is at work ${namePlace(guest)}.`
    if (vmid && !site.storagesOf(vmid)) return `Jarvis has not read the disks of ${label} yet.`
    return plan ? undefined : `There is nothing to copy or delete ${namePlace(guest)}.`
  }
  const mustGiveWay = (): boolean => !clusterJobs.versionConsent.read() || isHeld()
  const carryOut = async ({ stopped, closing }: Signals): Promise<WriteOutcome> => {
    const mustEnd = (): boolean => stopped.aborted || (keep.length > 0 && mustGiveWay())
    try {
      const isDone = await runKeeping(site, guest, plan!, { signal: closing, mustEnd })
      return isDone ? { result: 'ok' } : { result: 'failed', text: 'the run was interrupted' }
    } catch (error) {
      return { result: 'failed', text: messageOf(error) }
    }
  }
  return {
    label,
    targets: [{ kind: vmid ? 'guest' : 'node', id: `${vmid ?? node}`, node }],
    fingerprint: drop.map(({ id }) => id).join(),
    interruptsNothing: true,
    whyNot: findObstacle(),
    plan: {
      before: describe(),
      calls: [
        `copy ${count(keep.length, 'version')} to ${place}, and delete ${drop.length} there`,
        ...(plan?.baseline ? [`${BASELINE_WORK[plan.baseline]} in ${BASELINES_IN}`] : []),
      ],
      expected: 'The installed programs and their data stay as they are.',
      goes: plan && describeLoss(plan),
      warnings: warnOfOutage(site, key, drop),
      undo: 'a version can be kept again while it is installed',
    },
    run: async (signals) => ({ outcome: carryOut(signals) }),
    readBack: async (since) => ({
      asExpected: (versions.inspectionOf(key)?.at ?? 0) >= since,
      text: describe(drop.length > 0),
    }),
  }
}

const input = () => machineInput({})
/** With the key of the guest, a copy would keep its repairs waiting. */
const key = ({ vmid, node }: MachineArgs): string => keyOf('backup', 'versions', vmid ?? node!)
const proof = 'the guest lists the copies that it has'

export const versionKeep = defineActionTool({
  name: 'version_keep',
  title: 'Keep the versions that work',
  description:
    'Copies the versions that have worked in a guest if the owner has agreed, and deletes the copies that are outdated or lack room.',
  topic: 'guests',
  hidden: true,
  isQuiet: true,
  proof,
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'it only changes the copies of Jarvis' },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
    exemptions: ['as scheduled', 'protection'],
  },
  words: {
    action: 'Keep the versions of {label}',
    button: 'Keep',
    event: 'copy of the versions of',
    noun: 'Copy of the versions',
    doing: 'having its versions copied',
    afterFailure: 'Jarvis will try again.',
  },
  tasks: [],
  input,
  key,
  async prepare(context, args) {
    const { clusterJobs, site } = clusterJobsOf(context)
    return prepareRun(context, keyOfArgs(args), findDuePlan(clusterJobs, site, keyOfArgs(args)))
  },
})

export const versionFree = defineActionTool({
  name: 'version_free',
  title: 'Delete the kept versions of a guest',
  description: 'Deletes the kept versions of a guest, which frees their space.',
  topic: 'guests',
  // Models need no such tool, because `version_keep` frees a tight disk by itself.
  isSuperseded: true,
  proof,
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'a replaced version cannot be copied again' },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
    exemptions: ['protection'],
  },
  words: {
    action: 'Delete the kept versions of {label}',
    button: 'Delete',
    event: 'deletion of the kept versions of',
    noun: 'Deletion of the kept versions',
    doing: 'having its kept versions deleted',
    afterFailure: 'Try again when the guest answers.',
  },
  tasks: [],
  input,
  key,
  async prepare(context, args) {
    const { versions } = clusterJobsOf(context).site.changes
    const known = versions.of(keyOfArgs(args))
    return prepareRun(context, keyOfArgs(args), known.length > 0 ? planFreeing(known) : undefined)
  },
})
