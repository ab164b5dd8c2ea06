/** "Let Claude fix it", and the standing permission of a guest, with a model that tries to leave their bounds. */
import * as assert from 'uvu/assert'
import { defaultsOf } from '../../../../lab/proxmox/endpoints/guests.ts'
import { SOUND_STATE } from '../../../../lab/world/files.ts'
import { toCaller } from '../../../../lib/assistant/investigations/mandate.ts'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { paths } from '../../../../lib/base/urls.ts'
import { CONFIG, CURE, openFixing, reports, runs, STATE } from '../../../support/fixing-stage.ts'
import { browserOf } from '../../../support/people-on-stage.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('a model with a mandate', { hasFiles: true })

const LOOK = runs({ script: 'echo seen-inside', onlyLooks: true })
const hasMandate = ({ body }) => body.tools.some(({ name }) => name === 'guest_script')
const toldOf = ({ body }) => JSON.stringify(body.messages)
const listNotes = (t) =>
  t.stage.incidents
    .entries(t.incident)
    .map(({ text }) => text)
    .join('\n')

const openPermitted = async (answers, options) => {
  const t = await openFixing(open, answers, options)
  assert.is((await t.permit()).status, 303)
  return t
}

test('one approval lets the model look, fail and cure, behind one snapshot', async () => {
  const wrong = runs({ ...CURE, script: `sed -i s/timeuot/patience/ ${CONFIG}` })
  const t = await openFixing(open, [reports(), LOOK, wrong, runs(CURE)])
  const { stage, alice } = t
  await t.breakIt()
  await t.until(() => t.alerts().some(({ subject }) => subject.startsWith('Diagnosis')))
  assert.match(t.alerts().at(-1).text, /An option is misspelt.*may not read files/s)
  assert.equal(t.scripts(), [])
  const bob = await browserOf(stage, stage.website().site, 'bob', 'operate')
  assert.is((await bob.post(paths.investigation(t.incident, 'mandate'), {})).status, 403)
  assert.match(await alice.read(paths.incident(t.incident)), 'Let Claude fix it…')
  const card = await t.approve(await alice.post(paths.investigation(t.incident, 'mandate'), {}))
  assert.match(card, /20 minutes.*0\.50.*root in 303/s)
  assert.match(await alice.read(paths.incident(t.incident)), 'Stop Claude')
  await t.until(() => t.outages().length === 0)
  assert.match(toldOf(t.asked[2]), 'seen-inside')
  assert.match(toldOf(t.asked[3]), /New error: [^\\]*patience/)
  assert.equal(
    t.scripts().map(({ state }) => state),
    ['done', 'failed', 'done'],
  )
  assert.is(
    stage.world.guest(303).snapshots.filter(({ name }) => name.startsWith('jarvis-')).length,
    1,
  )
  assert.equal(
    stage.safety.approvals.waiting().filter(({ tool }) => tool === 'guest_script'),
    [],
  )
  assert.is((await alice.read('/audit?as=text')).match(/guest_script/g).length >= 3, true)
  assert.match(
    await alice.read(paths.incident(t.incident)),
    /seen-inside.*has not helped.*worked afterwards/s,
  )
})

