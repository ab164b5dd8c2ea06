/** The pages of incidents, and what a person says about one. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, minutes } from '../../../lib/base/clock.ts'
import { alarmMessage } from '../../../lib/incidents/alerts/incident-messages.ts'
import type { Problem } from '../../../lib/incidents/problems/problems.ts'
import { createIncidentStore } from '../../../lib/incidents/store.ts'
import { createMailHtml } from '../../../routes/alerts/mail.ts'
import { scenario } from '../../support/scenario.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const pages = suite<{ jarvis: TestJarvis; id: number }>('pages of incidents')
pages.before(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all' })
  t.jarvis.lab.scenarios.on('node-down', 'agent', { settled: true })
  const found = () => t.jarvis.incidents.problems().find((p) => p.object === 'node/agent')
  await until(() => {
    void t.jarvis.cluster.refresh()
    return found() !== undefined
  })
  t.id = found()!.incident
})
pages.after(({ jarvis }) => jarvis.close())

const textOf = async (answer: Response | Promise<Response>) => (await answer).text()

pages('the list and the incident answer as page, text and JSON', async ({ jarvis, id }) => {
  for (const path of ['/incidents', `/incidents/${id}`]) {
    assert.match(await textOf(jarvis.get(path, 'alice', 'text/html')), 'agent is offline')
    assert.match(await textOf(jarvis.get(path, 'view', 'text/plain')), 'agent is offline')
    assert.match(await textOf(jarvis.get(path)), '"object": "node/agent"')
  }
  assert.is((await jarvis.get('/incidents/99999')).status, 404)
  assert.match(await textOf(jarvis.get('/f/incidents.txt')), 'agent is offline')
})

pages('the dashboard leads to the incident, the page offers what helps', async ({ jarvis, id }) => {
  const hud = await textOf(jarvis.get('/', 'alice', 'text/html'))
  assert.match(hud, `href="/incidents/${id}"><strong>agent is offline`)
  const page = await textOf(jarvis.get('/incidents', 'alice', 'text/html'))
  assert.match(page, 'action="/power/wake/agent"')
  assert.not.match(
    await textOf(jarvis.get('/incidents', 'view', 'text/html')),
    'action="/power/wake',
  )
})

pages('an open incident has one line and one button', async ({ jarvis, id }) => {
  const page = await textOf(jarvis.get('/incidents', 'alice', 'text/html'))
  const items = page.split('<li id="incident-').slice(1)
  const [item] = items.find((one) => one.startsWith(`${id}"`)).split('</li>')
  assert.equal([item.match(/<p /g).length, item.match(/class="btn/g).length], [1, 1])
})

pages('the mail says how often it has happened in two weeks', ({ jarvis, id }) => {
  const store = createIncidentStore(jarvis.db)
  const problem = { ...jarvis.incidents.problems().find((p) => p.incident === id)!, id: 'earlier' }
  const mail = () =>
    createMailHtml(jarvis)(
      { topic: 'critical', severity: 'crit', subject: '', text: '', incident: id },
      undefined,
    )
  assert.not.match(mail(), 'Not the first time')
  for (const since of [scenario.clock.now() - days(20), scenario.clock.now() - days(10)])
    store.end(store.open({ problem, since }, since, since).id, since, { cause: { is: 'itself' } })
  assert.match(mail(), 'This happened 2 times in 14 days.')
})

/** An incident of last month that is like the present one. */
const pastIncident = (jarvis: TestJarvis, id: number, differences: Partial<Problem> = {}) => {
  const store = createIncidentStore(jarvis.db)
  const present = jarvis.incidents.problems().find((p) => p.incident === id)!
  const since = scenario.clock.now() - days(30)
  const past = store.open(
    { problem: { ...present, id: `past ${Object.values(differences)}`, ...differences }, since },
    since,
    since,
  )
  store.end(past.id, since, { cause: { is: 'itself' } })
  return past.id
}
const keep = (jarvis: TestJarvis, id: number, text: string) =>
  jarvis.post(`/incidents/${id}/keep`, { as: 'alice', form: { text } })

pages('a kept note outlives its incident and is shown the next time', async ({ jarvis, id }) => {
  await keep(jarvis, pastIncident(jarvis, id), 'Reseat the <red> cable')
  await keep(jarvis, pastIncident(jarvis, id, { kind: 'node.swap' }), 'Unrelated kind')
  await keep(jarvis, pastIncident(jarvis, id, { object: 'node/pve' }), 'Unrelated node')
  createIncidentStore(jarvis.db).sweep(scenario.clock.now() - days(25))
  for (const path of [`/incidents/${id}`, '/nodes/agent']) {
    assert.match(await textOf(jarvis.get(path, 'alice', 'text/html')), 'Reseat the &lt;red&gt;')
    assert.not.match(await textOf(jarvis.get(path, 'view', 'text/html')), 'Reseat')
  }
  assert.not.match(await textOf(jarvis.get(`/incidents/${id}`, 'alice')), 'Unrelated')
})

