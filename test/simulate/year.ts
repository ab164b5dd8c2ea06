/**
 * Weeks of a schedule over 30 guests, with an owner who presses only the rollback of a version
 * that fails late. Jarvis runs every night from
 * before the window until its work is done, because polling through whole days would take hours.
 */
import { owner } from '../../cli/drills/owner.ts'
import { publishImage, registryOf, runImage } from '../../lab/world/images.ts'
import { DATA_MOUNT, insideOf } from '../../lab/world/insides.ts'
import { publishPackage, waitingFor } from '../../lab/world/packages.ts'
import { seeded } from '../../lab/world/random.ts'
import { days, hours, minutes } from '../../lib/base/clock.ts'
import { endOf, isOpen } from '../../lib/jobs/updates/probation/store.ts'
import { approveCall } from '../support/run-job.ts'
import { IMAGE, START } from './cluster.ts'
import { guestsDown } from './leftovers.ts'
import { addOrder, isWorking } from './orders.ts'
import { openScene } from './play.ts'
import { isRunOpen, linkScheduledJob, reportsOf } from './schedules.ts'
import { judgeJob } from './truth.ts'
import { failsLate, followVersions, hasLateFailure } from './versions.ts'

const SCHEDULE = { day: 'sunday', hour: 3, hours: 3, waitDays: 3, images: true, reboot: true }
const PACKAGES = ['openssl', 'nginx', 'redis']
/** For each guest and day: about 26 updates a year. */
const CHANCE = 1 / 14
const BAD = 1 / 20
/** Of the packages that are not bad at once, each habit has this share. */
const HABIT = 1 / 40
const HABITS = ['+late10', '+late600', '+migrates7', '+idles3']
/** Of the checks after a good update. */
const DISTURBED = 1 / 20

