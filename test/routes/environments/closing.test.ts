/** Jarvis closes the ports that an earlier release has left open, without being asked. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stringify } from 'yaml'
import { minutes } from '../../../lib/base/clock.ts'
import type { Job } from '../../../lib/base/job.ts'
import type { AlertMessage } from '../../../lib/incidents/alerts/types.ts'
import { scheduleEnvironments } from '../../../lib/startup/wiring/environments.ts'
import { createEnvironmentStore } from '../../../lib/workspaces/environments/build/store.ts'
import { person } from '../../support/actions.ts'
import { approveCall } from '../../support/run-job.ts'
import { openStage } from '../../support/stage.ts'

const test = suite('closing ports unasked')
let stage: Awaited<ReturnType<typeof openStage>>
const told: AlertMessage[] = []
/** The server does this when it starts, and the stage does not. */
const startSchedule = (): void => {
  scheduleEnvironments(stage)
  stage.schedule.start()
}
test.before(async () => {
  stage = await openStage({ isDemo: true, pollsRarely: true, safety: { level: 3 } })
  stage.alerts.tell = (message: AlertMessage) => told.push(message)
  startSchedule()
  await stage.pass(minutes(1))
})
test.after(() => {
  stage.schedule.stop()
  return stage.close()
})

const FILE = { platform: { template: 'debian-12' }, claude: { auth: 'login' } }
const serving = (...exposes: string[]): object => ({
  services: exposes.map((expose, index) => ({ name: `s${index}`, port: 3000 + index, expose })),
})
const put = (name: string, changes: object = {}): void => {
  stage.environmentFiles.list()
  const path = join(stage.config.data, `environments/${name}.yaml`)
  writeFileSync(path, stringify({ ...FILE, ...changes }))
}
const during = async <T>(work: Promise<T>): Promise<T> => {
  let hasEnded = false
  const end = (): boolean => (hasEnded = true)
  work.then(end, end)
  await stage.pass(minutes(5), () => hasEnded)
  return work
}
const finish = async (tool: string, name: string, args: object = { name }): Promise<void> => {
  await during(approveCall(stage, tool, args))
  const { state, text } = await during<Job>(stage.jobs.ended(stage.environments.job({ name }).id))
  assert.is(state, 'done', text)
}
const build = async (name: string): Promise<void> => {
  put(name)
  await finish('environment_create', name, { file: name })
}
/** Release 237ead13 has stored the services, and has closed no port. */
const leaveOpen = (name: string, ...exposes: string[]): void => {
  put(name, serving(...exposes))
  const { id, settings } = stage.environments.named(name)
  const { services } = stage.environmentFiles.resolve(name)
  const stored = JSON.stringify({ ...settings, services })
  stage.db.run('update environments set settings = ? where id = ?', [stored, id])
  createEnvironmentStore(stage.db).change(id, { usedAt: stage.clock.now() })
}
const settingsOf = (name: string) => stage.environments.named(name).settings
const guestOf = (name: string) => stage.world.guest(stage.environments.named(name).vmid)
const statusOf = (name: string): string => guestOf(name).states.at(-1).status
const triesOf = (name: string): Job[] =>
  stage.jobs.list({ kind: 'environment-close-ports', target: `environment/${name}` })
const warningOf = (name: string) =>
  stage.incidents
    .problemsOf(`guest/${stage.environments.named(name).vmid}`)
    .find(({ kind }: { kind: string }) => kind === 'guest.ports-open')

test('it closes them, applies nothing else, and says so once', async () => {
  await build('legacy')
  leaveOpen('legacy', 'login')
  put('legacy', { ...serving('login', 'login'), on_start: [{ name: 'new', run: 'echo new' }] })
  const before = settingsOf('legacy')
  await stage.pass(minutes(7), () => warningOf('legacy') !== undefined)
  assert.equal(settingsOf('legacy'), { ...before, closed_ports: { 3000: 'login' } })
  assert.equal([triesOf('legacy').length, warningOf('legacy')], [1, undefined])
  assert.equal(
    told.map(({ subject }) => subject),
    ['Jarvis has closed port 3000 of legacy'],
  )
  assert.match(told[0].text, /without logging in.*expose: lan.*expose: none.*Apply/)
})

