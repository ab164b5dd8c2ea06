/** Plays one history against the whole product, and returns what it has violated. */
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { owner } from '../../cli/drills/owner.ts'
import { hours, minutes, seconds } from '../../lib/base/clock.ts'
import { backup, restore } from '../../lib/base/db/backup.ts'
import { readMigrations } from '../../lib/base/db/migrate.ts'
import { secretNameOf } from '../../lib/incidents/alerts/secret-fields.ts'
import { BACKUPS, NODE_OF } from './cluster.ts'
import { KILLED } from './database.ts'
import { describeAct } from './describe.ts'
import type { Act, History, Trait } from './history.ts'
import { findLeftovers, guestsDown } from './leftovers.ts'
import { isWorking, linkJob } from './orders.ts'
import { actAsOwner } from './owner.ts'
import { createPerson, reasonIn } from './person.ts'
import { crashRepeatedly } from './probations.ts'
import { createScene, type Scene } from './scene.ts'
import { isRunOpen, linkScheduledJob } from './schedules.ts'
import { ROOT } from './server.ts'
import { judgeJob } from './truth.ts'
import { actOnZfs } from './zfs.ts'

/** Longer than any job that retries through the longest fault. */
const JOB_MS = minutes(90)
/** For an alert to arrive, or a copy to be deleted. */
const SETTLE_MS = minutes(20)
/** An alert about a guest that stays down must outlast this time. */
const ALERT_HOLDS_MS = minutes(5)

const folder = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'jarvis-simulate-'))
process.once('exit', () => rmSync(folder, { recursive: true, force: true }))

let current: Scene | undefined
const isOfKilled = (error): boolean =>
  Boolean(error) && (String(error.message).includes(KILLED) || isOfKilled(error.cause))
process.on('unhandledRejection', (error) => {
  if (!isOfKilled(error)) current?.violate('crash', 'rejection', `Nothing handles: ${error?.stack}`)
})

/** A data folder with a migrated database, a channel for alerts, and a check of each of these guests. */
const makeTemplate = async (template: string, checked: number[]): Promise<void> => {
  const scene = createScene(template, [])
  await scene.start(({ alerts, secrets, checks }) => {
    const topics = ['critical', 'warning', 'over', 'report']
    const channel = alerts.add({ kind: 'webhook', name: 'phone', settings: {}, topics }, owner.name)
    secrets.set(secretNameOf(channel), 'https://alerts.invalid/hook', owner.name)
    for (const vmid of checked) {
      const { name, net } = scene.world.guest(vmid)
      const timing = { everySeconds: 60, timeoutSeconds: 10 }
      checks.add(
        [{ definition: { name, http: `http://${net.ip}/`, guest: `${vmid}`, ...timing } }],
        owner.name,
      )
    }
  })
  scene.kill()
  scene.server.bury()
}

