/** One guest with many applications: the old images come before a rollback. */
import * as assert from 'uvu/assert'
import { owner } from '../../../../cli/drills/owner.ts'
import { digestOf, publishImage } from '../../../../lab/world/images.ts'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { updateSuite } from '../../../support/update-scene.ts'

const { test, open } = updateSuite('old images')
const IMAGE = 'wiki:1'
const UPDATE = ['guest_update', { vmids: [302], images: true }] as const
const REVERT = ['guest_update_revert', { vmid: 302 }] as const

const openWith = async (traits = {}, args = {}) => {
  const t = await open()
  const digest = publishImage(t.world, 302, IMAGE, traits)
  const data = () => t.world.guest(302).data
  return Object.assign(t, {
    digest,
    data,
    running: () => data()?.images?.[IMAGE]?.digest ?? digestOf(IMAGE),
    hasOldImage: () => !data().removedImages?.includes(digestOf(IMAGE)),
    probation: () => t.scene.jarvis.probations.all()[0],
    run: async (tool, given) => t.ended((await t.call(tool, { ...given, ...args })).data.job),
    hasRolledBack: () => t.tasksOn().includes('vzrollback'),
    failLate() {
      data().images[IMAGE].isBad = true
      Object.assign(t.unit(), { state: 'failed', isBroken: true })
    },
  })
}

const SERVICE = { kind: 'container', name: 'app-wiki-1', roots: [], files: [], packages: [] }
const changesOf = (t) => t.scene.jarvis.clusterJobs.siteOf(undefined).changes
const survey = (t) => Object.assign(changesOf(t), { surveyOf: () => ({ services: [SERVICE] }) })
/** The scene makes no looks, which would survey the container and note its data. */
const noteData = (t) =>
  survey(t).versions.saveData('guest/302', {
    [SERVICE.name]: [{ at: 0, now: 0, loadedAt: 0, places: [], files: {} }],
  })

test('the old image stays through the probation, also beside a snapshot that is kept', async () => {
  for (const keepSnapshot of [false, true]) {
    const t = await openWith({}, { probationHours: 1, keepSnapshot })
    await t.run(...UPDATE)
    await t.away(minutes(50))
    assert.ok(t.hasOldImage())
    await t.until(() => !t.hasOldImage())
    assert.is(t.snapshots().length, Number(keepSnapshot))
  }
})

test('the old image goes at once without a probation, and when the owner ends that', async () => {
  const without = await openWith({}, { probationHours: 0 })
  await without.run(...UPDATE)
  assert.not.ok(without.hasOldImage())

  const t = await openWith()
  await t.run(...UPDATE)
  await t.run('guest_update_accept', { vmid: 302 })
  assert.not.ok(t.hasOldImage())
  assert.match((await t.call(...REVERT)).text, 'keeps no old images')
})

test('a late failure offers the old images first, and the rollback beside them', async () => {
  const t = await openWith()
  await t.run(...UPDATE)
  t.failLate()
  const step = () => t.problem('check.down')?.step
  await t.until(() => step()?.button?.text === 'Revert to the old images of app')
  assert.match(step().otherButton.text, 'Roll back the update')
  const { goes } = (await t.plan(...REVERT)).plan
  assert.match(goes, /does not undo what the new version has written.*snapshot .* stays/)

  const job = await t.run(...REVERT)
  assert.match(job.steps.at(-1).text, /works\. .* runs its old images again/)
  assert.equal([t.running(), t.hasRolledBack()], [digestOf(IMAGE), false])
  await t.away(hours(25))
  await t.until(() => t.probation().isRolledBack)
  assert.equal([t.probation().isHeld, t.snapshots().length], [true, 1])
})

test('if they do not help, the job says so and the rollback is still offered', async () => {
  const t = await openWith()
  await t.run(...UPDATE)
  t.failLate()
  t.data().isDataDamaged = true
  const job = await t.run(...REVERT)
  assert.match(job.text, /the check wiki fails.*is still in place/)
  const offers = () => JSON.stringify(t.problem('check.down')?.step ?? '')
  await t.until(() => offers().includes('Roll back the update'))
  assert.not.match(offers(), 'old images')
})

test('going back survives a restart of Jarvis, but does not begin days later', async () => {
  for (const [awayMs, state] of [
    [minutes(2), 'done'],
    [hours(72), 'failed'],
  ]) {
    const t = await openWith()
    await t.run(...UPDATE)
    const id = await t.killAt('Make', ...REVERT)
    await t.away(awayMs)
    assert.is((await t.ended(id)).state, state)
    assert.is(t.running(), state === 'done' ? digestOf(IMAGE) : t.digest)
  }
})

test('it is refused if the old image is gone, or the files were edited', async () => {
  const t = await openWith()
  await t.run(...UPDATE)
  t.data().isComposeEdited = true
  assert.match((await t.plan(...REVERT)).whyNot, 'compose.yaml has been edited')
  t.data().removedImages = [digestOf(IMAGE)]
  assert.match((await t.plan(...REVERT)).whyNot, 'has been deleted')
})

test('beside other services, the job rolls back only if the old images do not help', async () => {
  const t = await openWith({ isBad: true })
  noteData(t)
  assert.match((await t.plan(...UPDATE)).plan.goes, 'any service of the guest')
  assert.match((await t.run(...UPDATE)).text, /runs its old images again.*It works again/)
  assert.equal([t.hasRolledBack(), t.snapshots().length], [false, 1])

  publishImage(t.world, 302, IMAGE, { damagesData: true })
  assert.match((await t.run(...UPDATE)).text, /is rolled back.*It works again/)
})

