/** A script that a model proposes, from the alert to its Undo, and again without a model. */
import * as assert from 'uvu/assert'
import { routers } from '../../../../lab/proxmox/as-root.ts'
import { defaultsOf } from '../../../../lab/proxmox/endpoints/guests.ts'
import { FILE_PASSWORD, SOUND_STATE } from '../../../../lab/world/files.ts'
import { hours, minutes, seconds, sleep } from '../../../../lib/base/clock.ts'
import { paths } from '../../../../lib/base/urls.ts'
import { watchProbations } from '../../../../lib/tools/updates/probation-watch.ts'
import { person } from '../../../support/actions.ts'
import { CONFIG, CURE, openFixing, reports, STATE } from '../../../support/fixing-stage.ts'
import { approveIn, browserOf } from '../../../support/people-on-stage.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('scripts in a guest', { hasFiles: true })

const token = { kind: 'machine', name: 'client', scope: 'admin', from: '' }
const call = ({ stage }, args, caller = token) =>
  stage.tools.call({
    tool: 'guest_script',
    args: { vmid: 303, purpose: 'Try it.', ...args },
    caller,
  })
const run = async (t, args) => {
  const { approval, text } = await call(t, args)
  assert.ok(approval, text)
  await approveIn(t.stage, t.alice, approval.id)
  await t.until(() => t.scripts().at(-1).endedAt)
  return t.scripts().at(-1)
}
const pressFix = (t, browser = t.alice) =>
  browser.post(paths.investigation(t.incident, 'fix'), { job: String(t.newest().job.id) })
const listSnapshots = ({ stage }) =>
  stage.world.guest(303).snapshots.filter(({ name }) => name.startsWith('jarvis-update-'))

test('a proposed script is shown whole, ends the outage, and is offered again without a model', async () => {
  const cure = { ...CURE, script: `cat ${CONFIG}\n${CURE.script}\necho <b>done</b>` }
  const t = await openFixing(open, [reports({ cure })])
  const { stage, alice } = t
  await t.breakIt()
  await t.until(() => t.alerts().some(({ subject }) => subject.startsWith('Fix proposed')))
  assert.not.match(t.alerts().at(-1).text, /press|sed -i/)
  assert.is((await alice.read(paths.incident(t.incident))).match(/btn primary/g).length, 1)
  const bob = await browserOf(stage, stage.website().site, 'bob', 'operate')
  assert.is((await pressFix(t, bob)).status, 409)
  const card = await t.approve(await pressFix(t))
  for (const text of [
    CURE.purpose,
    CURE.script,
    '&lt;b&gt;',
    'takes a snapshot',
    'over the network',
  ])
    assert.match(card, text)
  await t.until(() => t.outages().length === 0)
  const [job] = t.scripts()
  assert.match(await alice.read(paths.incident(t.incident)), /Written: \/etc\/homeassistant.*Undo/s)
  assert.not.match(await alice.read(paths.job(job.id)), FILE_PASSWORD)
  for (const page of [paths.incident(t.incident), paths.job(job.id), '/audit', '/activity'])
    assert.not.match(await bob.read(page), 'sed -i', page)
  const stored = ['jobs', 'job_steps', 'approvals', 'actions', 'known_fixes', 'audit_log']
  for (const table of stored.filter((name) =>
    stage.db.first('select 1 from sqlite_master where name = ?', [name]),
  ))
    assert.not.match(JSON.stringify(stage.db.all(`select * from ${table}`)), 'sed -i', table)

  await stage.pass(minutes(30))
  await t.breakIt()
  await t.awaitModel()
  assert.match(await alice.read(paths.incident(t.incident)), 'Show the fix that worked')
  assert.match(await t.approve(await pressFix(t)), CURE.script)
  await t.until(() => t.outages().length === 0)
  assert.is(t.asked.length, 1)
})

test('Undo puts the folders back, and the script is no longer offered', async () => {
  const t = await openFixing(open)
  await t.breakIt()
  const { id } = await run(t, CURE)
  await t.until(() => t.outages().length === 0)
  assert.match(await t.approve(await t.alice.post(paths.jobAction(id, 'undo'), {})), 'is set aside')
  await t.until(() => t.scripts().at(-1).endedAt)
  assert.match(t.textOf(CONFIG), 'timeuot')
  assert.equal(t.stage.db.all('select * from known_fixes'), [])
})

test('an Undo that ends halfway holds the data, and offers the rollback', async () => {
  const t = await openFixing(open)
  await t.breakIt()
  const { id } = await run(t, { ...CURE, script: `${CURE.script}\nchattr +i ${CONFIG}` })
  await t.until(() => t.outages().length === 0)
  await t.approve(await t.alice.post(paths.jobAction(id, 'undo'), {}))
  await t.until(() => t.scripts().at(-1).endedAt)
  const { left, text } = t.scripts().at(-1)
  assert.match(text, 'only partly back')
  assert.equal([left.mayLackData, left.followUp.tool], [true, 'guest_rollback'])
})

