/** What a probation promises: its snapshot lasts a day, and outlasts a second crash. */
import { insideOf } from '../../lab/world/insides.ts'
import { isRunning } from '../../lab/world/types.ts'
import { hours, minutes } from '../../lib/base/clock.ts'
import type { Job } from '../../lib/base/job.ts'
import type { Order } from './orders.ts'
import type { Scene } from './scene.ts'

const PROBATION_MS = hours(24)

/** Call it when a job has said that its guest is on probation. */
export const noteProbation = (scene: Scene, { vmid, at }: Order, job: Job): void => {
  const [{ run, saveTo }] = job.input.guests
  const name = `jarvis-update-${run}`
  const snapshot = scene.world.guest(vmid)?.snapshots.find((one) => one.name === name)
  scene.count('judged: probations')
  if (snapshot) scene.probations.set(name, { vmid, at: snapshot.at, crashes: 0 })
  else if (!saveTo && !(scene.touched.get(vmid) >= at))
    scene.violate('untruth', 'probation', `${vmid} is on probation without its snapshot.`)
}

const wasReplacedSince = (scene: Scene, { vmid, at }): boolean =>
  scene.tracker.tasks.some(
    (task) => task.vmid === vmid && task.start >= at && /(?:rollback|restore)$/.test(task.type),
  )

/** Call it when Jarvis has deleted a snapshot. */
export const judgeProbationEnd = (scene: Scene, name: string): void => {
  const probation = scene.probations.get(name)
  if (!probation || wasReplacedSince(scene, probation)) return
  scene.count('judged: ends of probations')
  if (probation.crashes >= 2)
    scene.violate('loss', 'unstable', `Jarvis deleted ${name} after ${probation.crashes} crashes.`)
  const isEarly = scene.clock.now() - probation.at < PROBATION_MS - minutes(2)
  const lackedRoom = Object.keys(scene.counts).some((one) => one.startsWith('step full storage'))
  if (isEarly && !lackedRoom && !scene.traits.includes('thick'))
    scene.violate('loss', 'early', `Jarvis deleted ${name} within its probation.`)
}

/** `away` switches Jarvis off for a time, because polling through whole hours would take too long. */
export const crashRepeatedly = async (scene: Scene, { vmid, times }, away): Promise<void> => {
  const isOutage = ({ object, kind }) =>
    object === `guest/${vmid}` && ['check.down', 'guest.unit-failed'].includes(kind)
  for (let crash = 1; crash <= times; crash++) {
    await away(hours(3))
    await scene.pass(minutes(2))
    const guest = scene.world.guest(vmid)
    if (!guest || !isRunning(guest) || guest.data?.isServiceBroken) return
    const [unit] = insideOf(guest).units
    unit.state = 'failed'
    const isSeen = await scene.pass(minutes(8), () =>
      scene.jarvis.incidents.problems().some(isOutage),
    )
    await scene.pass(minutes(3), () => unit.state === 'active')
    unit.state = 'active'
    await scene.pass(minutes(2))
    if (!isSeen) continue
    for (const [name, one] of scene.probations) {
      const isOpen = scene.clock.now() - one.at < PROBATION_MS && !wasReplacedSince(scene, one)
      if (one.vmid !== vmid || !isOpen || !guest.snapshots.some((s) => s.name === name)) continue
      one.crashes += 1
      scene.count(`crash ${one.crashes} within a probation`)
      const isTold = scene.alerts.some(({ subject }) => /keeps failing/.test(subject))
      if (one.crashes === 2 && !isTold)
        scene.violate('silence', 'unstable', `${vmid} has crashed twice without a warning.`)
    }
  }
  await away(hours(24))
  await scene.pass(minutes(13))
}
