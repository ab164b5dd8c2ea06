/** Applications with an updater of their own, on the simulated cluster. */
import * as assert from 'uvu/assert'
import { parseUpdater } from '../../../lib/updates/application/updater.ts'
import { updateSuite } from '../../support/update-scene.ts'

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

test('a schedule runs an updater only if its owner has ticked that, and never downgrades', async () => {
  for (const [args, version, latest = '2.0'] of [
    [{}, '1.0'],
    [{ applications: true }, '2.0'],
    [{ applications: true }, '1.0', '0.9'],
  ]) {
    const t = await open()
    publish(t, latest)
    t.scene.jarvis.clusterJobs.looks.outdate({ vmid: 302 })
    await t.runSchedule(args)
    assert.is(versionIn(t), version)
  }
})

test('the version of a helper is not taken for that of the application', () => {
  const parse = (...lines) => parseUpdater('https://a/ct/photos.sh', lines.join('\n'))
  const helper = 'if check_for_gh_release "ffmpeg" "a/ffmpeg"; then'
  for (const name of ['ffmpeg', 'xphotos', 'photos-ui'])
    assert.equal(parse(helper.replace('ffmpeg', name)), { name: 'photos', key: 'photos' })
  assert.is(parse(helper, 'check_for_gh_release "Photos" "a/b"').repository, 'a/b')
  const { pinned, repository } = parse('  PIN="v3.1"', 'check_for_gh_release "photos" "a/b" "$PIN"')
  assert.equal([pinned, repository], ['3.1', undefined])
})

test.run()
