/** The power state of the nodes over HTTP, and waking them in the lab. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type * as z from 'zod'
import {
  actionDone,
  actionRunning,
  panelShapes,
  wakeResults,
} from '../../../routes/cluster/schemas.ts'
import { failure } from '../../../routes/http/schemas.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { openLab } from '../../support/test-lab.ts'
import { until } from '../../support/until.ts'

const power = suite<{ jarvis: TestJarvis }>('power')
power.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all' })
})
power.after.each((t) => t.jarvis.close())

const statusOf = async (jarvis: TestJarvis) =>
  panelShapes().power.parse(await (await jarvis.get('/power/status.json')).json())
const rowOf = async (jarvis: TestJarvis, node: string) =>
  (await statusOf(jarvis)).rows.find((r) => r.node === node)!
const failureOf = async (r: Response) => failure().parse(await r.json()).error

/** Switches nodes off, after the cluster has noticed. */
const cut = async ({ lab, cluster }: TestJarvis, ...nodes: string[]) => {
  lab.scenarios.on('node-down', nodes.join(','), { settled: true })
  await cluster.refresh()
  assert.is(cluster.node(nodes[0]!)?.reach, 'offline')
}

power('waking a node is one action, which ends when the node is back in the cluster', async (t) => {
  const { jarvis } = t
  await cut(jarvis, 'agent1')
  const mac = jarvis.lab.nodes.find((n) => n.name === 'agent1')!.mac.toLowerCase()
  const row = await rowOf(jarvis, 'agent1')
  assert.equal([row.power, row.wakeable, row.waking], ['off', true, null])
  const r = await jarvis.post('/power/wake/AGENT1')
  assert.is(r.status, 200, await r.clone().text())
  const { result } = actionDone().parse(await r.json())
  assert.is(result.text, 'Wake-up done: agent1 is online.')
  assert.equal(jarvis.packets, [mac])
  assert.is(jarvis.writes.length, 1, 'a running node sends a packet too')
  assert.is((await rowOf(jarvis, 'agent1')).power, 'on')
  assert.equal(jarvis.kinds(), ['action.started', 'action.finished'])
  const [first, last] = jarvis.audit()
  assert.equal([first?.what, first?.target, last?.outcome], ['wake_node', 'node/agent1', 'done'])
})

power('a running node is not woken, and a starting node is not woken twice', async ({ jarvis }) => {
  const on = await jarvis.post('/power/wake/pve')
  assert.is(on.status, 409)
  assert.match((await failureOf(on)).message, 'pve is already online.')
  await cut(jarvis, 'agent1')
  const first = await jarvis.post('/power/wake/agent1', { form: { wait: '0' } })
  assert.is(first.status, 202)
  const { running } = actionRunning().parse(await first.json())
  assert.match(running.url, /^\/api\/actions\/\d+$/)
  const second = await jarvis.post('/power/wake/agent1')
  assert.is(second.status, 409)
  assert.match((await failureOf(second)).message, /agent1 is being woken by test operate/)
  assert.is(jarvis.packets.length, 1)
  await until(() => jarvis.tools.running().length === 0)
})

power('page, text, JSON and curl show the same while a node starts', async ({ jarvis }) => {
  await cut(jarvis, 'agent1')
  await jarvis.post('/power/wake/agent1', { form: { wait: '0' } })
  const row = await rowOf(jarvis, 'agent1')
  assert.is(row.waking?.by, 'test operate')
  assert.equal([row.wakeable, row.whyNot], [false, 'It is being woken.'])
  const since = row.waking!.since.slice(11, 16)
  const page = await (await jarvis.get('/nodes', 'alice', 'text/html')).text()
  const shown = /<tr id="power-agent1".*?<\/tr>/s.exec(page)?.[0] ?? ''
  assert.match(shown, `waking since ${since}<`)
  assert.match(shown, 'by test operate')
  assert.not.match(shown, '<button')
  const line = (text: string) => text.split('\n').find((l) => l.startsWith('agent1'))!
  const text = await (await jarvis.get('/power/status.txt')).text()
  assert.match(line(text), /^agent1 +waking .* waking since/)
  assert.match(text, '3 of 4 nodes on, 1 waking')
  const curl = await (await jarvis.get('/f/power', 'view', 'text/plain')).text()
  assert.is(line(curl), line(text))
  const json = await (await jarvis.get('/f/power', 'view')).json()
  assert.equal(
    (json as z.infer<ReturnType<typeof panelShapes>['power']>).rows,
    (await statusOf(jarvis)).rows,
  )
  await until(() => jarvis.tools.running().length === 0)
})

