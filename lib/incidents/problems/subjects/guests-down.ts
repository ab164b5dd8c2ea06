/** Guests that should run and do not. */

import { hours, minutes } from '../../../base/clock.ts'
import type { FailureReason } from '../../../base/failures/reasons.ts'
import { parseKey } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { findGuest, guestKey, guestName } from '../../../cluster/state/find-guest.ts'
import { DEFAULT_POLICY, type GuestEnd, isCrash } from '../../../cluster/state/past.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import { seesGuest } from '../../diagnosis/scene.ts'
import { revertChange, rollBackSnapshot, rollBackUpdate } from '../../repairs/guest.ts'
import { bootFormerKernel, revertNodeChange } from '../../repairs/node.ts'
import { buildGuestButton, type Repair, type RepairScene, vmidOf } from '../../repairs/repair.ts'
import { FACT, failure, STATE, subject } from '../define.ts'
import { logEvidence, withReason } from '../log-evidence.ts'
import { type ManualFor, type ProblemTarget, sh } from '../manual.ts'
import { guestRule, taskReport } from '../scene.ts'
import type { Assessment, Finding, ProblemRule, Scene } from '../types.ts'
import { pageLine, reasonLine, sentenceLine } from '../words.ts'

/** HA was told to keep it off, or has an incident of its own. */
const LEFT_TO_HA = new Set(['stopped', 'disabled', 'request_stop', 'error', 'fence', 'recovery'])

/** How the guest ended, if it is off and nothing shows that this is intended. */
export const unwantedEnd = (guest: GuestState, scene: Scene): GuestEnd | undefined => {
  const end = guest.condition === 'stopped' ? scene.ends.get(guest.vmid) : undefined
  if (!end || end.by !== undefined || (!end.shouldRun && !isCrash(end.sign))) return undefined
  if (guest.lock === 'suspended' || LEFT_TO_HA.has(guest.ha ?? '')) return undefined
  return end.sign !== 'inside' || scene.restartPolicy?.(guest.vmid) === 'always' ? end : undefined
}

const LOOP = 3
const LEAVE_OFF = 'Leave it off until you know why. Read its log on the node.'

type Words = Pick<Assessment, 'says' | 'nextStep' | 'evidence' | 'words'>

const causeIs = (value: string) => [sentenceLine('Cause', value)]

const wordsFor = ({ node }: GuestState, { sign, since }: GuestEnd, { probes }: Scene): Words => {
  const evidence = probes.node('crashEvidence', node)
  const hasEvidence = evidence.isKnown && evidence.value === 'on'
  const result = [pageLine('Result', sign === 'oom-kill' ? 'killed for lack of memory' : 'killed')]
  switch (sign) {
    case 'oom-kill':
      return {
        says: 'ran out of memory and crashed',
        words: { past: 'It ran out of memory' },
        evidence: result,
        nextStep: 'Start the guest.',
      }
    case 'killed':
      return {
        says: 'crashed',
        words: { past: 'It crashed' },
        evidence: result,
        nextStep: 'Start the guest.',
      }
    case 'node-oom':
      return {
        says: `was killed because its node ${nameOf(node)} ran out of memory`,
        words: { past: `It was killed because ${nameOf(node)} ran out of memory` },
        evidence: causeIs(
          'the node had no memory left, which can happen again until its guests get less',
        ),
        nextStep: 'Give the guests of the node less memory, or migrate one. Then start it again.',
      }
    case 'inside':
      return {
        says: 'was shut down from inside, but should always run',
        words: { past: 'It had been shut down from inside' },
        evidence: [pageLine('Restart policy', 'always')],
        nextStep: 'Start it, or change its restart policy.',
      }
    case 'node-restart':
      return {
        says: `has been down since its node ${nameOf(node)} restarted`,
        words: { past: `It had stayed off after ${nameOf(node)} restarted` },
        evidence: causeIs('nothing started it at boot'),
        nextStep: 'Start it, and check "Start at boot" in its options.',
      }
    default:
      return {
        says:
          since === 0
            ? 'should run but is down for an unknown reason'
            : 'stopped for an unknown reason',
        words: { past: 'It had stopped for an unknown reason' },
        evidence: causeIs('Jarvis found no task, crash or shutdown that explains it'),
        nextStep: `Start the guest, or choose "Keep stopped".${hasEvidence ? '' : ` To tell crashes from shutdowns, switch crash evidence on: see the page of ${nameOf(node)}; it needs SSH.`}`,
      }
  }
}