pages('the alert and its mail have the kept note', ({ jarvis, id }) => {
  const incident = jarvis.incidents.find(id)!
  const alarm = alarmMessage(incident, {
    notes: jarvis.incidents.keptNotes.about(incident),
    logLines: [],
  })
  assert.match(alarm.text, 'Note by alice: Reseat the <red> cable')
  const mailHtml = createMailHtml(jarvis)
  assert.match(mailHtml({ ...alarm, incident: id }, undefined), 'Reseat the &lt;red&gt;')
})

pages('only a person keeps and deletes notes, five at most', async ({ jarvis, id }) => {
  for (const text of ['b', 'c', 'c', 'd', 'e'])
    assert.is((await keep(jarvis, id, text)).status, 303)
  assert.is((await keep(jarvis, id, 'f')).status, 409)
  const remove = `/incidents/notes/${jarvis.incidents.keptNotes.on('node/agent')[0]!.id}/delete`
  for (const path of [remove, `/incidents/${id}/keep`])
    assert.is((await jarvis.post(path, { as: 'admin', json: { text: 'x' } })).status, 403)
  const removed = await jarvis.post(remove, { as: 'alice', form: { incident: String(id) } })
  assert.is(removed.headers.get('location'), `/incidents/${id}`)
  assert.is((await jarvis.post(remove, { as: 'alice', form: {} })).status, 404)
})

pages('the page of an incident shows its hold, and ends it', async ({ jarvis, id }) => {
  const pageAfter = async (hours: string) => {
    await jarvis.post(`/incidents/${id}/hold`, { as: 'alice', form: { hours } })
    return textOf(jarvis.get(`/incidents/${id}`, 'alice', 'text/html'))
  }
  assert.match(
    await pageAfter('8'),
    /leaves the node agent with its guests alone until .*, as alice asked/,
  )
  assert.match(await pageAfter('0'), '>Leave it alone<')
  assert.equal(jarvis.incidents.mutes.list(), [])
})

pages('an incident does not show the line of a command', async ({ jarvis, id }) => {
  const command = { tool: 'run_command', target: 'node/agent', label: 'mysql -phunter2 on agent' }
  jarvis.bus.emit('action.started', { ...command, id: 9999, by: 'alice' })
  const text = await textOf(jarvis.get(`/incidents/${id}`, 'view', 'text/plain'))
  assert.match(text, 'alice is running a command.')
  assert.not.match(text, 'hunter2')
})

pages('an incident names the action, not only its object', async ({ jarvis, id }) => {
  const wake = { tool: 'wake_node', target: 'node/agent', label: 'agent' }
  jarvis.bus.emit('action.started', { ...wake, id: 9998, by: 'alice' })
  assert.match(
    await textOf(jarvis.get(`/incidents/${id}`, 'view', 'text/plain')),
    'alice is sending a wake-up packet to agent.',
  )
})

pages('only a person writes notes and accepts problems', async ({ jarvis, id }) => {
  const note = `/incidents/${id}/note`
  assert.is((await jarvis.post(note, { as: 'admin', json: { text: 'x' } })).status, 403)
  assert.is((await jarvis.post(note, { as: 'alice', form: { text: '' } })).status, 422)
  const good = await jarvis.post(note, { as: 'alice', form: { text: 'The fan is <b>loud</b>' } })
  assert.is(good.status, 303)
  const page = await textOf(jarvis.get(`/incidents/${id}`, 'alice', 'text/html'))
  assert.match(page, 'The fan is &lt;b&gt;loud&lt;/b&gt;')
  const dismissed = await jarvis.post(`/incidents/${id}/dismiss`, { as: 'alice', form: {} })
  assert.is(dismissed.status, 303)
  assert.not.match(await textOf(jarvis.get('/', 'alice', 'text/html')), 'agent</a> is offline')
})

