/** The job in the simulated cluster. Its file is real, and a played service reads that file at its start. */

import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { insideOf } from '../../../../lab/world/insides.ts'
import { days, seconds } from '../../../../lib/base/clock.ts'
import { createChangeStore } from '../../../../lib/cluster/changes/store.ts'
import { KEPT_IN } from '../../../../lib/cluster/changes/types.ts'
import { TRIAL_KINDS } from '../../../../lib/jobs/trials/kinds.ts'
import { bob } from '../../../support/cast.ts'
import { jobSuite } from '../../../support/job-scene.ts'
import { openTestJarvis } from '../../../support/test-jarvis.ts'

const { test, open } = jobSuite('the job of change_revert')

const GOOD = 'flavour Quince\npassword Medlar7\n'
const BAD = 'flavuor Quince\npassword Medlar7\n'
const folder = mkdtempSync(join(tmpdir(), 'jarvis-revert-'))
const path = join(folder, 'shop.conf')
const read = () => readFileSync(path, 'utf8')
const hash = (text) => createHash('sha256').update(text).digest('hex')
test.after(() => rmSync(folder, { recursive: true }))

const findShop = (world) => {
  const { units } = insideOf(world.guest(302))
  if (units.at(-1).name !== 'shop.service')
    units.push({ name: 'shop.service', tcp: [], udp: [], state: 'failed', runs: 1 })
  return units.at(-1)
}

const playGuest = ({ ssh }, shop, world) => {
  const unit = findShop(world)
  unit.onStart = () => {
    shop.started.push(read())
    unit.state = read() === GOOD ? shop.withGood : 'failed'
  }
  const { exec } = ssh
  ssh.exec = async (host, words, options) => {
    const [, name] = /# jarvis revert-(\w+)/.exec(words) ?? []
    if (!name || name === 'restart' || name === 'states') return exec(host, words, options)
    shop.commands.push(words)
    const args = words.slice(words.indexOf('-c')).map((word) => word.replace(KEPT_IN, shop.kept))
    return spawnSync('sh', args, { input: options.input, encoding: 'utf8' })
  }
}

const recordTypo = ({ db, sites, clock }, withGood) => {
  writeFileSync(path, BAD, { mode: 0o600 })
  const { changes } = sites.home
  const { uid, gid } = statSync(path)
  changes.copies.setOn(true)
  const [before, after] = [GOOD, BAD].map((text) => {
    const id = changes.copies.identify(hash(text))
    changes.copies.keep(id, Buffer.from(text))
    return { type: 'file', uid, gid, mode: '600', id }
  })
  const at = clock.now()
  const survey = { at, services: [], files: {}, own: { added: [], excluded: [] } }
  const items = [{ path, how: 'edited', before, after }]
  const change = { kind: 'files', items, earliest: at, latest: at, services: ['shop.service'] }
  createChangeStore(db).saveSurvey('guest/302', survey, [change])
  const args = { vmid: 302, changes: [changes.of('guest/302')[0].id] }
  return { args, withGood, started: [], commands: [], kept: mkdtempSync(join(folder, 'kept')) }
}

/** `withGood`: how the service is once it has started with the former file. */
const openShop = async (withGood) => {
  const t = await open()
  const shop = recordTypo(t.scene.jarvis, withGood)
  const { start } = t.scene
  t.scene.start = () => start((services) => playGuest(services, shop, t.world))
  playGuest(t.scene.jarvis, shop, t.world)
  return { t, shop }
}

test('a service without a check must last a minute, and no content is stored', async () => {
  const { t, shop } = await openShop('active')
  const job = await t.ended(await t.runUntil('Keep', 'change_revert', shop.args))
  assert.equal([job.state, read()], ['done', GOOD], job.text)
  assert.ok(job.endedAt - job.startedAt >= seconds(60))
  assert.match(job.text, KEPT_IN)
  const { db } = t.scene.jarvis
  const tables = db.all("select name from sqlite_master where type = 'table'")
  const all = JSON.stringify([
    shop.commands,
    tables.map(({ name }) => db.all(`select * from ${name}`)),
  ])
  for (const secret of ['Quince', btoa(GOOD), hash(GOOD), hash(BAD)])
    assert.not.ok(all.includes(secret))
})

test('a start that fails ends the wait, and the service is started with the file that it had', async () => {
  const { t, shop } = await openShop('failed')
  const job = await t.ended(await t.runUntil('Keep', 'change_revert', shop.args))
  assert.equal([job.code, job.left.isAsBefore, read()], ['persists', true, BAD])
  assert.equal(shop.started.slice(-2), [GOOD, BAD])
  assert.ok(job.endedAt - job.startedAt < seconds(30))
})

