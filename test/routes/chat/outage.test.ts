/** The chat during an outage, without a model and with the mock APIs of both. */

import * as assert from 'uvu/assert'
import { sizeOf, tokensOf } from '../../../lib/assistant/chat/prompt-messages.ts'
import { extrasOf } from '../../../lib/assistant/chat/text.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { calls, desk, said } from '../../support/chat.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('the chat during an outage', { hasFiles: true })

const file = { vmid: 303, path: '/etc/homeassistant/configuration.yaml' }
const ERROR = "unknown option 'timeuot'"
const words = [{ text: 'Let me see.' }]

const openOutage = async (model?) => {
  const checked = await openChecked(
    (options) => open({ ...options, model, isIdle: true }),
    ['home'],
    { level: 3 },
  )
  const { stage, until } = checked
  stage.scenarios.on('config-typo', '303')
  await until(() => checked.alerts().length > 0)
  const ask = async (text, caller = desk) => {
    const { id } = stage.chat.ask({ text, caller, origin: 'web' })
    await until(() => !['queued', 'running'].includes(stage.chat.turn(id).state))
    return stage.chat.turn(id)
  }
  return { ...checked, ask, lastRequest: () => JSON.stringify(stage.models.asked.at(-1).body) }
}
const linksOf = (turn) => extrasOf(turn.steps[0]).links.map(({ text }) => text)

test('a typed mute of an application has the scope of its page, and can be ended', async () => {
  const { stage, ask } = await openOutage()
  const browser = { ...desk, session: { id: 'browser' } }
  const listMuted = () => stage.incidents.mutes.list().map(({ object }) => object)
  const turn = await ask('mute mosquitto for 2 hours', browser)
  assert.equal(listMuted(), ['application/303-mosquitto'], said(turn))
  assert.match(said(turn), 'I have muted Mosquitto until')
  assert.match(said(await ask('unmute mosquitto', browser)), 'ended the mute of Mosquitto.')
  assert.equal(listMuted(), [])
  await ask('mute home assistant for 5 hours', browser)
  assert.equal(listMuted(), ['application/303-home-assistant'])
  assert.match(said(await ask('mute home assistant', browser)), 'a longer mute')
  await ask('unmute homeassistant', browser)
  assert.equal(listMuted(), [])
})

test('a typed mute keeps a narrower one, and its end names what still silences the application', async () => {
  const { stage, ask } = await openOutage()
  const browser = { ...desk, session: { id: 'browser' } }
  const { mutes } = stage.incidents
  mutes.add({ object: 'guest/303', kind: 'guest.stopped', reason: 'known', madeBy: 'alice' })
  await ask('leave 303 alone', browser)
  assert.equal(mutes.list().length, 2)
  assert.match(
    said(await ask('unmute mosquitto', browser)),
    /Nothing was changed\. Jarvis leaves the guest homeassistant alone until .*, as \w+ asked\./,
  )
})

test('the name that a guest shares with its application mutes that application alone', async () => {
  const { stage, ask } = await openOutage()
  await stage.sites.home.insides.look('guest/302')
  const browser = { ...desk, session: { id: 'browser' } }
  const listMuted = () => stage.incidents.mutes.list().map(({ object }) => object)
  const HOME = 'application/303-home-assistant'
  for (const [order, object, end] of [
    ['mute homeassistant', HOME, 'unmute homeassistant'],
    ['leave homeassistant alone for 2 hours', HOME, 'stop leaving homeassistant alone'],
    ['mute adguard', 'application/302-adguard-home', 'unmute adguard'],
    ['mute the guest homeassistant', 'guest/303', 'unmute homeassistant'],
    ['leave the homeassistant container alone', 'guest/303', 'unmute 303'],
    ['mute 303 (homeassistant)', 'guest/303', 'unmute the guest homeassistant'],
  ]) {
    const answer = said(await ask(order, browser))
    assert.equal(listMuted(), [object], order)
    assert.is(answer.includes('with all its applications'), object === 'guest/303', answer)
    await ask(end, browser)
    assert.equal(listMuted(), [], end)
  }
  await ask('mute homeassistant', browser)
  await ask('unmute the guest homeassistant', browser)
  assert.equal(listMuted(), [HOME])
  const listOffers = async (text) => extrasOf((await ask(text, browser)).steps.at(-1)).offers
  assert.equal(await listOffers('shut up about adguard until tomorrow'), [
    'mute AdGuard Home for 12 hours',
  ])
  assert.equal(await listOffers('shut up about the guest adguard until tomorrow'), [
    'mute 302 (adguard) for 12 hours',
  ])
})