const createPlayer = (scene: Scene) => {
  const { world, clock, machine, network } = scene
  const person = createPerson(scene)
  const saved = `${machine.data}.backup`
  const database = join(machine.data, 'jarvis.db')
  const running = new Set<number>()
  /** Undoes each fault that lasts, by its name. */
  const faults = new Map<string, () => void>()

  const onJob = (jarvis, id: number) => {
    if (!scene.server.process.isAlive) return
    const job = jarvis.jobs.find(id)
    linkScheduledJob(scene, job)
    linkJob(scene, job)
    if (isWorking(job)) running.add(id)
    else if (running.delete(id)) {
      scene.note(`  job ${id} "${job.title}" ${job.state}: ${job.text}`)
      scene.count(`job ${job.kind}: ${job.state}`)
      if (job.input?.window) scene.count(`scheduled ${job.kind}: ${job.state}`)
      if (job.input?.application) scene.count(`updater: ${job.state}`)
      if (job.input?.images) scene.count(`images: ${job.state}`)
      if (job.state === 'failed') scene.count(`failure: ${reasonIn(job.text)}`)
      const order = scene.orders.findLast((one) => one.job === id)
      if (order) judgeJob(scene, order, job)
    }
    scene.move()
  }
  const start = async () => {
    running.clear()
    await scene.start((jarvis) => jarvis.jobs.onChange((id) => onJob(jarvis, id)))
  }
  const isIdle = () =>
    running.size === 0 && !person.isWaiting() && !scene.tracker.isBusy() && !isRunOpen(scene)

  const lasting = (name: string, ms: number, undo: () => void) => {
    const end = () => {
      if (faults.get(name) !== end) return
      faults.delete(name)
      scene.note(`end of: ${name}`)
      undo()
    }
    faults.set(name, end)
    clock.after(ms, end)
  }

  const killAndRestart = async ({ ms, meanwhile, restoresDatabase }) => {
    scene.kill()
    await scene.pass(0)
    scene.server.bury()
    person.forgetCalls()
    const back = clock.now() + ms
    await scene.pass(ms / 2)
    for (const act of meanwhile) await actAsOwner(scene, act)
    await scene.pass(back - clock.now())
    const restores = restoresDatabase && existsSync(saved)
    if (restores) {
      await restore(saved, database, readMigrations(join(ROOT, 'migrations')).length)
      scene.count('restored database')
      scene.probations.clear()
    }
    if (restores || ms > hours(1)) for (const order of scene.orders) order.isOutdated = true
    // A restored database gives the numbers of later jobs out again.
    const lastJob = restores ? jobsAtSave : Infinity
    for (const order of scene.orders) if (order.job > lastJob) delete order.job
    // Jarvis cannot start on a full disk, so room was made first.
    faults.get('full database')?.()
    scene.note('Jarvis starts')
    await start()
    if (isStopToRelease) releaseStop()
  }

  let jobsAtSave = 0
  let isStopToRelease = false
  const releaseStop = () => {
    isStopToRelease = !scene.jarvis || machine.isFull
    if (!isStopToRelease)
      scene.jarvis.stop.release({ by: owner.name, from: owner.from, kind: 'person' })
  }

  const acts: Record<Act['is'], (act) => unknown> = {
    owner: (act) => actAsOwner(scene, act),
    zfs: (act) => actOnZfs(scene, act),
    request: person.request,
    approve: person.approveWaiting,
    'try again': person.tryAgain,
    kill: killAndRestart,
    crashes: (act) =>
      crashRepeatedly(scene, act, (ms) =>
        killAndRestart({ ms, meanwhile: [], restoresDatabase: false }),
      ),
    async 'save database'() {
      rmSync(saved, { force: true })
      jobsAtSave = scene.jarvis.jobs.list()[0]?.id ?? 0
      await backup(database, saved)
    },
    stop({ ms }) {
      scene.jarvis.stop.press({ by: owner.name, from: owner.from })
      lasting('STOP', ms, releaseStop)
    },
    'full database'({ ms }) {
      machine.isFull = true
      lasting('full database', ms, () => {
        machine.isFull = false
        if (isStopToRelease) releaseStop()
      })
    },
    'full storage'({ of, vmid, ms }) {
      const storage = world.storage(
        of === 'disks' ? (world.guest(vmid)?.disk.storage ?? BACKUPS) : BACKUPS,
      )
      storage.full = true
      lasting(`full ${storage.name}`, ms, () => Object.assign(storage, { full: false }))
    },
    'slow node'({ vmid, delayMs, ms }) {
      network.faults.delays.set(NODE_OF[vmid], delayMs)
      lasting(`slow ${NODE_OF[vmid]}`, ms, () => network.faults.delays.delete(NODE_OF[vmid]))
    },
    'lost answer'() {
      network.faults.answersToLose += 1
    },
    'clock jump'({ ms }) {
      machine.clockOffMs += ms
    },
  }

  /** A kill strikes within the move itself. Everything else waits until Jarvis waits. */
  const waitFor = async ({ after, act }) => {
    if (after === 'idle') {
      await scene.pass(JOB_MS, isIdle)
      return scene.pass(seconds(2))
    }
    const due = scene.moves + after
    scene.onMove = () => act.is === 'kill' && scene.moves >= due && scene.kill()
    await scene.pass(JOB_MS, () => scene.moves >= due || isIdle())
    scene.onMove = undefined
  }

  const settle = async () => {
    await scene.pass(JOB_MS, isIdle)
    for (const end of [...faults.values()]) end()
    network.faults.answersToLose = 0
    await scene.pass(seconds(10))
    await scene.pass(JOB_MS, isIdle)
    if (guestsDown(scene).length > 0) await scene.pass(ALERT_HOLDS_MS)
    const end = clock.now() + SETTLE_MS
    while (clock.now() < end && findLeftovers(scene).length > 0) await scene.pass(seconds(30))
    for (const { property, rule, text } of findLeftovers(scene)) scene.violate(property, rule, text)
  }

  return async ({ steps }: History) => {
    await start()
    await scene.pass(seconds(15))
    for (const step of steps) {
      await waitFor(step)
      if (scene.violations.length > 0) return
      scene.note(describeAct(step.act))
      scene.count(`step ${step.act.is}${running.size > 0 ? ', inside a job' : ''}`)
      await acts[step.act.is](step.act)
    }
    await settle()
  }
}

let played = 0

/** A stage brings its own checks. */
export const openScene = async (traits: Trait[], stage?) => {
  const template = join(folder, stage ? 'bare' : 'template')
  if (!existsSync(template)) await makeTemplate(template, stage ? [] : [302, 101])
  played += 1
  const data = join(folder, `${played}`)
  cpSync(template, data, { recursive: true })
  const scene = createScene(data, traits, stage)
  current = scene
  const close = async () => {
    scene.kill()
    await scene.pass(0)
    scene.server.bury()
    await scene.pass(0)
    for (const path of [data, `${data}.backup`]) rmSync(path, { recursive: true, force: true })
  }
  return { scene, close }
}

export const play = async (history: History) => {
  const { scene, close } = await openScene(history.traits)
  try {
    await createPlayer(scene)(history)
  } catch (error) {
    scene.violate('crash', 'error', `The history broke off: ${error?.stack}`)
  }
  await close()
  const { violations, counts, trace } = scene
  return { violation: violations[0], counts, trace }
}