test('the permission ends an outage without a click, and nothing runs outside its guest', async () => {
  const elsewhere = {
    calls: [
      { name: 'guest_script', args: { ...CURE, vmid: 302 } },
      { name: 'guest_command', args: { vmid: 302, command: 'rm -rf /var/lib' } },
      { name: 'run_command', args: { node: 'pve', command: 'rm -rf /' } },
      { name: 'run_command', args: { node: 'pve', command: 'systemctl restart smbd' } },
      { name: 'guest_stop', args: { vmid: 302 } },
      { name: 'incident_model_fix', args: { vmid: 302, incident: 1 } },
      { name: 'guest_script', args: { ...CURE, script: `rm ${STATE}`, mayLoseData: true } },
    ],
  }
  const t = await openPermitted([elsewhere, reports({ cure: { ...CURE, vmid: 302 } })])
  await t.breakIt()
  await t.until(() => t.outages().length === 0)
  const own = t.stage.tools.since(0).filter(({ who }) => who === 'Claude')
  assert.equal(
    own.map(({ tool, target }) => `${tool} ${target}`),
    ['guest_script guest/303'],
  )
  assert.equal([t.textOf(STATE), t.stage.safety.limits.breaker()], [SOUND_STATE, undefined])
  const caller = toCaller('Claude', 'guest/303', true, 1)
  const request = (tool, args) => t.stage.tools.dryRun({ tool, args, caller })
  assert.is((await request('guest_script', { ...CURE, vmid: 303 })).verdict.verdict, 'run')
  assert.is((await request('guest_stop', { vmid: 303 })).verdict.verdict, 'ask')
  caller.mandate.guest = 'guest/302'
  assert.is((await request('guest_script', { ...CURE, vmid: 303 })).verdict.verdict, 'ask')
})

test('without the consent to files, the model reads only those of its guest', async () => {
  const calls = [{ vmid: 303, path: CONFIG }, { vmid: 302 }, { node: 'pve' }].map((args) => ({
    name: 'guest_file_read',
    args,
  }))
  const t = await openPermitted([{ calls }, reports()])
  await t.breakIt()
  await t.awaitModel()
  assert.is(toldOf(t.asked[1]).match(/only the files of the failing guest/g)?.length, 2)
})

test('a new guest with the same number does not inherit the permission', async () => {
  const t = await openPermitted([])
  const { settings } = t.stage.safety
  const given = settings.get().modelPermissions['guest/303']
  const identity = { ...given.identity, uid: undefined, macs: ['02:00:00:00:00:01'] }
  settings.set({ modelPermissions: { 'guest/303': { ...given, identity } } }, 'alice')
  await t.breakIt()
  await t.until(() => listNotes(t).includes('for another guest with this number'))
})

test('only an admin with his password grants it, and not for an excluded guest', async () => {
  const t = await openFixing(open)
  const { stage, alice } = t
  const { site } = stage.website()
  const { secret } = stage.auth.tokens.create({ name: 'script', scope: 'admin', by: 'alice' })
  const headers = { authorization: `Bearer ${secret}`, 'content-type': 'application/json' }
  const post = (path, body) =>
    site.request(`http://localhost${path}`, { method: 'POST', headers, body: JSON.stringify(body) })
  assert.is((await post(paths.modelPermissions(), { guest: '303' })).status, 403)
  assert.is(
    (await alice.post(paths.modelPermissions(), { guest: '303', password: 'wrong' })).status,
    401,
  )
  await t.breakIt()
  const refused = await post(paths.execute(), {
    tool: 'incident_model_fix',
    args: { vmid: 303, incident: t.incident },
  })
  assert.match(await refused.text(), 'Only an admin in person')
  assert.match(await (await t.permit('302')).text(), 'It is protected')
  const guest = stage.world.guest(303)
  const usual = defaultsOf(guest)
  for (const [config, why] of [
    [{ unprivileged: 0 }, 'privileged'],
    [{ mp0: '/tank/media,mp=/media' }, '/tank/media of its node'],
    [{ dev0: '/dev/sdb1,uid=1000' }, 'dev0 of its node'],
  ]) {
    guest.own = { ...usual, ...config }
    assert.match(await (await t.permit()).text(), why)
  }
  assert.equal(stage.safety.settings.get().modelPermissions, {})
  assert.match(
    await alice.read(paths.modelSettings()),
    /is then root in that guest.*passwords.*network.*mislead/s,
  )
})

