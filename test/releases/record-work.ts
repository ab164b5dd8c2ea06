/**
 * Records one moment of 824afcc0 for `open-work.test.ts`: two incidents of one application, a held version, a running
 * revert, two mutes and a waiting edit.
 *
 *     node --import tsx test/releases/record-work.ts CHECKOUT
 */

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync } from 'node:zlib'
import { hours, minutes, seconds } from '../../lib/base/clock.ts'
import { load, passInput, readCopies, readRows } from './former-scene.ts'

const { updateSuite } = await load('test/support/update-scene.ts')
const { createPerson } = await load('test/simulate/outages/person.ts')
const { giveFiles, locateConfig, writeFile } = await load('lab/world/files.ts')
const { insideOf, restartUnit } = await load('lab/world/insides.ts')
const { owner } = await load('cli/drills/owner.ts')

const t = await updateSuite('recording', { probes: 'all' }).open()
const { scene, world } = t
const { incidents, jobs, safety, sites, tools } = scene.jarvis
const play = (name: string, target: string) => scene.cluster.switches.on(name, target)

const pressRevert = async (): Promise<void> => {
  const person = createPerson(scene)
  const isOffered = ({ step }) => /revert|back/.test(step?.button?.runbook ?? '')
  await t.until(() => incidents.problems().some(isOffered) && jobs.open().length === 0)
  await scene.pass(seconds(30))
  const before = safety.approvals.waiting().length
  person.pressAll('guest/302')
  await t.until(() => safety.approvals.waiting().length > before)
  await scene.pass(seconds(30))
  person.pressAll('guest/302')
}

const { units } = insideOf(world.guest(303))
units[0].name = 'paperless.service'
const worker = { ...units[0], name: 'paperless-worker.service', tcp: [5555] }
units.push(worker)
passInput(scene)
for (const vmid of [302, 303]) giveFiles(world.guest(vmid))
sites.home.changes.copies.setOn(true)
safety.settings.set({ level: 3 }, 'alice')
await t.addCheck('adguard', 101)
await t.addCheck('home', 303, { http: `http://${world.guest(303).net.ip}:${units[0].tcp[0]}/` })
await scene.pass(minutes(6))

play('updated-by-hand', '302')
await pressRevert()
await t.until(() => !t.problem('check.down guest/302') && jobs.open().length === 0)
await scene.pass(hours(1))

const mute = { reason: 'It moves today.', madeBy: 'alice' }
incidents.mutes.add({ ...mute, object: 'guest/101', until: scene.clock.now() + hours(2) })
incidents.mutes.add({ ...mute, object: 'guest/302', kind: 'guest.disk' })
t.unit(101).conduct = { answers: 500 }
Object.assign(worker, { state: 'failed', isBroken: true })
await scene.pass(minutes(15))
const path = locateConfig(world.guest(303))
const typo = 'timeuot: 30'
const { text } = world.guest(303).data.files[path]
writeFile(world.guest(303), path, text.replace('timeout: 30', typo), world.now())
restartUnit(units[0], world.now())
await t.until(() => incidents.active().filter(({ object }) => object === 'guest/303').length > 1)

const edit = { vmid: 303, path, passage: typo, replacement: 'timeout: quincejelly' }
await scene.during(tools.call({ tool: 'guest_file_edit', args: edit, caller: owner }))

play('config-typo', '302')
jobs.onChange((id) => {
  const { kind, steps } = jobs.find(id)
  const hasBegun = steps.some(({ name, attempt }) => name.startsWith('Start') && attempt > 0)
  if (kind === 'change-revert' && hasBegun) scene.kill()
})
await pressRevert()
await t.until(() => !scene.jarvis, minutes(10))
await t.kill()

const { data } = scene.machine
const recording = {
  at: scene.clock.now(),
  guests: [101, 302, 303].map((vmid) => ({
    guest: world.guest(vmid),
    units: insideOf(world.guest(vmid)).units,
  })),
  copies: readCopies(data),
  rows: await readRows(data),
}
const packed = brotliCompressSync(JSON.stringify(recording))
writeFileSync(join(import.meta.dirname, '824afcc0/open-work.json.br'), packed)
rmSync(data, { recursive: true })
process.exit()