export const playYear = async (weeks: number, seed: number) => {
  const { scene, close } = await openScene(['thirty'])
  const { world, clock, count } = scene
  const random = seeded(seed)
  const guests = [...world.guests]
  const hasImage = ({ vmid }) => vmid % 3 === 0
  const badTries = new Map<string, number>()
  followVersions(scene)
  for (const guest of guests) guest.published = []
  for (const { vmid } of guests.filter(hasImage)) runImage(world, vmid, IMAGE)

  const publish = (day: number) => {
    for (const guest of guests.filter(() => random() < CHANCE)) {
      const isBad = random() < BAD
      const isImage = hasImage(guest) && random() < 0.5
      const name = PACKAGES[Math.floor(random() * PACKAGES.length)]
      const how = random() < 0.5 ? { isBad } : { failsAtRestart: isBad }
      const habit = isBad || isImage ? '' : (HABITS[Math.floor(random() / HABIT)] ?? '')
      if (isImage)
        publishImage(world, guest.vmid, IMAGE, { isBad, damagesData: isBad && day % 2 === 1 })
      else
        publishPackage(guest, {
          name,
          version: `${guest.vmid}.${day}${habit}`,
          needsReboot: random() < 0.1,
          ...how,
        })
      count(`published: ${habit || (isBad ? 'bad' : 'good')} ${isImage ? 'image' : 'package'}`)
    }
  }
  const waitingIn = (guest) => {
    const image = registryOf(world, guest.vmid).published.get(IMAGE)?.at(-1)
    const isNew = image && guest.data?.images?.[IMAGE]?.digest !== image.digest
    return [
      ...waitingFor(guest),
      ...(isNew ? [{ name: IMAGE, version: image.digest, isBad: image.isBad }] : []),
    ]
  }
  const withBad = new Set<string>()
  const keyOf = (vmid, name, version) => `${vmid} ${name} ${version}`

  const checked = new Set<number>()
  /** A firewall or a lost share, for up to 12 minutes, that has nothing to do with the update. */
  const disturb = ({ id, steps, input }) => {
    const isChecking = steps.some(({ name, attempt }) => /^Check after/.test(name) && attempt > 0)
    if (!isChecking || checked.has(id)) return
    checked.add(id)
    const guest = world.guest(input.guests[0].ref.vmid)
    if (guest.data?.isServiceBroken || random() >= DISTURBED) return
    const isFirewall = random() < 0.5
    const set = (isOn: boolean) => {
      const inside = insideOf(guest)
      if (isFirewall) inside.firewall = isOn ? 'outside' : undefined
      else {
        inside.unmounted[isOn ? 'add' : 'delete'](DATA_MOUNT)
        inside.units[0].state = isOn ? 'failed' : 'active'
      }
    }
    set(true)
    clock.after(minutes(12) * random(), () => set(false))
    count(`unrelated outage: ${isFirewall ? 'firewall' : 'share'}`)
  }

  const undoLateFailure = async (guest) => {
    const { vmid } = guest
    const { incidents, runbooks, tools } = scene.jarvis
    const planOf = (runbook: string) => {
      const problem = incidents
        .problemsOf(`guest/${vmid}`)
        .find(({ kind }) => kind === 'check.down')
      const plan = problem && runbooks.planFor(problem, runbook)
      return plan && { plan, incident: problem.incident }
    }
    const offered = () => planOf('roll-back-update')?.plan.steps[0]
    // The rollback is offered only after a restart has not helped.
    if (await scene.pass(minutes(15), () => planOf('restart-checked-service') !== undefined)) {
      const { incident, plan } = planOf('restart-checked-service')
      if (!offered() && runbooks.jobOf(incident)?.state !== 'running')
        runbooks.start(incident, owner, plan)
    }
    if (!(await scene.pass(minutes(15), () => offered() !== undefined)))
      return scene.violate('silence', 'no offer', `${vmid} fails, and no rollback is offered.`)
    const { tool, args } = offered()
    const { plan } = await scene.during(tools.dryRun({ tool, args, caller: owner }))
    addOrder(scene, tool, args, plan)
    const before = waitingIn(guest).map(({ version }) => version)
    await scene.during(approveCall(scene.jarvis, tool, args))
    await scene.pass(minutes(30), () => scene.jarvis.jobs.open().length === 0)
    for (const { name, version } of waitingIn(guest))
      if (!before.includes(version)) withBad.add(keyOf(vmid, name, version))
    count('rolled back with a click')
    await scene.pass(minutes(2))
  }

  const passProbations = async () => {
    for (const guest of guests.filter(({ data }) => hasLateFailure(data))) {
      if (guest.snapshots.every(({ data }) => hasLateFailure(data)))
        scene.violate('loss', 'way back', `${guest.vmid} has a bad version and no way back.`)
      while (insideOf(guest).units[0].conduct?.answers === 500 && scene.violations.length === 0)
        await undoLateFailure(guest)
    }
    const { jobs, probations } = scene.jarvis
    const isDue = (one) => isOpen(one) && endOf(one) < clock.now() - hours(1)
    const isCalm = () => jobs.needingAttention().length === 0 && !probations.all().some(isDue)
    if (!(await scene.pass(minutes(30), isCalm)))
      scene.violate('silence', 'endless probation', 'A probation or a doubt does not end.')
  }

  const onJob = (job) => {
    disturb(job)
    linkScheduledJob(scene, job)
    scene.move()
    if (isWorking(job)) return
    const order = scene.orders.findLast((one) => one.job === job.id)
    if (!order || order.isJudged) return
    order.isJudged = true
    judgeJob(scene, order, job)
    const outcome =
      /is rolled back|runs its old images|would break|is updated|works with|may not be at fault/.exec(
        job.text,
      )?.[0] ?? job.text
    count(`job ${job.kind}: ${outcome}`)
    if (job.state === 'done' || outcome === 'may not be at fault') return
    const [{ ref, wanted }] = job.input.guests
    // The version of an earlier job has begun to fail, so this one has rightly installed nothing.
    if (/is unchanged/.test(job.text) && hasLateFailure(world.guest(ref.vmid).data)) return
    const bad = waitingIn(world.guest(ref.vmid)).filter(
      (one) =>
        (one.isBad || one.failsAtRestart || failsLate(one.version)) &&
        wanted.some(({ to }) => to === one.version),
    )
    scene.count('judged: failed versions')
    if (bad.length === 0)
      scene.violate(
        'untruth',
        'good version',
        `"${job.title}" failed without a bad version: ${job.text}`,
      )
    for (const { name, to } of wanted) withBad.add(keyOf(ref.vmid, name, to))
    for (const { name, version } of bad) {
      const key = keyOf(ref.vmid, name, version)
      if (badTries.has(key)) scene.violate('loss', 'tried again', `${key} was tried twice.`)
      badTries.set(key, job.id)
    }
  }
  const start = () => scene.start(({ jobs }) => jobs.onChange((id) => onJob(jobs.find(id))))
  const stop = async () => {
    scene.kill()
    await scene.pass(0)
    scene.server.bury()
  }

  await start()
  for (const { vmid, name, net } of guests.filter(({ vmid }) => ![302, 101].includes(vmid))) {
    const definition = {
      name,
      http: `http://${net.ip}/`,
      guest: `${vmid}`,
      everySeconds: 60,
      timeoutSeconds: 10,
    }
    scene.jarvis.checks.add([{ definition }], owner.name)
  }
  await scene.pass(minutes(2))
  const { plan } = await scene.during(
    scene.jarvis.tools.dryRun({ tool: 'guest_update_schedule', args: SCHEDULE, caller: owner }),
  )
  addOrder(scene, 'guest_update_schedule', SCHEDULE, plan)
  await scene.during(approveCall(scene.jarvis, 'guest_update_schedule', SCHEDULE))

  // The last three weeks bring nothing new, so that what waits at the end is stuck.
  for (let day = 1; day <= (weeks + 3) * 7 && scene.violations.length === 0; day++) {
    await stop()
    if (day <= weeks * 7) publish(day)
    await scene.pass(START + days(day) - hours(9) - minutes(1) - clock.now())
    await start()
    await scene.pass(minutes(3))
    await scene.pass(hours(4), () => !isRunOpen(scene))
    await scene.pass(minutes(1))
    await passProbations()
    for (const vmid of guestsDown(scene))
      scene.violate('silence', 'broken', `${vmid} is left broken on day ${day}.`)
    const asked = scene.jarvis.safety.approvals.waiting().find(({ tool }) => tool !== 'node_update')
    if (asked)
      scene.violate('untruth', 'click', `${asked.tool} of ${asked.label} waits for a click.`)
    for (const { title } of scene.jarvis.jobs.needingAttention())
      scene.violate('untruth', 'click', `"${title}" needs a click.`)
    scene.trace.splice(0, scene.trace.length - 300)
  }

  for (const guest of guests)
    for (const { name, version, isBad, failsAtRestart } of waitingIn(guest))
      if (!withBad.has(keyOf(guest.vmid, name, version)))
        scene.violate('silence', 'stuck', `${name} still waits in ${guest.vmid}.`)
      else
        count(
          isBad || failsAtRestart || failsLate(version)
            ? 'waits for a click: bad'
            : 'waits for a click: tried together with a bad one',
        )
  if (reportsOf(scene).length !== weeks + 3)
    scene.violate(
      'silence',
      'message',
      `${reportsOf(scene).length} messages for ${weeks + 3} runs.`,
    )
  for (const { subject, kind } of scene.alerts)
    count(`message: ${kind ?? subject.replace(/:.*/, '')}`)
  await close()
  return { violation: scene.violations[0], counts: scene.counts, trace: scene.trace }
}
