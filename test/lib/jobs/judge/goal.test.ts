/** Verdicts that depend on what a repair has found, through the whole server. */
import * as assert from 'uvu/assert'
import { writeFile } from '../../../../lab/world/files.ts'
import { insideOf } from '../../../../lab/world/insides.ts'
import { minutes } from '../../../../lib/base/clock.ts'
import { openChecked } from '../../../support/checked-stage.ts'
import { approveCall, runJob } from '../../../support/run-job.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('what a repair is to cure', { hasFiles: true })
const vmid = 303
const RESTART = ['application_restart', { vmid, application: 'home' }]

const openHome = async () => {
  const t = await openChecked(open, ['home'], { level: 1 })
  const guest = t.stage.world.guest(vmid)
  const newest = () => t.stage.sites.home.changes.of('guest/303')[0]
  const keepAnswering = (answers) => {
    t.unit().onStart = () => Object.assign(t.unit(), { conduct: { answers } })
    t.unit().onStart()
  }
  return { ...t, guest, newest, keepAnswering }
}

test('a neighbour that fails counts against a package, but not against a file', async () => {
  for (const [fault, code] of [
    ['updated-by-hand', 'persists'],
    ['config-typo', 'unsure'],
  ]) {
    const { stage, guest, unit, step, until, newest } = await openHome()
    stage.scenarios.on(fault, '303')
    await until(() => step()?.button?.runbook === 'take-back-change')
    unit().onStart = () => Object.assign(insideOf(guest).units[1], { state: 'failed' })
    const job = await runJob(stage, 'change_revert', { vmid, changes: [newest().id] })
    assert.equal([job.code, unit().state === 'active'], [code, code === 'unsure'], job.text)
  }
})

test('a check that has flapped still judges its own application', async () => {
  const { stage, unit, until, keepAnswering } = await openHome()
  const check = () => stage.checks.find('home')
  for (let turn = 0; turn < 16 && !check().isFlapping; turn++) {
    const { status } = check()
    unit().conduct = status === 'up' ? { answers: 500 } : undefined
    await until(() => check().status !== status)
  }
  assert.ok(check().isFlapping)
  keepAnswering(500)
  assert.is((await runJob(stage, ...RESTART)).state, 'failed')
})

test('a restart also starts the part that somebody has stopped, as its confirmation says', async () => {
  const { stage, guest } = await openHome()
  const { applications } = stage
  const part = Object.assign(insideOf(guest).units[1], { state: 'inactive' })
  const home = applications.listOn(undefined, 'guest/303').find(({ name }) => name === 'home')
  const services = [...home.services, { kind: 'unit', name: part.name }]
  applications.listOn = () => [{ ...home, services }]
  assert.equal([(await runJob(stage, ...RESTART)).state, part.state], ['done', 'active'])
})

test('a service that listened nowhere keeps its edit through a silent start of 20 minutes', async () => {
  const { stage, unit, keepAnswering } = await openHome()
  keepAnswering('closed')
  await stage.pass(minutes(3))
  stage.clock.after(minutes(20), () => Object.assign(unit(), { conduct: undefined }))
  const path = '/etc/homeassistant/configuration.yaml'
  const edit = { vmid, path, passage: 'timeout: 30', replacement: 'timeout: 31' }
  const { state, text } = await runJob(stage, 'guest_file_edit', edit)
  assert.is(state, 'done', text)
})

test('a setting is reverted in a guest that has stopped answering', async () => {
  const { stage, guest, until, newest } = await openHome()
  const { cores } = guest
  await approveCall(stage, 'guest_configure', { vmid, cores: cores + 1 })
  await until(() => newest()?.kind === 'configuration')
  insideOf(guest).isSluggish = true
  await approveCall(stage, 'change_revert', { vmid, changes: [newest().id] })
  await until(() => stage.jobs.open().length === 0)
  assert.is(guest.cores, cores)
})

test('a neighbour that fails counts against the edit of a file of the whole guest', async () => {
  const { stage, guest, unit } = await openHome()
  const [path, hosts] = ['/etc/hosts', '127.0.0.1 database\n']
  writeFile(guest, path, hosts, stage.world.now())
  unit().conduct = { answers: 500 }
  await stage.pass(minutes(3))
  unit().onStart = () => Object.assign(insideOf(guest).units[1], { state: 'failed' })
  const edit = { vmid, path, passage: 'database', replacement: 'db', service: unit().name }
  const job = await runJob(stage, 'guest_file_edit', edit)
  assert.equal([job.code, guest.data.files[path].text], ['persists', hosts], job.text)
})

test.run()