pages('the page of a node shows its problems, silence and limits of its own', async (t) => {
  const { jarvis } = t
  const page = () => textOf(jarvis.get('/nodes/agent', 'alice', 'text/html'))
  const post = (path: string, form: Record<string, string>) =>
    jarvis.post(path, { as: 'alice', form: { object: 'node/agent', ...form } })
  assert.match(await textOf(jarvis.get('/nodes/agent')), '"kind": "node.lost"')
  assert.is((await post('/incidents/quiet', { hours: '8' })).status, 303)
  assert.match(await page(), /alone until .*, as alice asked/)
  assert.equal(
    jarvis.incidents.problems().filter((p) => p.object === 'node/agent'),
    [],
  )
  assert.is((await post('/incidents/quiet', { hours: '0' })).status, 303)
  assert.not.match(await page(), 'as alice asked')
  assert.is((await post('/incidents/limits', { cpu: '70', swap: '' })).status, 303)
  assert.is(jarvis.incidents.thresholds.of('node/agent').cpu, 0.7)
  assert.match(await page(), 'Thresholds, 1 custom')
  assert.is((await post('/incidents/limits', { cpu: '101' })).status, 422)
  assert.is((await post('/incidents/limits', { cpu: '' })).status, 303)
  assert.is(jarvis.incidents.thresholds.of('node/agent').cpu, 0.95)
  const machine = { as: 'admin', json: { object: 'node/agent', hours: 1 } } as const
  assert.is((await jarvis.post('/incidents/quiet', machine)).status, 403)
})

pages(
  'a maintenance window is set, replaced and removed on the page of a node',
  async ({ jarvis }) => {
    const set = async (from: string, until: string, weekday = '') => {
      const form = { object: 'node/pve', from, until, weekday }
      return (await jarvis.post('/incidents/maintenance', { as: 'alice', form })).status
    }
    assert.is(await set('01:00', '02:00'), 303)
    assert.is(await set('23:00', '00:00', '0'), 303)
    assert.is(await set('23:00', ''), 422)
    for (const path of ['/nodes/pve', '/incidents'])
      assert.match(
        await textOf(jarvis.get(path, 'alice', 'text/html')),
        'each Sunday from 23:00 to 00:00',
      )
    assert.is(await set('', ''), 303)
    assert.not.ok(jarvis.incidents.mutes.list().some(({ repeats }) => repeats))
  },
)

pages('a guest that stopped by itself can be meant to be off', async ({ jarvis }) => {
  jarvis.lab.scenarios.on('guest-crashed', '303')
  const found = () =>
    jarvis.incidents.problems().find((p) => p.object === 'guest/303' && p.severity !== 'info')
  await until(() => {
    void jarvis.cluster.refresh()
    return found() !== undefined
  })
  const id = found()!.incident
  assert.match(await textOf(jarvis.get('/guests/303', 'alice', 'text/html')), 'Keep stopped')
  const off = () => jarvis.post(`/incidents/${id}/off`, { as: 'alice', form: {} })
  assert.is((await off()).status, 303)
  assert.is(found(), undefined)
  jarvis.lab.scenarios.off('guest-crashed')
})

pages('a pool that is missing can have been removed on purpose', async ({ jarvis, id }) => {
  const end = (incident: number) =>
    jarvis.post(`/incidents/${incident}/removed`, { as: 'alice', form: {} })
  assert.is((await end(id)).status, 409)
  jarvis.lab.scenarios.on('pool-ails', 'pve/degraded')
  const shows = (kind: string) => jarvis.incidents.problems().find((p) => p.kind === kind)
  await jarvis.cluster.readNow('zfsPools')
  await until(() => shows('pool.degraded') !== undefined)
  jarvis.lab.scenarios.on('pool-ails', 'pve/missing')
  await jarvis.cluster.readNow('zfsPools')
  await scenario.pass(minutes(1))
  const { incident } = shows('pool.missing')!
  assert.match(
    await textOf(jarvis.get(`/incidents/${incident}`, 'alice', 'text/html')),
    `action="/incidents/${incident}/removed"`,
  )
  assert.is((await end(incident)).status, 303)
  await scenario.pass(minutes(1))
  assert.is(shows('pool.missing') ?? shows('pool.degraded'), undefined)
  jarvis.lab.scenarios.off('pool-ails')
})

pages('machines read incidents by the tool', async ({ jarvis }) => {
  const answer = await jarvis.post('/api/tools/execute', {
    json: { tool: 'incident_list', args: {} },
  })
  assert.match(await answer.text(), 'agent is offline')
})

pages('an incident stays on the list between its repair and its end', async ({ jarvis, id }) => {
  jarvis.lab.scenarios.off('node-down')
  await until(() => {
    void jarvis.cluster.refresh()
    return !jarvis.incidents.active().some((incident) => incident.id === id)
  })
  const page = await textOf(jarvis.get('/incidents', 'view', 'text/html'))
  assert.match(page, new RegExp(`id="incident-${id}".*agent is back.*No action needed`))
})

pages.run()
