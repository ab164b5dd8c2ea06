/** `incident_status` and `incident_repair` for machines, and the same buttons in the chat. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { approve } from '../../../cli/drills/owner.ts'
import { isRunning } from '../../../lab/world/types.ts'
import type { LiveTurn } from '../../../lib/assistant/chat/chat.ts'
import { extrasOf } from '../../../lib/assistant/chat/text.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { desk, said } from '../../support/chat.ts'
import { type CheckedDemo, openCheckedDemo } from '../../support/checked-demo.ts'
import { incidentOf } from '../../support/stage.ts'

const test = suite('the assistant and incidents')
let demo: CheckedDemo
test.after.each(() => demo?.close())

const open = async (fault, target, kind, level = 1) => {
  demo = await openCheckedDemo({ level })
  await demo.pass(minutes(1))
  demo.scenarios.on(fault, target)
  await demo.pass(minutes(8), () => incidentOf(demo, kind))
  await demo.pass(minutes(2))
  return incidentOf(demo, kind).id
}

const settle = async (promise) => {
  let isOver = false
  const tracked = promise.finally(() => {
    isOver = true
  })
  await demo.pass(minutes(3), () => isOver)
  return tracked
}

const machine = (scope) => ({ kind: 'machine', name: 'assistant', scope, from: '' })
const use = (tool, args, scope = 'operate') =>
  settle(demo.tools.call({ tool, args, caller: machine(scope) }))
const waiting = () => demo.safety.approvals.waiting()

const ask = async (...messages) => {
  let turn: LiveTurn | undefined
  for (const text of messages) {
    const { id } = demo.chat.ask({
      text,
      caller: desk,
      conversation: turn?.conversation,
      origin: 'web',
    })
    await demo.pass(minutes(3), () => !['queued', 'running'].includes(demo.chat.turn(id).state))
    turn = demo.chat.turn(id)
  }
  return turn
}
const buttonsOf = (turn) => extrasOf(turn.steps[0]).offers ?? []

test('a changed setting: the status names the former value, and its step ends the outage after an approval', async () => {
  const incident = await open('wrong-bridge', '303', 'guest.crashed', 3)
  const status = await use('incident_status', { incident })
  assert.match(status.text, 'bridge=vmbr0 → bridge=vmbr9')
  const { step } = status.data.steps.find(({ text }) => text.startsWith('Revert'))

  const viewed = await use('incident_status', { incident }, 'view')
  assert.match(viewed.text, 'you may not request')
  assert.is((await use('incident_repair', { incident, step }, 'view')).state, 'refused')
  const invented = await use('incident_repair', { incident: 999, step })
  assert.match(invented.text, /no incident/i)
  const guessed = await use('incident_repair', { incident, step: 'guest_delete' })
  assert.equal([guessed.state, waiting()], ['refused', []])

  const asked = await use('incident_repair', { incident, step })
  assert.is(asked.state, 'needs-approval', asked.text)
  assert.not.ok(isRunning(demo.world.guest(303)))
  for (let left = 3; waiting().length > 0 && left > 0; left -= 1) {
    await settle(approve(demo, waiting()[0].id))
    await demo.pass(seconds(30))
  }
  await demo.pass(minutes(10), () => !incidentOf(demo, 'guest.crashed'))
  assert.ok(isRunning(demo.world.guest(303)))
})

test('a step that was read before the incident ended changes nothing', async () => {
  const incident = await open('guest-crashed', '303', 'guest.crashed')
  const [{ step }] = (await use('incident_status', { incident })).data.steps
  const [button] = buttonsOf(await ask('fix home assistant'))
  await settle(demo.tools.call({ tool: 'guest_start', args: { vmid: 303 }, caller: desk }))
  await demo.pass(minutes(10), () => !incidentOf(demo, 'guest.crashed'))
  demo.safety.settings.set({ level: 3 }, desk.name)
  const actions = demo.tools.since(0).length

  assert.is((await use('incident_repair', { incident, step })).state, 'refused')
  assert.match(said(await ask(button)), /^Nothing was changed/)
  assert.is(demo.tools.since(0).length, actions)
})

test('the chat begins with the incident, keeps its subject, and its button is that of the page', async () => {
  const incident = await open('data-disk-full', '303', 'guest.filesystem')
  const button = `Free space on 303 homeassistant (incident ${incident})`
  const why = await ask('why is home assistant down?')
  assert.match(said(why), /^Incident \d+: The disk \/srv\/data of homeassistant is full/)
  assert.equal([buttonsOf(why), extrasOf(why.steps[0]).links.length], [[button], 1])
  assert.match(buttonsOf(await ask('what are my options')).join(), /Enlarge.*Leave it alone/)
  assert.not.match(said(why), 'has seen this since')
  assert.match(said(await ask('since when?')), 'has seen this since')

  assert.not.match(said(await ask('is twingate up', 'last 20 log lines')), 'Journal of')

  const space = await ask('is homeassistant ok', 'tell me a joke', 'what takes the space')
  assert.match(said(space), '/srv/data/recordings')
  assert.not.match(said(space), 'cluster-backup')
  for (const last of ['fix it', 'why', 'since when?'])
    assert.equal(buttonsOf(await ask('is everything ok', last)), buttonsOf(why), last)
  assert.equal(waiting(), [])

  await ask(button)
  assert.equal(
    waiting().map(({ tool, args }) => [tool, args.mount]),
    [['space_free', '/srv/data']],
  )
})

test('a clean-up that has worked is reported as done, although its step is gone', async () => {
  const args = {
    incident: await open('data-disk-full', '303', 'guest.filesystem', 3),
    step: 'space_free',
  }
  const { approval } = await use('incident_repair', args)
  await settle(approve(demo, approval.id))
  await demo.pass(minutes(8), () => !incidentOf(demo, 'guest.filesystem'))
  assert.is((await use('incident_repair', args)).state, 'done')
  assert.is((await use('incident_repair', args)).state, 'refused')
})

test('the chat does not enlarge the root disk while another one is full', async () => {
  await open('data-disk-full', '303', 'guest.filesystem')
  const turn = await ask('grow the disk of 303 (homeassistant) by 10gb')
  assert.equal(waiting(), [])
  assert.match(said(turn), '/srv/data')
  await ask('grow the disk of 300 by 1gb')
  assert.is(waiting()[0].plan.title, 'Enlarge the root disk of 300 twingate')
  const enlarged = await ask(buttonsOf(turn).find((text) => text.startsWith('Enlarge')))
  const [{ tool, args }] = enlarged.steps
  assert.equal([tool, JSON.parse(args).mount], ['guest_disk_grow', '/srv/data'])
})

test('a complaint gets the outage with its change, and an unknown name is not the last subject', async () => {
  await open('wrong-bridge', '300', 'guest.crashed')
  for (const messages of [
    ['remote access stopped working'],
    ['is twingate up', 'how full is the storage', 'is it back?'],
  ])
    assert.match(said(await ask(...messages)), /^Incident.*bridge=vmbr0 → bridge=vmbr9/s)
  const order = await ask('is pve up', 'restart plexd')
  assert.not.match(buttonsOf(order).join(), 'restart pve')
})

test('"stop it" means the application that crashes, and not its guest', async () => {
  demo = await openCheckedDemo({ level: 1 })
  demo.scenarios.on('docker-loop', 'uptime-kuma')
  await demo.pass(minutes(8), () =>
    demo.incidents.problems().some(({ detail }) => detail === 'uptime-kuma'),
  )
  assert.match(
    buttonsOf(await ask('the page is gone again', 'just stop it for now'))[0],
    /Uptime Kuma in 103/,
  )
})

test('the button in the chat is a click of the person', async () => {
  const incident = await open('guest-crashed', '303', 'guest.crashed')
  const turn = await ask(`Start (incident ${incident})`)
  assert.equal([turn.state, waiting(), isRunning(demo.world.guest(303))], ['done', [], true])
})

test.run()
