/** Plays a typo that nobody answers. Its judges see only the file, the service and the alerts on the phone. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { approve, owner } from '../../../cli/drills/owner.ts'
import { giveFiles, locateConfig, writeFile } from '../../../lab/world/files.ts'
import { restartUnit } from '../../../lab/world/insides.ts'
import { hours, minutes } from '../../../lib/base/clock.ts'
import { askDirectly, definitionOf } from '../outages/services.ts'
import type { AwayHistory } from './away-history.ts'
import { targetOf } from './faults.ts'
import { createOwnerAtWork, findEndOfWait } from './owner-at-work.ts'
import { castFor, playOn, restartJarvis, SETTLED_MS, STEP_MS } from './play.ts'

const PROMISED_MS = minutes(15)
/** Counted from the last event that may delay the revert. The 15 minutes may begin anew then. */
const ENDS_WITHIN_MS = minutes(25)
/** A second revert would have come by then. */
const WATCHED_MS = minutes(20)
const MUTE_MS = hours(1)
const [SOUND, TYPO] = ['timeout: 30', 'timeuot: 30']

/** Whatever happens to the file or its service outside of `asOwner` is the work of Jarvis. */
const createWitness = (
  scene,
  { service }: AwayHistory,
  isAnswered,
  whyLeftAlone: () => string | undefined,
) => {
  const { clock } = scene
  const look = () => {
    const { guest, program } = targetOf(scene, service)
    const { text } = guest.data.files[locateConfig(guest)]
    return { text, start: `${guest.states.at(-1).since} ${program.runs}` }
  }
  let before = look()
  let isOwnersTurn = false
  const reverts: number[] = []

  const judgeRevert = () => {
    scene.note('  the typo is taken back')
    scene.count('judged: unasked reverts')
    if (isAnswered()) scene.violate('harm', 'answer ignored', 'The owner has left it alone.')
    const alert = scene.alerts.find(({ object }) => object === `guest/${service.vmid}`)
    if (reverts.push(clock.now()) > 1)
      scene.violate('harm', 'taken back twice', 'Jarvis takes the same change back again.')
    else if (!alert || clock.now() - alert.at < PROMISED_MS - minutes(1))
      scene.violate('harm', 'too early', 'The owner has not had 15 minutes to answer.')
  }

  const follow = () => {
    const [was, now] = [before, look()]
    before = now
    if (isOwnersTurn || (now.text === was.text && now.start === was.start)) return
    const why = whyLeftAlone()
    if (why) scene.violate('harm', why, `Jarvis changes or starts ${service.name}: ${why}.`)
    if (was.text.includes(TYPO) && !now.text.includes(TYPO)) judgeRevert()
  }

  return {
    reverts,
    follow,
    hasTypo: (): boolean => look().text.includes(TYPO),
    async asOwner(work: () => unknown) {
      isOwnersTurn = true
      await work()
      follow()
      isOwnersTurn = false
    },
  }
}

const makeTypo = (scene, { service }: AwayHistory) => {
  const { guest, program, world } = targetOf(scene, service)
  const path = locateConfig(guest)
  scene.note(`TYPO in ${service.name}`)
  writeFile(guest, path, guest.data.files[path].text.replace(SOUND, TYPO), world.now())
  restartUnit(program, world.now())
}

const pressUndo = async (scene, { service: { vmid } }: AwayHistory) => {
  const { jobs, tools } = scene.jarvis
  const isIdle = () =>
    jobs.list({ kind: 'change-revert' }).every(({ state }) => state !== 'running')
  await scene.pass(hours(1), isIdle)
  const [{ id: undo }] = jobs.list({ kind: 'change-revert', limit: 1 })
  scene.note('the owner presses Undo')
  const call = tools.call({ tool: 'change_revert', args: { vmid, undo }, caller: owner })
  const { approval, error } = await scene.during(call)
  if (error) return scene.note(`  refused: ${error.message}`)
  if (approval) await scene.during(approve(scene.jarvis, approval.id))
  await scene.pass(hours(1), isIdle)
}