power('a view token sees the power page and wakes no node', async ({ jarvis }) => {
  await cut(jarvis, 'agent1')
  for (const path of ['/power/wake/agent1', '/power/wake/all'])
    assert.is((await jarvis.post(path, { as: 'view' })).status, 403, path)
  assert.is((await jarvis.get('/f/power', 'view')).status, 200)
  assert.equal(jarvis.packets, [])
})

power('all nodes that are off can be woken at once, also without quorum', async ({ jarvis }) => {
  await cut(jarvis, 'agent1', 'agent')
  assert.is(jarvis.cluster.snapshot().cluster.quorate, false)
  const page = await (await jarvis.get('/nodes', 'alice', 'text/html')).text()
  assert.match(page, 'Wake all 2')
  const r = await jarvis.post('/power/wake/all')
  assert.is(r.status, 200, await r.clone().text())
  const { success, results } = wakeResults().parse(await r.json())
  assert.is(success, true)
  assert.equal(
    results.map((one) => [one.node, one.state, one.action !== null]),
    [
      ['Home', 'on', false],
      ['pve', 'on', false],
      ['agent1', 'done', true],
      ['agent', 'done', true],
    ],
  )
  const again = wakeResults().parse(await (await jarvis.post('/power/wake/all')).json())
  assert.ok(again.results.every((one) => one.state === 'on'))
  assert.is(jarvis.packets.length, 2)
})

power('STOP refuses to wake one or all nodes, and the button says so', async ({ jarvis }) => {
  await cut(jarvis, 'agent1')
  jarvis.stop.press({ by: 'alice', from: '' })
  for (const path of ['/power/wake/agent1', '/power/wake/all'])
    assert.is((await jarvis.post(path)).status, 503, path)
  assert.is((await rowOf(jarvis, 'agent1')).whyNot, 'STOP is pressed.')
  const page = await (await jarvis.get('/nodes', 'alice', 'text/html')).text()
  assert.match(
    page,
    /disabled[^>]*>(<svg.*?<\/svg>)?Wake<\/button> <span\s+class="reason"[^>]*>STOP is/s,
  )
  assert.equal(jarvis.packets, [])
})

power('a form redirects to its page, htmx gets the row', async ({ jarvis }) => {
  await cut(jarvis, 'agent1')
  const referer = { referer: 'http://localhost/power' }
  const row = await jarvis.post('/power/wake/agent1', {
    as: 'alice',
    form: { wait: '0' },
    headers: { 'hx-request': 'true' },
  })
  assert.match(await row.text(), /^<tr id="power-agent1"/)
  const all = await jarvis.post('/power/wake/all', { as: 'alice', form: {}, headers: referer })
  // No other node is off, and this one is already being woken: the error page says so.
  assert.is(all.status, 409)
  await until(() => jarvis.tools.running().length === 0)
  const back = await jarvis.post('/power/wake/all', { as: 'alice', form: {}, headers: referer })
  assert.equal([back.status, back.headers.get('location')], [303, '/nodes'])
})

power(
  'an unknown node, a time-out that is too long and an unknown field are refused',
  async (t) => {
    const missing = await t.jarvis.post('/power/wake/agnet1')
    assert.is(missing.status, 404)
    assert.match((await failureOf(missing)).next ?? '', 'agent1')
    await cut(t.jarvis, 'agent1')
    for (const form of [{ wait: '26' }, { wait: '-1' }, { force: '1' }] as Record<string, string>[])
      assert.is((await t.jarvis.post('/power/wake/agent1', { form })).status, 422)
    assert.equal(t.jarvis.packets, [])
  },
)