test('the rollback of a script names the table that it has rewritten in another guest', async () => {
  const t = await openFixing(open)
  const { stage } = t
  await t.breakIt()
  await run(t, CURE)
  const change = { table: 'products', at: stage.clock.now(), was: { columns: 'c', rows: ['a'] } }
  const shop = { tables: { products: { columns: 'c', rows: ['z'] } }, changes: [change] }
  const site = stage.sites.of(undefined)
  const connection = { direction: 'to', address: site.guestAddresses.of(302), port: 5432 }
  site.insides.connectionsOf = (key) => (key === 'guest/303' ? [connection] : [])
  site.changes.versions.serversOf = (key) =>
    key === 'guest/302' ? [{ kind: 'unit', name: 'sql', databases: { shop } }] : []
  const args = { vmid: 303, snapshot: listSnapshots(t)[0].name }
  const { approval } = await stage.tools.call({ tool: 'guest_rollback', args, caller: token })
  const { warnings } = stage.safety.approvals.current(approval.id).plan
  assert.match(warnings.join(), /shop\.products.*does not reach/)
})

test('a comparison that was killed proves no data to be whole', async () => {
  const t = await openFixing(open)
  await t.breakIt()
  const { state, left } = await run(t, { script: `${CURE.script}\nrm ${STATE}\nulimit -v 1` })
  assert.equal([state, left.mayLackData], ['failed', true])
  await t.stage.pass(minutes(5))
  assert.is(t.stage.incidents.find(t.incident).endedAt, undefined)
})

test('a script that does not help, hangs or empties the data is undone', async () => {
  const t = await openFixing(open)
  await t.breakIt()
  const keep = ['/etc/homeassistant', '/var/lib/homeassistant']
  const wrong = await run(t, { keep, script: `sed -i s/timeuot/patience/ ${CONFIG}` })
  assert.match(wrong.text, /has not helped.*has undone its change/)
  const late = await run(t, { keep, minutes: 1, script: `${CURE.script}\nsleep 999` })
  assert.match(late.text, /did not end within 1 minute.*has undone/)
  const empty = await run(t, { keep, script: `${CURE.script}\nrm ${STATE}` })
  assert.match(empty.text, /most of the data in \/var\/lib\/homeassistant.*has undone/)
  assert.equal([t.textOf(STATE), t.outages().length], [SOUND_STATE, 1])
  assert.not.match(
    t
      .alerts()
      .map(({ subject }) => subject)
      .join(),
    'Resolved',
  )
})

test('an application that works with emptied data is not resolved, and the rollback brings the data back', async () => {
  const t = await openFixing(open)
  const { stage } = t
  await t.breakIt()
  const job = await run(t, { script: `${CURE.script}\nrm ${STATE}` })
  await stage.pass(minutes(5))
  assert.is(t.unit().state, 'failed')
  t.unit().state = 'active'
  await stage.pass(minutes(5))
  assert.not.match(
    t
      .alerts()
      .map(({ subject }) => subject)
      .join(),
    'Resolved',
  )
  await stage.restart()
  await stage.pass(minutes(10))
  assert.is(stage.incidents.find(t.incident).endedAt, undefined)
  const carol = await browserOf(stage, stage.website().site, 'carol')
  assert.match(await carol.read(paths.incident(t.incident)), 'Roll it back')
  const { tool, args } = stage.jobs.followUp(job)
  const { approval } = await stage.tools.call({ tool, args, caller: token })
  await approveIn(stage, carol, approval.id)
  await t.until(() => t.textOf(STATE) === SOUND_STATE)
  await t.until(() => !stage.jobs.find(job.id).needsAttention)
})

const openEmptied = async () => {
  const t = await openFixing(open)
  await t.breakIt()
  const job = await run(t, { script: `${CURE.script}\nrm ${STATE}` })
  const requireHeld = async () => {
    t.unit().state = 'active'
    await t.stage.pass(minutes(5))
    assert.is(t.stage.incidents.find(t.incident).endedAt, undefined)
    assert.ok(t.stage.jobs.find(job.id).needsAttention)
  }
  return { t, job, requireHeld }
}

test('a later script that succeeds does not make a loss of data good', async () => {
  const { t, requireHeld } = await openEmptied()
  assert.is((await run(t, { script: 'echo', onlyLooks: true })).state, 'done')
  await requireHeld()
})

test('a rollback that is cancelled does not make a loss of data good', async () => {
  const { t, job, requireHeld } = await openEmptied()
  const { stage } = t
  const { tool, args } = stage.jobs.followUp(job)
  const { approval } = await stage.tools.call({ tool, args, caller: token })
  await approveIn(stage, t.alice, approval.id)
  await t.until(() => stage.tools.running().length === 0)
  stage.jobs.cancel(stage.jobs.openOn(job.target).id, token)
  await t.until(() => !stage.jobs.openOn(job.target))
  await requireHeld()
})

