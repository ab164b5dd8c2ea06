/** Plays one history of outages against the whole product, and returns what it has violated. */

import { owner } from '../../../cli/drills/owner.ts'
import { hours, minutes, seconds } from '../../../lib/base/clock.ts'
import { addBackup } from '../cluster.ts'
import { openScene } from '../play.ts'
import { createAlertJudge } from './alerts.ts'
import { FAULTS } from './faults.ts'
import type { FaultPlan, OutageHistory } from './history.ts'
import { createNamingJudge } from './naming.ts'
import { createPerson } from './person.ts'
import { createRepairJudge } from './repairs.ts'
import { castOf, definitionOf } from './services.ts'
import { createSilenceJudge } from './silence.ts'
import { createTruth } from './truth.ts'

/** Every check has passed, and Jarvis has looked into the guests. */
const SETTLED_MS = minutes(3)
/** For the recovery to be sent. */
const AFTERMATH_MS = minutes(2.5)
/** An interrupted migration begins anew, so a history could go on for ever. */
const OVERTIME_MS = minutes(45)
const LOOK_MS = seconds(5)
const PRESS_MS = minutes(2)
const SLOW_GUEST_MS = seconds(8)

const occurrencesOf = (plan: FaultPlan): FaultPlan[] => {
  const { ms, periodMs, times } = FAULTS[plan.kind].recurs ?? { ms: plan.ms, periodMs: 0, times: 1 }
  return Array.from({ length: times }, (_, i) => ({ ...plan, ms, atMs: plan.atMs + i * periodMs }))
}

const prepare = (scene, history: OutageHistory, truth) => {
  const { machine, network, world } = scene
  // Without a backup, Jarvis could never advise a restore.
  for (const guest of world.guests) addBackup(world, guest, world.now() - hours(10))
  machine.hasSshKey = history.hasSsh
  if (history.isProtected) machine.roles = { dns: ['guest/302'], proxy: ['guest/110'] }
  machine.runCheck = ({ name }) => truth.resultOf(truth.checks.find((one) => one.name === name))
  if (history.slow) network.faults.guestDelays.set(`${history.slow}`, SLOW_GUEST_MS)
  scene.tracker.follow = truth.follow
  // A broken rule holds at every look, and once is enough.
  const { violate, violations } = scene
  scene.violate = (property, rule, text) => {
    if (violations.some((one) => one.rule === rule)) return
    scene.count(`violated: ${rule}`)
    violate(property, rule, text)
  }
}

const createJudge = (scene, history: OutageHistory, truth, person) => {
  const repairs = createRepairJudge(scene, history, truth, person)
  const naming = createNamingJudge(scene, truth, repairs.actions)
  const alerts = createAlertJudge(scene, truth, naming, repairs.actions)
  let said = ''
  const look = () => {
    const problems = scene.jarvis?.incidents.problems() ?? []
    const words = problems
      .filter(({ severity, kind }) => severity !== 'info' || kind === 'check.down')
      .map(({ id, outage }) => `${id} [${outage?.diagnoses.map(({ reason }) => reason)}]`)
      .join('; ')
    if (words !== said) scene.note(`  incidents: ${words || 'none'}`)
    said = words
    naming.remember()
    naming.look(problems)
    repairs.look(problems)
    alerts.look(problems)
  }
  truth.onInterruption = (...change) => {
    // A repair may begin between two looks, right after its cause was named.
    look()
    repairs.judgeInterruption(...change)
  }
  return { look, count: naming.count }
}

const run = async (scene, history: OutageHistory) => {
  const { clock } = scene
  const truth = createTruth(scene, history)
  const person = createPerson(scene)
  const judge = createJudge(scene, history, truth, person)
  const stops = history.faults.filter(({ kind }) => kind === 'stop through Jarvis')
  const stopped = history.checks.filter(({ service }) =>
    stops.some((one) => one.service === service),
  )
  const judgeSilence = createSilenceJudge(
    scene,
    stopped.map(({ name }) => name),
  )
  prepare(scene, history, truth)
  await scene.start(({ checks, safety }) => {
    safety.settings.set({ level: history.level }, owner.name)
    checks.add(
      history.checks.map((plan) => ({ definition: definitionOf(plan) })),
      owner.name,
    )
  })
  await scene.pass(SETTLED_MS)

  const began = clock.now()
  const plans = history.faults.flatMap(occurrencesOf)
  for (const plan of plans) clock.after(plan.atMs, () => truth.begin(plan))
  const lastBegin = began + Math.max(...plans.map(({ atMs }) => atMs))
  const limit = began + Math.max(...plans.map(({ atMs, ms }) => atMs + ms)) + OVERTIME_MS
  const endOf = ({ isFinal, until, endedAt = Infinity }) =>
    isFinal ? until : endedAt + AFTERMATH_MS
  const isOver = () =>
    clock.now() > Math.min(limit, Math.max(lastBegin, ...truth.faults.map(endOf)))
  const { atMs: killMs = Infinity, ms: awayMs = 0 } = history.kill ?? {}

  for (let ms = 0; !isOver(); ms += LOOK_MS) {
    if (ms === killMs) {
      scene.note('Jarvis is killed')
      scene.kill()
      await scene.pass(0)
      scene.server.bury()
    }
    if (ms === killMs + awayMs) {
      scene.note('Jarvis starts')
      await scene.start(() => {})
    }
    if (history.pressesButtons && ms % PRESS_MS === 0) person.pressAll()
    await scene.pass(LOOK_MS)
    judge.look()
    judgeSilence()
  }
  judge.count(history)
}

export const playOutages = async (history: OutageHistory) => {
  const { scene, close } = await openScene([], {
    cast: (now) => castOf(history, now),
    // Restores and what they lose are the subject of the other histories.
    createTracker: () => ({ write() {}, follow() {} }),
  })
  try {
    await run(scene, history)
  } catch (error) {
    scene.violate('crash', 'error', `The history broke off: ${error?.stack}`)
  }
  await close()
  const { violations, counts, trace } = scene
  return { violation: violations[0], counts, trace }
}
