/** Applications with an updater of their own, on the simulated cluster. */
import * as assert from 'uvu/assert'
import { describeStrange } from '../../../../lib/jobs/updates/application/obstacles.ts'
import { isNewMajor, parseUpdater } from '../../../../lib/jobs/updates/application/updater.ts'
import { updateSuite } from '../../../support/update-scene.ts'

const { test, open } = updateSuite('the update of an application')

const ARGS = { vmids: [302], application: true, probationHours: 0 }
const publish = (t, latest, more = {}) => {
  const guest = t.world.guest(302)
  const { version = '1.0' } = guest.data?.application ?? {}
  guest.data = { ...guest.data, application: { name: 'Wiki', version, latest, ...more } }
}
const versionIn = (t) => t.world.guest(302).data.application.version
const update = async (t, atBegin) =>
  t.ended(await t.runUntil('Download', 'guest_update', ARGS, atBegin))

test('the card names the script, and a good version stays', async () => {
  const t = await open()
  publish(t, '2.0')
  assert.match(
    (await t.plan('guest_update', ARGS)).plan.goes,
    /^This runs a script from the internet as root in 302 wiki: https:/,
  )
  const packages = await t.ended(await t.runUntil('Download', 'guest_update', { vmids: [302] }))
  assert.is(
    packages.text,
    '302 wiki has no package that Jarvis can update. Wiki has an updater of its own, on the page Updates.',
  )
  assert.match((await update(t)).text, 'Wiki in 302 wiki is updated to 2.0.')
})

test('a bad version is rolled back, an error with code 0 is no success, and another version does not run', async () => {
  const t = await open()
  publish(t, '2.0', { isBad: true })
  assert.match((await update(t)).text, /is rolled back.*works again/)
  publish(t, '2.0', { error: 'No installation found!' })
  const { state, text } = await update(t)
  assert.equal([state, t.snapshots().length], ['failed', 1])
  assert.match(text, 'still has version 1.0. Its updater has said: No installation found.')
  assert.match((await update(t, () => publish(t, '3.0'))).text, 'would now install another version')
  assert.equal(
    [versionIn(t), t.tasksOn().filter((type) => type === 'vzrollback').length],
    ['1.0', 1],
  )
})

test('an updater that cannot work gets no card, and one that has failed keeps its snapshot', async () => {
  const t = await open()
  publish(t, '2.0', { error: 'The migration has failed', failsAtItsEnd: true })
  const { state } = await update(t)
  assert.equal([state, t.snapshots().length, versionIn(t)], ['failed', 1, '2.0'])
  t.world.guest(302).data.release = 'debian 12'
  const refused = await t.plan('guest_update', ARGS).catch((error) => error)
  assert.match(refused.text ?? refused.message, 'needs Debian 13, and the guest has Debian 12')
})

test('the system of the guest is still known after its application is updated', async () => {
  const t = await open()
  publish(t, '2.0')
  await update(t)
  const { found } = t.scene.jarvis.clusterJobs.looks.of({ vmid: 302 }, 'application')
  assert.equal([found.application.version, found.system], ['2.0', 'debian 13'])
})

test('a password in an unknown /usr/bin/update is not shown', () => {
  const said = describeStrange('curl -H "Authorization: Bearer abcdef0123456789abcd" https://a/b')
  assert.not.match(said, 'abcdef0123456789abcd')
})

test('an updater without a version never counts as updated', async () => {
  const t = await open()
  publish(t, '2.0', { version: 'unknown' })
  const job = await update(t)
  assert.equal([job.state, job.results ?? []], ['done', []])
  assert.match(job.text, 'cannot tell whether')
})

const ADVISORY = { pr_number: 7, summary: 'New database', pre_update_steps: ['Export the pages'] }
const ANNOUNCED = { advisories: JSON.stringify([ADVISORY]) }

