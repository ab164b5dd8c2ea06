/** Which changes an incident blames and offers to revert, through the whole server. */
import * as assert from 'uvu/assert'
import { applyConfig } from '../../../lab/proxmox/endpoints/guests.ts'
import { writeFile } from '../../../lab/world/files.ts'
import { publishService } from '../../../lab/world/packages.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { checkShape } from '../../../lib/base/config/checks.ts'
import { paths } from '../../../lib/base/urls.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('the suspects of an outage', { hasFiles: true })

const CONFIG = '/etc/homeassistant/configuration.yaml'
const LOGGING = '/etc/homeassistant/logging.yaml'
const PROMETHEUS = 'monitoring-prometheus-1'

const openWith = async (name, vmid, options = {}) => {
  const checked = await openChecked(open, [name], { marks: true, ...options })
  const { stage, alice, until } = checked
  const guest = stage.world.guest(vmid)
  const problem = () => stage.incidents.problemsOf(`guest/${vmid}`).find(({ outage }) => outage)
  const isQuiet = () => stage.jobs.open().length === 0
  const approve = async () => {
    await until(() => stage.safety.approvals.waiting().length > 0)
    await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
    await stage.pass(seconds(10))
    await until(isQuiet, minutes(15))
  }
  return {
    ...checked,
    guest,
    problem,
    suspects: () => (problem().outage.suspects ?? []).map(({ subject }) => subject),
    buttons: () => [problem()?.step?.button?.runbook, problem()?.step?.otherButton?.runbook],
    async write(path, text) {
      writeFile(guest, path, text, stage.world.now())
      await stage.sites.home.insides.look(`guest/${vmid}`)
      await stage.pass(seconds(10))
    },
    async run(tool, args) {
      void stage.tools.call({ tool, args, caller: person })
      await approve()
    },
    async revert() {
      await until(() => problem()?.step?.button?.runbook === 'take-back-change' && isQuiet())
      await alice.post(problem().step.button.path)
      await approve()
      await until(() => !problem())
    },
  }
}

test('an edit that was taken back by hand is no suspect, and neither is its revert', async () => {
  const t = await openWith('home', 303)
  const { text } = t.guest.data.files[LOGGING]
  t.stage.scenarios.on('config-typo', '303')
  await t.until(t.problem)
  await t.write(LOGGING, 'level: debug\n')
  await t.write(LOGGING, text)
  await t.stage.pass(minutes(1))
  assert.equal(t.suspects(), [CONFIG])
})

test('an edit that was taken back and then made again is a suspect', async () => {
  const t = await openWith('home', 303)
  const { text } = t.guest.data.files[LOGGING]
  for (const version of ['level: debug\n', text, 'level: debug\n']) await t.write(LOGGING, version)
  await t.stage.pass(minutes(2))
  t.unit().conduct = { answers: 500 }
  await t.until(t.problem)
  assert.equal(t.suspects(), [LOGGING])
})

for (const [when, isRepair] of [
  ['during an outage is no suspect', true],
  ['of a working service is a suspect', false],
])
  test(`an edit through Jarvis ${when}`, async () => {
    const t = await openWith('home', 303)
    if (isRepair) {
      t.unit().conduct = { answers: 500 }
      await t.until(t.problem)
    }
    await t.run('guest_file_edit', {
      vmid: 303,
      path: CONFIG,
      passage: 'timeout: 30',
      replacement: 'timeout: 90',
    })
    await t.until(() => !t.problem())
    t.unit().conduct = { answers: 500 }
    await t.until(t.problem)
    assert.equal(t.suspects(), isRepair ? [] : [CONFIG])
  })

test('an update is named while the cause is unknown, and is not held for that', async () => {
  const t = await openWith('home', 303)
  publishService(t.guest, {})
  await t.run('guest_update', { vmids: [303] })
  await t.stage.pass(minutes(10))
  t.unit().conduct = { answers: 'silent', isAccepting: true }
  const alert = () => t.alerts().find(({ severity }) => severity === 'crit')
  await t.until(alert)
  assert.is(t.cause(), 'unknown')
  assert.match(alert().text, 'homeassistant got an update of')
  assert.equal(t.stage.incidents.blamedUpdates(), [])
})

test('a setting that was changed before a crash loop gets its revert', async () => {
  const t = await openWith('metrics', 103)
  await t.stage.pass(minutes(2))
  applyConfig(t.guest, { memory: '256' }, t.stage.random)
  await t.stage.proxmox.guests.reboot(t.guest)
  t.stage.world.docker.find(PROMETHEUS).crashes = true
  await t.until(() => t.problem()?.kind === 'guest.docker-loop', minutes(10))
  await t.until(() => t.buttons()[0] === 'revert-change', minutes(1))
})

test('more memory is not blamed for a damaged file', async () => {
  const t = await openWith('adguard', 302)
  await t.stage.pass(minutes(2))
  applyConfig(t.guest, { memory: '4096' }, t.stage.random)
  t.stage.scenarios.on('service-corrupt', '302')
  await t.stage.pass(minutes(5))
  assert.not(t.suspects().includes('memory'))
  assert.not.match(
    await t.alice.read(paths.incident(t.problem().incident)),
    /revert-change|\/revert"/,
  )
})

test('a typo after the revert of an update is a new incident, which names only the typo', async () => {
  const t = await openWith('home', 303)
  t.stage.scenarios.on('updated-by-hand', '303')
  await t.until(t.problem)
  const first = t.problem().incident
  await t.revert()
  await t.stage.pass(minutes(4))
  t.stage.scenarios.on('config-typo', '303')
  await t.until(t.problem)
  assert.equal(t.suspects(), [CONFIG])
  assert.is.not(t.problem().incident, first)
})

test('an update whose old images are back and have worked is no suspect', async () => {
  const t = await openWith('metrics', 103)
  await t.run('guest_update', { vmids: [103], images: true })
  await t.run('guest_update_revert', { vmid: 103 })
  await t.stage.pass(minutes(4))
  t.stage.scenarios.on('docker-loop', PROMETHEUS)
  await t.until(t.problem)
  assert.equal(t.suspects(), [`/opt/appdata/${PROMETHEUS}/settings.json`])
})

test('an update that fails while DNS is down leaves one incident for each application, with one button', async () => {
  const t = await openWith('home', 303, { level: 3 })
  const { stage } = t
  const dns = { name: 'dns', dns: 'example.org', server: stage.world.guest(302).net.ip, guest: 302 }
  stage.checks.add([{ definition: checkShape.parse(dns) }], 'alice')
  await stage.pass(minutes(1))
  stage.scenarios.on('firewall-drops', '302')
  stage.scenarios.on('image-breaks', '303')
  await stage.pass(minutes(2))
  await t.run('guest_update', { vmids: [303], images: true })
  await stage.pass(minutes(3))
  const left = stage.incidents
    .problems()
    .filter(
      ({ kind, object, outage }) => kind === 'job.failed' || (outage && object === 'guest/303'),
    )
  assert.equal(
    left.map(({ kind, step }) => [kind, step.button?.runbook]),
    [
      ['check.down', 'revert-images'],
      ['guest.docker-down', 'revert-images'],
    ],
  )
})

test('a full disk does not show a typo that was reverted', async () => {
  const t = await openWith('home', 303)
  t.stage.scenarios.on('config-typo', '303')
  await t.revert()
  t.stage.scenarios.on('data-disk-full', '303')
  const disk = () => t.stage.incidents.active().find(({ kind }) => kind === 'guest.filesystem')
  await t.until(disk, minutes(10))
  assert.not((await t.alice.read(paths.incident(disk().id))).includes(CONFIG))
})

test.run()
