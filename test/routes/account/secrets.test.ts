/** Secrets through the site: they work at once, and a planted one appears nowhere. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LlmLab, startLlmLab } from '../../../lab/llm/server.ts'
import { backup } from '../../../lib/base/db/backup.ts'
import { allRoutes } from '../../../routes/index.ts'
import { converse, modelsAt, said } from '../../support/chat.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const site = await allRoutes()

const KEY = 'sk-ant-PLANTED-0123456789abcdef'
type Bed = { jarvis: TestJarvis & { chat: NonNullable<TestJarvis['chat']> }; llm: LlmLab }
const secrets = suite<Bed>('secrets on the site')

secrets.before.each(async (t) => {
  t.llm = await startLlmLab({ key: KEY })
  const { claude } = modelsAt(t.llm)
  const models = modelsAt(t.llm, { claude: { ...claude!, apiKey: undefined }, local: undefined })
  t.jarvis = (await openTestJarvis({ probes: 'all', models })) as Bed['jarvis']
})
secrets.after.each(async (t) => {
  await t.jarvis.close()
  await t.llm.close()
})

const store = ({ jarvis }: Bed, value = KEY) =>
  jarvis.post('/settings/secrets', { as: 'alice', form: { name: 'claude-key', value } })

const question = 'please explain in your own words why backups differ in size'

secrets(
  'a key for Claude that is typed on the page counts at once, and so does a better one',
  async (t) => {
    assert.match(String((await converse(t.jarvis, question)).why), 'No model is connected')
    assert.equal(t.llm.asked, [])
    const wrong = await store(t, 'sk-ant-wrong-key')
    assert.equal([wrong.status, wrong.headers.get('location')], [303, '/settings/secrets'])
    await converse(t.jarvis, question)
    await store(t)
    t.llm.play({ claude: [{ text: 'Because they are incremental.' }] })
    assert.match(said(await converse(t.jarvis, question)), 'Because they are incremental.')
    const removed = await t.jarvis.post('/settings/secrets/claude-key', { as: 'alice', form: {} })
    assert.is(removed.status, 303)
    const before = t.llm.asked.length
    await converse(t.jarvis, question)
    assert.is(t.llm.asked.length, before)
    const audit = t.jarvis
      .audit()
      .map(({ who, what, args, target }) => `${who} ${what} ${target ?? args?.name}`)
    assert.ok(audit.includes('alice secret.set claude-key'))
    assert.ok(audit.includes('jarvis secret.use secret/claude-key'))
    assert.ok(audit.includes('alice secret.remove claude-key'))
  },
)

/** Pages without parameters that answer at once. */
const pages = site
  .filter(({ method, path }) => method === 'get' && !/[:*]|live|mcp/.test(path))
  .map(({ path }) => path)

secrets(
  'a planted key is in no page, text, JSON, metric, log, prompt, event or database',
  async (t) => {
    await store(t)
    t.llm.play({ claude: [{ status: 401, error: { message: `invalid x-api-key ${KEY}` } }] })
    const turn = await converse(t.jarvis, question)
    assert.ok(
      t.llm.asked.some(({ headers }) => JSON.stringify(headers).includes(KEY)),
      'it was used',
    )
    assert.ok(pages.length > 40)
    const answers = await Promise.all(
      pages.flatMap((path) =>
        ['text/html', 'text/plain', 'application/json'].map(async (accept) => {
          const answer = await t.jarvis.get(path, 'alice', accept)
          return [`${path} as ${accept}`, await answer.text()] as const
        }),
      ),
    )
    const copy = join(t.jarvis.folder, 'copy.db')
    await backup(join(t.jarvis.folder, 'jarvis.db'), copy)
    const files = readdirSync(t.jarvis.folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.db|copy/.test(name))
      .map((name) => [name, readFileSync(join(t.jarvis.folder, name), 'latin1')] as const)
    assert.ok(files.length >= 2)
    const places = [
      ...answers,
      ...files,
      ['the log', t.jarvis.lines.join('\n')],
      ['events', JSON.stringify(t.jarvis.news)],
      ['the audit log', JSON.stringify(t.jarvis.audit())],
      ['the conversation', JSON.stringify(turn)],
      ['prompts', JSON.stringify(t.llm.asked.map(({ body }) => body))],
    ] as const
    assert.equal(
      places.filter(([, text]) => text.includes('PLANTED')).map(([place]) => place),
      [],
    )
  },
)

secrets(
  'no token sets or removes a secret, and refused forms do not repeat the value',
  async (t) => {
    for (const as of ['view', 'operate', 'admin'] as const) {
      const json = { name: 'claude-key', value: KEY }
      assert.is((await t.jarvis.post('/settings/secrets', { as, json })).status, 403, as)
      assert.is((await t.jarvis.post('/settings/secrets/claude-key', { as, json: {} })).status, 403)
    }
    assert.is((await t.jarvis.get('/settings/secrets', 'operate')).status, 403)
    const form = { name: 'Not A Name', value: KEY }
    const { html: page } = await t.jarvis
      .visit()
      .submit('/settings/secrets', '/settings/secrets', form)
    assert.match(page, 'This is not a name for a secret.')
    assert.match(page, 'value="Not A Name"')
    assert.not.match(page, 'PLANTED')
    const unknown = await t.jarvis.post('/settings/secrets', { as: 'alice', form: { [KEY]: KEY } })
    assert.is(unknown.status, 422)
  },
)

secrets.run()
