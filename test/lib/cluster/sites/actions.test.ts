/** Two clusters with the same names: nothing that is meant for one reaches the other. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Lab } from '../../../../lab/lab.ts'
import { minutes } from '../../../../lib/base/clock.ts'
import { allow, butler, call, person } from '../../../support/actions.ts'
import { converse, said } from '../../../support/chat.ts'
import { clientOf, use } from '../../../support/mcp.ts'
import { scenario } from '../../../support/scenario.ts'
import {
  type Given,
  openTestJarvis,
  stateIn,
  type TestJarvis,
} from '../../../support/test-jarvis.ts'
import { openLab, reportNow } from '../../../support/test-lab.ts'
import { until } from '../../../support/until.ts'

type State = { jarvis: TestJarvis; berlin: Lab }
const sites = suite<State>('actions across sites')
sites.after.each(async (t) => {
  await t.jarvis.close()
  await t.berlin.stop()
})

const open = async (t: State, given: Given = {}) => {
  t.berlin = await openLab({ ssh: true })
  t.jarvis = await openTestJarvis({ probes: 'all', sites: { berlin: t.berlin }, ...given })
  return t
}
const reopen = async (t: State, given: Given) => {
  const { lab, folder } = t.jarvis
  await t.jarvis.drop()
  t.jarvis = await openTestJarvis({ probes: 'all', lab, folder, ...given })
  return t.jarvis
}
const states = ({ jarvis, berlin }: State, vmid = 303) => [
  stateIn(jarvis.lab, vmid),
  stateIn(berlin, vmid),
]
const polled = async (so: () => boolean) =>
  assert.ok(await scenario.pass(minutes(3), so), String(so))
const urgent = ({ incidents }: TestJarvis) =>
  incidents.problems().flatMap(({ id, severity }) => (severity === 'crit' ? id : []))

for (const args of [
  { vmid: 303, cluster: 'berlin' },
  { vmid: 'berlin:303' },
  { vmid: 'Berlin:303', cluster: 'BERLIN' },
])
  sites(`${JSON.stringify(args)} acts in that site, and says so`, async (t) => {
    const { jarvis } = await open(t)
    const result = await call(jarvis, 'guest_shutdown', args)
    assert.equal(
      [result.state, result.site, ...states(t)],
      ['done', 'berlin', 'running', 'stopped'],
    )
    assert.match(result.text, /^berlin: /)
    const { target, label, args: stored } = jarvis.tools.action(result.id!)!
    assert.equal([target, label], ['guest/berlin:303', 'berlin:303 homeassistant'])
    assert.equal(stored, { vmid: 303, cluster: 'berlin' })
    assert.is(jarvis.audit().at(-1)?.target, 'guest/berlin:303')
  })

sites('a bare VMID means the site without an id in the API and in MCP', async (t) => {
  const { jarvis } = await open(t)
  const answer = await (await jarvis.post('/guests/303/shutdown')).json()
  assert.equal([answer.site, ...states(t)], ['default', 'stopped', 'running'])
  const { client } = await clientOf(jarvis)
  assert.match(
    (await use(client, 'guest_status', { vmid: 303 })).content[0]!.text,
    /^Site default.*stopped/s,
  )
  assert.match(
    (await use(client, 'guest_status', { vmid: 'berlin:303' })).content[0]!.text,
    /^Site berlin.*running/s,
  )
  const { tools } = await client.listTools()
  const clusterOf = (name: string) =>
    tools.find((tool) => tool.name === name)!.inputSchema.properties!.cluster
  assert.equal((clusterOf('guest_start') as { enum: string[] }).enum, ['default', 'berlin'])
  assert.is(clusterOf('remember'), undefined)
})

sites('unknown and mixed sites are refused, and nothing is sent', async (t) => {
  const { jarvis } = await open(t)
  const refusals = [
    ['guest_stop', { vmid: 303, cluster: 'paris' }, /no site paris/],
    ['guest_stop', { vmid: 303, cluster: '' }, /not the id of a site/],
    ['guest_stop', { vmid: 303, cluster: null }, /not the id of a site/],
    ['guest_stop', { vmid: 'paris:303' }, /no site paris/],
    ['guest_stop', { vmid: 303, cluster: '../x' }, /not the id of a site/],
    ['guest_stop', { vmid: 'berlin:303', cluster: 'default' }, /vmid is in berlin/],
    ['guest_migrate', { vmid: 303, target: 'berlin:pve' }, /target is in berlin/],
    ['guest_stop', { vmid: 'berlin:999' }, /^berlin: There is no guest 999/],
  ] as const
  for (const [tool, args, why] of refusals) {
    const { state, text } = await call(jarvis, tool, args)
    assert.is(state, 'refused')
    assert.match(text, why)
  }
  assert.equal(jarvis.writes, [])
})

sites('protection, exceptions and stricter rules hold in their own site only', async (t) => {
  const { jarvis } = await open(t)
  const verdicts = async () => {
    const asked = [303, 'berlin:303'].map((vmid) =>
      jarvis.tools.dryRun({ tool: 'guest_reboot', args: { vmid }, caller: butler }),
    )
    return (await Promise.all(asked)).map(({ verdict }) => verdict.verdict)
  }
  const none = { marked: {}, exceptions: [], overrides: [] }
  for (const [site, expected] of [
    [undefined, ['ask', 'run']],
    ['berlin', ['run', 'ask']],
  ] as const) {
    const key = site ? `guest/${site}:303` : 'guest/303'
    for (const change of [
      { marked: { [key]: 'the heating' } },
      { exceptions: [{ vmid: 303, site, allows: 'ask', why: 'the heating' }] },
      { overrides: [{ target: key, tier: 'RED', why: 'the heating' }] },
    ] as const) {
      jarvis.safety.settings.set({ ...none, ...change }, 'alice')
      assert.equal(await verdicts(), expected, JSON.stringify(change))
    }
  }
})

sites('each site has its own approval, which ends with that site', async (t) => {
  const { jarvis, berlin } = await open(t, { safety: { level: 3 } })
  const home = await call(jarvis, 'guest_shutdown', { vmid: 303 })
  const away = await call(jarvis, 'guest_shutdown', { vmid: 'berlin:303' })
  await allow(jarvis, away.approval!.id)
  await polled(() => jarvis.news.some(({ kind }) => kind === 'guest.condition'))
  assert.equal(states(t), ['running', 'stopped'])
  assert.equal(
    jarvis.safety.approvals.waiting().map(({ id }) => id),
    [home.approval!.id],
  )

  // With berlin as the only site a bare VMID means berlin, but not in what was asked before.
  const alone = await reopen(t, { sites: { berlin }, withoutDefault: true })
  const error = await allow(alone, home.approval!.id).catch((thrown) => thrown)
  assert.match(error.message, /Name the site/)
  assert.is((await call(alone, 'guest_start', { vmid: 303 }, { as: person })).site, 'berlin')
  assert.equal(states(t), ['running', 'running'])
  assert.match((await call(alone, 'environment_start', { name: 'dev' })).text, /site without an id/)
})

sites('lost quorum stops changes in its own site only', async (t) => {
  const { jarvis, berlin } = await open(t)
  berlin.scenarios.on('no-quorum')
  await polled(() => urgent(jarvis).includes('quorum.lost cluster/berlin'))
  assert.equal(
    urgent(jarvis).filter((id) => !id.includes('berlin')),
    [],
  )
  const { vmid } = berlin.world.guests.find(({ node }) => ['Home', 'pve'].includes(node))!
  const away = await call(
    jarvis,
    'guest_snapshot',
    { vmid, name: 'a1', cluster: 'berlin' },
    { as: person },
  )
  assert.is(away.error?.details?.rule, 'quorum')
  assert.is((await call(jarvis, 'guest_shutdown', { vmid: 303 })).state, 'done')
})

sites('"Wake all" on the page of one site wakes no other', async (t) => {
  const { jarvis, berlin } = await open(t)
  for (const lab of [jarvis.lab, berlin]) lab.scenarios.on('no-quorum')
  await polled(
    () => jarvis.cluster.snapshot().nodes.filter(({ reach }) => reach === 'offline').length === 4,
  )
  const page = await (await jarvis.get('/nodes?site=berlin', 'alice', 'text/html')).text()
  const [, action] = /action="(\/power\/wake\/all[^"]*)"/.exec(page)!
  await jarvis.post(action!, { form: { wait: '0' } })
  const asked = jarvis.audit().flatMap(({ what, target }) => (what === 'wake_node' ? [target] : []))
  assert.ok(asked.length > 0 && asked.every((target) => target?.includes('berlin:')), asked.join())
})

sites('a crash is repaired in its site, and a hold in the other does not cover it', async (t) => {
  const { jarvis, berlin } = await open(t, { repairs: true })
  await call(jarvis, 'guest_shutdown', { vmid: 303 }, { as: person })
  const { node } = berlin.world.guests.find(({ vmid }) => vmid === 303)!
  for (const object of ['guest/303', `node/${node}`])
    jarvis.incidents.mutes.add({ object, reason: 'work', madeBy: 'alice' })
  jarvis.incidents.restartPolicies.set(303, 'no', 'alice')
  await polled(() => jarvis.services.sites.of('berlin').inventory.of(303) !== undefined)
  berlin.scenarios.on('guest-crashed', '303')
  const job = () => jarvis.jobs.list({ kind: 'runbook' })[0]
  await polled(() => job()?.state === 'done')
  assert.equal(
    [job()?.target, job()?.state, ...states(t)],
    ['guest/berlin:303', 'done', 'stopped', 'running'],
  )
})

sites('a removed site leaves its audit rows, and no open incident', async (t) => {
  const { jarvis, berlin } = await open(t)
  await call(jarvis, 'guest_reboot', { vmid: 'berlin:303' })
  const { approval } = await call(jarvis, 'guest_stop', { vmid: 'berlin:303' })
  assert.not.match(JSON.stringify(jarvis.safety.approvals.find(approval!.id)!.plan), /[^:]303 home/)
  berlin.scenarios.on('no-quorum')
  await polled(() => urgent(jarvis).includes('quorum.lost cluster/berlin'))
  const alone = await reopen(t, {})
  await alone.tools.recover()
  assert.is(alone.safety.approvals.find(approval!.id)?.endedWhy, 'its site was removed')
  assert.equal(
    alone.incidents.active().filter(({ object }) => object.includes('berlin')),
    [],
  )
  assert.is(alone.incidents.ended({ object: 'cluster/berlin' })[0]?.endedBy, 'its site was removed')
  assert.ok(alone.audit().some(({ target }) => target === 'guest/berlin:303'))
  for (const path of ['/', '/incidents', '/audit', '/events', '/incidents/1'])
    assert.is((await alone.get(path, 'alice', 'text/html')).status, 200, path)
})

sites('a restart tells no news about sites that differ', async (t) => {
  const { jarvis, berlin } = await open(t)
  await call(jarvis, 'guest_shutdown', { vmid: 'berlin:303' })
  await polled(() => jarvis.news.some(({ kind }) => kind === 'guest.condition'))
  reportNow(berlin)
  const again = await reopen(t, { sites: { berlin } })
  assert.equal(
    again.news.filter(({ kind }) => /^(guest|node|storage)\./.test(kind)),
    [],
  )
})

sites('commands reach the nodes of their site, and no others', async (t) => {
  const { jarvis } = await open(t, { sshOf: 'berlin' })
  const run = (args: object) =>
    call(jarvis, 'run_command', { command: 'uptime', ...args }, { as: person })
  assert.is((await run({ node: 'berlin:pve' })).state, 'done')
  assert.match((await run({ node: 'pve' })).text, /no host pve/)
  assert.equal(
    jarvis.services.sites.all.map(({ hasSsh }) => hasSsh),
    [false, true],
  )
  const targets = jarvis.terminals.targets().map(({ key }) => key)
  assert.ok(
    targets.includes('node/berlin:pve') && targets.every((key) => key.includes('/berlin:')),
    targets.join(),
  )
})

sites('the chat asks which site is meant, and takes the answer', async (t) => {
  const { jarvis } = await open(t)
  const { chat } = jarvis.services
  for (const order of ['shut down 303', 'shut down homeassistant'])
    assert.match(
      JSON.stringify(await converse({ chat }, order)),
      /shut down default:303.*shut down berlin:303/s,
    )
  assert.match(
    JSON.stringify(await converse({ chat }, 'reboot node pve')),
    /default:pve.*berlin:pve/s,
  )
  assert.equal(jarvis.writes, [])
  await converse({ chat }, 'shut down 303 in berlin')
  await until(() => states(t)[1] === 'stopped')
  assert.equal(states(t), ['running', 'stopped'])
  await polled(() => jarvis.news.some(({ kind }) => kind === 'guest.condition'))
  assert.match(
    said(await converse({ chat }, 'is 303 running?')),
    /- 303 .* running.*- berlin:303 .* stopped/s,
  )
  await converse({ chat }, 'shut down default:303')
  await until(() => states(t)[0] === 'stopped')
  assert.equal(states(t), ['stopped', 'stopped'])
})

sites('a model that names no site gets the only one that fits, or a question', async (t) => {
  const { jarvis, berlin } = await open(t)
  const as = { ...person, via: 'chat' } as const
  const { state, text } = await call(jarvis, 'guest_shutdown', { vmid: 303 }, { as })
  assert.equal([state, text], ['refused', '303 can be in several sites: default, berlin.'])
  berlin.world.guests.find(({ vmid }) => vmid === 303)!.vmid = 777
  await polled(() => jarvis.cluster.snapshot().guests.some(({ vmid }) => vmid === 777))
  assert.is((await call(jarvis, 'guest_status', { vmid: 777 }, { as })).site, 'berlin')
  assert.match((await call(jarvis, 'guest_status', { vmid: 777 })).error!.next!, 'It is in: berlin')
})

sites('jobs judge a guest only by the checks of its own site', async (t) => {
  const { checks, clusterJobs } = (await open(t)).jarvis.services
  const checkOf = (name, guest) => ({
    definition: { name, guest, push: true, everySeconds: 60, timeoutSeconds: 1 },
  })
  checks.add([checkOf('here', '303'), checkOf('there', 'berlin:303')], 'test')
  const namesIn = (site) =>
    clusterJobs
      .siteOf(site)
      .checksOf(303)
      .map(({ check }) => check.name)
  assert.equal([namesIn(undefined), namesIn('berlin')], [['here'], ['there']])
})

sites.run()