test('it closes no port further than the file says', async () => {
  await build('loose')
  leaveOpen('loose', 'login', 'login', 'login', 'lan')
  put('loose', serving('none', 'lan', 'login', 'login'))
  await stage.pass(minutes(7))
  assert.equal(settingsOf('loose').closed_ports, { 3001: 'lan', 3002: 'login', 3003: 'lan' })
  assert.is(triesOf('loose').length, 1)
  assert.ok(warningOf('loose'))
})

test('a file with mistakes keeps no port open', async () => {
  await build('typo')
  leaveOpen('typo', 'login')
  put('typo', { services: 'many' })
  await stage.pass(minutes(2))
  assert.equal(settingsOf('typo').closed_ports, { 3000: 'login' })
})

test('a stopped environment is closed while it is off', async () => {
  await build('off')
  await finish('environment_stop', 'off')
  await stage.pass(minutes(1))
  leaveOpen('off', 'login')
  await stage.pass(minutes(2))
  assert.equal(settingsOf('off').closed_ports, { 3000: 'login' })
  assert.equal([guestOf('off').closedFromNode, statusOf('off')], ['stopped', 'stopped'])
})

test('a start waits for the closing, and an apply and a reset close before they start', async () => {
  await build('early')
  await finish('environment_stop', 'early')
  await stage.pass(minutes(1))
  stage.schedule.stop()
  try {
    leaveOpen('early', 'login')
    const request = { tool: 'environment_start', args: { name: 'early' }, caller: person }
    assert.match(JSON.stringify(await during(stage.tools.dryRun(request))), 'Apply its file')
    await finish('environment_apply', 'early')
    assert.is(guestOf('early').closedFromNode, 'stopped')
    guestOf('early').closedFromNode = undefined
    await finish('environment_reset', 'early', { name: 'early', backUp: false })
    assert.equal([guestOf('early').closedFromNode, statusOf('early')], ['stopped', 'running'])
  } finally {
    stage.schedule.start()
  }
})

test('a copy has its rules before its first boot', async () => {
  for (const name of ['original', 'twin']) {
    put(name, { provision: { packages: ['jq'] }, ...serving('login') })
    await finish('environment_create', name, { file: name })
  }
  assert.is(guestOf('original').closedFromNode, undefined)
  assert.is(guestOf('twin').closedFromNode, 'stopped')
})

test('either the node or the container is enough to close them', async () => {
  for (const [name, fault] of Object.entries({ nodns: 'lacksDns', nonft: 'nodeLacksNft' })) {
    await build(name)
    guestOf(name)[fault] = true
    leaveOpen(name, 'login')
    await stage.pass(minutes(2))
    assert.equal(settingsOf(name).closed_ports, { 3000: 'login' })
  }
})

test('STOP holds it back until it is released', async () => {
  await build('held')
  stage.stop.press({ by: 'alice', from: '' })
  leaveOpen('held', 'login')
  await stage.pass(minutes(3))
  assert.equal(triesOf('held'), [])
  stage.stop.release({ by: 'alice', from: '', kind: 'person' })
  await stage.pass(minutes(2))
  assert.equal(settingsOf('held').closed_ports, { 3000: 'login' })
})

test('an agent works on while its ports are closed', async () => {
  await build('busy')
  const args = { environment: 'busy', prompt: 'Go.' }
  const { data } = await during(stage.tools.call({ tool: 'claude_dispatch', args, caller: person }))
  leaveOpen('busy', 'login')
  await stage.pass(minutes(2))
  assert.equal(settingsOf('busy').closed_ports, { 3000: 'login' })
  assert.is(stage.claude.run(data.run).endedAt, undefined)
})

