/** Repairs go off only for a runaway, and then every screen and alert says so. */

import * as assert from 'uvu/assert'
import { endGuest } from '../../../lab/faults/guest-ends.ts'
import { callAsRoot } from '../../../lab/proxmox/as-root.ts'
import { applyConfig } from '../../../lab/proxmox/endpoints/guests.ts'
import { days, minutes } from '../../../lib/base/clock.ts'
import { describeEnding } from '../../../lib/tools/outcome.ts'
import { listenForAlerts } from '../../support/alerts-on-stage.ts'
import { browserOf, waitFor } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('repairs that are off', { probes: 'all' })

const problemOf = ({ incidents }, id) => incidents.problems().find((one) => one.id.startsWith(id))
const runs = ({ world }, vmid) => world.guest(vmid).states.at(-1).status === 'running'

test('starts that fail on several guests trip no breaker, and the next crash is repaired', async () => {
  const stage = await open()
  const failed = new Set()
  stage.bus.on('action.finished', ({ state, target }) => state === 'failed' && failed.add(target))
  for (const vmid of [300, 302, 1001]) {
    const guest = stage.world.guest(vmid)
    applyConfig(guest, { net0: 'name=eth0,bridge=vmbr9' }, stage.world.random)
    endGuest(stage.world, guest, 'killed')
  }
  assert.ok(await stage.pass(minutes(5), () => failed.size === 3), [...failed].join())
  assert.is(stage.safety.limits.breaker(), undefined)
  stage.scenarios.on('guest-crashed', '303')
  assert.ok(await stage.pass(minutes(1), () => !runs(stage, 303)))
  assert.ok(await stage.pass(minutes(3), () => runs(stage, 303)))
})

test('a failure has a known cause if Jarvis knows its error', () => {
  const endingOf = (text) =>
    describeEnding({
      tool: { words: { noun: 'Backup' } },
      action: { label: '303' },
      outcome: { result: 'failed', text },
      stop: new AbortController().signal,
    })
  assert.ok(endingOf("storage 'nas' is not online").hasKnownCause)
  assert.not.ok(endingOf('job errors').hasKnownCause)
})

test('a tripped breaker is a problem with a button, on the wall and in the alerts that it affects', async () => {
  const stage = await open()
  const alerts = await listenForAlerts(stage)
  const { read, post } = await browserOf(stage, stage.website().site)
  for (const _ of [1, 2]) stage.safety.limits.triedForbidden('a script', 'run_command')
  assert.ok(await stage.pass(minutes(1), () => problemOf(stage, 'jarvis.failing')))
  const wall = await read('/wall')
  assert.match(wall, 'Jarvis has stopped its repairs')
  assert.not.match(wall, 'All is well')

  stage.scenarios.on('guest-crashed', '303')
  const alertOf303 = () => alerts().find(({ subject }) => subject.includes('homeassistant'))
  assert.ok(await stage.pass(minutes(2), alertOf303))
  assert.match(alertOf303().text, 'Its repairs are off until you reset the circuit breaker')
  const { incident } = problemOf(stage, 'guest.crashed')
  assert.match(await read(`/incidents/${incident}`), 'Its repairs are off')
  assert.is(alerts().filter(({ subject }) => subject.startsWith('Jarvis has stopped')).length, 1)
  assert.not.ok(runs(stage, 303))

  await post(problemOf(stage, 'jarvis.failing').step.button.path)
  assert.ok(await stage.pass(minutes(2), () => runs(stage, 303)))
  assert.not.ok(problemOf(stage, 'jarvis.failing'))
})

test('an operate token that Proxmox rejects is reported before a repair needs it', async () => {
  const stage = await open()
  stage.scenarios.on('token-revoked', stage.sites.home.proxmox.tokenId('operate'))
  assert.ok(await waitFor(stage, () => problemOf(stage, 'cluster.token-rejected')))
  assert.is(problemOf(stage, 'cluster.token-rejected').step.button.text, 'Connect again')
})

test('a token of Jarvis that expires soon is reported, until it is extended', async () => {
  const stage = await open({ pollsRarely: true })
  const [user, name] = stage.sites.home.proxmox.tokenId('audit').split('!')
  const expireIn = (ms) =>
    callAsRoot(stage.world, 'PUT', `/access/users/${user}/token/${name}`, {
      expire: `${Math.floor((stage.world.now() + ms) / 1000)}`,
    })
  const problem = () => problemOf(stage, 'cluster.token-expiring')
  await expireIn(days(10.5))
  // The clock jumps to the next reading of the token, without the polls in between.
  await stage.skip(minutes(85))
  assert.ok(await stage.pass(minutes(4), problem))
  assert.is(problem().says, 'has a Proxmox API token that expires in 10 days')
  await expireIn(days(60))
  // The clock jumps to the reading that sees the extension.
  await stage.skip(minutes(85))
  assert.ok(await stage.pass(minutes(4), () => !problem()))
})

test.run()