test('a neighbour whose check fails meanwhile is told, and does not bring the typo back', async () => {
  const { t, shop } = await openShop('active')
  const job = await t.ended(
    await t.runUntil('Check the', 'change_revert', shop.args, () => {
      insideOf(t.world.guest(302)).units[0].conduct = { answers: 500 }
    }),
  )
  assert.equal([job.code, read()], ['unsure', GOOD])
  assert.match(job.text, 'the check wiki fails')
})

test('a service without a check does not work while its port is closed', async () => {
  const { t, shop } = await openShop('active')
  const unit = findShop(t.world)
  Object.assign(unit, { state: 'active', tcp: [8208] })
  await t.scene.during(t.scene.jarvis.sites.home.insides.look('guest/302'))
  Object.assign(unit, { state: 'failed', tcp: [] })
  const job = await t.ended(await t.runUntil('Keep', 'change_revert', shop.args))
  assert.equal([job.code, read()], ['unsure', GOOD], job.text)
  assert.match(job.text, 'does not listen on port 8208')
})

test('the rest of the application is started too, and the job is unsure while that part fails', async () => {
  for (const [isBroken, code, state] of [
    [false, undefined, 'active'],
    [true, 'unsure', 'failed'],
  ]) {
    const { t, shop } = await openShop('active')
    const { applications, sites, runbooks } = t.scene.jarvis
    runbooks.close()
    const web = Object.assign(insideOf(t.world.guest(302)).units[0], { state: 'failed', isBroken })
    const [application] = applications.of(undefined, 'guest/302')
    const services = [...application.services, { kind: 'unit', name: 'shop.service' }]
    applications.of = () => [{ ...application, services }]
    await t.scene.during(sites.home.insides.look('guest/302'))
    const job = await t.ended(await t.runUntil('Keep', 'change_revert', shop.args))
    assert.equal([job.code, web.state, read()], [code, state, GOOD], job.text)
  }
})

test('the part that was changed last is undone first', async () => {
  const { t, shop } = await openShop('failed')
  const seen = []
  const note = async () => void seen.push(read())
  const plan = async () => ({ part: {}, title: '', summary: '', calls: [], starts: [] })
  TRIAL_KINDS.last = { plan, change: note, undo: note, startAgain: note }
  try {
    await t.ended(await t.runUntil('Keep', 'change_revert', shop.args))
  } finally {
    delete TRIAL_KINDS.last
  }
  assert.equal(seen, [GOOD, GOOD, BAD])
})

test('the job goes on after Jarvis was killed at each step', async () => {
  const { t, shop } = await openShop('failed')
  for (const step of ['Keep', 'Make', 'Start', 'Check', 'Return', 'Result']) {
    const id = await t.killAt(step, 'change_revert', shop.args)
    await t.away(seconds(5))
    assert.equal([step, (await t.ended(id)).code, read()], [step, 'persists', BAD])
    await t.scene.pass(seconds(15))
  }
})

test('after days it touches nothing, and says where the kept version is', async () => {
  const { t, shop } = await openShop('failed')
  const id = await t.killAt('Check', 'change_revert', shop.args)
  await t.away(days(2), async () => writeFileSync(path, 'mine'))
  const job = await t.ended(id)
  assert.equal([job.code, job.needsAttention, read()], ['lapsed', true, 'mine'])
  assert.match(job.left.text, KEPT_IN)
})

test('only an admin sees the difference, and an edit ends the approval', async () => {
  const jarvis = await openTestJarvis({ ssh: true })
  try {
    const { services, auth, app, tools } = jarvis
    const shop = recordTypo(services, 'active')
    playGuest(services, shop, jarvis.lab.world)
    const json = { tool: 'change_revert', args: shop.args }
    const { id } = (await (await jarvis.post('/api/tools/execute', { json })).json()).approval
    const show = async (name, role, accept) => {
      const { id: accountId } = await auth.accounts.create({ ...bob, name, role })
      const { secret } = auth.sessions.open({ accountId, address: '', browser: '' })
      const headers = { cookie: `jv_session=${secret}`, accept }
      const page = await (await app.request(`http://localhost/approvals/${id}`, { headers })).text()
      return ['shop.conf', 'flavuor', 'Medlar7'].filter((word) => page.includes(word))
    }
    assert.equal(await show('ada', 'admin', 'text/html'), ['shop.conf', 'flavuor'])
    assert.equal(await show('eve', 'admin', 'application/json'), ['shop.conf'])
    assert.equal(await show('otto', 'operate', 'text/html'), ['shop.conf'])
    writeFileSync(path, 'mine')
    assert.is((await tools.open(id, { account: 'ada', session: 's' })).approval.replaces, id)
  } finally {
    await jarvis.close()
  }
})

test.run()
