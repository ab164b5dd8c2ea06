/**
 * Records the open incidents and running reverts of 824afcc0 for `open-reverts.test.ts`. The code of that release
 * plays each case in its own simulated cluster, and is killed at the begin of a step.
 *
 *     node --import tsx test/releases/record-reverts.ts CHECKOUT
 */

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync } from 'node:zlib'
import { minutes, seconds } from '../../lib/base/clock.ts'
import { load, passInput, readCopies, readRows } from './former-scene.ts'

const { updateSuite } = await load('test/support/update-scene.ts')
const { createPerson } = await load('test/simulate/outages/person.ts')
const { giveFiles, locateState, writeFile } = await load('lab/world/files.ts')
const { publishImage } = await load('lab/world/images.ts')
const { open } = updateSuite('recording')

const play = (t, name: string) => t.scene.cluster.switches.on(name, '302')
const withDamage = (name: string) => (t) => {
  play(t, name)
  writeFile(t.world.guest(302), locateState(t.world.guest(302)), 'cut off', t.world.now())
}
const updatePackage = async (t) => {
  await t.update('2')
  t.world.guest(302).data.isServiceBroken = true
  Object.assign(t.unit(), { state: 'failed', isBroken: true })
  // The rollback becomes the main button after a reboot.
  const person = createPerson(t.scene)
  await t.until(
    () => t.problem('check.down')?.step?.otherButton && t.scene.jarvis.jobs.open().length === 0,
  )
  person.pressAll('guest/302')
  await t.scene.pass(seconds(30))
  if (t.scene.jarvis.safety.approvals.waiting().length > 0) person.pressAll('guest/302')
}
const updateImage = async (t) => {
  publishImage(t.world, 302, 'wiki:1')
  await t.ended((await t.call('guest_update', { vmids: [302], images: true })).data.job)
  t.world.guest(302).data.images['wiki:1'].isBad = true
  Object.assign(t.unit(), { state: 'failed', isBroken: true })
}

/** `offered`: the incident shows its button. `asked`: the owner has pressed it, and has not confirmed yet. */
const OPEN = ['offered', 'asked']
const STEPS = ['Keep', 'Make', 'Start', 'Check', 'Return', 'Result']
const CASES = [
  ['update', updatePackage, OPEN],
  ['image', updateImage, [...OPEN, 'Go back', 'Check']],
  ['file', (t) => play(t, 'config-typo'), [...OPEN, ...STEPS]],
  ['version', (t) => play(t, 'updated-by-hand'), [...OPEN, ...STEPS]],
  ['file in vain', withDamage('config-typo'), ['Check', 'Return', 'Result']],
  [
    'version in vain',
    (t) => {
      play(t, 'updated-by-hand')
      t.world.guest(302).data.configError = 'fatal: cannot open its database'
    },
    ['Check', 'Return', 'Result'],
  ],
  ['setting', (t) => play(t, 'wrong-bridge'), OPEN],
] as const

const playUntil = async (t, moment: string): Promise<void> => {
  const { scene } = t
  const { jobs, incidents, safety } = scene.jarvis
  const person = createPerson(scene)
  const isOffered = ({ step }) => /revert|back|old-images/.test(step?.button?.runbook ?? '')
  await t.until(() => incidents.problems().some(isOffered) && jobs.open().length === 0)
  await scene.pass(seconds(30))
  if (moment === 'offered') return
  person.pressAll('guest/302')
  await t.until(() => safety.approvals.waiting().length > 0)
  await scene.pass(seconds(30))
  if (moment === 'asked') return
  jobs.onChange((id) => {
    const { kind, steps } = jobs.find(id)
    const hasBegun = steps.some(({ name, attempt }) => name.startsWith(moment) && attempt > 0)
    if (kind.endsWith('-revert') && hasBegun) scene.kill()
  })
  person.pressAll('guest/302')
  await t.until(() => !scene.jarvis, minutes(10))
}

const cases = {}
for (const [name, breakIt, moments] of CASES)
  for (const moment of moments) {
    const t = await open()
    const { scene, world } = t
    passInput(scene)
    giveFiles(world.guest(302))
    scene.jarvis.sites.home.changes.copies.setOn(true)
    scene.jarvis.safety.settings.set({ level: 3 }, 'alice')
    await scene.pass(minutes(6))
    await breakIt(t)
    await playUntil(t, moment)
    await t.kill()
    cases[`${name}: ${moment}`] = {
      at: scene.clock.now(),
      guest: world.guest(302),
      unit: t.unit(),
      copies: readCopies(scene.machine.data),
      rows: await readRows(scene.machine.data),
    }
    rmSync(scene.machine.data, { recursive: true })
    console.log(`${name}: ${moment}`)
  }
// The cases repeat most of their rows.
const packed = brotliCompressSync(JSON.stringify(cases))
writeFileSync(join(import.meta.dirname, '824afcc0/open-reverts.json.br'), packed)
process.exit()
