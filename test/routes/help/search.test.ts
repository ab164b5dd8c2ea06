import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { searchResults } from '../../../routes/help/search.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

type World = { jarvis: TestJarvis; tokens: Record<'view' | 'admin', string> }
const search = suite<World>('search')

search.before(async (t) => {
  t.jarvis = await openTestJarvis()
  t.tokens = { view: t.jarvis.tokenOf('view'), admin: t.jarvis.tokenOf('admin') }
})
search.after(({ jarvis }) => jarvis.close())

const ask = async (t: World, query: string, accept: string, token = t.tokens.admin) =>
  t.jarvis.app.request(`http://localhost${paths.search(query)}`, {
    headers: { accept, authorization: `Bearer ${token}` },
  })

const urls = async (t: World, query: string, token?: string) => {
  const response = await ask(t, query, 'application/json', token)
  return searchResults()
    .parse(await response.json())
    .results.filter(({ kind }) => kind !== 'manual')
    .map(({ url }) => url)
}

search('a whole name comes before a part of one, and pages have synonyms', async (t) => {
  assert.equal((await urls(t, 'AGENT')).slice(0, 2), ['/nodes/agent', '/nodes/agent1'])
  assert.equal(await urls(t, 'theme'), [paths.appearance()])
})

search('an admin finds the console of a guest, and a viewer does not', async (t) => {
  assert.equal(await urls(t, 'console 103'), [paths.console(103)])
  assert.equal(await urls(t, 'console 103', t.tokens.view), [])
})

search('an action needs its verb and must fit the state', async (t) => {
  assert.equal(await urls(t, '303'), ['/guests/303'])
  assert.equal(await urls(t, 'restart homeas'), ['/guests/303/reboot'])
  assert.equal(await urls(t, 'start 303'), [])
  assert.equal(await urls(t, 'wake agent1'), [])
  t.jarvis.lab.scenarios.on('node-down', 'agent1', { settled: true })
  await t.jarvis.cluster.refresh()
  assert.equal(await urls(t, 'wake agent1'), [paths.wakeNode('agent1')])
})

search('a viewer finds no actions and no pages of admins', async (t) => {
  assert.equal(await urls(t, 'tokens'), [paths.tokens()])
  assert.equal(await urls(t, 'tokens', t.tokens.view), [])
  assert.equal(await urls(t, 'restart', t.tokens.view), [])
})

search('800 guests with markup in their names give a short, escaped list', async (t) => {
  const { guests } = t.jarvis.lab.world
  const base = guests.find(({ vmid }) => vmid === 303)!
  for (let vmid = 1000; vmid < 1800; vmid++) guests.push({ ...base, vmid, name: '"><img>' })
  await t.jarvis.cluster.refresh()
  const page = await (await ask(t, '"><img>', 'text/html')).text()
  assert.match(page, 'The first 40 of 800 results')
  assert.not.match(page, '<img>')
  assert.is((await ask(t, 'x'.repeat(201), 'text/plain')).status, 422)
})

search.run()
