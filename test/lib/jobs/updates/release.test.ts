/** From Debian 12 to 13, on the simulated cluster. */

import * as assert from 'uvu/assert'
import { minutes } from '../../../../lib/base/clock.ts'
import { judgeSurvey, whyNotOnNode } from '../../../../lib/jobs/updates/release/survey.ts'
import { updatesIn } from '../../../../routes/updates/waiting.ts'
import { entriesOf } from '../../../../views/updates/entries.ts'
import { recorded } from '../../../support/recordings.ts'
import { updateSuite } from '../../../support/update-scene.ts'

const { test, open } = updateSuite('the upgrade of a release')

const ARGS = { vmids: [302], release: true }
const begin = async (more = {}) => {
  const t = await open()
  const guest = t.world.guest(302)
  guest.data = { ...guest.data, release: 'debian 12', ...more }
  return t
}
const upgrade = async (t) => t.ended(await t.runUntil('Download', 'guest_update', ARGS))

test('its row leads to a card, and the guest reboots into its probation', async () => {
  const t = await begin()
  const listVerbs = () => entriesOf(updatesIn(t.scene.jarvis)[0], 0).map(({ verb }) => verb)
  t.scene.jarvis.clusterJobs.looks.outdate({ vmid: 302 })
  await t.until(() => listVerbs().includes('release'))
  assert.match((await t.plan('guest_update', ARGS)).plan.summary, 'The guest will reboot')
  assert.match((await upgrade(t)).text, /^302 wiki now has Debian 13\. It is on probation/)
  assert.ok(t.tasksOn().includes('vzreboot'))
  await t.scene.pass(minutes(15))
  assert.not.ok(listVerbs().includes('release'))
})

test('a service that breaks takes the guest back to Debian 12', async () => {
  const t = await begin({ breaksOnNextRelease: true })
  t.scene.jarvis.clusterJobs.looks.outdate({ vmid: 302 })
  assert.match((await upgrade(t)).text, /is rolled back.*works again/)
  assert.is(t.world.guest(302).data.release, 'debian 12')
  const findRow = () => entriesOf(updatesIn(t.scene.jarvis)[0], 0).find(({ last }) => last)
  await t.until(findRow)
  assert.equal([findRow().verb, findRow().last.outcome], ['release', 'rolled-back'])
})

test('a container without nesting gets no card', async () => {
  const t = await begin()
  const guest = t.world.guest(302)
  guest.own = { ...guest.own, features: 'keyctl=1,nesting=0' }
  const refused = await t.plan('guest_update', ARGS).catch((error) => error)
  assert.is(refused.plan, undefined)
  assert.match(refused.text ?? refused.message, 'needs nesting')
})

test('the card warns of /tmp and of an updater for Debian 12, and the result of a repository', async () => {
  const application = { name: 'Omada', version: '1.0', latest: '1.0' }
  const [, repositoryError] = /^broken \S+ \S+ (.*)/m.exec(recorded('apt/sha1-key'))
  const t = await begin({ application, updaterRelease: 12, repositoryError })
  const { looks } = t.scene.jarvis.clusterJobs
  looks.outdate({ vmid: 302 })
  const { warnings } = (await t.plan('guest_update', ARGS)).plan
  assert.match(warnings.join(), /Omada still needs Debian 12.*tmp in memory/)
  assert.match((await upgrade(t)).text, /now has Debian 13.*apt.example.com stable was left out/)
  assert.is(looks.of({ vmid: 302 }, 'packages').found.broken[0].cause, 'key')
})

test('an OCI container gets neither packages nor a release, also from a schedule', async () => {
  const t = await begin()
  const guest = t.world.guest(302)
  guest.own = { ...guest.own, entrypoint: '/docker-entrypoint.sh nginx' }
  t.publish('2.0')
  t.scene.jarvis.clusterJobs.looks.outdate({ vmid: 302 })
  await t.away(0)
  await t.scene.pass(minutes(15))
  const rows = entriesOf(updatesIn(t.scene.jarvis)[0], 0).filter(({ of }) => of.vmid === 302)
  assert.equal(
    rows.map(({ title, verb }) => [title, verb]),
    [['OCI image', undefined]],
  )
  for (const args of [ARGS, { vmids: [302] }]) {
    const refused = await t.plan('guest_update', args).catch((error) => error)
    assert.match(refused.text ?? refused.message, 'needs a new image')
  }
  await t.runSchedule({ packages: 'all' })
  assert.equal(t.tasksOn(), [])
})

test('the node is judged by its pve-container', () => {
  const versions = ['', '4.4-7', '5.3.0', '5.3.1', '5.10.0', '6.0.9', '6.0.10', '7.0.0']
  assert.equal(
    versions.filter((one) => !whyNotOnNode(one)),
    ['5.3.1', '5.10.0', '6.0.10', '7.0.0'],
  )
})

test('what would not be safe is refused with its reason', () => {
  const judge = (...lines) =>
    judgeSurvey([...lines, 'system debian 12', 'used 500000', 'free 4000000', 'end', ''].join('\n'))
  for (const [line, why] of [
    ['system ubuntu 24.04', 'only Debian 12'],
    ['database postgresql-15', 'postgresql-15, whose data'],
    ['held nginx', 'holds nginx'],
    ['unfinished nginx', 'dpkg --configure'],
    ['pin /etc/apt/preferences', 'keeps it on its release'],
    ['free 600000', 'free space'],
    ['source http://debian.org/debian bookworm-backports', 'Remove it'],
    ['source http://debian.org/debian stable', 'by name'],
    ['source https://packages.example.org/debian/12/prod bookworm', 'is for Debian 12'],
  ])
    assert.match(judge(line).why, why)
  const paperless = judge('database postgresql-15', 'venv /opt/paperless')
  assert.match(paperless.why, /postgresql-15.*paperless/)
  assert.match(paperless.byHand, /pg_dumpall.*full-upgrade.*reindexdb.*pg_upgradecluster/s)
  assert.not.match(judge('database postgresql-16').byHand, 'pg_upgradecluster')
  assert.not.match(judge('database mariadb-server', 'database rabbitmq-server').byHand, 'apt ')
  assert.is(judge('database postgresql-15', 'appliance pmg-api').byHand, undefined)
  const { why, warnings } = judge('source https://example.org/linux/debian bookworm')
  assert.equal([why, warnings.length], [undefined, 2])
  assert.match(judgeSurvey('system debian 12\n').why, 'does not understand')
})

test.run()