test('a schedule runs an updater only if its owner has ticked that, and only for an ordinary update', async () => {
  for (const [applications, latest, more, version] of [
    [false, '1.1', {}, '1.0'],
    [true, '1.1', {}, '1.1'],
    [true, '0.9', {}, '1.0'],
    [true, '2.0', {}, '1.0'],
    [true, '1.1', ANNOUNCED, '1.0'],
    [true, '1.1', { advisories: '<html>' }, '1.0'],
  ]) {
    const t = await open()
    publish(t, latest, more)
    t.scene.jarvis.clusterJobs.looks.outdate({ vmid: 302 })
    const report = await t.runSchedule(applications ? { applications } : {})
    assert.is(versionIn(t), version, report)
  }
})

test('an advisory waits for a person, also if it comes after the approval or leaves the website', async () => {
  const t = await open()
  publish(t, '1.1')
  const { state } = await update(t, () => publish(t, '1.1', ANNOUNCED))
  assert.equal([state, versionIn(t), t.snapshots()], ['failed', '1.0', []])
  publish(t, '1.1')
  t.scene.jarvis.clusterJobs.looks.outdate({ vmid: 302 })
  assert.match(await t.runSchedule({ applications: true }), 'breaking change is announced for Wiki')
  const { warnings } = (await t.plan('guest_update', ARGS)).plan
  assert.match(warnings.join(), '"New database". Do this first: "Export the pages"')
  assert.equal([(await update(t)).state, versionIn(t)], ['done', '1.1'])
})

test('a major version is known behind a name or an epoch, and a date is none', () => {
  for (const [from, to, isMajor] of [
    ['2.9.0', '3.0.0', true],
    ['0.9.1', '0.10.0', true],
    ['n8n@1.9.0', 'n8n@2.0.0', true],
    ['5:28.5.1-1~debian.13', '5:29.0.0-1~debian.13', true],
    ['0.107.52', '0.107.67', false],
    ['2026.12.1', '2027.1.0', false],
    ['b6100', 'b6200', false],
  ])
    assert.is(isNewMajor({ name: 'app', from, to }), isMajor, to)
})

test('the version of a helper is not taken for that of the application', () => {
  const parse = (...lines) => parseUpdater('https://a/ct/photos.sh', lines.join('\n'))
  const helper = 'if check_for_gh_release "ffmpeg" "a/ffmpeg"; then'
  for (const name of ['ffmpeg', 'xphotos', 'photos-ui'])
    assert.is(parse(helper.replace('ffmpeg', name)).repository, undefined)
  assert.is(parse(helper, 'check_for_gh_release "Photos" "a/b"').repository, 'a/b')
  const { pinned, repository } = parse('  PIN="v3.1"', 'check_for_gh_release "photos" "a/b" "$PIN"')
  assert.equal([pinned, repository], ['3.1', undefined])
})

test('the text of an updater says that it asks, cannot update, or serves two systems', () => {
  const parse = (body, head = '', isAlpine = false) =>
    parseUpdater('https://a/ct/wiki.sh', `APP="Wiki"\n${head}\n${body}`, isAlpine)
  const updating = (...lines) => ['function update_script() {', ...lines, '}'].join('\n')
  assert.match(parse(updating('  read -r -p "Sure?" yes', '  apt upgrade')).refusal, 'asks')
  assert.match(parse(updating('  msg_error "Use $APP."', '  exit')).refusal, 'says: "Use Wiki."')
  assert.match(parse('msg_error "Removed"').refusal, 'withdrawn')
  assert.match(parseUpdater('https://a/ct/wiki.sh', '<html>').refusal, 'does not understand')
  const { refusal, usesNpm } = parse(updating('  $STD npm install -g wiki@latest'))
  assert.equal([refusal, usesNpm], [undefined, true])
  const head = `var_cpu="1"\nif [[ "\${var_os:-}" == "alpine" ]]; then\n  var_ram="256"\nelse\n  var_ram="2048"\nfi`
  const memoryOf = (isAlpine) =>
    parse(updating('  check_container_resources', '  apt upgrade'), head, isAlpine).needs.memoryMib
  assert.equal([memoryOf(true), memoryOf(false)], [256, 2048])
})

test.run()
