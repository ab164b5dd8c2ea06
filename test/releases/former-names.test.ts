/** Former names mean what today's mean, and open nothing that today's keep shut. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { formerPathOf, todaysPath } from '../../lib/compat/former-names.ts'
import { allRoutes } from '../../routes/index.ts'
import { screenJson } from '../../views/wall/terminal-screen.ts'
import { openTestJarvis, type TestJarvis } from '../support/test-jarvis.ts'
import { lost, surveyFrom, surveyText } from './names.ts'

const former = suite('former names')
let jarvis: TestJarvis
const read = async (path: string) => (await jarvis.get(path, 'alice')).json()

former.before(async () => {
  jarvis = await openTestJarvis({ models: { budget: {}, private: 'any' } })
  await jarvis.post('/guests/100/start')
  await jarvis.post('/chat', { as: 'alice', form: { text: 'status' } })
})
former.after(() => jarvis.close())

former('a former route answers every caller as its new one does', async () => {
  const moved = (await allRoutes()).filter(({ path }) => formerPathOf(path))
  assert.ok(moved.length >= 10)
  const foreign = { origin: 'http://elsewhere.example', 'sec-fetch-site': 'cross-site' }
  for (const { method, path } of moved)
    for (const as of [null, 'view', 'operate', 'admin', 'alice'] as const) {
      const statusAt = async (one: string) => {
        const url = one.replace(':id', '1')
        // Only a person may change these settings, so hers is a forged request.
        const headers = as === 'alice' ? foreign : {}
        return (await (method === 'get' ? jarvis.get(url, as) : jarvis.post(url, { as, headers })))
          .status
      }
      const status = await statusAt(formerPathOf(path)!)
      assert.is(status, await statusAt(path), `${as} at ${path}`)
      if (method !== 'get' || !as) assert.is(status, as ? 403 : 401, `${as} at ${path}`)
    }
})

former('only whole parts of a path are translated', () => {
  for (const path of ['/settings/machinesX', '/x/api/deeds/1', '/chat/1/talkXmd', '/api/deeds/'])
    assert.is(todaysPath(path), path)
})

former('limits are set under either name, and today’s wins', async () => {
  const form = { nodeDeeds: '5', sameDeeds: '6', sameActions: '8' }
  await jarvis.post('/settings/machines/limits', { as: 'alice', form })
  const { limits } = await read('/settings/machines')
  assert.equal(
    [limits.nodeActions, limits.nodeDeeds, limits.sameActions, limits.sameDeeds],
    [5, 5, 8, 8],
  )
  assert.not.ok('nodeDeeds' in jarvis.safety.settings.get().limits)
  const wrong = { as: 'alice', form: { nodeDeeds: '-1' } } as const
  assert.is((await jarvis.post('/settings/machines/limits', wrong)).status, 422)
})

former('the field talk continues a conversation, but not that of another', async () => {
  const form = { text: 'status', talk: '1' }
  const headers = { accept: 'application/json' }
  const own = await (await jarvis.post('/chat', { as: 'alice', form, headers })).json()
  assert.equal([own.talk, own.conversation, own.turn], [1, 1, 2])
  assert.is((await jarvis.post('/chat', { form })).status, 404)
  assert.is((await jarvis.get('/live?panels=talk-1&as=json', 'view')).status, 403)
})

former('events have the kind by which they were asked for', async () => {
  const kinds = async (path: string) =>
    (await read(path)).events.map(({ kind }: { kind: string }) => kind)
  for (const page of ['/api/events', '/events']) {
    assert.equal(await kinds(`${page}?kind=deed`), ['deed.finished', 'deed.started'])
    assert.equal(await kinds(`${page}?kind=action`), ['action.finished', 'action.started'])
    assert.equal(await kinds(`${page}?kind=deed.started`), ['deed.started'])
  }
})

former('the last column of the audit log repeats the action', async () => {
  const csv = await (await jarvis.get('/audit.csv?what=guest_start', 'alice')).text()
  const [head = '', row = ''] = csv.split('\r\n')
  assert.match(head, /,concludes,action,task,previous,hash,deed$/)
  assert.match(row, /,1,[^,]*,\w{64},\w{64},1$/)
})

former('a filter of the audit log finds changes of environment files by both names', async () => {
  const row = { who: 'alice', from: 'local', what: 'environment-file.write', verdict: 'run' }
  jarvis.auditLog.write(row)
  await jarvis.post('/environments', { as: 'alice', form: { name: 'blog', extends: 'base' } })
  for (const what of ['environment-file.write', 'environment_file_write'])
    for (const more of ['', '&who=alice', '&text=alice']) {
      const { actions } = await read(`/audit.json?what=${what}${more}`)
      assert.equal(
        actions.map(([head]: [{ what: string }]) => head.what),
        ['environment_file_write', 'environment-file.write'],
      )
    }
})

former('a failure is told as trouble too', () => {
  const screen = { id: 'a', name: 'a', at: 0, clock: '', text: '', over: false, failure: 'No SSH.' }
  assert.is((screenJson(screen as never) as { trouble: string }).trouble, 'No SSH.')
})

former('the comparison with a release names what is gone', () => {
  const before = { route: { a: { b: {}, 'c d': {} }, e: {} } }
  assert.equal(surveyFrom(surveyText(before)), before)
  assert.equal(lost(before.route, { a: { b: {} }, new: {} }, true), ['a.c d', 'e'])
  assert.equal(lost(before.route, { a: {}, e: {} }), ['a.b', 'a.c d'])
})

former.run()