power.run()

const learning = suite('MAC addresses')

learning('are learned while a node is on, survive a restart, and go with the node', async () => {
  const jarvis = await openTestJarvis({ probes: 'all', withoutMacs: true })
  try {
    await until(() => jarvis.macs.of('agent1') !== undefined)
    assert.equal(jarvis.macs.of('agent1'), {
      mac: jarvis.lab.nodes.find((n) => n.name === 'agent1')!.mac.toLowerCase(),
      broadcast: undefined,
      from: 'learned',
    })
    await standsEverywhere(jarvis, 'agent1', jarvis.macs.of('agent1')!.mac)
    await jarvis.drop()
    jarvis.lab.scenarios.on('node-down', 'agent1', { settled: true })
    const again = await openTestJarvis({
      probes: 'all',
      withoutMacs: true,
      lab: jarvis.lab,
      folder: jarvis.folder,
    })
    try {
      const r = await again.post('/power/wake/agent1')
      assert.is(r.status, 200, await r.clone().text())
    } finally {
      await again.drop()
    }
  } finally {
    await jarvis.lab.stop()
  }
})

/** Every place that shows the node also shows its address. */
const standsEverywhere = async (jarvis: TestJarvis, node: string, mac: string) => {
  for (const path of ['/nodes/agent1', '/f/nodes', '/nodes', '/api/state']) {
    const told = await (await jarvis.get(path)).json()
    const all = (told.nodes ?? told.rows ?? [told.node]) as { name: string; mac: string | null }[]
    assert.is(all.find((n) => n.name === node)?.mac, mac, path)
  }
  assert.match(await (await jarvis.get(`/nodes/${node}`, 'alice', 'text/html')).text(), mac)
}

/** A lab whose nodes do not report their MAC address. */
const nameless = async () => {
  const lab = await openLab()
  for (const node of lab.world.nodes) delete node.options.wakeonlan
  return { lab }
}

learning('are learned from the network, where the options of a node have none', async () => {
  const { lab } = await nameless()
  const ip = lab.world.nodes.find((n) => n.name === 'agent1')!.ip
  const neighbours = `IP address HW type Flags HW address Mask Device\n${ip} 0x1 0x2 BC:24:11:00:00:07 * eth0\n`
  const jarvis = await openTestJarvis({ probes: 'all', withoutMacs: true, lab, neighbours })
  try {
    await until(() => jarvis.macs.of('agent1') !== undefined)
    assert.is(jarvis.macs.of('agent1')?.mac, 'bc:24:11:00:00:07')
  } finally {
    await jarvis.close()
  }
})

learning('another node may know the address of one that is off', async () => {
  const { lab } = await nameless()
  const jarvis = await openTestJarvis({ probes: 'all', withoutMacs: true, lab })
  try {
    await until(() => jarvis.writes.length === 0 && jarvis.inventory.isComplete())
    const node = lab.world.nodes.find((n) => n.name === 'agent1')!
    await cut(jarvis, 'agent1')
    node.options.wakeonlan = node.mac
    const r = await jarvis.post('/power/wake/agent1')
    assert.is(r.status, 200, await r.clone().text())
    assert.match(jarvis.writes.join(), 'POST /nodes/agent1/wakeonlan')
    assert.is(jarvis.macs.of('agent1')?.mac, node.mac.toLowerCase())
  } finally {
    await jarvis.close()
  }
})

learning('without a MAC address the refusal says how to set it', async () => {
  const jarvis = await openTestJarvis({ probes: 'all', withoutMacs: true, ...(await nameless()) })
  try {
    await cut(jarvis, 'agent1')
    const r = await jarvis.post('/power/wake/agent1')
    assert.is(r.status, 409)
    const { message, next } = await failureOf(r)
    assert.match(message, 'The MAC address of agent1 is unknown')
    assert.match(next ?? '', 'pvenode config set --wakeonlan')
    assert.match((await rowOf(jarvis, 'agent1')).whyNot ?? '', 'No MAC address')
  } finally {
    await jarvis.close()
  }
})

learning.run()