test('after three failures it shuts the environment down and says why, and its tries go on', async () => {
  await build('offline')
  Object.assign(guestOf('offline'), { lacksDns: true, nodeLacksNft: true })
  leaveOpen('offline', 'login')
  await stage.pass(minutes(8))
  assert.match(JSON.stringify(warningOf('offline')), /will try again.*cannot resolve names/)
  stage.schedule.stop()
  await stage.restart()
  stage.alerts.tell = (message: AlertMessage) => told.push(message)
  startSchedule()
  await stage.pass(minutes(30), () => told.at(-1).subject === 'Jarvis has shut down offline')
  assert.match(told.at(-1).text, /could not close port 3000.*cannot resolve names.*files stay/)
  assert.equal([triesOf('offline').length, statusOf('offline')], [3, 'stopped'])
  assert.equal(stage.jobs.needingAttention(), [])

  await stage.pass(minutes(30))
  assert.is(triesOf('offline').length, 6)
  guestOf('offline').nodeLacksNft = false
  await stage.pass(minutes(25), () => settingsOf('offline').closed_ports !== undefined)
  assert.equal(
    [settingsOf('offline').closed_ports, statusOf('offline')],
    [{ 3000: 'login' }, 'stopped'],
  )
})

test('rules that a restore has taken away are found missing and loaded again, with one message', async () => {
  put('restored', serving('login'))
  await finish('environment_create', 'restored', { file: 'restored' })
  await stage.pass(minutes(2))
  assert.equal(triesOf('restored'), [])
  for (const failsLooks of [false, true]) {
    Object.assign(guestOf('restored'), { hasLostRules: true, failsLooks })
    await stage.pass(minutes(2))
    assert.is(guestOf('restored').hasLostRules, false)
    assert.equal(settingsOf('restored').closed_ports, { 3000: 'login' })
  }
  assert.is(triesOf('restored').length, 2)
  assert.is(told.filter(({ subject }) => subject.endsWith('of restored')).length, 1)
})

test('a container that deletes its rules continually gets no job every minute', async () => {
  put('stubborn', serving('login'))
  await finish('environment_create', 'stubborn', { file: 'stubborn' })
  for (let minute = 0; minute < 10; minute++) {
    guestOf('stubborn').hasLostRules = true
    await stage.pass(minutes(1))
  }
  assert.is(triesOf('stubborn').length, 4)
})

test('an environment that does not tell whether it is in use keeps running at first, with its warning', async () => {
  await build('mute')
  Object.assign(guestOf('mute'), { lacksDns: true, nodeLacksNft: true, failsLooks: true })
  leaveOpen('mute', 'login')
  await stage.pass(minutes(40))
  assert.equal([triesOf('mute').length, statusOf('mute')], [3, 'running'])
  assert.match(JSON.stringify(warningOf('mute')), 'shuts it down')
})

const buildServing = async (name: string): Promise<void> => {
  put(name, serving('login'))
  await finish('environment_create', name, { file: name })
}
/** Leaves the record as a reading does, and keeps the next closing from repairing it. */
const loseRules = (name: string): void => {
  stage.schedule.stop()
  createEnvironmentStore(stage.db).setClosedPorts(stage.environments.named(name).id, {})
}
const lastStepsOf = (name: string): string[] =>
  stage.environments.job({ name }).steps.map((step: { name: string }) => step.name)

test('rules that cannot be read are loaded again once, and a warning says why until they can', async () => {
  await buildServing('blind')
  await buildServing('edited')
  put('edited', serving('lan'))
  Object.assign(guestOf('blind'), { hasBrokenNft: true, hasLostRules: true })
  Object.assign(guestOf('edited'), { hasBrokenNft: true, hasLostRules: true })
  await stage.pass(minutes(8))
  assert.equal([triesOf('blind'), warningOf('blind')], [[], undefined])
  await stage.pass(minutes(22))
  assert.match(JSON.stringify(warningOf('blind')), /cannot read whether port 3000.*no answer/)
  assert.equal(
    [triesOf('blind').length, guestOf('blind').hasLostRules, statusOf('blind')],
    [1, false, 'running'],
  )
  assert.not.ok(told.some(({ subject }) => subject.endsWith('of blind')))
  assert.is(guestOf('edited').hasLostRules, false)
  assert.equal(settingsOf('edited').closed_ports, { 3000: 'login' })
  assert.ok(warningOf('edited'))
  guestOf('blind').hasBrokenNft = false
  await stage.pass(minutes(10), () => warningOf('blind') === undefined)
  assert.is(warningOf('blind'), undefined)
})