test('every message gets the incident, with the log line and the buttons that its reader may use', async () => {
  const { stage, alice, ask, actions } = await openOutage()
  for (const text of ['why is homeassistant down', 'the lights do nothing', 'do not touch it']) {
    const turn = await ask(text)
    assert.equal([turn.state, said(turn).includes(ERROR)], ['done', true], said(turn))
  }
  assert.equal(actions(), [])
  const turn = await ask('help')
  const own = await ask('what are my options')
  assert.equal(linksOf(turn), linksOf(own).slice(-1))
  assert.equal(linksOf(own).slice(-5, -1), ['Log', 'Edit a file', 'Backups', 'Terminal'])
  const asText = await alice.read(`${paths.conversation(own.conversation)}?as=text`)
  for (const { href } of extrasOf(own.steps[0]).links) assert.match(asText, href)

  const ofOperator = await ask('what are my options', { ...desk, scope: 'operate' })
  assert.not.match(linksOf(ofOperator).join(), /Edit a file|Terminal/)

  const complete = async (scope) => {
    const { secret } = stage.auth.tokens.create({
      name: scope,
      scope,
      by: 'alice',
      byKind: 'person',
    })
    const response = await stage.website().site.request(`http://localhost${paths.completions()}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', authorization: `Bearer ${secret}` },
      body: JSON.stringify({ messages: [{ role: 'user', content: 'why is homeassistant down' }] }),
    })
    return (await response.json()).choices[0].message.content
  }
  assert.match(await complete('operate'), /^Incident.*timeuot.*- Incident \d+: /s)
  const viewed = await complete('view')
  assert.match(viewed, /^Incident/)
  assert.not.match(viewed, /timeuot|\(incident|Leave it alone/)

  await ask(extrasOf(own.steps[0]).offers.at(-1), { ...desk, session: { id: 'browser' } })
  assert.equal(
    stage.incidents.mutes.list().map(({ object }) => object),
    ['application/303-home-assistant'],
  )
})

test('the incident stands above the words of a model at once, and is in its prompt', async () => {
  const { stage, alice, ask, lastRequest } = await openOutage(words)
  const { id } = stage.chat.ask({ text: 'why is homeassistant down', caller: desk, origin: 'web' })
  assert.match(said(stage.chat.turn(id)), ERROR)
  const turn = await ask('why is homeassistant down')
  assert.match(`${turn.model} ${said(turn)}`, /^local.*Incident.*Let me see\.$/s)
  assert.match(lastRequest(), /<incident>.*timeuot/)
  assert.ok(stage.safety.taint.taintedBy(`conversation/${turn.conversation}`))

  const byRules = await ask('is homeassistant up')
  assert.is(byRules.model, 'rules')
  assert.match(await alice.read(paths.conversation(byRules.conversation)), 'Ask the model')
  assert.match((await ask('Ask the model: is homeassistant up')).model, /^local/)
  assert.match(
    (await ask('move everything off pve, update it and move it all back')).model,
    /^claude/,
  )

  stage.models.play({ llama: [{ text: '' }] })
  assert.match((await ask('why is homeassistant down')).model, /^claude/)
  stage.models.play({ claude: [{ text: '' }] })
  const unanswered = await ask('why is homeassistant down')
  assert.equal([unanswered.state, said(unanswered).split(ERROR).length], ['done', 2])
})

test("an admin's model edits a file, and learns how each edit has ended", async () => {
  const { stage, alice, ask, until, outages, lastRequest } = await openOutage(words)
  await alice.post(paths.fileConsent(), { files: 'allow' })
  const request = 'homeassistant cannot parse its config, repair the file instead of rebooting'
  await ask(request, { ...desk, scope: 'operate' })
  assert.not.match(lastRequest(), '"name":"guest_file_edit"')

  const edit = (replacement) => ({
    calls: [{ name: 'guest_file_edit', args: { ...file, passage: 'timeuot', replacement } }],
  })
  const read = { calls: [{ name: 'guest_file_read', args: file }] }
  stage.models.play({ claude: [read, edit('patience'), ...words] })
  const approve = async ({ id }) => {
    await approveIn(stage, alice, calls(stage.chat.turn(id)).at(-1).approval)
    await until(() => stage.chat.turn(id).state === 'done', minutes(10))
    return calls(stage.chat.turn(id)).at(-1).state
  }
  const wrong = await ask(request)
  assert.match(wrong.model, /^claude/, wrong.modelReason)
  assert.is(wrong.state, 'waiting', calls(wrong).at(-1).text)
  assert.match(lastRequest(), '"name":"guest_file_edit"')
  assert.match(lastRequest(), '4| timeuot')
  assert.match(await alice.read(paths.conversation(wrong.conversation)), '+ patience: 30')
  assert.match(await alice.read(`/approvals/${calls(wrong).at(-1).approval}`), 'Only the files can')
  assert.is(await approve(wrong), 'failed')
  assert.match(lastRequest(), "unknown option 'patience'")

  const kept = stage.db
    .all('select * from memories')
    .filter((row) => row.about === `conversation/${wrong.conversation}`)
  assert.equal(kept, [])
  assert.not.match(JSON.stringify(stage.db.all('select * from steps')), /patience|hidden-3/)

  // After a repair that has failed, a mere question goes to Claude too.
  stage.models.play({ claude: [edit('timeout'), ...words] })
  assert.is(await approve(await ask('is homeassistant up')), 'done')
  await until(() => outages().length === 0)
})

test('with its incident and two readings, a request fits a window of 4,096 tokens', async () => {
  const { stage, ask } = await openOutage(words)
  const [{ id: incident }] = stage.incidents.active()
  const look = (name, args) => ({ calls: [{ name, args }] })
  const llama = [
    look('incident_status', { incident }),
    look('guest_status', { vmid: 303 }),
    ...words,
  ]
  stage.models.play({ llama })
  const { stream } = stage.llm
  const sizes: number[] = []
  stage.llm.stream = (request) => {
    const { system, tools, messages } = request.fit({ provider: 'local', window: 4096 })
    assert.match(messages[0].text, ERROR)
    sizes.push(tokensOf(system.stable + JSON.stringify(tools)) + sizeOf(messages))
    return stream(request)
  }
  assert.is((await ask('why is homeassistant down')).state, 'done')
  assert.ok(sizes.length === 3 && Math.max(...sizes) <= 4096 - 512, sizes.join())
})

test.run()
