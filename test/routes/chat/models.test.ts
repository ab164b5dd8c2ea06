/** Testing and connecting models at `/settings/models`. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readConfigFile } from '../../../lib/base/config/yaml-file.ts'
import { alice } from '../../support/cast.ts'
import { calls, converse, openConversation } from '../../support/chat.ts'

type Context = { jarvis: Awaited<ReturnType<typeof openConversation>>; file: string }
const models = suite<Context>('model settings')
const example = readFileSync(new URL('../../../jarvis.example.yaml', import.meta.url), 'utf8')
const { password } = alice
const KEY = 'sk-of-the-test'

models.before(async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-test-'))
  t.file = join(folder, 'jarvis.yaml')
  const llmConfig = { claude: undefined, local: undefined }
  t.jarvis = await openConversation({ probes: 'all', folder, file: t.file, llmConfig })
})
models.before.each((t) => writeFileSync(t.file, example))
models.after((t) => t.jarvis.shut())

const post = ({ jarvis }: Context, path: string, form: Record<string, string>) =>
  jarvis.post(`/settings/models${path}`, { as: 'alice', form })
const local = ({ jarvis }: Context) => ({ preset: 'llama-cpp', url: jarvis.llm.llamaUrl })
const connected = async ({ jarvis }: Context) =>
  (await jarvis.get('/settings/models', 'admin', 'text/plain')).text()
const commentsOf = (text: string) => text.match(/# .*/g)

models('a test names model, tools and window, and connects nothing', async (t) => {
  t.jarvis.llm.play({ llama: [{ calls: [{ name: 'ping', args: {} }] }, { text: 'Pong.' }] })
  const page = await (await post(t, '/test', { ...local(t), key: KEY })).text()
  assert.match(page, /gguf answers.*It calls tools.*8192 tokens/s)
  assert.not.match(page, KEY)
  assert.match(await (await post(t, '/test', local(t))).text(), 'did not call the tool')
  assert.match(await connected(t), 'No model')
})

models('no stored key is sent to a new address', async (t) => {
  t.jarvis.secrets.set('local-key', KEY, 'alice')
  await post(t, '/test', local(t))
  assert.is(t.jarvis.llm.asked.at(-1)!.headers.authorization, 'Bearer none')
  assert.is((await post(t, '', { ...local(t), password })).status, 422)
  t.jarvis.secrets.remove('local-key')
})

models('a typed key does not take a key of the environment to a new address', async ({ file }) => {
  const env = { JARVIS_LOCAL_KEY: KEY }
  const t = {
    file,
    jarvis: await openConversation({ probes: 'all', file, env, llmConfig: { local: undefined } }),
  }
  try {
    const answer = await post(t, '', { ...local(t), password, key: 'anything' })
    await post(t, '/test', local(t))
    assert.not.match(t.jarvis.llm.asked.map(({ headers }) => headers.authorization).join(), KEY)
    assert.match(await answer.text(), 'Remove JARVIS_LOCAL_KEY')
    assert.is(readFileSync(file, 'utf8'), example)
  } finally {
    await t.jarvis.shut()
  }
})

models('a wrong password, address or price and a damaged file change nothing', async (t) => {
  assert.is((await post(t, '', { ...local(t), password: 'wrong' })).status, 401)
  assert.is((await post(t, '', { ...local(t), password, url: 'file:///etc' })).status, 422)
  assert.is((await post(t, '', { preset: 'openai', password, model: 'm', key: KEY })).status, 422)
  assert.is(readFileSync(t.file, 'utf8'), example)
  writeFileSync(t.file, 'cluster: [')
  assert.match(
    await (await post(t, '', { ...local(t), password })).text(),
    /yourself.*llm\.local\.url/,
  )
  assert.match(await connected(t), 'No model')
})

models('a connected model answers at once, and the file keeps its comments', async (t) => {
  assert.is((await post(t, '', { ...local(t), password, key: KEY })).status, 303)
  const call =
    '<tool_call><function=guest_status><parameter=vmid>303</parameter></function></tool_call>'
  t.jarvis.llm.play({ llama: [{ text: call }, { text: 'Well.' }] })
  assert.is(calls(await converse(t.jarvis, 'judge the mood of 303'))[0]!.state, 'done')

  const paid = { preset: 'gemini', model: 'flash', priceIn: '0,3', priceOut: '2' }
  await post(t, '', { ...paid, password, key: KEY })
  const { llm } = readConfigFile(t.file).shape!
  assert.is(llm.local?.url, local(t).url)
  assert.equal(llm.cloud, { provider: 'gemini', model: 'flash', price: { in: 0.3, out: 2 } })
  assert.not.match(readFileSync(t.file, 'utf8') + JSON.stringify(t.jarvis.audit()), KEY)
  assert.match(await connected(t), /local: qwen.*gemini: flash/s)

  for (const kind of ['local', 'cloud']) await post(t, `/${kind}/disconnect`, {})
  assert.match(await connected(t), 'No model')
  assert.equal(commentsOf(readFileSync(t.file, 'utf8')), commentsOf(example))
})

models('the name of a model cannot add settings to the file', async (t) => {
  const model = 'm\nsafety: { level: 5 } # "'
  await post(t, '', { ...local(t), password, key: KEY, model })
  assert.is(readConfigFile(t.file).shape!.llm.local?.model, model)
})

models(
  'a model of Claude that the price list lacks gets the price that the owner enters',
  async (t) => {
    const form = {
      preset: 'claude',
      password,
      key: KEY,
      model: 'claude-next',
      priceIn: '3',
      priceOut: '9',
    }
    assert.is((await post(t, '', { ...form, priceOut: '' })).status, 422)
    assert.is((await post(t, '', form)).status, 303)
    const { claude } = readConfigFile(t.file).shape!.llm
    assert.equal(
      [claude.models.complex, claude.prices],
      ['claude-next', { 'claude-next': { in: 3, out: 9 } }],
    )
    const { complex, hasPrice } = t.jarvis.services.llm.status().providers.at(-1)
    assert.equal([complex, hasPrice], ['claude-next', true])
  },
)

models('the form of a paid model asks for the consent to files', async (t) => {
  const consent = () => t.jarvis.services.safety.settings.get().filesGoTo
  const asks = async (preset: string) =>
    (
      await (await t.jarvis.get(`/settings/models?preset=${preset}`, 'alice', 'text/html')).text()
    ).includes('id="model-files"')
  const paid = { preset: 'gemini', model: 'flash', priceIn: '1', priceOut: '2', password, key: KEY }
  assert.equal([await asks('gemini'), await asks('llama-cpp')], [true, false])
  await post(t, '', paid)
  await post(t, '', { ...local(t), password, key: KEY, files: 'allow' })
  await post(t, '', { ...paid, password: 'wrong', files: 'allow' })
  assert.not.ok(consent())
  await post(t, '', { ...paid, files: 'allow' })
  await post(t, '', paid)
  assert.equal([consent(), await asks('gemini'), await asks('openai')], ['gemini', false, true])
  await post(t, '/cloud/disconnect', {})
  await post(t, '', paid)
  assert.not.ok(consent())
  const chooseForLog = () => t.jarvis.services.llm.choose({ isPrivate: true, only: 'paid' })
  assert.match(chooseForLog().reason, 'may not read logs')
  await post(t, '', { ...paid, logs: 'allow' })
  assert.is(chooseForLog().choice?.provider, 'gemini')
  assert.not.ok(consent())
})

models.run()
