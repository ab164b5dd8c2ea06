/** Buttons and chat in Telegram, through the whole server and against a Bot API server that others wrote. */
import { readFileSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { FILE_PASSWORD, writeFile } from '../../../lab/world/files.ts'
import { TOOLS_IN_TELEGRAM } from '../../../lib/assistant/chat/in-telegram.ts'
import { days, minutes, seconds } from '../../../lib/base/clock.ts'
import { messageOf } from '../../../lib/base/errors.ts'
import { paths } from '../../../lib/base/urls.ts'
import { canUse, toolNamed } from '../../../lib/tools/registry.ts'
import { alice as account } from '../../support/cast.ts'
import { CONFIG, OWNER, openBot, openPaired, setRole } from '../../support/paired-bot.ts'
import { browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'
import { TOKEN } from '../../support/telegram.ts'

const { test, open } = stageSuite('the bot in Telegram', { hasFiles: true })

const { password } = account

test('one tap repairs, the same message shows the result, and one more tap undoes it', async () => {
  const t = await openPaired(open)
  const { stage, telegram, owner, until } = t
  const good = t.config()
  const alert = await t.breakConfig()
  const broken = t.config()
  assert.is(alert.chat, OWNER)
  assert.equal(
    alert.buttons.map(({ text }) => text),
    [t.step().button.text],
  )

  assert.match(await t.press(telegram.user(77), alert), 'Only a person who is paired')
  setRole(stage, 'operate')
  assert.match(await t.press(owner, alert), 'This needs the role admin')
  setRole(stage, 'admin')
  assert.is(t.reverts(), 0)

  await owner.press(alert)
  await owner.press(alert)
  await until(() => t.outages().length === 0 && stage.jobs.open().length === 0, minutes(10))
  await until(
    () => t.reread(alert).buttons[0]?.text === 'Undo' && /is back/.test(t.reread(alert).text),
  )
  assert.is(t.config(), good)
  assert.is(t.reverts(), 1)
  assert.match(t.reread(alert).text, 'Before you press "Undo": The application was down')
  assert.is(stage.safety.approvals.ended(1)[0].endedBy, 'bob')
  assert.ok(telegram.callsOf('editMessageText').some(({ body }) => /Step \d+ of/.test(body.text)))
  assert.match(await t.press(owner, alert), 'used already')

  await t.press(owner, t.reread(alert))
  await until(() => t.config() === broken)
  const sent = JSON.stringify(telegram.calls)
  for (const kept of [FILE_PASSWORD, 'timeuot: 30', 'timeout: 30', 'parse_mode'])
    assert.not.ok(sent.includes(kept), kept)
  assert.not.ok(stage.logged.join().includes(TOKEN))
})

test('an announced repair can be left alone, and then waits for a tap', async () => {
  const t = await openPaired(open)
  const { stage, owner, until } = t
  await t.bob.post(paths.machinesAction('away'), { fixesWhenAway: 'on' })
  const alert = await t.breakConfig()
  const labels = () => t.reread(alert).buttons.map(({ text }) => text)
  assert.equal(labels(), ['Do it now', 'Leave it alone'])
  await t.press(owner, alert, 1)
  await stage.skip(minutes(20))
  assert.is(t.reverts(), 0)
  assert.equal(labels(), ['Stop leaving it alone'])
  assert.match(t.reread(alert).text, /bob pressed "Leave it alone"\.\n.*until/)

  stage.incidents.mutes.remove(stage.incidents.mutes.list()[0].id)
  await until(() => labels()[0] === 'Revert the edit of configuration.yaml')
  await t.press(owner, t.reread(alert))
  await until(() => t.reverts() === 1, minutes(1))
})

test('an announced repair has both buttons in ntfy too', async () => {
  const t = await openPaired(open)
  const { stage, telegram } = t
  const settings = { server: `${telegram.server}/ntfy`, topic: 'a-topic-of-the-test' }
  stage.alerts.add({ kind: 'ntfy', name: 'ntfy', settings, topics: ['critical'] }, 'bob')
  for (const _ of [1, 2, 3, 4]) telegram.mock('ntfy', 200, {})
  await t.bob.post(paths.machinesAction('away'), { fixesWhenAway: 'on' })
  await t.breakConfig()
  const findAlert = () =>
    telegram.callsOf('ntfy').find(({ body }) => /Unless you/.test(body.message))
  await t.until(findAlert)
  const { click, actions } = findAlert().body
  assert.equal(actions, [
    { action: 'view', label: 'Do it now', url: `${click}/next` },
    { action: 'view', label: 'Leave it alone', url: click },
  ])
})

test('a button does nothing under STOP, or when its plan has changed', async () => {
  const t = await openPaired(open)
  const { stage, owner, until } = t
  const alert = await t.breakConfig()
  stage.stop.press({ by: 'alice', from: '' })
  await t.press(owner, alert)
  await until(() => /STOP is pressed, so/.test(t.reread(alert).text))
  assert.equal(t.reread(alert).buttons, [])
  stage.stop.release({ by: 'alice', from: '', kind: 'person' })
  await until(() => t.reread(alert).buttons.length > 0)

  const renewed = t.reread(alert)
  const edited = `${t.config()}# An hour of work.\n`
  writeFile(stage.world.guest(303), CONFIG, edited, stage.clock.now())
  await t.press(owner, renewed)
  await until(() => /The plan has changed/.test(t.reread(alert).text))
  assert.is(t.reverts(), 0)
  assert.is(t.config(), edited)
  assert.equal(stage.safety.approvals.waiting(), [])
})

test('a button outlives a restart, but not a day or its account', async () => {
  const t = await openPaired(open)
  const { stage, telegram, owner, until } = t
  const alert = await t.breakConfig()
  await t.ask('what is down?')
  const turns = () => stage.db.all('select id from turns').length
  await stage.restart()
  telegram.mock('getUpdates', 200, { ok: true, result: telegram.updates() })
  stage.website().context.bots.start()
  stage.alerts.start('http://localhost')
  await stage.pass(minutes(1))
  assert.is(turns(), 1, 'a repeated update is not answered again')

  const card = stage.alerts.pairings.of(t.channel).cards.find(({ message }) => message === alert.id)
  card.madeAt -= days(1)
  assert.match(await t.press(owner, t.reread(alert)), 'out of date')
  card.madeAt += days(1)
  await t.press(owner, t.reread(alert))
  await until(() => t.reverts() === 1)

  const carol = await browserOf(stage, stage.website().site, 'carol')
  const { id } = stage.auth.accounts.find('bob')
  await carol.post(`/settings/users/${id}/remove`, { password })
  assert.equal(stage.alerts.pairings.of(t.channel).people, [])
  await stage.pass(seconds(5))
  const polls = telegram.callsOf('getUpdates').length
  await stage.pass(minutes(1))
  assert.is(telegram.callsOf('getUpdates').length, polls)
})

test('the chat answers, obeys, leaves a confirmation to the login, and presses STOP', async () => {
  const t = await openPaired(open)
  const { stage, telegram, until } = t
  await t.breakConfig()
  assert.match(await t.ask('what is down?'), /home/i)
  assert.not.match(await t.ask('why is homeassistant down?'), 'timeuot: 30')

  const yesterday = { date: (stage.clock.now() - days(1)) / 1000 }
  assert.match(await t.ask('start 100', yesterday), 'too late')
  assert.match(await t.ask('start 100', { forward_origin: { type: 'user' } }), 'forwarded')
  await telegram.user(77).write('start 100')
  await t.owner.write('start 100', { chat: { id: -100, type: 'group' } })
  await stage.pass(seconds(10))
  assert.ok(stage.tools.since(0).every(({ who }) => who !== 'bob'))
  assert.equal(stage.safety.approvals.waiting(), [])
  assert.ok(telegram.messages().every(({ chat }) => chat === OWNER))

  await t.owner.write('start 100')
  await until(() => stage.tools.since(0).some(({ who }) => who === 'bob'))
  await until(() => stage.tools.running().length === 0 && stage.jobs.open().length === 0)
  for (const order of ['force stop adguard', 'reboot agent1']) {
    const { length } = telegram.messages()
    await t.owner.write(order)
    await until(() =>
      /needs your login: \S+\/approvals\/\d+/.test(telegram.messages()[length]?.text),
    )
    assert.equal(telegram.messages()[length].buttons, [])
  }
  assert.is(stage.safety.approvals.waiting().length, 2)

  await t.owner.write('STOP')
  await until(() => t.find(/^STOP is pressed/))
  assert.is(stage.stop.state().by, 'bob')
})

test('the restart of a protected guest takes one more tap, and its message ends with the result', async () => {
  const t = await openPaired(open)
  const { stage, telegram, until } = t
  await t.owner.write('restart twingate')
  await until(() => t.find(/needs a confirmation/)?.buttons.length > 0)
  const question = t.find(/needs a confirmation/)
  assert.match(question.text, /down until it is back.*it is the VPN server/)
  assert.equal(t.actions(), [])
  await t.press(t.owner, question)
  await until(() => /twingate is running/.test(t.reread(question).text))
  assert.equal(t.actions(), ['guest_reboot'])
  assert.is(stage.safety.approvals.ended(1)[0].endedBy, 'bob')
  assert.is(telegram.messages().at(-1).id, question.id)
})

test('a start that waits for its approval takes one tap', async () => {
  const t = await openPaired(open, { safety: { level: 2 } })
  t.stage.scenarios.on('guest-crashed', '300')
  await t.until(() => t.find(/Approval required/)?.buttons.length > 0)
  const alert = t.find(/Approval required/)
  await t.press(t.owner, alert)
  await t.until(() => /twingate is (back|running)/.test(t.reread(alert).text))
  assert.is(t.stage.safety.approvals.ended(1)[0].endedBy, 'bob')
})

test('an order that needs no confirmation is followed to its result too', async () => {
  const t = await openPaired(open)
  await t.owner.write('restart homeassistant')
  await t.until(() => t.find(/is complete/))
  assert.equal(t.actions(), ['application_restart'])
})

test('the rules tell no log there, but offer the button of an incident', async () => {
  const t = await openPaired(open)
  const { telegram, until } = t
  for (const question of ['log of homeassistant', 'system log of agent'])
    assert.match(await t.ask(question), 'needs your login')

  const good = t.config()
  await t.breakConfig()
  for (const question of ['log of homeassistant', 'why is homeassistant down?', 'fix it'])
    assert.not.match(await t.ask(question), 'fatal')
  const [[offer]] = telegram.callsOf('sendMessage').at(-1).body.reply_markup.keyboard
  await t.ask(offer.text)
  await until(() => t.find(/needs a confirmation/)?.buttons.length > 0)
  assert.is(t.reverts(), 0)
  await t.press(t.owner, t.find(/needs a confirmation/))
  await until(() => t.config() === good)
})

test('each tool that answers there only reads, and is open to a viewer', () => {
  for (const name of TOOLS_IN_TELEGRAM) {
    const tool = toolNamed(name)
    assert.ok(tool?.kind === 'read' && canUse(tool, { kind: 'machine', scope: 'view' }), name)
  }
})

test('a model reads no log, file or output of a command there', async () => {
  const calls = [
    { name: 'guest_log', args: { vmid: 303 } },
    { name: 'read_log', args: { node: 'agent' } },
    { name: 'task_log', args: {} },
    { name: 'job_status', args: { job: 1 } },
    { name: 'docker_logs', args: { container: 'web' } },
    { name: 'guest_file_read', args: { vmid: 303, path: CONFIG } },
    { name: 'guest_command', args: { vmid: 303, command: 'df -h' } },
    { name: 'environment_plan', args: { file: 'debian' } },
    { name: 'guest_status', args: { vmid: 303 } },
  ]
  const t = await openPaired(open, { model: [{ calls }, { text: 'All is well.' }] })
  assert.match(await t.ask('Write me a poem about the machine of my smart home.'), 'All is well.')
  const steps = t.stage.chat.turn(1).steps.filter(({ kind }) => kind === 'call')
  const read = steps.filter(({ text }) => !text.includes('needs your login'))
  assert.equal([...new Set(read.map(({ tool }) => tool))], ['guest_status'])
})

test('the line that explains a failed task stays out of the chat', async () => {
  const t = await openPaired(open)
  const { stage } = t
  const LINE = "bridge 'vmbr9' does not exist"
  const findIncident = () =>
    stage.incidents.active().find(({ evidence }) => evidence.some(({ value }) => value === LINE))
  stage.scenarios.on('wrong-bridge', '303')
  await t.until(findIncident)
  const call = { tool: 'incident_status', args: { incident: findIncident().id } }
  const read = async (from) => {
    const caller = { kind: 'machine', name: 'chat', scope: 'operate', from }
    return (await stage.tools.call({ ...call, caller })).text
  }
  assert.match(await read('127.0.0.1'), LINE)
  assert.not.match(await read('Telegram'), LINE)
})

test('a link pairs once and for ten minutes, and a plain channel never polls', async () => {
  const t = await openBot(open, { chat: '-100123' })
  const { stage, telegram, bob, owner, channel } = t
  const people = () => stage.alerts.pairings.of(channel).people.map(({ user }) => user)
  await stage.pass(minutes(1))
  assert.equal(telegram.callsOf('getUpdates'), [])
  assert.is((await bob.post(paths.alertPairing(channel), { password: 'no' })).status, 401)

  await bob.post(paths.alertPairing(channel), { password })
  const late = await t.readCode()
  await owner.write('/start wrong')
  await stage.pass(minutes(11))
  await owner.write(`/start ${late}`)
  await bob.post(paths.alertPairing(channel), { password })
  const code = await t.readCode()
  await owner.write(`/start ${code}`, { forward_origin: { type: 'user' } })
  assert.not.ok(await t.readCode(await browserOf(stage, stage.website().site, 'carol')))
  await stage.pass(seconds(5))
  assert.equal(people(), [])
  await t.pair()
  await telegram.user(77).write(`/start ${code}`)
  await stage.pass(seconds(5))
  assert.equal(people(), [OWNER])
  assert.is(stage.alerts.find(channel).settings.chat, '-100123')
  assert.match(await bob.read(paths.alerts()), 'bob is paired')

  const unpair = (given: string) =>
    bob.post(paths.alertUnpairing(channel), { account: 'bob', password: given })
  assert.is((await unpair('no')).status, 401)
  await unpair(password)
  assert.equal(people(), [])
  await stage.alerts.test(channel)
  assert.is(telegram.messages().at(-1).chat, -100123)
})

test('alerts end with the pairing that has led them there', async () => {
  const t = await openPaired(open)
  const { stage, telegram, bob, channel, until } = t
  const carol = await browserOf(stage, stage.website().site, 'carol')
  await carol.post(paths.alertPairing(channel), { password })
  await telegram.user(77).write(`/start ${await t.readCode(carol)}`)
  await until(() => t.find(/paired with Jarvis as carol/))
  const alert = await t.breakConfig()
  assert.is(alert.chat, OWNER)
  await t.ask('start 100 in 5 minutes')

  await bob.post(paths.alertUnpairing(channel), { account: 'bob', password })
  assert.is(t.find(/bob has ended the pairing of bob/).chat, OWNER)
  const before = telegram.calls.length
  stage.stop.press({ by: 'alice', from: '' })
  await until(() => t.find(/^Ongoing: home/)?.chat === 77, minutes(11))
  assert.ok(telegram.calls.slice(before).every(({ body }) => Number(body.chat_id) !== OWNER))

  stage.bus.emit('account.left', { name: 'carol', by: 'Authentik', byKind: 'jarvis' })
  const page = await bob.read(paths.alerts())
  assert.match(page, 'Pair your account, or enter a chat id.')
  assert.not.match(page, 'Open the link in Telegram')
  assert.match(await stage.alerts.test(channel).catch(messageOf), 'Pair your account')
})

test('an account that was removed while Jarvis was off gets no alerts', async () => {
  const { stage, channel } = await openPaired(open)
  stage.db.run(`delete from accounts where name = 'bob'`)
  await stage.restart()
  stage.website().context.bots.start()
  assert.match(await stage.alerts.test(channel).catch(messageOf), 'Pair your account')
})

test('another token ends the pairing, and offers a new one', async () => {
  const t = await openPaired(open)
  const form = { kind: 'telegram', server: t.telegram.server, secret: `${TOKEN}2`, password }
  await t.bob.post(paths.alertChannel(t.channel), form)
  assert.equal(t.stage.alerts.pairings.of(t.channel).people, [])
  assert.ok(await t.readCode())
})

test('alerts follow a group that has become a supergroup', async () => {
  const t = await openBot(open, { chat: '-4001' })
  const { stage, telegram, bob, channel } = t
  const move = (to: number) =>
    telegram.mock('sendMessage', 400, { ok: false, parameters: { migrate_to_chat_id: to } })
  move(-1004001)
  await stage.alerts.test(channel)
  assert.is(telegram.messages().at(-1).chat, -1004001)

  await bob.post(paths.alertPairing(channel), { password })
  await t.pair()
  move(-1004002)
  const alert = await t.breakConfig()
  assert.is(alert.chat, -1004002)
  assert.is(stage.alerts.find(channel).settings.chat, '-1004002')
  assert.match(await t.press(telegram.user(77), alert), 'Only a person who is paired')
  await t.press(t.owner, alert)
  await t.until(() => t.reverts() === 1)
})

test('Jarvis waits as long as Telegram asks, and gives way to another program', async () => {
  const t = await openPaired(open)
  const { stage, telegram, until } = t
  const gapAfter = (method: string, index: number) => {
    const [first, second] = telegram.callsOf(method).slice(index)
    return second && second.at - first.at
  }
  await stage.pass(seconds(5))
  for (const method of ['getUpdates', 'sendMessage']) {
    const index = telegram.callsOf(method).length
    telegram.mock(method, 429, { ok: false, parameters: { retry_after: 40 } })
    if (method === 'sendMessage') await t.owner.write('what is down?')
    await until(() => gapAfter(method, index + 1) || gapAfter(method, index) >= seconds(40))
    assert.ok(Math.max(gapAfter(method, index), gapAfter(method, index + 1) ?? 0) >= seconds(40))
  }

  for (const _ of [1, 2, 3]) telegram.mock('getUpdates', 409, { ok: false })
  await until(() => t.find(/Another program reads the messages/))
  const polls = telegram.callsOf('getUpdates').length
  stage.scenarios.on('config-typo', '303')
  await until(() => t.find(/configuration\.yaml/))
  await stage.pass(minutes(1))
  assert.equal(t.find(/configuration\.yaml/).buttons, [])
  assert.is(telegram.callsOf('getUpdates').length, polls)
  assert.equal(telegram.callsOf('deleteWebhook'), [])
  assert.match(await t.bob.read(paths.alerts()), 'buttons and chat are off')
})

const NEW_PASSWORD = 'a whole new sentence 5'
const newPasswords = {
  'on the page': ({ bob }) => bob.post(paths.password(), { current: password, next: NEW_PASSWORD }),
  'from the command line': async ({ stage }) => {
    await stage.auth.accounts.setUnconfirmedPassword('bob', NEW_PASSWORD)
    stage.bus.emit('account.password', { name: 'bob', isConfirmed: false, by: 'command line' })
  },
  'while Jarvis is off': ({ stage }) => whileOff(stage, 'setPassword'),
  'without proof while Jarvis is off': ({ stage }) => whileOff(stage, 'setUnconfirmedPassword'),
}
const whileOff = async (stage, how: string) => {
  await stage.auth.accounts[how]('bob', NEW_PASSWORD)
  await stage.restart()
  stage.website().context.bots.start()
}

for (const [where, change] of Object.entries(newPasswords))
  test(`a new password ${where} ends the pairing, and says so`, async () => {
    const t = await openPaired(open)
    await t.stage.pass(seconds(1))
    await change(t)
    await t.until(() => t.stage.alerts.pairings.of(t.channel).people.length === 0)
    assert.is(t.find(/bob has a new password/).chat, OWNER)
  })

test('a pairing of an earlier release stays', async () => {
  const { stage, channel } = await openPaired(open)
  stage.db.run(`update alert_settings set value = json_remove(value, '$.people[0].passwordAt')`)
  stage.db.exec(
    readFileSync(new URL('../../../migrations/0080_required_fields.sql', import.meta.url), 'utf8'),
  )
  await stage.restart()
  stage.website().context.bots.start()
  await stage.pass(seconds(5))
  const [person] = stage.alerts.pairings.of(channel).people
  assert.is(person.passwordAt, stage.auth.accounts.find('bob').passwordAt)
})

test('polling does not narrow the updates of another program', async () => {
  const { telegram } = await openPaired(open)
  assert.equal(telegram.callsOf('getUpdates')[0].body.allowed_updates, [])
})

test.run()
