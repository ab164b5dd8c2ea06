/** The examples of docs/api.md, as release 0.6.0 has printed them, still work. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../support/until.ts'
import { request } from './request.ts'
import { type Upgraded, upgrade } from './upgraded.ts'

const test = suite('the examples of the released manual')
let jarvis: Upgraded

const read = async (line: string) => (await request(jarvis, `token ${line}`)).json()

/** A stream has no end, so this returns as soon as it has said the words. */
const follow = async (path: string, words: RegExp): Promise<void> => {
  const headers = { authorization: `Bearer ${jarvis.token}` }
  const { body } = await fetch(jarvis.url + path, { headers, signal: AbortSignal.timeout(20_000) })
  let text = ''
  for await (const part of body.pipeThrough(new TextDecoderStream())) {
    text += part
    if (words.test(text)) return
  }
  assert.match(text, words)
}

test.before(async () => {
  jarvis = await upgrade('237ead13')
  const token = await jarvis.command(
    'token create --name manual --scope operate --expires 30d'.split(' '),
  )
  jarvis.token = token.trim()
  await until(
    async () => (await read('GET /api/summary')).backupsOverdue !== null,
    'the first poll',
    20_000,
  )
})
test.after(() => jarvis.close())

test('a script reads', async () => {
  const summary = await read('GET /api/summary')
  for (const name of ['problems', 'nodesOnline', 'guestsRunning', 'checksDown', 'backupsOverdue'])
    assert.type(summary[name], 'number', name)
  const paths = `/?part=all /f/guests.json /guests/303 /nodes/pve /tasks /audit /f/checks /f/updates
    /incidents/1 /api/applications /api/state /api/events /api/tools /api/openapi.json /healthz /metrics`
  for (const path of paths.split(/\s+/))
    assert.is((await request(jarvis, `token GET ${path}`)).status, 200, path)
  await follow('/live?panels=guests,tasks&as=text', /303/)
})

test('a script acts', async () => {
  const call = '{"tool":"guest_start","args":{"vmid":100}}'
  assert.is((await request(jarvis, `token POST /api/tools/plan ${call}`)).status, 200)
  const { approval, result } = await read(`POST /api/tools/execute ${call}`)
  assert.ok(approval?.url ?? result)
})

test('a script asks', async () => {
  const { conversation } = await read('POST /chat {"text":"how is the cluster?"}')
  await follow(`/chat/${conversation}/live`, /nodes/)
})

test.run()