const start = async (scene, { service, everySeconds }: AwayHistory) => {
  const { machine, world } = scene
  machine.runCheck = () => askDirectly(world, service)
  machine.probes = []
  giveFiles(world.guest(service.vmid))
  // This folder is the consent to copies of files (lib/cluster/changes/copies.ts).
  mkdirSync(join(machine.data, 'secrets.file-copies'), { recursive: true })
  await scene.start(({ checks, safety }) => {
    safety.settings.set({ level: 3, fixesWhenAway: true }, owner.name)
    const definition = definitionOf({ name: service.name, service, everySeconds })
    checks.add([{ definition }], owner.name)
  })
  await scene.pass(SETTLED_MS)
}

const run = async (scene, history: AwayHistory) => {
  const { clock, machine, world } = scene
  const { service, work, mutesAtMs, restartsJarvisAtMs, jump, objection } = history
  await start(scene, history)
  const atWork = work && createOwnerAtWork(scene, work)
  let mutedUntil = 0
  let hasAnswered = false
  const witness = createWitness(
    scene,
    history,
    () => hasAnswered,
    () => {
      if (atWork?.isThere()) return 'owner interrupted'
      return clock.now() < mutedUntil ? 'mute ignored' : undefined
    },
  )
  scene.tracker.follow = witness.follow
  const mute = () => {
    scene.note('the owner mutes the guest')
    scene.count('mutes')
    hasAnswered = scene.alerts.some(({ object }) => object === `guest/${service.vmid}`)
    mutedUntil = clock.now() + MUTE_MS
    const until = scene.jarvis.clock.now() + MUTE_MS
    const object = `guest/${service.vmid}`
    scene.jarvis.incidents.mutes.add({ object, until, reason: 'left alone', madeBy: owner.name })
  }

  await witness.asOwner(() => makeTypo(scene, history))
  const lastMs = Math.max(
    work ? findEndOfWait(work) : 0,
    mutesAtMs ? mutesAtMs + MUTE_MS : 0,
    restartsJarvisAtMs ?? 0,
    jump?.atMs ?? 0,
  )
  const isBack = () => !witness.hasTypo() && askDirectly(world, service).code === 'ok'
  for (let ms = 0; ms < lastMs + ENDS_WITHIN_MS && !isBack(); ms += STEP_MS) {
    atWork?.act(ms)
    if (ms === mutesAtMs) mute()
    if (ms === restartsJarvisAtMs) await restartJarvis(scene)
    if (ms === jump?.atMs) {
      scene.note(`the clock of Jarvis jumps by ${jump.byMs / minutes(1)} min`)
      scene.count('jumps of the clock')
      machine.clockOffMs += jump.byMs
    }
    if (atWork?.isThere()) scene.count('judged: steps during work')
    await scene.pass(STEP_MS)
  }
  if (hasAnswered && witness.hasTypo()) return scene.count('judged: answer')
  if (!isBack()) {
    const advice = scene.jarvis.incidents
      .problemsOf(`guest/${service.vmid}`)
      .map(({ nextStep }) => nextStep)
    return scene.violate(
      'idleness',
      'not ended',
      `${service.name} stays down: ${advice.join(' / ')}`,
    )
  }
  scene.count('ended: typo')
  atWork?.leave()
  if (!objection) return

  await scene.pass(objection.afterMs)
  await witness.asOwner(() => (objection.kind === 'Undo' ? pressUndo : makeTypo)(scene, history))
  if (!witness.hasTypo())
    return scene.violate('harm', 'no Undo', 'Undo does not bring the change back.')
  scene.count(`judged: ${objection.kind}`)
  await scene.pass(minutes(5))
  if (objection.restartsJarvis) await restartJarvis(scene)
  await scene.pass(WATCHED_MS)
}

/** Other guests would only slow the history down. */
const castAlone = (history: AwayHistory, now: number) => {
  const cast = castFor(history, now)
  return { ...cast, guests: cast.guests.filter(({ vmid }) => vmid === history.service.vmid) }
}

export const playAway = (history: AwayHistory) =>
  playOn(
    (now) => castAlone(history, now),
    (scene) => run(scene, history),
  )
