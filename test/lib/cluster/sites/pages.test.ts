/** Pages and JSON with two clusters of equal names. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Lab } from '../../../../lab/lab.ts'
import { paths } from '../../../../lib/base/urls.ts'
import { state as stateShape } from '../../../../routes/cluster/schemas.ts'
import { call } from '../../../support/actions.ts'
import { converse, said } from '../../../support/chat.ts'
import { openTestJarvis, type TestJarvis } from '../../../support/test-jarvis.ts'
import { openLab } from '../../../support/test-lab.ts'
import { until } from '../../../support/until.ts'

const pages = suite<{ jarvis: TestJarvis; berlin: Lab }>('pages with sites')
pages.before(async (t) => {
  t.berlin = await openLab()
  t.jarvis = await openTestJarvis({ sites: { berlin: t.berlin } })
  await call(t.jarvis, 'guest_snapshot', { vmid: 'berlin:303', name: 'onlyinberlin' })
  await t.jarvis.cluster.refresh()
  await until(() => t.jarvis.cluster.snapshot().backups.some(({ site }) => site === 'berlin'))
})
pages.after(async ({ jarvis, berlin }) => {
  await jarvis.close()
  await berlin.stop()
})

const htmlOf = async (jarvis: TestJarvis, path: string) => {
  const answer = await jarvis.get(path, 'alice', 'text/html')
  assert.is(answer.status, 200, path)
  return answer.text()
}
const OBJECT = /^\/(?:guests|nodes|storage|tasks|power\/wake)\/(?!bulk|all)|^\/terminals\?at=/
const objectLinks = (html: string) =>
  [...html.matchAll(/(?:href|action|hx-get|data-ticket)="(\/[^"#]*)/g)]
    .map(([, url]) => url!.replaceAll('&amp;', '&'))
    .filter((url) => OBJECT.test(url))

pages('the page of updates shows the chosen site alone', async ({ jarvis }) => {
  const sitesOf = async (query: string) =>
    (await (await jarvis.get(`/updates?as=json${query}`)).json()).sites.map(({ site }) => site)
  assert.equal(await sitesOf(''), [null, 'berlin'])
  assert.equal(await sitesOf('&site=berlin'), ['berlin'])
  assert.equal(await sitesOf('&site=default'), [null])
  assert.match(await htmlOf(jarvis, '/updates'), 'href="/updates?site=berlin"')
})

pages('no link or form on a page of one site leads into another', async ({ jarvis }) => {
  const lists = ['/', '/guests', '/nodes', '/tasks', '/incidents', '/events']
  const queue = new Set(lists.map((path) => `${path}?site=berlin`))
  const strays: string[] = []
  for (const path of queue)
    for (const url of objectLinks(await htmlOf(jarvis, path))) {
      if (!url.includes('berlin')) strays.push(`${url} on ${path}`)
      else if (/^\/(storage\/[^?]+|(guests|nodes|tasks)\/[^/?]+)$/.test(url)) queue.add(url)
    }
  assert.equal(strays, [])
  for (const kind of ['guests', 'nodes', 'storage', 'tasks'])
    assert.ok(
      [...queue].some((path) => path.startsWith(`/${kind}/berlin`)),
      kind,
    )
})

pages('a page of an object reads from its own site', async ({ jarvis }) => {
  assert.match(await htmlOf(jarvis, '/guests/berlin:303'), 'onlyinberlin')
  assert.not.match(await htmlOf(jarvis, '/guests/303'), 'onlyinberlin')
  const { tasks } = await (await jarvis.get('/tasks?node=berlin:agent1&type=vzsnapshot')).json()
  const [{ upid, object }] = tasks
  assert.is(object, 'berlin:303')
  assert.is((await jarvis.get(`/tasks/${encodeURIComponent(upid)}`)).status, 200)
})

pages('no id stands twice on a page of all sites', async ({ jarvis }) => {
  for (const path of ['/', '/guests', '/nodes', '/tasks']) {
    const ids = [...(await htmlOf(jarvis, path)).matchAll(/ id="([^"]+)"/g)].map(([, id]) => id)
    assert.equal(
      ids.filter((id, i) => ids.indexOf(id) !== i),
      [],
      path,
    )
  }
})

pages('the state names the site of each row, and can be filtered', async ({ jarvis }) => {
  const refsOf = async (query: string) => {
    const { guests } = stateShape().parse(await (await jarvis.get(`/api/state${query}`)).json())
    return guests.filter(({ vmid }) => vmid === 303).map(({ site, ref, node }) => [site, ref, node])
  }
  const [home, berlin] = [
    ['default', '303', 'agent1'],
    ['berlin', 'berlin:303', 'berlin:agent1'],
  ]
  assert.equal(await refsOf(''), [home, berlin])
  assert.equal(await refsOf('?site=default'), [home])
  assert.equal(await refsOf('?site=Berlin'), [berlin])
  const unknown = await jarvis.get('/api/state?site=paris')
  assert.is(unknown.status, 404)
  assert.match(await unknown.text(), 'Sites: default, berlin.')
})

pages('the menu keeps the filter, and readiness lists each site', async ({ jarvis }) => {
  assert.match(await htmlOf(jarvis, '/?site=berlin'), 'href="/incidents?site=berlin"')
  assert.match(
    await (await jarvis.get('/readyz', 'view', 'text/plain')).text(),
    'site berlin: 4 of 4 nodes',
  )
})

pages('events are filtered by site', async ({ jarvis }) => {
  const subjects = async (site: string) =>
    (await (await jarvis.get(`/api/events?kind=action&site=${site}`)).json()).events.map(
      (e: { subject: string }) => e.subject,
    )
  assert.equal(await subjects('berlin'), ['guest/berlin:303', 'guest/berlin:303'])
  assert.equal(await subjects('default'), [])
})

pages('metrics of the site without an id keep their labels', async ({ jarvis }) => {
  const text = await (await jarvis.get('/metrics', 'view', 'text/plain')).text()
  assert.match(text, /^jarvis_quorate 1\njarvis_quorate\{site="berlin"\} 1$/m)
  assert.match(text, 'jarvis_node_up{node="pve"} 1')
})

pages('a private panel cannot be followed by the name of its filtered copy', async ({ jarvis }) => {
  const stream = await jarvis.get(
    '/live?panels=approvals&site=berlin',
    'alice',
    'text/event-stream',
  )
  await stream.body?.cancel()
  assert.is((await jarvis.get('/live?panels=approvals@berlin')).status, 404)
})

const setThreshold = async (jarvis: TestJarvis, object: string, own: Record<string, string>) => {
  const answer = await jarvis.post('/incidents/limits', { as: 'alice', form: { object, ...own } })
  assert.is(answer.status, 303)
}

pages('panel, page, chat and events follow the threshold of one storage', async ({ jarvis }) => {
  const id = 'berlin:pve/local'
  await setThreshold(jarvis, `storage/${id}`, { storageWarn: '1' })
  const tick = 'class="limit" x1="1%"'
  assert.match(await htmlOf(jarvis, '/nodes?site=berlin'), tick)
  assert.not.match(await htmlOf(jarvis, '/nodes?site=default'), tick)
  const page = await htmlOf(jarvis, paths.storage(id))
  assert.match(page, tick)
  assert.match(page, 'nearly full')
  assert.not.match(await htmlOf(jarvis, paths.storage('pve/local')), 'nearly full')
  const answer = said(await converse(jarvis.services, 'which storage is nearly full?'))
  assert.match(answer, /^Nearly full: .*local on berlin:pve at/)
  assert.not.match(answer, 'local on pve')
  await jarvis.cluster.refresh()
  const events = jarvis.services.events
    .query({ limit: 100 })
    .filter(({ kind }) => kind === 'storage.filling')
  assert.equal(
    events.map(({ subject }) => subject),
    [`storage/${id}`],
  )
})

pages('graphs follow the thresholds of their node or guest', async ({ jarvis }) => {
  const lines = async (path: string) =>
    (await htmlOf(jarvis, path)).match(/<path class="limit"[^>]*>/g)
  for (const [object, path, own] of [
    ['node/berlin:pve', '/nodes/berlin:pve', { memory: '1' }],
    ['guest/berlin:303', '/guests/berlin:303', { memory: '1' }],
  ] as const) {
    const before = await lines(path)
    await setThreshold(jarvis, object, own)
    assert.not.equal(await lines(path), before, path)
  }
})

pages('a backup is old by the threshold of its guest', async ({ jarvis }) => {
  const without = async (site: string) =>
    Number(/(\d+) of \d+ guests without/.exec(await htmlOf(jarvis, `/f/backups?site=${site}`))?.[1])
  const [berlin, home] = [await without('berlin'), await without('default')]
  await setThreshold(jarvis, 'guest/berlin:100', { backupDays: '1' })
  assert.equal([await without('berlin'), await without('default')], [berlin + 1, home])
})

pages.run()
