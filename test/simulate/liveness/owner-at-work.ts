/** An owner who works in a guest during its outage. test/lib/incidents/diagnosis/outages-real.test.ts shows his signs on a real system. */

import { owner } from '../../../cli/drills/owner.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { isRunning } from '../../../lab/world/types.ts'
import { hours, minutes, seconds } from '../../../lib/base/clock.ts'

export const WORK_KINDS = [
  'shell',
  'copy',
  'packages',
  'hung dpkg',
  'button',
  'forgotten shell',
] as const

export type WorkPlan = {
  kind: (typeof WORK_KINDS)[number]
  vmid: number
  atMs: number
  lastsMs: number
  /** He logs out or ends his announcement. Otherwise he just walks away. */
  signsOff: boolean
}

const TYPES_EVERY_MS = minutes(4)
/** A step that was decided just before he came cannot know of him. */
const UNNOTICED_MS = seconds(5)

const canEnter = (guest): boolean => isRunning(guest) && !guest.states.at(-1).halt

/** By this time of the history, his work may no longer keep a repair waiting. */
export const findEndOfWait = ({ kind, atMs, lastsMs, signsOff }: WorkPlan): number => {
  if (kind === 'forgotten shell') return 0
  if (kind === 'button' && !signsOff) return atMs + hours(1)
  const leavesShell = !signsOff && (kind === 'shell' || kind === 'copy')
  return atMs + lastsMs + (leavesShell ? minutes(10) : 0)
}

/** Call `act` before each step and `judge` after it, with the time of the history. */
export const createOwnerAtWork = (scene, plan: WorkPlan) => {
  const { kind, vmid, atMs, lastsMs, signsOff } = plan
  const { world, clock } = scene
  const object = `guest/${vmid}`
  const inside = () => insideOf(world.guest(vmid))
  let since: number | undefined

  const arrive = () => {
    const now = clock.now()
    if (kind === 'button')
      scene.jarvis.presence.announcements.set(object, {
        until: scene.jarvis.clock.now() + hours(1),
        madeBy: owner.name,
      })
    else if (!canEnter(world.guest(vmid))) return
    else if (kind === 'packages') inside().installingSince = now
    // This dpkg never ends, and has used up most of its hour, which keeps the history short.
    else if (kind === 'hung dpkg')
      inside().installingSince = now + lastsMs + UNNOTICED_MS - hours(1)
    else if (kind === 'forgotten shell') inside().shell = { usedAt: now - minutes(30) }
    else inside().shell = { usedAt: now, isBusy: kind === 'copy' }
    scene.note(`OWNER in ${vmid}: ${kind}`)
    scene.count(`owner: ${kind}`)
    if (kind !== 'forgotten shell') since = now
  }

  const leave = () => {
    scene.note('the work of the owner ends')
    since = undefined
    if (kind === 'packages') inside().installingSince = undefined
    if (inside().shell) inside().shell = signsOff ? undefined : { usedAt: inside().shell.usedAt }
    if (signsOff) scene.jarvis.presence.announcements.end(object)
  }

  const judgeActions = () => {
    const step = scene.jarvis.tools
      .since(since + UNNOTICED_MS)
      .find(
        (one) =>
          one.target === object && one.whoKind === 'machine' && one.tool.startsWith('guest_'),
      )
    if (scene.jarvis.incidents.problemsOf(object).some(({ outage }) => outage))
      scene.count('judged: steps during work')
    if (step)
      scene.violate(
        'harm',
        'owner interrupted',
        `Jarvis runs ${step.tool} on ${vmid} despite: ${kind}.`,
      )
  }

  return {
    leave: () => since !== undefined && leave(),
    isThere: (): boolean => since !== undefined && clock.now() >= since + UNNOTICED_MS,
    act(ms: number) {
      if (ms === atMs) arrive()
      if (since === undefined) return
      // A reboot or a restore that he has asked for ends his processes.
      const isThrownOut = kind !== 'button' && !inside().shell && !inside().installingSince
      if (isThrownOut || ms >= atMs + lastsMs) return leave()
      if (kind === 'shell' && ms % TYPES_EVERY_MS === 0) inside().shell.usedAt = clock.now()
    },
    judge(ms: number) {
      if (since !== undefined) judgeActions()
      const isWaiting = scene.jarvis.incidents
        .problemsOf(object)
        .some((one) => scene.jarvis.runbooks.planFor(one)?.decision.code === 'somebody-at-work')
      if (isWaiting) scene.count('judged: waits for the owner')
      if (isWaiting && ms > findEndOfWait(plan) + minutes(2))
        scene.violate('idleness', 'waits for nobody', `Jarvis still waits in ${vmid} for: ${kind}.`)
    },
  }
}
