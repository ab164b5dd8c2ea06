/** Protected objects: shown with reasons; only a person can mark and unmark them. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import * as shapes from '../../../routes/safety/schemas.ts'
import { openSite } from '../../support/site.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const protection = suite<{ jarvis: TestJarvis }>('protection')
protection.before.each(async (t) => {
  t.jarvis = await openTestJarvis({
    marks: { self: 'guest/103', roles: { vpn: ['guest/300'] } },
    safety: { unmarked: [] },
  })
})
protection.after.each((t) => t.jarvis.close())

const act = (jarvis: TestJarvis, what: string, form: Record<string, string>) =>
  jarvis.post(`/settings/protection/${what}`, { as: 'alice', form })
const now = async (jarvis: TestJarvis) =>
  shapes.protection().parse(await (await jarvis.get('/settings/protection', 'admin')).json())
const page = async (jarvis: TestJarvis, path = '/settings/protection') =>
  (await jarvis.get(path, 'alice', 'text/html')).text()
const keys = async (jarvis: TestJarvis) => (await now(jarvis)).protected.map((p) => p.key)
const tierOf = (jarvis: TestJarvis, tool: string, kind: 'guest' | 'node', id: string) =>
  jarvis.safety.judge({
    tool,
    args: {},
    targets: [{ kind, id }],
    caller: { kind: 'person', scope: 'admin' },
    context: { ...jarvis.safety.policyContext(), tainted: false, quorate: true, stopped: false },
  }).tier

protection('the dependency graph is shown with forms and reasons, and as a list', async (t) => {
  const { jarvis } = t
  const html = await page(jarvis)
  for (const words of ['runs in', 'the VPN server', 'runs on', '103 management'])
    assert.match(html, words)
  assert.match(html, /class="thing vital"/)
  assert.match(html, /class="thing shielded"/)
  assert.not.match(html, 'style=')
  assert.match(html, 'its name suggests that it is the DNS server')
  const text = await (await jarvis.get('/settings/protection', 'admin', 'text/plain')).text()
  assert.match(text, /^guest\/103 +103 management +vital +Jarvis runs on it +Jarvis runs in 103/m)
  const { edges } = await now(jarvis)
  assert.ok(edges.some((e) => e.from === 'jarvis' && e.to === 'guest/103' && e.what === 'runs in'))
  // Reading needs access to the settings.
  assert.is((await jarvis.get('/settings/protection', 'operate')).status, 403)
})

protection(
  'a mark makes an action RED at once, and removing it makes the action YELLOW again',
  async (t) => {
    const { jarvis } = t
    assert.is(tierOf(jarvis, 'guest_shutdown', 'guest', '303'), 'YELLOW')
    const why = '<i>the heating</i> hangs on it'
    const marked = await act(jarvis, 'mark', { kind: 'guest', id: '303', why })
    assert.is(marked.headers.get('location'), '/settings/protection')
    assert.is(tierOf(jarvis, 'guest_shutdown', 'guest', '303'), 'RED')
    assert.match(await page(jarvis), '&lt;i&gt;the heating')
    const json = { tool: 'guest_shutdown', args: { vmid: 303 } }
    assert.is((await jarvis.post('/api/tools/execute', { as: 'alice', json })).status, 202)
    assert.is((await act(jarvis, 'unmark', { key: 'guest/303' })).status, 303)
    assert.is(tierOf(jarvis, 'guest_shutdown', 'guest', '303'), 'YELLOW')
    const rows = jarvis.audit().filter((r) => r.what === 'safety.change')
    assert.equal(
      rows.map((r) => [r.who, r.target, r.before, r.after]),
      [
        ['alice', 'guest/303', 'not protected', `marked by the operator: ${why}`],
        ['alice', 'guest/303', `marked by the operator: ${why}`, 'not protected'],
      ],
    )
    assert.is(jarvis.news.filter((n) => n.kind === 'safety.changed').length, 2)
  },
)

protection(
  'nodes and storages can be marked too; an unknown name is answered with the nearest',
  async (t) => {
    const { jarvis } = t
    for (const form of [
      { kind: 'node', id: 'AGENT', why: 'so' },
      { kind: 'storage', id: 'cluster-backup', why: 'so' },
    ])
      assert.is((await act(jarvis, 'mark', form)).status, 303)
    assert.ok((await keys(jarvis)).includes('node/agent'))
    assert.ok((await keys(jarvis)).includes('storage/cluster-backup'))
    const missing = await act(jarvis, 'mark', { kind: 'guest', id: 'homeassistant', why: 'so' })
    assert.is(missing.status, 404)
    assert.match(await missing.text(), 'Did you mean 303 homeassistant?')
    assert.is((await act(jarvis, 'mark', { kind: 'guest', id: '303', why: ' ' })).status, 422)
    assert.is((await act(jarvis, 'mark', { kind: 'cloud', id: '303', why: 'so' })).status, 422)
  },
)

protection(
  "protection by name can be switched off and on; that of Jarvis' own host cannot",
  async (t) => {
    const { jarvis } = t
    assert.is((await act(jarvis, 'unmark', { key: 'guest/302' })).status, 303)
    assert.not.ok((await keys(jarvis)).includes('guest/302'))
    assert.match(await page(jarvis), 'Protect again')
    assert.is((await act(jarvis, 'again', { key: 'guest/302' })).status, 303)
    assert.ok((await keys(jarvis)).includes('guest/302'))
    await act(jarvis, 'mark', { kind: 'guest', id: '103', why: 'so' })
    const self = (await now(jarvis)).protected.find((p) => p.key === 'guest/103')!
    for (const key of ['guest/103', 'node/pve']) {
      const refused = await act(jarvis, 'unmark', { key })
      assert.is(refused.status, 409, key)
      assert.match(await refused.text(), 'Jarvis depends on it.')
    }
    assert.is(self.fixed, 'Jarvis depends on it.')
    assert.is((await act(jarvis, 'unmark', { key: 'guest/300' })).status, 409)
    assert.is((await act(jarvis, 'unmark', { key: 'guest/100' })).status, 404)
  },
)

protection('no token can change protection, whatever its scope', async (t) => {
  const { jarvis } = t
  const before = await keys(jarvis)
  for (const [what, json] of [
    ['mark', { kind: 'guest', id: '303', why: 'so' }],
    ['unmark', { key: 'guest/302' }],
    ['again', { key: 'guest/302' }],
  ] as const)
    assert.is(
      (await jarvis.post(`/settings/protection/${what}`, { as: 'admin', json })).status,
      403,
    )
  assert.equal(await keys(jarvis), before)
})

protection('pages and rows of protected objects say so', async (t) => {
  const { jarvis } = t
  assert.match(await page(jarvis, '/guests/103'), 'protected: Jarvis runs in 103 management')
  assert.not.match(await page(jarvis, '/guests/303'), 'protected:')
  assert.match(await page(jarvis, '/nodes/pve'), 'protected: Jarvis runs in 103')
  const text = await (await jarvis.get('/guests/302', 'view', 'text/plain')).text()
  assert.match(text.split('\n')[0]!, 'protected: its name suggests')
  const rows = await page(jarvis, '/f/guests')
  assert.match(rows, /id="guest-103".*?title="protected: Jarvis runs in 103/s)
  assert.not.match(rows.split('id="guest-303"')[1]!.split('</tr>')[0]!, 'protected')
})

protection('without data it says so, and that every change needs an approval', async () => {
  const site = await openSite()
  site.world.snapshot = { ...site.world.snapshot, nodes: [] }
  const html = await (
    await site.ask('/settings/protection', { as: 'admin', headers: { accept: 'text/html' } })
  ).text()
  assert.match(html, 'Dependencies unknown')
  assert.match(html, 'every change needs approval')
  const json = await site.ask('/settings/protection', {
    as: 'admin',
    headers: { accept: 'application/json' },
  })
  assert.is(shapes.protection().parse(await json.json()).known, false)
  await site.close()
})

protection.run()
