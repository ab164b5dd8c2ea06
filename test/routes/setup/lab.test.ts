/** The fault switches of the lab: plain forms in the lab, absent outside. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { scenarios } from '../../../routes/setup/lab.ts'
import { openSite, type Site } from '../../support/site.ts'

const lab = suite<{ site: Site }>('lab page')
lab.before.each(async (t) => {
  t.site = await openSite()
})
lab.after.each((t) => t.site.close())

const html = { accept: 'text/html' }
const turn = (site: Site, name: string, fields: Record<string, string>, headers = html) =>
  site.ask(`/lab/scenarios/${name}`, {
    as: 'operate',
    method: 'POST',
    headers,
    body: new URLSearchParams(fields),
  })

lab('each scenario is a form with its state and its targets', async ({ site }) => {
  const page = await (await site.ask('/lab', { headers: html })).text()
  assert.match(page, '<form method="post" action="/lab/scenarios/node-down">')
  assert.match(page, '<option value="agent1">agent1</option>')
  assert.match(page, '<code>no-quorum</code> is not active.')
})
lab('a fault can be switched on and off, and redirects back to the page', async ({ site }) => {
  const on = await turn(site, 'node-down', { on: '1', target: 'agent1' })
  assert.is(on.status, 303)
  assert.is(on.headers.get('location'), '/lab')
  const page = await (await site.ask('/lab', { headers: html })).text()
  assert.match(page, '<code>node-down</code> is active for agent1.')
  await turn(site, 'node-down', { on: '0' })
  assert.is(site.needs.lab!.list()[0]?.on, false)
})
lab('a guided fault leads to the page on which it shows', async ({ site }) => {
  const to = async (next: string) =>
    (await turn(site, 'node-down', { on: '1', next })).headers.get('location')
  assert.equal([await to('/updates'), await to('https://example.org/')], ['/updates', '/'])
})
lab('a script gets the faults as JSON', async ({ site }) => {
  const r = await turn(site, 'no-quorum', { on: '1' }, { accept: 'application/json' })
  assert.is(r.status, 200)
  assert.is(scenarios().parse(await r.json()).scenarios[1]?.on, true)
})
lab('an unknown fault, target or state is refused with the valid ones', async ({ site }) => {
  const unknown = await turn(site, 'earthquake', { on: '1' })
  assert.is(unknown.status, 404)
  assert.match(await unknown.text(), 'node-down, no-quorum')
  const target = await turn(site, 'node-down', { on: '1', target: 'mars' })
  assert.is(target.status, 422)
  assert.match(await target.text(), 'expected one of pve, agent1')
  assert.is((await turn(site, 'node-down', { on: 'yes' })).status, 422)
  assert.is((await turn(site, 'node-down', {})).status, 422)
  assert.not.ok(site.needs.lab!.list().some((s) => s.on))
})
lab('a view token cannot switch faults', async ({ site }) => {
  const r = await site.ask('/lab/scenarios/no-quorum', {
    method: 'POST',
    body: new URLSearchParams({ on: '1' }),
  })
  assert.is(r.status, 403)
})
lab('outside the lab there are no switches and no link to them', async () => {
  const site = await openSite({ lab: false })
  try {
    assert.is((await site.ask('/lab')).status, 404)
    assert.is((await turn(site, 'no-quorum', { on: '1' })).status, 404)
    assert.not.match(await (await site.ask('/', { headers: html })).text(), '>DEMO<')
  } finally {
    await site.close()
  }
})

lab.run()