test('a diagnosis that follows a failed script is only for admins', async () => {
  const cure = { ...CURE, script: 'echo printed-inside' }
  const t = await openFixing(open, [reports({ cure }), reports({ evidence: [1, 2] })])
  const { stage } = t
  await t.breakIt()
  await t.awaitModel()
  const first = t.newest().job.id
  await t.approve(await pressFix(t))
  await t.until(() => t.newest().job.id > first && t.newest().job.endedAt, minutes(60))
  assert.match(JSON.stringify(t.newest().diagnosis.evidence), 'printed-inside')
  const bob = await browserOf(stage, stage.website().site, 'bob', 'operate')
  const stored = JSON.stringify(stage.db.all('select saved from job_steps'))
  const texts = [await bob.read(paths.incident(t.incident)), stored]
  assert.equal(
    texts.map((text) => text.includes('printed-inside')),
    [false, false],
  )
})

test('nothing runs without a way back, in a privileged container, or with a text that hides something', async () => {
  const t = await openFixing(open)
  const guest = t.stage.world.guest(303)
  const refuse = async (args, text) => {
    const result = await call(t, { script: 'echo', ...args })
    assert.match(
      `${result.state} ${result.text} ${JSON.stringify(result.error?.details)}`,
      new RegExp(`^refused.*${text}`),
    )
  }
  await refuse({ script: 'echo \u202eab' }, 'invisible')
  await refuse({ script: 'echo ⟦hidden-3⟧' }, 'masked')
  await refuse({ keep: ['/var/lib'] }, 'as a whole')
  await refuse({ keep: ['/var/backups'] }, 'as a whole')
  await refuse({ keep: ['/opt/../etc'] }, 'absolute path')
  for (const script of [
    'redis-cli FLUSHALL',
    'psql -c "drop database a"',
    'sqlite3 a "DELETE FROM feeds"',
  ])
    await refuse({ script }, 'empties')
  assert.ok(
    (await call(t, { script: 'sqlite3 a "delete from locks where id = 1"; truncate -s0 a.log' }))
      .approval,
  )
  assert.is((await call(t, { script: 'echo' }, { ...token, scope: 'operate' })).state, 'refused')
  const storage = t.stage.world.storage(guest.disk.storage)
  storage.used = storage.total - 2 ** 20
  await refuse({}, 'only behind a snapshot')
  guest.own = { ...defaultsOf(guest), unprivileged: 0 }
  await refuse({}, 'privileged')
  assert.equal(t.scripts(), [])
})

test('the snapshot of a script stays for a day, and then goes', async () => {
  const t = await openFixing(open, [], { isIdle: true })
  const { stage } = t
  const follow = watchProbations(stage, undefined, new AbortController().signal)
  await run(t, { script: 'echo', service: 'homeassistant' })
  const countAfter = async (ms) => {
    await stage.skip(ms)
    await stage.pass(minutes(2))
    void follow()
    await stage.pass(minutes(2))
    return listSnapshots(t).length
  }
  assert.equal([await countAfter(hours(23)), await countAfter(hours(1))], [1, 0])
})

test('data that goes between the script and the verdict fails the script, and is put back', async () => {
  const t = await openFixing(open)
  await t.breakIt()
  const keep = ['/etc/homeassistant', '/var/lib/homeassistant']
  await approveIn(t.stage, t.alice, (await call(t, { ...CURE, keep })).approval.id)
  await t.until(() => t.unit().state === 'active')
  t.stage.world.guest(303).data.files[STATE].text = 'end\n'
  await t.until(() => t.scripts()[0].endedAt)
  assert.match(t.scripts()[0].text, /most of the data in \/var\/lib\/homeassistant.*has undone/)
  assert.is(t.textOf(STATE), SOUND_STATE)
})

test('a trial changes nothing in a guest that was rolled back while Jarvis kept its state', async () => {
  const t = await openFixing(open)
  const { stage } = t
  await t.breakIt()
  const { ssh } = stage
  const { exec } = ssh
  const task = {
    node: stage.world.guest(303).node,
    type: 'vzrollback',
    id: '303',
    authid: 'root@pam',
  }
  ssh.exec = async (...given) => {
    if (t.scripts()[0]?.steps[0].state === 'running') {
      ssh.exec = exec
      routers.get(stage.world).tasks.start({ ...task, run: async () => {} })
      await sleep(stage.clock, seconds(10))
    }
    return exec(...given)
  }
  const args = { vmid: 303, path: CONFIG, passage: 'timeuot', replacement: 'timeout' }
  const { approval } = await stage.tools.call({ tool: 'guest_file_edit', args, caller: person })
  await approveIn(stage, t.alice, approval.id)
  await t.until(() => t.scripts()[0].endedAt)
  assert.match(t.textOf(CONFIG), 'timeuot')
  assert.match(t.scripts()[0].text, /was restored, rolled back or moved.*has not changed/)
})

test.run()