const failedStartWords = (
  guest: GuestState,
  end: GuestEnd,
  reason: FailureReason,
  scene: Scene,
): Words => {
  const boot = scene.boots?.get(guest.node)
  const isAtBoot =
    boot?.noticedAt !== undefined &&
    end.at <= (boot.readyAt ?? scene.now) &&
    (end.since ?? 0) <= boot.noticedAt &&
    !end.sign
  // Proxmox writes into a container before it starts it, and says only that the hook failed.
  const isFull = reason.code === 'pre-start' && scene.sinceOf?.(`guest.disk ${guestKey(guest)}`)
  const what = isCrash(end.sign)
    ? 'crashed and does not start again'
    : `did not start${isAtBoot ? ' at boot' : ''}`
  const past = isCrash(end.sign)
    ? `${wordsFor(guest, end, scene).words?.past} and then failed to start`
    : 'It had failed to start'
  const known = reason.code === 'unknown' ? [] : [reasonLine(reason.says)]
  return {
    says: isFull ? `${what}, perhaps because its root disk is full` : withReason(what, reason),
    words: {
      headline: isFull ? undefined : `{name} ${what}`,
      past: reason.code === 'unknown' ? past : `${past} (${reason.says})`,
    },
    evidence: [...known, ...logEvidence(reason)],
    nextStep: isFull ? `It may need a larger disk. ${reason.nextStep}` : reason.nextStep,
  }
}

/** HA repeats a start that fails, and has an incident of its own once it gives up. */
const isRestartedByHa = (guest: GuestState, end: GuestEnd): boolean =>
  guest.ha === 'started' && isCrash(end.sign)

const wordsOf = (guest: GuestState, end: GuestEnd, scene: Scene, reason?: FailureReason): Words => {
  if (!isRestartedByHa(guest, end))
    return reason ? failedStartWords(guest, end, reason, scene) : wordsFor(guest, end, scene)
  const { says, words, evidence } = wordsFor(guest, end, scene)
  return {
    says: `${says}; HA restarts it`,
    words,
    evidence: reason
      ? [...evidence, { label: 'Last start failed', value: reason.says }, ...logEvidence(reason)]
      : evidence,
    nextStep: 'Wait for HA. If the guest stays off, run: ha-manager status',
  }
}

/** Whether what made a start fail has gone; undefined if it is nothing that goes by itself. */
const isObstacleGone = (
  guest: GuestState,
  end: GuestEnd,
  reason: FailureReason,
  scene: Scene,
): boolean | undefined => {
  const { storages, cluster, tasks, parts } = scene.snapshot
  if (reason.code === 'no-quorum') return cluster.quorate === true
  if (reason.code === 'locked') return !guest.lock
  if (reason.code !== 'storage-offline' && reason.code !== 'storage-inactive') return undefined
  const storage = storages.find((s) => s.storage === reason.subject && s.nodes.includes(guest.node))
  const failedAt = tasks.find(({ upid }) => upid === end.failedStart)?.end ?? end.at
  return storage?.condition === 'available' && (parts.storage.at ?? 0) > failedAt + 1000
}

/** A node that has run for less than this may have been crashed by a guest that Jarvis started. */
const STABLE_MS = hours(1)

/** A VM can crash its node through a device, so only a check shows that it is meant to serve. */
const wasCutOff = ({ vmid, node, kind }: GuestState, { sign }: GuestEnd, scene: Scene): boolean => {
  const { at = 0, previousAt = at, wasShutDown } = scene.boots?.get(node) ?? {}
  const isChecked = scene.checks?.some(({ check }) => check.guest === String(vmid))
  return (
    sign === 'node-restart' &&
    wasShutDown === false &&
    at - previousAt > STABLE_MS &&
    (kind === 'lxc' || isChecked === true)
  )
}

const mayRestart = (
  guest: GuestState,
  end: GuestEnd,
  scene: Scene,
  reason?: FailureReason,
): boolean => {
  const policy = scene.restartPolicy?.(guest.vmid) ?? DEFAULT_POLICY
  if (policy === 'no' || !end.shouldRun || isRestartedByHa(guest, end)) return false
  const isGone = reason && isObstacleGone(guest, end, reason, scene)
  return isGone ?? (isCrash(end.sign) || wasCutOff(guest, end, scene) || policy !== 'on-failure')
}

const failedStartOf = (
  guest: GuestState,
  end: GuestEnd,
  scene: Scene,
  reason: FailureReason,
): Finding['failedStart'] => {
  if (isObstacleGone(guest, end, reason, scene)) return undefined
  const at = scene.snapshot.tasks.find(({ upid }) => upid === end.failedStart)?.end ?? end.at
  const isWanted = end.shouldRun && scene.restartPolicy?.(guest.vmid) !== 'no'
  return { at, code: reason.code, subject: reason.subject, isWanted }
}

/** Undefined while the end is being explained. */
const assess = (guest: GuestState, end: GuestEnd, scene: Scene): Finding | undefined => {
  const reason = end.failedStart && taskReport(scene, end.failedStart)?.reason
  if (end.isPending || (end.failedStart && !reason)) return undefined
  return {
    object: guestKey(guest),
    name: guestName(guest),
    since: end.at,
    severity: end.shouldRun ? 'crit' : 'warn',
    cause: end.sign,
    failedStart: reason ? failedStartOf(guest, end, scene, reason) : undefined,
    mayRepair: mayRestart(guest, end, scene, reason || undefined),
    ...wordsOf(guest, end, scene, reason || undefined),
    ...((scene.crashes.get(guest.vmid) ?? 0) >= LOOP && { nextStep: LEAVE_OFF }),
  }
}

type DownKind = 'guest.crashed' | 'guest.stopped'

