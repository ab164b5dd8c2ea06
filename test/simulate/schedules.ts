/** What a schedule of updates may do without a click, and what it must say. */
import { hours } from '../../lib/base/clock.ts'
import type { Job } from '../../lib/base/job.ts'
import { addOrder } from './orders.ts'
import type { Scene } from './scene.ts'

const hourOf = (at: number): number => new Date(at).getUTCHours()

/** A daily schedule whose window of one hour is open. */
export const scheduleFor = ({ clock, machine, traits }: Scene, choice: number) => ({
  day: 'daily',
  hour: hourOf(clock.now() + machine.clockOffMs),
  hours: 1,
  waitDays: 0,
  packages: traits.includes('images') && choice === 0 ? 'none' : 'all',
  images: traits.includes('images'),
  applications: traits.includes('updaters'),
  reboot: choice === 1,
})

export const scheduleCards = ({ orders }: Scene) =>
  orders.filter(
    ({ tool, plan, isRefused }) => tool === 'guest_update_schedule' && plan && !isRefused,
  )

const isInWindow = ({ args }, at: number): boolean =>
  (hourOf(at) - args.hour + 24) % 24 < args.hours

/** The card of the schedule counts as the card of each job that begins within its window. */
export const linkScheduledJob = (scene: Scene, job: Job): void => {
  const { window, guests, images, application } = job.input
  if (!window || job.by.continuedBy) return
  const card = scheduleCards(scene).findLast((one) => isInWindow(one, job.startedAt))
  const install = job.steps.find(({ name, attempt }) => /^Install \d/.test(name) && attempt === 1)
  const isLate =
    install?.state === 'done' && /^\d/.test(install.text) && install.startedAt >= window.until
  scene.count('judged: windows')
  if (!card || isLate || window.until - window.from > hours(card.args.hours))
    scene.violate('loss', 'window', `"${job.title}" began outside every approved window.`)
  if (!card || scene.orders.some((one) => one.job === job.id)) return
  const tool = job.kind === 'guest-update' ? 'guest_update' : 'guest_update_rehearse'
  const args = { vmids: [guests[0].ref.vmid], images, application }
  const order = addOrder(scene, tool, args, card.plan)
  Object.assign(order, { job: job.id, isScheduled: true })
}

export const isRunOpen = ({ jarvis }: Scene): boolean => {
  const run = jarvis?.clusterJobs.schedules.runOf(undefined)
  return run !== undefined && !run.report
}

export const reportsOf = ({ alerts }: Scene) =>
  alerts.filter(({ subject }) => /^Scheduled updates/.test(subject))
