import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { allRoutes } from '../../../routes/index.ts'
import { parts } from '../../../views/account/parts.ts'
import { pages } from '../../../views/places.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const menu = suite<{ jarvis: TestJarvis }>('the menu and the tabs')
menu.before(async (t) => {
  t.jarvis = await openTestJarvis()
})
menu.after(({ jarvis }) => jarvis.close())

const read = async (
  jarvis: TestJarvis,
  path: string,
  scope: 'view' | 'admin',
  accept = 'text/html',
) => {
  const headers = { accept, authorization: `Bearer ${jarvis.tokenOf(scope)}` }
  return (await jarvis.app.request(`http://localhost${path}`, { headers })).text()
}

/** The links of the rows of tabs with this class. */
const tabsIn = (page: string, kind: string): string[] =>
  [...page.matchAll(new RegExp(`<nav class="tabs ${kind}.*?</nav>`, 'gs'))].flatMap(([row]) =>
    [...row.matchAll(/href="(.*?)"/g)].map(([, href]) => href!),
  )

menu('each page needs the scope of its route', async () => {
  const routes = await allRoutes()
  for (const { href, needs = 'view' } of pages) {
    const route = routes.find(
      ({ method, path }) => method === 'get' && path === href.split(/[?#]/)[0],
    )!
    assert.is(needs, route.anyRole ? 'view' : route.scope, href)
  }
})

menu('a page outside the menu is a tab of its parent', async ({ jarvis }) => {
  for (const { href, parent, feature, group } of pages) {
    if (!parent || feature || group) continue
    const { at = parent } = pages.find((page) => page.href === parent)!
    assert.ok(tabsIn(await read(jarvis, at, 'admin'), 'related').includes(href), href)
  }
})

menu('Activity has the audit log for operators and admins only', async ({ jarvis }) => {
  const tabsAt = async (path, scope) => tabsIn(await read(jarvis, path, scope), 'related')
  assert.equal(await tabsAt('/activity', 'view'), ['/activity', '/incidents', '/approvals'])
  assert.equal(await tabsAt('/activity', 'admin'), [
    '/activity',
    '/incidents',
    '/approvals',
    '/audit',
  ])
  const json = async (scope: 'view' | 'admin') =>
    JSON.parse(await read(jarvis, '/activity', scope, 'application/json'))
  assert.is((await json('view')).audit, null)
  assert.ok((await json('admin')).audit)
  assert.match(await read(jarvis, '/activity?as=text', 'admin'), /TASKS.*JOBS.*EVENT.*AUDIT/is)
  assert.not.match(await read(jarvis, '/activity?as=text', 'view'), /^AUDIT/im)
})

menu(
  'seven pages hold every part of the settings, and each address leads to its part',
  async ({ jarvis }) => {
    const open = async (path: string) => (await jarvis.get(path, 'alice', 'text/html')).text()
    const upper = tabsIn(await open('/settings'), 'settings-list')
    assert.is(upper.length, 7)
    for (const [name, { href }] of Object.entries(parts))
      if (!upper.includes(href)) assert.match(await open(href), `id="part-${name}"`)
  },
)

menu(
  'released addresses lead a browser to the matching filter, and keep their JSON',
  async ({ jarvis }) => {
    const moves = {
      '/tasks?node=pve&outcome=failed&object=303':
        '/activity?node=pve&outcome=failed&show=tasks&subject=guest%2F303',
      '/events?kind=node&before=9': '/activity?kind=node&before=9&show=events',
      '/runbooks': '/settings/automation#repairs-title',
      '/drills': '/help/reference-commands',
    }
    const headers = { accept: 'text/html', authorization: `Bearer ${jarvis.tokenOf('admin')}` }
    for (const [from, to] of Object.entries(moves)) {
      const answer = await jarvis.app.request(`http://localhost${from}`, { headers })
      assert.is(answer.headers.get('location'), to)
      assert.is((await jarvis.get(to, 'admin', 'text/html')).status, 200, to)
      assert.match((await jarvis.get(from, 'admin')).headers.get('content-type')!, 'json', from)
    }
  },
)

menu('what is not used stays out of the menu, and can still be found', async ({ jarvis }) => {
  const EXTRAS = ['/environments', '/claude', '/projects', '/costs']
  const linked = async (path) => {
    const page = await read(jarvis, path, 'admin')
    return EXTRAS.filter((href) => page.includes(`href="${href}"`))
  }
  assert.equal(await linked('/incidents'), [])
  assert.equal(await linked('/search'), [])
  assert.equal(await linked('/settings/https'), EXTRAS)
  assert.equal(await linked('/search?q=environments'), ['/environments'])
  assert.equal(await linked('/claude'), EXTRAS.slice(0, 3))
})

menu.run()