/** One outage is one incident, also if its cause is learnt later. */
const kindOf = (guest: GuestState, { sign }: GuestEnd, { sinceOf }: Scene): DownKind =>
  (['guest.crashed', 'guest.stopped'] as const).find((kind) =>
    sinceOf?.(`${kind} ${guestKey(guest)}`),
  ) ?? (isCrash(sign) ? 'guest.crashed' : 'guest.stopped')

const downRule = (kind: DownKind): ProblemRule => ({
  reads: 'poll',
  find: (scene) =>
    [...scene.ends.keys()].flatMap((vmid) => {
      const guest = findGuest(scene.snapshot, vmid)
      const end = guest && !guest.template && unwantedEnd(guest, scene)
      return (end && kindOf(guest, end, scene) === kind && assess(guest, end, scene)) || []
    }),
  sees(scene, object) {
    const guest = findGuest(scene.snapshot, Number(parseKey(object).ref))
    return seesGuest(scene, object) && !(guest && unwantedEnd(guest, scene))
  },
})

const crashLoop = guestRule((guest, { crashes }) => {
  const times = crashes.get(guest.vmid) ?? 0
  if (times < LOOP) return undefined
  return {
    says: `is in a crash loop: stopped ${times} times in the last hour`,
    severity: 'crit',
    evidence: [pageLine('Stopped by', 'no task of Proxmox')],
    nextStep: LEAVE_OFF,
  }
})

export const raiseMemory: Repair = {
  name: 'raise-memory',
  title: 'Increase memory',
  phrase: [['increase', 'its memory']],
  when: 'A guest is low on memory, or repeatedly runs out of it.',
  tools: ['guest_memory_raise', 'guest_start'],
  steps: (problem, { problems, snapshot }) => {
    // A virtual machine has no limit to reach: its node kills it, and more memory makes that worse.
    const ranOut =
      snapshot.guests.find((g) => g.vmid === vmidOf(problem))?.kind === 'lxc' &&
      problems.some((p) => p.object === problem.object && p.cause === 'oom-kill')
    if (problem.kind === 'guest.crash-loop' && !ranOut) return undefined
    const args = { vmid: vmidOf(problem) }
    const raise = { tool: 'guest_memory_raise', args } as const
    return ranOut ? [raise, { tool: 'guest_start', args }] : [raise]
  },
  does: 'more-memory',
  isAlternative: true,
  needsGuest: true,
  onRealNode: 'yes, for a container',
}

/** The object is in a crash loop: another start would only hide the reason. */
const isLooping = ({ object }: Finding, { problems }: RepairScene): boolean =>
  problems.some((p) => p.kind === 'guest.crash-loop' && p.object === object)

const startGuest: Repair = {
  name: 'start-guest',
  title: 'Start guest',
  phrase: [['start', 'the guest']],
  when: 'A guest that should run is down. By default only a known crash is restarted; see its restart policy.',
  tools: ['guest_start'],
  // `crit`: it should run.
  steps: (problem, scene) =>
    problem.severity === 'crit' && problem.cause !== 'new-kernel' && !isLooping(problem, scene)
      ? [{ tool: 'guest_start', args: { vmid: vmidOf(problem) } }]
      : undefined,
  losesNothing: true,
  overWithinMs: minutes(1),
  onRealNode: 'yes',
}

/** Containers have a unit of their own; QEMU and qmeventd name a machine by its number. */
const readLog = ({ cli, vmid }: ProblemTarget) =>
  [
    'Read its log',
    cli === 'pct'
      ? sh`journalctl -e -u pve-container@${vmid}`
      : sh`journalctl -e --grep ${`\\b${vmid}\\b`}`,
  ] as const

const findCause: ManualFor = (target) => ({
  why: 'Another start would only hide the cause, and Jarvis found none that it can remove.',
  commands: [readLog(target), ['Check its settings', sh`${target.cli} config ${target.vmid}`]],
  tab: 'guest/tasks',
})

const start: ManualFor = (target) => ({
  why: 'It keeps crashing, or is not set to run, so starting it is your choice.',
  commands: [readLog(target), ['Start it', sh`${target.cli} start ${target.vmid}`]],
  tab: 'guest/summary',
})

const whenDown = {
  repair: startGuest,
  sequence: [
    revertChange,
    startGuest,
    revertNodeChange,
    bootFormerKernel,
    rollBackSnapshot,
    rollBackUpdate,
  ],
  button: (ref: string) => buildGuestButton('Start', 'start', ref),
  manual: start,
}

export const guestDownProblems = subject({
  'guest.crash-loop': failure('Guest crash loop', crashLoop, FACT, {
    recovery: '{name} no longer crashes repeatedly',
    repair: raiseMemory,
    sequence: [raiseMemory, revertChange, bootFormerKernel, rollBackSnapshot, rollBackUpdate],
    manual: findCause,
  }),
  'guest.crashed': failure('Guest crashed', downRule('guest.crashed'), STATE, whenDown),
  'guest.stopped': failure('Guest down', downRule('guest.stopped'), STATE, whenDown),
})
