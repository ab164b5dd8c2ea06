/** What only a VM can suffer while Proxmox calls it running: frozen file systems, sleep, and a dead kernel. */

import { minutes, seconds } from '../../../base/clock.ts'
import { parseKey } from '../../../base/keys.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { findGuest } from '../../../cluster/state/find-guest.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import { checksOf } from '../../diagnosis/evidence/collect.ts'
import { isUnderMaintenance } from '../../diagnosis/evidence/excuses.ts'
import { seesGuest } from '../../diagnosis/scene.ts'
import { forceRestart, revertChange } from '../../repairs/guest.ts'
import { bootFormerKernel } from '../../repairs/node.ts'
import { type Repair, vmidOf } from '../../repairs/repair.ts'
import { failure, lasting, STATE, subject } from '../define.ts'
import { type ManualFor, sh } from '../manual.ts'
import { guestRule } from '../scene.ts'
import type { ProblemRule, Scene } from '../types.ts'
import { resumeGuest } from './guests.ts'

/** A VM that works sends a packet or touches its disk within this time. */
const STILL_MS = minutes(3)
/** An agent that has not started this long after a boot was switched off. */
const BOOTS_MS = minutes(30)
/** Other backup programs freeze a VM too, for some seconds. Two looks lie within this time. */
const FROZEN = lasting(seconds(75), STATE.closesAfter)

/** The outage of its checks tells of such a VM, with a better proof. */
const isChecked = (guest: GuestState, scene: Scene): boolean =>
  checksOf(guest, scene).some(({ check, isPaused }) => check.type !== 'push' && !isPaused)

/** A VM is well only once it has answered. Proxmox calls it running from the first second of its boot. */
const untilSeen = (rule: ProblemRule): ProblemRule => ({
  ...rule,
  reads: 'inside',
  sees(scene, object) {
    const guest = findGuest(scene.snapshot, Number(parseKey(object).ref))
    if (!seesGuest(scene, object)) return false
    if (guest?.condition !== 'running' || !scene.inside) return true
    const obstacle = scene.obstacleOf?.(machineKey(guest))
    if (obstacle === 'agent-silent') return seconds(guest.uptime ?? 0) > BOOTS_MS
    return obstacle ? obstacle !== 'no-answer' : scene.inside(machineKey(guest)) !== undefined
  },
})

/** A failed check ends the wait of other problems, but a short freeze fails checks too. */
const isJustFrozen = ({ vmid }: GuestState, { now, seenAtOf }: Scene): boolean =>
  now - (seenAtOf?.(`guest.frozen-disks guest/${vmid}`) ?? now) < FROZEN.opensAfter

const frozen = guestRule((guest, scene) =>
  scene.obstacleOf?.(machineKey(guest)) !== 'frozen' || isUnderMaintenance(guest, scene)
    ? undefined
    : {
        says: 'cannot write, because its file systems are frozen',
        severity: 'crit',
        evidence: [
          {
            label: 'Likely cause',
            value: 'A backup or a snapshot has not thawed them',
            sentence: 'A backup or a snapshot has probably left them frozen.',
          },
        ],
        nextStep: 'Thaw its file systems.',
        isWaiting: isJustFrozen(guest, scene),
      },
)

const unresponsive = guestRule((guest, scene) => {
  const { isConnected = false, stillMs = 0 } = scene.stillnessOf?.(machineKey(guest)) ?? {}
  const wasReported = scene.sinceOf?.(`guest.unresponsive guest/${guest.vmid}`) !== undefined
  if (!isConnected || (stillMs < STILL_MS && !wasReported) || guest.word !== 'running')
    return undefined
  if (isUnderMaintenance(guest, scene) || isChecked(guest, scene)) return undefined
  return {
    says: 'does not respond',
    words: {
      why: ['Its guest agent does not answer, and it has stopped using its network and disks.'],
    },
    severity: 'crit',
    evidence: [
      { label: 'Guest agent', value: 'It is connected, but does not answer' },
      { label: 'Network and disks', value: 'The VM has stopped using them' },
    ],
    nextStep: 'Look at its console, then force it off and start it again.',
  }
})

/** A desktop that its owner starts by hand may be meant to sleep. */
const asleep = guestRule((guest, scene) => {
  if (guest.word !== 'suspended' || guest.lock || isChecked(guest, scene)) return undefined
  const shouldRun = scene.hardwareOf?.(guest.vmid)?.startsAtBoot === true
  return {
    says: 'has gone to sleep',
    severity: shouldRun ? 'warn' : 'info',
    evidence: [],
    nextStep: 'Resume it, and switch off sleep in its power settings.',
    mayRepair: shouldRun && scene.restartPolicy?.(guest.vmid) !== 'no',
  }
})

const thawGuest: Repair = {
  name: 'thaw-guest',
  title: 'Thaw file systems',
  phrase: [['thaw', 'its file systems']],
  when: 'The file systems of a VM have been frozen for over a minute, and no task works on it.',
  tools: ['guest_thaw'],
  steps: (problem) => [{ tool: 'guest_thaw', args: { vmid: vmidOf(problem) } }],
  losesNothing: true,
  overWithinMs: minutes(2),
  onRealNode: 'yes',
}

const thaw: ManualFor = ({ vmid }) => ({
  commands: [['Thaw them', sh`qm guest cmd ${vmid} fsfreeze-thaw`]],
  tab: 'guest/tasks',
})

const reset: ManualFor = ({ vmid }) => ({
  commands: [['Reset it', sh`qm reset ${vmid}`]],
  tab: 'guest/console',
})

const wake: ManualFor = ({ vmid }) => ({
  commands: [['Resume it', sh`qm resume ${vmid}`]],
  tab: 'guest/console',
})

export const vmStateProblems = subject({
  'guest.frozen-disks': failure('File systems of a VM frozen', untilSeen(frozen), FROZEN, {
    recovery: 'The file systems of {name} are no longer frozen',
    repair: thawGuest,
    manual: thaw,
  }),
  'guest.unresponsive': failure('VM not responding', untilSeen(unresponsive), STATE, {
    recovery: '{name} no longer hangs',
    repair: forceRestart,
    sequence: [forceRestart, revertChange, bootFormerKernel],
    manual: reset,
  }),
  'guest.asleep': failure('VM asleep', asleep, STATE, {
    recovery: '{name} is no longer asleep',
    repair: resumeGuest,
    manual: wake,
  }),
})
