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

const resultsOf = async (t: World, query: string, token?: string) => {
  const response = await ask(t, query, 'application/json', token)
  return searchResults().parse(await response.json()).results
}

const urls = async (t: World, query: string, token?: string) =>
  (await resultsOf(t, query, token)).map(({ url }) => url)

const actions = async (t: World, query: string, token?: string) =>
  (await resultsOf(t, query, token)).filter(({ kind }) => kind === 'action').map(({ url }) => url)

search('a whole name comes before a part of one, and pages have synonyms', async (t) => {
  assert.is((await urls(t, 'AGENT'))[0], '/nodes/agent')
  assert.ok((await urls(t, 'AGENT')).includes('/nodes/agent1'))
  assert.ok((await urls(t, 'assistant')).includes('/guests/303'))
  assert.is((await urls(t, 'theme'))[0], paths.appearance())
})

search('an admin finds the console of a guest, and a viewer does not', async (t) => {
  assert.is((await urls(t, 'console 103'))[0], paths.console(103))
  assert.not((await urls(t, 'console 103', t.tokens.view)).includes(paths.console(103)))
})

search('an action needs its verb and must fit the state', async (t) => {
  assert.equal(await actions(t, '303'), [])
  assert.equal(await actions(t, 'restart homeas'), ['/guests/303/reboot'])
  assert.equal(await actions(t, 'start 303'), [])
  assert.equal(await actions(t, 'wake agent1'), [])
  t.jarvis.lab.scenarios.on('node-down', 'agent1', { settled: true })
  await t.jarvis.cluster.refresh()
  assert.equal(await actions(t, 'wake agent1'), [paths.wakeNode('agent1')])
})

search('a viewer finds no actions and no pages of admins', async (t) => {
  assert.ok((await urls(t, 'tokens')).includes(paths.tokens()))
  assert.not.match((await urls(t, 'tokens', t.tokens.view)).join(), /settings\/(tokens|users)/)
  assert.equal(await actions(t, 'restart', t.tokens.view), [])
})

search('800 guests with markup in their names give a short, escaped list', async (t) => {
  const { guests } = t.jarvis.lab.world
  const base = guests.find(({ vmid }) => vmid === 303)!
  for (let vmid = 1000; vmid < 1800; vmid++) guests.push({ ...base, vmid, name: '"><img>' })
  await t.jarvis.cluster.refresh()
  const page = await (await ask(t, '"><img>', 'text/html')).text()
  assert.match(page, /The first 40 of 8\d\d results/)
  assert.not.match(page, '<img>')
  assert.is((await ask(t, 'x'.repeat(201), 'text/plain')).status, 422)
})

search.run()
