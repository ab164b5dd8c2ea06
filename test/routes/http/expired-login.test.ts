/** What becomes of a form that is sent after its login has expired, in a browser without JavaScript. */
import * as assert from 'uvu/assert'
import { getAttribute } from '../../../routes/http/forms/tree.ts'
import { alice } from '../../support/cast.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { suite } from '../../support/uvu.ts'
import {
  type Fields,
  listPresses,
  openVisitor,
  readField,
  readOutcome,
  readValues,
  type Shown,
  type Visitor,
} from '../../support/visitor.ts'

const test = suite<{ jarvis: TestJarvis }>('a form after an expired login')
const bob = { name: 'bob', password: 'another long pass phrase' }
test.before(async (t) => {
  t.jarvis = await openTestJarvis()
  await t.jarvis.auth.accounts.create({ ...bob, role: 'admin', by: alice.name })
})
test.after(({ jarvis }) => jarvis.close())

const [USERS, TOKENS] = ['/settings/users', '/settings/tokens']
const EXPIRED = /^Your login had expired, so nothing was sent/

const expire = ({ db }: TestJarvis) => db.run('update sessions set used_at = 0, opened_at = 0')
const openBrowser = (jarvis: TestJarvis, cookie = 'other=1') =>
  openVisitor(jarvis.app.request, 'http://localhost', cookie)
const logIn = (visitor: Visitor, page: Shown, { name, password } = alice) =>
  visitor.send(page, listPresses(page).find(({ action }) => action.pathname === '/login')!, {
    name,
    password,
  })
const enter = async (jarvis: TestJarvis) => {
  const visitor = openBrowser(jarvis)
  await logIn(visitor, await visitor.open('/login'))
  return visitor
}
const sendLate = (
  jarvis: TestJarvis,
  visitor: Visitor,
  from: string,
  to: string,
  typed: Fields,
) => {
  expire(jarvis)
  return visitor.post(from, to, typed)
}

test('its input is back after the login, once, and nothing has been done', async ({ jarvis }) => {
  const visitor = await enter(jarvis)
  const before = jarvis.auth.tokens.list().length
  const typed = { name: 'typed-late', scope: 'admin', password: alice.password }
  const login = await sendLate(jarvis, visitor, USERS, TOKENS, typed)
  assert.not.match(login.html, typed.name)
  const page = await logIn(visitor, login)
  const read = (id: string) => readValues(page.all.find((one) => getAttribute(one, 'id') === id)!)
  assert.equal(
    [page.url.pathname, ...['token-name', 'token-scope', 'token-password'].flatMap(read)],
    [USERS, typed.name, 'admin', ''],
  )
  assert.match(readOutcome(page), EXPIRED)
  assert.is(jarvis.auth.tokens.list().length, before)
  assert.not.match((await visitor.open(USERS)).html, typed.name)
})

test('another account in the same browser gets none of it', async ({ jarvis }) => {
  const visitor = await enter(jarvis)
  const login = await sendLate(jarvis, visitor, USERS, TOKENS, { name: 'of-alice' })
  const page = await logIn(visitor, login, bob)
  assert.equal([page.url.pathname, readOutcome(page)], [USERS, ''])
  assert.not.match(page.html + (await visitor.open(USERS)).html, 'of-alice')
})

test('another browser of the same account gets none of it', async ({ jarvis }) => {
  await sendLate(jarvis, await enter(jarvis), USERS, TOKENS, { name: 'elsewhere' })
  assert.not.match((await (await enter(jarvis)).open(USERS)).html, 'elsewhere')
})

test('nothing is kept for a browser that has never logged in, or has logged out', async ({
  jarvis,
}) => {
  const left = await enter(jarvis)
  await left.post(USERS, '/logout')
  const madeUp = `jv_writer=${encodeURIComponent(JSON.stringify({ account: alice.name, browser: 'a' }))}`
  for (const visitor of [openBrowser(jarvis), openBrowser(jarvis, madeUp), left]) {
    const page = await logIn(visitor, await visitor.post(USERS, TOKENS, { name: 'planted' }))
    assert.equal([page.url.pathname, readOutcome(page)], [USERS, ''])
    assert.not.match(page.html, 'planted')
  }
})

test('an account has room for the five newest forms, and none for a huge one', async ({
  jarvis,
}) => {
  const visitor = await enter(jarvis)
  expire(jarvis)
  for (let tab = 0; tab < 6; tab++) await visitor.post(`${USERS}?tab=${tab}`, TOKENS, { name: 'x' })
  await logIn(visitor, await visitor.post(`${USERS}?tab=6`, TOKENS, { name: 'x'.repeat(3e6) }))
  const kept = []
  for (let tab = 0; tab < 7; tab++)
    if (EXPIRED.test(readOutcome(await visitor.open(`${USERS}?tab=${tab}`)))) kept.push(tab)
  assert.equal(kept, [1, 2, 3, 4, 5])
})

test('a long text is back in its field, but only as a masked copy if it holds a secret', async ({
  jarvis,
}) => {
  const visitor = await enter(jarvis)
  const form = { name: 'late', text: 'description: first\n' }
  assert.ok((await jarvis.post('/environments', { as: 'alice', form })).status < 400)
  const path = '/environments/late/file'
  const save = async (text: string) =>
    logIn(visitor, await sendLate(jarvis, visitor, path, path, { text }))
  const text = 'description: mine\ncores: 2\n'
  assert.equal(readField(await save(text), 'text'), [text])
  const page = await save(`${text}# ghp_${'a1B2'.repeat(9)}\n`)
  assert.not.match(page.html, 'a1B2')
  assert.equal(readField(page, 'text'), [form.text])
  assert.match(page.html, /without its secrets.*description: mine/s)
})

test('no field for a password or a secret is kept', async ({ jarvis }) => {
  const visitor = await enter(jarvis)
  const pages = ['', '/users', '/alerts', '/secrets', '/models?preset=openai']
  const UNMARKED = ['topic', 'user', 'key', 'login', 'headers', 'body']
  // Its blanks and length would have it shown as a copy even without its form.
  const secret = 'plain words that only their field marks as private '.repeat(2)
  const tried = new Set<string>()
  for (const from of [...pages.map((one) => `/settings${one}`), '/services/new'])
    for (const { action, controls } of listPresses(await visitor.open(from))) {
      const names = controls
        .filter((one) => getAttribute(one, 'type') !== 'hidden')
        .filter(
          (one) =>
            getAttribute(one, 'type') === 'password' ||
            UNMARKED.includes(getAttribute(one, 'name')!),
        )
        .map((one) => getAttribute(one, 'name')!)
      if (names.length === 0 || tried.has(`${action.pathname} ${names}`)) continue
      for (const one of [`${action.pathname} ${names}`, ...names]) tried.add(one)
      const typed = Object.fromEntries(names.map((name) => [name, secret]))
      const login = await sendLate(jarvis, visitor, '/help', action.pathname, typed)
      const page = await logIn(visitor, login)
      assert.match(readOutcome(page), EXPIRED)
      assert.not.match(page.html, 'plain words', `${action.pathname}: ${names}`)
    }
  assert.equal(
    ['current', 'next', 'again', 'secret', 'value', ...UNMARKED].filter((one) => !tried.has(one)),
    [],
  )
})

test.run()
