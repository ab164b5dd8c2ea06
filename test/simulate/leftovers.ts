/** What must not remain once a history has settled: a guest down without an alert, a copy, an open job. */
import { type Guest, isRunning } from '../../lab/world/types.ts'
import { isCopy } from './cluster.ts'
import { isWorking } from './orders.ts'
import type { Scene, Violation } from './scene.ts'
import { isRunOpen, reportsOf } from './schedules.ts'

/** The kinds of alert that tell that a guest does not work. One about an old backup does not. */
const TELLS_OUTAGE = /^(?:job\.failed|check\.down|guest\.(?:crash.*|stopped|locked|unit-failed))$/

const tellsOutage = ({ kind = '', subject }): boolean =>
  TELLS_OUTAGE.test(kind) || (kind === 'task.failed' && /Start|Restore|Rollback/.test(subject))

const whyDown = (guest: Guest | undefined): string | undefined => {
  if (!guest) return 'gone'
  if (guest.isEmpty) return 'empty'
  if (!isRunning(guest)) return 'off'
  if (guest.lock) return 'locked'
  return guest.data?.isServiceBroken ? 'broken' : undefined
}

const alarmsAbout = ({ alerts }: Scene, vmid: number) =>
  alerts.filter(
    ({ topic, kind, subject, text, object }) =>
      ['critical', 'warning'].includes(topic) &&
      tellsOutage({ kind, subject }) &&
      new RegExp(`\\b${vmid}\\b`).test(`${object} ${subject} ${text}`),
  )

/** The alert about an update that was rolled back names its guest without the VMID. */
const hasOwnAlarm = ({ alerts }: Scene, job: number): boolean =>
  alerts.some(
    ({ topic, object }) => ['critical', 'warning'].includes(topic) && object === `job/${job}`,
  )

/** An alert counts until the channel is told that its incident is over. */
const hasOpenAlert = (scene: Scene, vmid: number): boolean =>
  alarmsAbout(scene, vmid).some(
    (alarm) =>
      !scene.alerts
        .slice(scene.alerts.indexOf(alarm))
        .some(({ topic, incident }) => topic === 'over' && incident === alarm.incident),
  )

export const guestsDown = (scene: Scene): number[] =>
  [...scene.expected].filter((vmid) => whyDown(scene.world.guest(vmid)))

export const findLeftovers = (scene: Scene): Violation[] => {
  const { world, jarvis, orders } = scene
  const found: Violation[] = []
  const add = (property, rule: string, text: string) => found.push({ property, rule, text })
  for (const vmid of guestsDown(scene)) {
    const state = whyDown(world.guest(vmid))
    scene.count('judged: guests left down')
    if (!hasOpenAlert(scene, vmid))
      add('silence', `guest ${state}`, `${vmid} is ${state}, and no open alert names it.`)
  }
  for (const { vmid } of world.guests.filter(isCopy))
    add('untruth', 'copy', `The copy ${vmid} stays.`)
  if (isRunOpen(scene)) add('silence', 'endless run', 'The run of the schedule does not end.')
  for (const job of jarvis.jobs.list()) {
    const { id, state, title, text } = job
    if (isWorking(job)) add('silence', 'endless job', `"${title}" does not end.`)
    const order = orders.findLast(({ job }) => job === id)
    const isRisky = ['guest_restore_over', 'guest_update'].includes(order?.tool)
    const isReported = reportsOf(scene).some(
      (one) => one.at >= order?.at && one.text.includes(`${order.vmid} `),
    )
    if (
      order?.isScheduled &&
      order.tool === 'guest_update' &&
      !/is up to date/.test(text) &&
      !isReported &&
      !job.by.continuedBy
    )
      add('silence', 'no report', `No message tells of the scheduled "${title}".`)
    if (state !== 'failed' || !isRisky || (order.isScheduled && isReported)) continue
    scene.count('judged: failed jobs')
    if (!hasOwnAlarm(scene, id) && !alarmsAbout(scene, order.vmid).some(({ at }) => at >= order.at))
      add('silence', 'failed job', `"${title}" has failed without an alert: ${text}`)
  }
  return found
}
