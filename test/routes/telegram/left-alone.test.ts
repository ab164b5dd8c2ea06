/** An outage that was left alone in Telegram is neither hidden nor stuck there. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { openPaired, setRole } from '../../support/paired-bot.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('an outage that is left alone', { hasFiles: true })

test('the chat still names it, and one tap ends its mute', async () => {
  const t = await openPaired(open)
  const { stage, owner, until } = t
  await t.bob.post(paths.machinesAction('away'), { fixesWhenAway: 'on' })
  const alert = await t.breakConfig()
  const labels = () => t.reread(alert).buttons.map(({ text }) => text)
  await t.press(owner, alert, 1)
  await until(() => labels()[0] === 'Stop leaving it alone')
  for (const question of ['what is down?', 'how is the cluster?', 'fix homeassistant'])
    assert.match(await t.ask(question), /leave this alone: Incident \d+: .* is down/, question)
  assert.not.match(await t.ask('how hot is pve?'), 'leave this alone')

  setRole(stage, 'view')
  assert.match(await t.press(owner, t.reread(alert)), 'This needs the role operate')
  setRole(stage, 'admin')
  await t.press(owner, t.reread(alert))
  await until(() => labels()[0] === 'Revert the edit of configuration.yaml')
  assert.equal(stage.incidents.mutes.list(), [])
  await stage.pass(minutes(20))
  assert.is(t.reverts(), 0)
})

test('a button does not end a mute that has replaced its own', async () => {
  const t = await openPaired(open)
  const { stage, owner, until } = t
  await t.bob.post(paths.machinesAction('away'), { fixesWhenAway: 'on' })
  const alert = await t.breakConfig()
  await t.press(owner, alert, 1)
  await until(() => t.reread(alert).buttons[0]?.text === 'Stop leaving it alone')
  await stage.pass(minutes(1))
  const shown = t.reread(alert)
  const { mutes } = stage.incidents
  const [{ id, madeAt: _, ...first }] = mutes.list()
  mutes.remove(id)
  const second = mutes.add({ ...first, reason: 'I am at work on it' })
  await t.press(owner, shown)
  await until(() => t.reread(alert).text.includes('has ended or was replaced'), minutes(1))
  assert.equal(mutes.list(), [second])
})

test('the choice says what it lacks', async () => {
  const { stage, bob } = await openPaired(open)
  const read = () => bob.read(paths.machines())
  await bob.post(paths.machinesAction('away'), { fixesWhenAway: 'on' })
  assert.not.match(await read(), 'It covers no edit')
  stage.sites.home.changes.copies.setOn(false)
  assert.match(await read(), 'It covers no edit')
})

test.run()
