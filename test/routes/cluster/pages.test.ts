/** The pages of single guests, nodes, storages and tasks, over the simulated cluster, in three formats. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { ClientRequest } from 'node:http'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { tasksPage as tasksShape } from '../../../routes/cluster/schemas.ts'
import { scenario } from '../../support/scenario.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const pages = suite<{ jarvis: TestJarvis; asked: string[] }>('pages')

let seen: (message: unknown) => void
pages.before(async (t) => {
  t.jarvis = await openTestJarvis()
  t.asked = []
  seen = (message) => {
    const { path } = (message as { request: ClientRequest }).request
    t.asked.push(decodeURIComponent(path.replace('/api2/json', '')))
  }
  subscribe('http.client.request.start', seen)
})
pages.after(async (t) => {
  unsubscribe('http.client.request.start', seen)
  await t.jarvis.close()
})

const type = (r: Response) => r.headers.get('content-type')?.split(';')[0]
const read = async (jarvis: TestJarvis, path: string, accept = 'text/html') => {
  // The log of a task is not for viewers.
  const r = await jarvis.get(path, path.startsWith('/tasks/') ? 'operate' : 'view', accept)
  return { r, text: await r.text() }
}

for (const { path, html, text, json } of [
  {
    path: '/guests/303',
    html: /<h1 class="display"><span class="fig">303<\/span> homeassistant<\/h1>/,
    text: /^303 homeassistant {2}container on agent1 /,
    json: 'guest',
  },
  { path: '/nodes/pve', html: /<h1 class="display">pve<\/h1>/, text: /^pve {2}up /, json: 'node' },
  {
    path: '/storage/Home/local',
    html: /<h1 class="display">local<\/h1>/,
    text: /^Home\/local {2}dir/,
    json: 'storage',
  },
  {
    path: '/storage/cluster-backup',
    html: /shared by Home, agent, agent1, pve/,
    text: /backups: \d+, [\d.]+ GiB/,
    json: 'storage',
  },
  {
    path: '/tasks',
    html: /<a href="\/tasks\/UPID/,
    text: /^TASKS {2}\d+ tasks/,
    json: 'tasks',
  },
  {
    path: '/events',
    html: /<h1 class="display">Activity<\/h1>/,
    text: /^EVENTS {2}\d+/,
    json: 'events',
  },
  { path: '/guests', html: /id="panel-guests"/, text: /^GUESTS/, json: 'rows' },
  { path: '/nodes', html: /id="panel-nodes".*pve, last day/s, text: /^NODES/, json: 'rows' },
] as const)
  pages(`${path} answers as a page, as text, as JSON, and by ?as=`, async ({ jarvis }) => {
    const page = await read(jarvis, path)
    assert.is(page.r.status, 200, page.text.slice(0, 500))
    assert.is(type(page.r), 'text/html')
    assert.match(page.text, html)
    assert.is(page.text.includes('<ol class="crumbs">'), path.lastIndexOf('/') > 0)
    assert.not.match(page.text, / style=/)
    assert.match(page.r.headers.get('vary') ?? '', 'Accept')
    const plain = await read(jarvis, path, 'text/plain')
    assert.is(type(plain.r), 'text/plain')
    assert.match(plain.text, text)
    assert.not.match(plain.text, '\u2009')
    const data = await read(jarvis, path, 'application/json')
    assert.is(type(data.r), 'application/json')
    assert.ok(json in JSON.parse(data.text))
    assert.is(type((await read(jarvis, `${path}?as=json`)).r), 'application/json')
    assert.is(type((await read(jarvis, `${path}?as=text`)).r), 'text/plain')
    assert.is((await read(jarvis, `${path}?as=pdf`)).r.status, 422)
  })

pages('a guest has graphs for every span, settings, and allowed actions', async ({ jarvis }) => {
  for (const span of ['hour', 'day', 'week', 'month', 'year']) {
    const { text } = await read(jarvis, `/guests/303?span=${span}`)
    for (const id of ['cpu', 'memory', 'disk', 'network'])
      assert.match(text, new RegExp(`<section id="${id}" class="panel" data-state="fresh"`), span)
    assert.match(text, `<a href="/guests/303?span=${span}" aria-current="true">`)
  }
  const onlooker = (await read(jarvis, '/guests/303')).text
  assert.match(onlooker, 'You have read-only access.')
  assert.not.match(onlooker, 'action="/guests/303/reboot"')
  const alice = await (await jarvis.get('/guests/303', 'alice', 'text/html')).text()
  assert.match(alice, 'method="post" action="/guests/303/reboot">')
  assert.match(alice, 'method="post" action="/guests/303/shutdown">')
  assert.match(alice, /<button class="btn" id="action-start" disabled[^>]*>.*Start<\/button>/)
  assert.match(alice, 'homeassistant is running.')
  assert.match(alice, '32 GiB on nvme1')
  const { config, history, backups } = JSON.parse(
    (await read(jarvis, '/guests/302', 'application/json')).text,
  )
  assert.is(config.hostname, 'adguard')
  const steps = Math.ceil((scenario.clock.now() - Date.parse(history.from)) / 300_000)
  assert.ok([steps, steps - 1].includes(history.series.cpu.length), 'a step may just have begun')
  assert.ok(history.series.diskread.filter((v: number | null) => v !== null).length > 200)
  assert.ok(backups.length >= 3)
})

pages(
  'the list of guests has addresses and backup ages, and filters by them',
  async ({ jarvis }) => {
    await until(
      () =>
        jarvis.inventory.isComplete() && jarvis.cluster.snapshot().parts.backups.at !== undefined,
    )
    const rowsOf = async (query: string) =>
      (await read(jarvis, `/guests?${query}`)).text.match(/<tr id="guest-.*?<\/tr>/gs)!.join()
    const due = await rowsOf('only=no-backup')
    assert.match(due, /guest-303.*class="saved warn">never</s)
    assert.not.match(due, 'guest-302')
    const [address] = jarvis.inventory.of(302)!.addresses
    const found = await rowsOf(`q=${address}`)
    assert.match(found, `<td class="ip">${address}</td>`)
    assert.match(found, /class="saved">(&lt;)?\d+\u2009[hd]</)
    assert.is((await read(jarvis, '/guests?only=nonsense')).r.status, 422)
  },
)

pages(
  'the page of a guest names the node and the storage that it depends on',
  async ({ jarvis }) => {
    const { text } = await read(jarvis, '/guests/303')
    assert.equal(text.match(/(?<=>)(Node|Storage) [\w-]+(?=<\/a>)/g), [
      'Node agent1',
      'Storage nvme1',
    ])
  },
)

pages('a comparison draws the readings of each guest in the same graph', async ({ jarvis }) => {
  const { text } = await read(jarvis, '/guests/303/compare?with=302&span=year')
  const lines = /<section id="memory".*?<\/section>/s.exec(text)![0].match(/class="line" d="[^"]+/g)
  assert.is(new Set(lines).size, 2)
  assert.match(
    (await read(jarvis, '/guests/303/compare?with=302', 'text/plain')).text,
    /CPU.*302 adguard/,
  )
  assert.is((await read(jarvis, '/guests/303/compare?with=999')).r.status, 404)
})

pages('while STOP is pressed no page offers an action', async ({ jarvis }) => {
  jarvis.stop.press({ by: 'alice', from: 'test' })
  const page = await (await jarvis.get('/guests/303', 'alice', 'text/html')).text()
  jarvis.stop.release({ by: 'alice', kind: 'person', from: 'test' })
  assert.match(page, 'alice pressed STOP.')
  assert.not.match(page, 'action="/guests/303/reboot"')
})

pages('an unknown object is a 404 with a link to the nearest name', async ({ jarvis }) => {
  for (const [path, near] of [
    ['/guests/304', '/guests/30'],
    ['/nodes/agnt1', '/nodes/agent1'],
    ['/storage/cluster-bakup', '/storage/cluster-backup'],
    ['/storage/Home/locale', '/storage/Home/local'],
    ['/tasks?node=pvee', '/nodes/pve'],
  ] as const) {
    const { r, text } = await read(jarvis, path)
    assert.is(r.status, 404, path)
    assert.match(text, `<a href="${near}`, path)
    const json = await read(jarvis, path, 'application/json')
    assert.match(JSON.parse(json.text).error.near[0], near)
  }
})

pages('invalid paths and queries cause no request to the cluster', async ({ jarvis, asked }) => {
  asked.length = 0
  const upid = 'UPID:pve:000004BE:1489B074:6AFE5B68:vzdump:302:root@pam:'
  for (const [path, status] of [
    ['/guests/303?span=decade', 422],
    ['/guests/99', 404],
    ['/guests/303%2F..%2F100', 404],
    ['/guests/%3Cscript%3E', 404],
    ['/nodes/..%2Fcluster', 404],
    ['/nodes/%00', 404],
    ['/storage/pve/..', 404],
    ['/storage/Home/local?span=hour', 422],
    ['/tasks/UPID:pve', 404],
    [`/tasks/${encodeURIComponent(`${upid}/../x`)}`, 404],
    [`/tasks/${encodeURIComponent(upid)}?from=-1`, 422],
    ['/tasks?outcome=splendid', 422],
    ['/events?kind=nonsense', 422],
    ['/events?before=0', 422],
    ['/events?since=soon', 422],
    ['/events?severity=loud', 422],
  ] as const) {
    const { r, text } = await read(jarvis, path)
    assert.is(r.status, status, path)
    assert.not.match(text, /<script(?! src=)/, path)
  }
  const own = asked.filter((p) => !/^\/(cluster|access|nodes\/\w+\/(storage|rrddata))/.test(p))
  assert.equal(own, [])
})

pages('a task shows its log page by page, the end first', async ({ jarvis }) => {
  const { tasks } = tasksShape().parse(
    JSON.parse((await read(jarvis, '/tasks?type=vzdump', 'application/json')).text),
  )
  const task = tasks[0]!
  const path = `/tasks/${encodeURIComponent(task.upid)}`
  const page = await read(jarvis, path)
  assert.is(page.r.status, 200)
  assert.match(page.text, '<pre class="log" tabindex="0"')
  assert.match(page.text, /<pre[^>]*>[^<]*INFO/)
  assert.is(page.r.headers.get('refresh'), null)
  const { log } = JSON.parse((await read(jarvis, path, 'application/json')).text)
  assert.is(log.from, 0)
  assert.is(log.lines.length, log.total)
  const rest = JSON.parse((await read(jarvis, `${path}?from=1`, 'application/json')).text)
  assert.equal(rest.log.lines, log.lines.slice(1))
  const gone = encodeURIComponent(task.upid.replace(/:[0-9A-F]{8}:vzdump/, ':00000001:vzdump'))
  assert.is((await read(jarvis, `/tasks/${gone}`)).r.status, 404)
})

pages('a running task is followed only on request', async ({ jarvis }) => {
  const started = await jarvis.proxmox.guests.shutdown({ node: 'agent1', kind: 'lxc', vmid: 303 })
  const path = `/tasks/${encodeURIComponent(started.upid!)}`
  const running = await read(jarvis, path)
  if (/running for/.test(running.text)) {
    assert.is(running.r.headers.get('refresh'), null)
    assert.match(running.text, 'Follow<')
  }
  await started.outcome
  const over = await read(jarvis, `${path}?follow=1`)
  assert.is(over.r.headers.get('refresh'), null)
  assert.not.match(over.text, 'Follow<')
  const back = await jarvis.proxmox.guests.start({ node: 'agent1', kind: 'lxc', vmid: 303 })
  await back.outcome
})

pages('tasks can be filtered by node, kind, outcome and object', async ({ jarvis }) => {
  const list = async (query: string) =>
    tasksShape().parse(JSON.parse((await read(jarvis, `/tasks?${query}`, 'application/json')).text))
      .tasks
  const [some, none] = [await list('node=pve&type=vzdump&object=302'), await list('object=9999')]
  assert.ok(some.length > 0)
  for (const t of some) assert.equal([t.node, t.type, t.object], ['pve', 'vzdump', '302'])
  assert.equal(none, [])
  assert.match((await read(jarvis, '/tasks?object=9999')).text, 'Nothing to show.')
  assert.ok((await list('outcome=ok')).every((t) => t.outcome === 'ok'))
  assert.ok(
    (await list('node=pve')).length >= (await list('')).filter((t) => t.node === 'pve').length,
  )
})

pages(
  'an action is one line in the feed, and all its steps in the event log',
  async ({ jarvis }) => {
    assert.is((await jarvis.post('/guests/100/start', { as: 'alice', form: {} })).status, 303)
    await jarvis.cluster.refresh()
    const { history } = JSON.parse((await read(jarvis, '/activity?as=json')).text)
    const row = history.find(({ text }) => text.includes('100'))
    assert.equal([row.text, row.events.length], ['alice started 100 Ubuntu-Desktop.', 4])
    assert.match((await read(jarvis, '/f/events.txt')).text, row.text)
    assert.match((await read(jarvis, '/events?as=json')).text, 'action.started')
  },
)

pages(
  'with SSH a container has a terminal for admins and a count of updates, and a node a temperature graph',
  async ({ jarvis: without }) => {
    const jarvis = await openTestJarvis({ probes: ['temperatures'], ssh: true })
    try {
      const link = 'href="/terminals?at=guest'
      assert.match(await (await jarvis.get('/guests/303', 'alice', 'text/html')).text(), link)
      assert.not.match((await read(jarvis, '/guests/303')).text, link)
      const list = async () =>
        (await jarvis.get('/guests?only=updates', 'alice', 'text/html')).text()
      await list()
      await until(() => jarvis.guestUpdates?.of(303) !== undefined)
      assert.equal((await list()).match(/(?<=class="n updates">)\d+/g)?.sort(), ['2', '3'])
      await until(() => jarvis.cluster.node('pve')?.temperatures?.hottest !== undefined)
      assert.match((await read(jarvis, '/nodes/pve')).text, '<section id="temperature"')
      assert.not.match((await read(without, '/nodes/pve')).text, '<section id="temperature"')
    } finally {
      await jarvis.close()
    }
  },
)

pages('a node that is off shows what is known, and gets no request', async (t) => {
  const { jarvis, asked } = t
  const { lab, cluster } = jarvis
  lab.scenarios.on('node-down', 'agent1', { settled: true })
  await until(async () => {
    await cluster.refresh()
    return cluster.node('agent1')?.reach === 'offline'
  })
  assert.is(cluster.node('agent1')?.reach, 'offline')
  asked.length = 0
  const node = await read(jarvis, '/nodes/agent1')
  assert.is(node.r.status, 200)
  assert.match(node.text, /<section id="machine" class="panel" data-state="unknown"/)
  assert.match(node.text, /agent1 is offline since/)
  assert.match(node.text, 'homeassistant')
  const guest = await read(jarvis, '/guests/303')
  assert.is(guest.r.status, 200)
  assert.match(guest.text, 'unknown (node offline) since')
  assert.match(guest.text, 'Its node agent1 is offline since')
  const alice = await (await jarvis.get('/guests/303', 'alice', 'text/html')).text()
  assert.match(alice, 'The node of homeassistant is offline.')
  const plain = await read(jarvis, '/guests/303', 'text/plain')
  assert.match(plain.text, 'unknown (node offline)')
  const tasks = await read(jarvis, '/tasks?node=agent1')
  assert.match(tasks.text, 'agent1 is offline.')
  assert.equal(
    // Every node keeps the history of all (the node that is asked answers rrddata).
    asked.filter((path) => path.startsWith('/nodes/agent1') && !path.includes('/rrddata')),
    [],
  )
  lab.scenarios.off('node-down')
})

pages('a mistyped address is offered each page once', async ({ jarvis }) => {
  const { near } = JSON.parse((await read(jarvis, '/nodez', 'application/json')).text).error
  assert.equal(
    near.filter((href: string) => href.endsWith('/nodes')),
    ['/nodes'],
  )
})

pages('each storage in the list links to its own page', async ({ jarvis }) => {
  assert.match((await read(jarvis, '/nodes')).text, 'href="/storage/Home/local"')
})

pages('the page of a storage sets its thresholds, and follows them', async ({ jarvis }) => {
  const page = async () => (await jarvis.get('/storage/Home/local', 'alice', 'text/html')).text()
  const object = 'storage/Home/local'
  assert.match(await page(), /name="storageWarn".*name="storageCrit".*name="fullInDays"/s)
  assert.not.match(await page(), 'nearly full')
  const form = { object, storageWarn: '1' }
  const saved = await jarvis.post('/incidents/limits', { as: 'alice', form })
  assert.is(saved.headers.get('location'), '/storage/Home/local')
  assert.match(await page(), 'nearly full')
  await jarvis.post('/incidents/limits', { as: 'alice', form: { object } })
})

pages.run()