for (const [what, prepare] of [
  ['a record of the data', survey],
  ['a survey of the container', () => {}],
])
  test(`without ${what}, the old images neither come unasked nor pass as harmless`, async () => {
    const bad = await openWith({ isBad: true })
    prepare(bad)
    const { text, steps } = await bad.run(...UPDATE)
    assert.match(
      steps.find(({ name }) => name.startsWith('Go back')).text,
      'cannot tell what the update',
    )
    assert.match(text, /is rolled back.*It works again/)

    const t = await openWith()
    await t.run(...UPDATE)
    prepare(t)
    const { plan } = await t.plan(...REVERT)
    assert.match(plan.goes, 'cannot tell what the update')
    assert.not.ok(plan.keepsData)
  })

test('old images that may have started without the data on a share resolve nothing', async () => {
  const t = await openWith()
  await t.run(...UPDATE)
  const record = { at: 0, now: 0, loadedAt: 0, places: [], files: {}, lacksShares: true }
  survey(t).versions.saveData('guest/302', { [SERVICE.name]: [{ ...record, shares: ['/nas'] }] })
  t.failLate()
  await t.until(() => t.problem('check.down')?.incident)
  const { incident } = t.problem('check.down')
  const { id, code, text, left } = await t.run(...REVERT)
  assert.equal([code, left.mayLackData, t.running()], ['unsure', true, digestOf(IMAGE)])
  assert.match(text, 'may have started without the data in /nas')
  await t.away(minutes(20))
  assert.is(t.scene.jarvis.incidents.find(incident).endedAt, undefined)
  t.scene.jarvis.jobs.dismiss(id)
  await t.until(() => t.scene.jarvis.incidents.find(incident).endedAt)
})

/** The wiki names a database in another guest, which does not answer. */
const openWithDatabase = async (isMigrated) => {
  const t = await openWith({ isBad: true })
  noteData(t)
  const site = t.scene.jarvis.clusterJobs.siteOf(undefined)
  const { vmid, name } = site.cluster.snapshot().guests.find((one) => one.vmid !== 302)
  const was = { columns: 'c1', rows: [] }
  const changes = [{ table: 'pages', at: t.scene.clock.now() + hours(1), was }]
  const wiki = isMigrated ? { tables: {}, changes } : { tables: { pages: was } }
  changesOf(t).versions.saveServers(`guest/${vmid}`, [
    { kind: 'unit', name: 'mariadb.service', since: 1, databases: { wiki } },
  ])
  const { exec } = t.scene.jarvis.ssh
  t.scene.jarvis.ssh.exec = (node, words, options) =>
    String(words).includes('# jarvis data-words')
      ? { code: 0, stdout: `named wiki\nnamed ${name}\nend\n` }
      : exec(node, words, options)
  const job = await t.run(...UPDATE)
  assert.equal([t.hasRolledBack(), t.running()], [false, t.digest])
  const { plan } = await t.plan('guest_rollback', { vmid: 302, snapshot: t.probation().snapshot })
  return { job, warnings: String(plan.warnings), host: `${vmid} ${name}` }
}

test('an update that has migrated a table in another guest gets neither its old images nor its rollback', async () => {
  const { job, warnings, host } = await openWithDatabase(true)
  assert.match(job.text, `back, because the update has migrated the table wiki.pages in ${host}`)
  assert.is(job.left.followUp, undefined)
  assert.match(warnings, `wiki.pages in ${host}`)
})

test('a database in another guest that cannot be read leaves going back to the owner', async () => {
  const { job, warnings, host } = await openWithDatabase(false)
  assert.match(job.text, `done to the data of mariadb.service in ${host}`)
  assert.ok(job.left.followUp)
  assert.match(warnings, 'cannot tell what the update')
})

test('a guest that runs only the updated project is rolled back at once', async () => {
  const t = await openWith({ isBad: true })
  t.world.guest(302).data = { services: [{ name: 'docker', tcp: [80] }] }
  await t.owner('stop')
  await t.owner('start')
  await t.scene.pass(minutes(2))
  const { text, steps } = await t.run(...UPDATE)
  assert.match(text, /is rolled back.*It works again/)
  assert.is(steps.find(({ name }) => name.startsWith('Go back')).text, 'not needed')
})

test('a job that is cancelled offers the old images', async () => {
  const t = await openWith({ isBad: true })
  const id = await t.runUntil('Check after', ...UPDATE)
  t.scene.jarvis.jobs.cancel(id, owner)
  const { tool, args } = (await t.ended(id)).left.followUp
  assert.equal([tool, args], [REVERT[0], { vmid: 302, job: id }])
})

test('a schedule with an older card waits for a click before it hits other services', async () => {
  const t = await openWith({ damagesData: true })
  noteData(t)
  const hour = (new Date(t.scene.clock.now()).getUTCHours() + 1) % 24
  const bounds = { day: 'daily', hour, waitDays: 0, packages: 'none', images: true }
  const { plan } = await t.plan('guest_update_schedule', bounds)
  assert.match(plan.goes, 'what any service of the guest wrote')
  await t.call('guest_update_schedule', bounds)
  const { schedules } = t.scene.jarvis.clusterJobs
  assert.ok(schedules.of(undefined).coversOthers)
  schedules.set(undefined, { ...schedules.of(undefined), coversOthers: undefined })
  const findFailed = () => t.scene.jarvis.jobs.needingAttention()[0]
  await t.until(findFailed, hours(3))
  assert.match(findFailed().text, /writes of nginx.service.*waits for you/)
  assert.equal([t.hasRolledBack(), findFailed().left.followUp.tool], [false, 'guest_rollback'])
})

test.run()