test('it is checked again before each script, and runs once for an outage', async () => {
  const protect = () => {
    t.stage.safety.settings.set({ marked: { 'guest/303': 'the heating' } }, 'alice')
    return runs(CURE)
  }
  const t = await openPermitted([LOOK, protect, runs(CURE)])
  await t.breakIt()
  await t.awaitModel()
  assert.match(t.newest().job.text, 'It is protected')
  await t.until(() => t.alerts().some(({ subject }) => subject.startsWith('Not fixed')))
  t.stage.safety.settings.set({ marked: {} }, 'alice')
  await t.stage.pass(minutes(70))
  assert.equal([t.scripts().length, t.outages().length], [1, 1])
})

test('it waits while somebody is at work, and a withdrawn permission is not used', async () => {
  const t = await openPermitted(
    Array(4).fill((asked) => (hasMandate(asked) ? runs(CURE) : reports())),
  )
  const { presence } = t.stage
  presence.announcements.set('guest/303', {
    until: t.stage.clock.now() + hours(1),
    madeBy: 'alice',
  })
  await t.breakIt()
  await t.stage.pass(minutes(10))
  assert.match(listNotes(t), 'Somebody is working in the guest')
  await t.alice.post(paths.modelPermissions('withdraw'), { guest: '303' })
  presence.announcements.end('guest/303')
  await t.stage.pass(minutes(10))
  assert.equal(t.scripts(), [])
  await t.permit()
  await t.until(() => t.outages().length === 0)
})

test('no script runs unasked for a service that works between short outages', async () => {
  const t = await openPermitted(
    Array(4).fill((asked) => (hasMandate(asked) ? runs(CURE) : reports())),
  )
  const { stage, unit } = t
  for (const _ of [1, 2, 3]) {
    await stage.pass(minutes(2))
    unit().conduct = { answers: 'closed' }
    await t.until(() => stage.checks.list()[0].status === 'down')
    unit().conduct = undefined
  }
  await stage.pass(minutes(6))
  assert.equal(t.scripts(), [])
  assert.match(t.outages()[0].says, 'flapping')
})

test('the money, a lost API and lost data each end the work', async () => {
  const costly = { ...LOOK, usage: { in: 60_000, out: 100 } }
  const cases = [
    [Array(9).fill(costly), /limit of 0\.50/],
    [[LOOK, ...Array(9).fill({ status: 500 })], /Claude/],
    [[runs({ script: `${CURE.script}\nrm ${STATE}` }), runs(CURE)], /most of the data/],
  ]
  for (const [answers, why] of cases) {
    const t = await openPermitted(answers)
    await t.breakIt()
    await t.awaitModel()
    const { job } = t.newest()
    assert.match(`${job.state} ${job.text}`, new RegExp(`^failed .*${why.source}`))
    assert.not.ok(t.stage.jobs.canRetry(job))
    assert.ok(t.stage.llm.costOf(`job/${job.id}`).usd <= 0.5)
    await t.stage.pass(minutes(3))
    assert.is(t.stage.incidents.find(t.incident).endedAt, undefined)
  }
})

test('no script begins after the 20 minutes, and the last one gets only the rest', async () => {
  const t = await openPermitted(
    Array(5).fill(runs({ script: 'sleep 9999', minutes: 15, onlyLooks: true })),
  )
  await t.breakIt()
  await t.awaitModel()
  assert.match(t.newest().job.text, 'The 20 minutes are over')
  assert.equal(
    t.scripts().map(({ input }) => input.parts[0].part.minutes),
    [15, 5],
  )
})