test('an edit that nobody has applied does not keep lost rules from coming back', async () => {
  await buildServing('drafted')
  put('drafted', serving('none'))
  guestOf('drafted').hasLostRules = true
  await stage.pass(minutes(2))
  assert.equal(settingsOf('drafted').closed_ports, { 3000: 'login' })
  assert.is(guestOf('drafted').hasLostRules, false)
})

test('ports that an apply has opened stay open, although a later step has failed', async () => {
  await buildServing('halfway')
  put('halfway', { ...serving('none'), on_start: [{ name: 'bad', run: 'exit 1' }] })
  await during(approveCall(stage, 'environment_apply', { name: 'halfway' }))
  const { id } = stage.environments.job({ name: 'halfway' })
  assert.is((await during<Job>(stage.jobs.ended(id))).state, 'failed')
  await stage.pass(minutes(2))
  assert.equal([settingsOf('halfway').closed_ports, triesOf('halfway')], [{}, []])
})

test('ports that may well be closed are not called open, although their closing fails', async () => {
  await buildServing('unsure')
  Object.assign(guestOf('unsure'), { hasBrokenNft: true, nodeLacksNft: true, lacksDns: true })
  await stage.pass(minutes(20), () => warningOf('unsure') !== undefined)
  assert.match(JSON.stringify(warningOf('unsure')), /may be open around.*could not close it again/)
})

test('the readings go on after a failed closing, and find out whether the ports are open', async () => {
  const faults = { hasBrokenNft: true, nodeLacksNft: true, lacksDns: true }
  for (const name of ['intact', 'bare']) await buildServing(name)
  Object.assign(guestOf('intact'), faults)
  Object.assign(guestOf('bare'), faults, { hasLostRules: true })
  await stage.pass(minutes(20), () => [warningOf('intact'), warningOf('bare')].every(Boolean))
  for (const name of ['intact', 'bare']) guestOf(name).hasBrokenNft = false
  await stage.pass(minutes(30), () => statusOf('bare') === 'stopped' && !warningOf('intact'))
  assert.equal([statusOf('intact'), statusOf('bare')], ['running', 'stopped'])
  assert.equal(settingsOf('intact').closed_ports, { 3000: 'login' })
  assert.is(warningOf('intact'), undefined)
})

test('the advice after a shutdown also works if the rules were lost', async () => {
  await buildServing('advised')
  Object.assign(guestOf('advised'), { hasLostRules: true, nodeLacksNft: true, lacksDns: true })
  const findMessage = () => told.find(({ subject }) => subject === 'Jarvis has shut down advised')
  await stage.pass(minutes(40), () => findMessage() !== undefined)
  put('advised', serving('none'))
  await stage.pass(minutes(2))
  const request = { tool: 'environment_start', args: { name: 'advised' }, caller: person }
  assert.match(JSON.stringify(await during(stage.tools.dryRun(request))), 'Apply its file')
  assert.match(findMessage().text, /"expose: none" in its file, and press Apply/)
  await finish('environment_apply', 'advised')
  await stage.pass(minutes(40))
  assert.equal([statusOf('advised'), warningOf('advised')], ['running', undefined])
})

test('a reset does not take lost rules for the request to open the ports', async () => {
  await buildServing('flushed')
  put('flushed', serving('none'))
  loseRules('flushed')
  await finish('environment_reset', 'flushed', { name: 'flushed', backUp: false })
  assert.not.ok(lastStepsOf('flushed').includes('Open the ports of services'))
  assert.equal(settingsOf('flushed').closed_ports, { 3000: 'login' })
})

test('"expose: none" removes lost rules from the disk, or the next boot would load them', async () => {
  await buildServing('freed')
  put('freed', serving('none'))
  loseRules('freed')
  await finish('environment_apply', 'freed')
  assert.ok(lastStepsOf('freed').includes('Open the ports of services'))
})

test.run()
