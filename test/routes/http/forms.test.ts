/** What a browser without JavaScript sees after it has sent a form. */
import * as assert from 'uvu/assert'
import { getAttribute } from '../../../routes/http/forms/tree.ts'
import { alice } from '../../support/cast.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { suite } from '../../support/uvu.ts'
import {
  listPresses,
  listReasons,
  readOutcome,
  readValues,
  type Shown,
} from '../../support/visitor.ts'

const test = suite<{ jarvis: TestJarvis }>('the answer to a form')
test.before(async (t) => {
  t.jarvis = await openTestJarvis()
})
test.after(({ jarvis }) => jarvis.close())

const { password } = alice
const find = ({ all }: Shown, id: string) => all.find((one) => getAttribute(one, 'id') === id)!
const read = (page: Shown, ...ids: string[]) => ids.flatMap((id) => readValues(find(page, id)))
const findFocus = ({ all }: Shown) =>
  all
    .filter((one) => getAttribute(one, 'autofocus') !== undefined)
    .map((one) => getAttribute(one, 'id'))

test('a refusal keeps the choices, leaves the password empty, and puts its reason beside that field', async ({
  jarvis,
}) => {
  const visitor = jarvis.visit()
  const typed = { name: '"><b>ci', scope: 'admin', expires: '1y', password: 'not the right one' }
  const page = await visitor.submit('/settings/users', '/settings/tokens', typed)
  assert.equal([page.url.pathname, page.isPosted], ['/settings/users', false])
  assert.equal(read(page, 'token-name', 'token-scope', 'token-expires', 'token-password'), [
    '"><b>ci',
    'admin',
    '1y',
    '',
  ])
  assert.equal(
    [readOutcome(page), findFocus(page)],
    ['That is not your password.', ['token-password']],
  )
  assert.not.match(page.html, typed.password)
  assert.is(readOutcome(await visitor.open('/settings/users')), '')
})

test('of several forms with one address, the one that was sent is opened and filled', async ({
  jarvis,
}) => {
  const typed = { kind: 'webhook', name: 'hook', secret: 'no address', password }
  const page = await jarvis.visit().submit('/settings/alerts', '/settings/alerts', typed)
  assert.equal(read(page, 'new-webhook-name', 'new-webhook-secret'), ['hook', 'no address'])
  assert.equal(
    [getAttribute(find(page, 'new-webhook'), 'open'), findFocus(page)],
    ['', ['new-webhook-secret']],
  )
  assert.is(listReasons(page).length, 1)
})

test('a success says so once', async ({ jarvis }) => {
  const visitor = jarvis.visit()
  const page = await visitor.submit('/settings/alerts', '/settings/alerts/quiet-hours', {
    from: '22:00',
    until: '7',
  })
  assert.is(readOutcome(page), 'The quiet hours are changed.')
  assert.is(readOutcome(await visitor.open(page.url.href)), '')
})

test('a secret is shown once, and a reload makes no second one', async ({ jarvis }) => {
  const visitor = jarvis.visit()
  const page = await visitor.submit('/settings/users', '/settings/invitations', { password })
  const [link] = /\/invitation\?code=[\w-]+/.exec(page.html)!
  assert.equal([page.isPosted, page.html.includes('data-copy')], [false, true])
  assert.not.match((await visitor.open(page.url.href)).html, link)
  assert.is(jarvis.auth.invitations.list().length, 1)
})

test('another session does not get the secret, and a stranger gets nothing kept', async ({
  jarvis,
}) => {
  const headers = { 'upgrade-insecure-requests': '1', referer: 'http://localhost/settings/users' }
  const made = await jarvis.post('/settings/tokens', {
    as: 'alice',
    form: { name: 'other' },
    headers,
  })
  assert.is(made.status, 303)
  assert.not.match((await jarvis.visit().open('/settings/users')).html, 'it is shown only once')
  assert.is(
    (
      await jarvis.post('/look', {
        as: null,
        form: { a: 'b' },
        headers: { ...headers, accept: 'text/html', origin: 'http://localhost' },
      })
    ).status,
    422,
  )
})

test('the refusal of an object that is gone leaves the form of its neighbour unchanged', async ({
  jarvis,
}) => {
  jarvis.auth.hosts.accept({ kind: 'name', value: 'nas.lan', tellsVisitors: false })
  const page = await jarvis
    .visit()
    .post('/settings/https', '/settings/names/remove', { kind: 'name', value: 'gone.lan' })
  assert.match(readOutcome(page), 'is not among the accepted ones')
  assert.match(page.html, 'name="value" value="nas.lan"')
})

test('a form on the answer to another form returns to the first page, and a key is never shown as text', async ({
  jarvis,
}) => {
  const { page, visitor } = await openFile(jarvis, 'checked')
  const path = page.url.pathname
  const checked = await visitor.submit(path, `${path}/check`, { text: 'cores: many' })
  const refused = await visitor.send(
    checked,
    listPresses(checked).find(({ action }) => action.pathname === path)!,
  )
  assert.equal([refused.url.pathname, read(refused, 'text')], [path, ['cores: many']])
  const key = 'k'.repeat(108)
  assert.not.match((await visitor.post('/help', '/settings/models', { key })).html, key)
})

test('a filter that cannot be read keeps its text', async ({ jarvis }) => {
  const visitor = jarvis.visit()
  const page = await visitor.submit('/activity', '/activity', { since: 'soon' })
  assert.match(readOutcome(page), /^Expected a time such as/)
  assert.match(page.html, 'value="soon"')
  assert.is(readOutcome(await visitor.submit('/activity', '/activity', { since: 'yesterday' })), '')
})

const openFile = async (jarvis: TestJarvis, name: string) => {
  const path = `/environments/${name}/file`
  await jarvis.post('/environments', { as: 'alice', form: { name, text: 'description: first\n' } })
  const visitor = jarvis.visit()
  const save = (page: Shown, text?: string) =>
    visitor.send(
      page,
      listPresses(page).find(({ action }) => action.pathname === path)!,
      text ? { text } : {},
    )
  return { page: await visitor.open(path), save, visitor }
}

test('after a conflict, the other version is shown before a second Save replaces it', async ({
  jarvis,
}) => {
  const { page, save } = await openFile(jarvis, 'shared')
  await save(page, 'description: theirs\n')
  const refused = await save(page, '\ndescription: mine\n')
  assert.match(refused.html, /This is the present text.*description: theirs/s)
  assert.equal(read(refused, 'text'), ['\ndescription: mine\n'])
  assert.match(readOutcome(await save(refused)), /^Saved/)
})

test('a text whose page is gone can still be copied', async ({ jarvis }) => {
  const { page, save } = await openFile(jarvis, 'gone')
  await jarvis.post('/environments/gone/file/delete', { as: 'alice' })
  assert.match(
    (await save(page, 'description: mine\ncores: 2\n')).html,
    /what you have typed.*cores: 2/s,
  )
})

test('a refusal returns to its form behind a proxy that drops the port', async () => {
  const url = 'http://localhost:8443'
  const jarvis = await openTestJarvis({ server: { url } })
  const page = await jarvis
    .visit()
    .post(`${url}/settings/alerts`, '/settings/alerts/quiet-hours', { from: 'late', until: '7' })
  await jarvis.close()
  assert.equal([page.url.pathname, page.isPosted], ['/settings/alerts', false])
  assert.match(page.html, 'value="late"')
})

test.run()