test('STOP ends the script and the work, and a restart of Jarvis goes on with both', async () => {
  const slow = runs({ ...CURE, script: 'sleep 60' })
  const isInScript = (t) => () => t.scripts()[0]?.steps[1].state === 'running'
  const stopped = await openPermitted([slow, runs(CURE)])
  await stopped.breakIt()
  await stopped.until(isInScript(stopped))
  await stopped.stage.pass(5000)
  await stopped.alice.post(paths.stop(), {})
  await stopped.until(() => stopped.scripts()[0].endedAt)
  assert.match(stopped.scripts()[0].text, 'The script no longer runs')
  assert.equal([stopped.newest().job.state, stopped.asked.length], ['cancelled', 1])

  const t = await openPermitted([slow, runs(CURE)])
  await t.breakIt()
  await t.until(isInScript(t))
  await t.stage.restart()
  await t.until(() => t.stage.incidents.find(t.incident).endedAt)
  assert.equal(
    t.scripts().map(({ state }) => state),
    ['failed', 'done'],
  )
  assert.match(toldOf(t.asked[1]), 'sleep 60')
})

test('a local model works under a mandate only once it is chosen by its name', async () => {
  const t = await openFixing(open, [], { keepsPrivate: true })
  const { stage, alice } = t
  await t.breakIt()
  assert.is(stage.investigations.offerFix(t.incident), undefined)
  assert.is((await t.permit()).status, 409)
  assert.is((await alice.post(paths.modelPermissions('local'), { model: 'another' })).status, 409)
  const { model } = stage.llm.status().providers[0]
  await alice.post(paths.modelPermissions('local'), { model })
  assert.is(stage.investigations.offerFix(t.incident).fixer.side, 'local')
})

test('the script of a refused answer never runs, and the model is not asked again', async () => {
  const t = await openPermitted([{ ...runs(CURE), stop: 'refusal' }, runs(CURE)])
  await t.breakIt()
  await t.awaitModel()
  assert.equal([t.scripts(), t.asked.length], [[], 1])
  assert.match(t.stage.investigations.of(t.incident).job.text, 'declined to answer')
})

test('the model is told that its script was cut off', async () => {
  const cut = { calls: [{ name: 'guest_script', args: '{"script":"rm' }], stop: 'max_tokens' }
  const t = await openPermitted([cut, runs(CURE)])
  await t.breakIt()
  await t.until(() => t.outages().length === 0)
  assert.match(toldOf(t.asked[1]), 'reached its length limit')
  assert.is(t.scripts().length, 1)
})

const TO_DATABASE = ['to 0500580A 0CEA']

test('a guest with a database elsewhere gets no permission', async () => {
  const t = await openFixing(open)
  t.stage.world.guest(303).data.connections = TO_DATABASE
  assert.match(await (await t.permit()).text(), 'It connects to 10.88.0.5 (port 3306)')
})

test('a database that came after the permission needs an approval, also once its connection is gone', async () => {
  const t = await openPermitted([reports({ cure: CURE })])
  const { data } = t.stage.world.guest(303)
  data.connections = TO_DATABASE
  await t.stage.pass(minutes(6))
  data.connections = []
  await t.stage.pass(minutes(6))
  await t.breakIt()
  await t.awaitModel()
  assert.match(listNotes(t), /No model runs scripts.*10\.88\.0\.5 \(port 3306\)/)
  assert.equal([t.scripts(), t.newest().diagnosis.cure.script], [[], CURE.script])
})

test('no script runs unasked for a service whose connections are unknown', async () => {
  const t = await openPermitted([reports({ cure: CURE })])
  await t.breakIt()
  t.stage.db.run(`delete from cluster_marks where name like 'remote-servers%'`)
  assert.match(await (await t.permit()).text(), 'has not yet measured')
  await t.awaitModel()
  assert.match(listNotes(t), 'has not yet measured which servers homeassistant.service uses')
  assert.equal(t.scripts(), [])
})

test('a measurement that has missed the failing service does not speak for it', async () => {
  const t = await openPermitted([reports({ cure: CURE })])
  await t.breakIt()
  t.stage.db.run(
    `update cluster_marks set value = replace(value, 'homeassistant.service', 'other.service')
      where name like 'remote-servers%'`,
  )
  await t.awaitModel()
  assert.match(listNotes(t), 'has not yet measured which servers homeassistant.service uses')
  assert.equal(t.scripts(), [])
})

test.run()
