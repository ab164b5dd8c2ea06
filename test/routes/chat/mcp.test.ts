/** MCP with a real client: tools by scope, true results, approvals, separate sessions. */
import { LoggingMessageNotificationSchema } from '@modelcontextprotocol/sdk/types.js'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { panels } from '../../../lib/base/urls.ts'
import { toolsFor } from '../../../lib/tools/registry.ts'
import { alice } from '../../support/cast.ts'
import { clientOf, use } from '../../support/mcp.ts'
import {
  type Given,
  makeDeaf,
  openTestJarvis,
  stateIn,
  type TestJarvis,
} from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

/** Tests that change nothing share a server. */
const mcp = suite<{ jarvis: TestJarvis }>('mcp')
mcp.before(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all' })
})
mcp.after((t) => t.jarvis?.close())
const actions = suite<{ jarvis: TestJarvis }>('actions over mcp')
actions.after.each((t) => t.jarvis?.close())
const open = async (t: { jarvis: TestJarvis }, given: Given = {}) => {
  t.jarvis = await openTestJarvis({ probes: 'all', ...given })
  return t.jarvis
}
const person = {
  kind: 'person',
  name: alice.name,
  scope: 'admin',
  from: '192.168.1.20',
  approvesAfter: 0,
} as const
const initialize = {
  jsonrpc: '2.0',
  id: 1,
  method: 'initialize',
  params: {
    protocolVersion: '2025-11-25',
    capabilities: {},
    clientInfo: { name: 'raw', version: '1' },
  },
}
const accept = 'application/json, text/event-stream'
const raw = (jarvis: TestJarvis, json: unknown, headers: Record<string, string> = {}) =>
  jarvis.post('/mcp', { json, headers: { accept, ...headers } })
const sessionOf = async (jarvis: TestJarvis) => {
  const r = await raw(jarvis, initialize)
  assert.is(r.status, 200, await r.clone().text())
  await r.text()
  return r.headers.get('mcp-session-id')!
}

mcp('null for parameters or arguments counts as left out', async ({ jarvis }) => {
  const session = { 'mcp-session-id': await sessionOf(jarvis), accept }
  const answer = async (method: string, params: unknown) =>
    (await raw(jarvis, { jsonrpc: '2.0', id: 2, method, params }, session)).text()
  assert.match(await answer('tools/list', null), '"find_tools"')
  assert.match(await answer('resources/list', { cursor: null }), 'jarvis://panel/guests')
  const call = { name: 'cluster_status', arguments: null, _meta: null }
  assert.match(await answer('tools/call', call), '"state":"done"')
  assert.match(await answer('prompts/get', { name: 'daily_review', arguments: null }), '"messages"')
  assert.match(await answer('tools/call', { name: null }), '"error"')
  assert.is((await raw(jarvis, null, session)).status, 400)
})

mcp('a token sees the tools that it may use, with correct hints', async (t) => {
  const { jarvis } = t
  const { client } = await clientOf(jarvis)
  const { tools } = await client.listTools()
  assert.equal(
    tools.map((x) => x.name),
    toolsFor({ kind: 'machine', scope: 'operate' })
      .map((x) => x.name)
      .filter((name) => name !== 'guest_update_revert' && name !== 'version_free'),
  )
  const hints = Object.fromEntries(tools.map((x) => [x.name, x.annotations]))
  assert.equal(hints.guest_start, {
    title: 'Start a guest',
    readOnlyHint: false,
    destructiveHint: false,
    idempotentHint: true,
    openWorldHint: false,
  })
  assert.is(hints.cancel_task?.destructiveHint, true, 'it depends on whose task it is')
  for (const { name, inputSchema, outputSchema } of tools) {
    assert.is(inputSchema.additionalProperties, false, name)
    assert.ok(outputSchema, name)
    for (const word of ['confirm', 'force', 'tier', 'approved'])
      assert.not.ok(word in (inputSchema.properties ?? {}), `${name}: ${word}`)
  }
  // Clients that ask for all tools hand them to their model: at most 14,000 tokens, of 4 characters each.
  const told = tools.map(({ name, description, inputSchema }) => ({
    name,
    description,
    inputSchema,
  }))
  const tokens = JSON.stringify(told).length / 4
  console.log(`COUNT tools over mcp: ${tools.length}, ${Math.round(tokens)} tokens`)
  assert.ok(tokens <= 14_000)

  const view = await clientOf(jarvis, 'view')
  const seen = (await view.client.listTools()).tools
  assert.ok(
    seen.every((x) => x.annotations?.readOnlyHint === true),
    JSON.stringify(seen),
  )
  assert.is(
    (await use(view.client, 'guest_shutdown', { vmid: 303 })).structuredContent.rule,
    'scope',
  )
  assert.equal(jarvis.writes, [])
})

actions('an action runs, is verified, and returns text and data', async (t) => {
  const jarvis = await open(t)
  const { client } = await clientOf(jarvis)
  await client.listTools() // From now on the client checks answers by the schema.
  const done = await use(client, 'guest_shutdown', { vmid: 303 })
  assert.not.ok(done.isError, done.content[0]?.text)
  const { state, text, data, action } = done.structuredContent
  assert.equal([state, action?.uri], ['done', 'jarvis://action/1'])
  assert.match(text, /303 homeassistant/)
  assert.ok(data)
  assert.is(stateIn(jarvis.lab, 303), 'stopped')
  assert.equal([jarvis.audit()[0]?.who, jarvis.audit()[0]?.kind], ['test operate', 'machine'])
  const { contents } = await client.readResource({ uri: 'jarvis://action/1' })
  assert.match(JSON.stringify(contents), /guest_shutdown.*done/)
})

mcp('a refused call is a tool result with the next step, never a protocol error', async (t) => {
  const { jarvis } = t
  const { client } = await clientOf(jarvis)
  const wordsOf = async (name: string, args: Record<string, unknown>) => {
    const answer = await use(client, name, args)
    assert.is(answer.isError, true, name)
    assert.is(answer.structuredContent.state, 'refused')
    return answer.content[0]!.text
  }
  assert.match(
    await wordsOf('start_vm', { vmid: 303 }),
    /Unknown tool "start_vm".*\nDid you mean guest_start/,
  )
  assert.match(await wordsOf('guest_start', { vmid: 'x' }), /\nvmid: .*\ntools\/list describes/s)
  assert.match(await wordsOf('guest_start', { vmid: 302, confirm: true }), /Only a person can/)
  assert.match(await wordsOf('guest_start', { vmid: 302 }), /adguard is running/)
  assert.match(await wordsOf('guest_start', { vmid: 999 }), /999/)
  jarvis.stop.press({ by: 'alice', from: '' })
  assert.match(await wordsOf('guest_shutdown', { vmid: 303 }), /STOP/)
  jarvis.stop.release({ by: 'alice', from: '', kind: 'person' })
  assert.equal(jarvis.writes, [])
})

actions('an internal error is returned as a number, and its text stays in the log', async (t) => {
  const jarvis = await open(t)
  const { client } = await clientOf(jarvis)
  jarvis.safety.settings.get = () => {
    throw new Error('the secret word is plum')
  }
  const answer = await use(client, 'guest_shutdown', { vmid: 303 })
  assert.is(answer.isError, true)
  assert.match(answer.content[0]!.text, /Internal error [0-9A-F]{4}/)
  assert.not.match(JSON.stringify(answer), /plum/)
  assert.match(jarvis.lines.join('\n'), /plum/)
})

actions('an approval: the first call returns a link, the second one the result', async (t) => {
  const jarvis = await open(t, { safety: { unmarked: [] } })
  const { client } = await clientOf(jarvis)
  const heard: string[] = []
  client.setNotificationHandler(LoggingMessageNotificationSchema, ({ params }) => {
    heard.push(JSON.stringify(params.data))
  })
  const asked = await use(client, 'guest_shutdown', { vmid: 302 })
  assert.not.ok(asked.isError)
  const { state, approval } = asked.structuredContent
  assert.is(state, 'needs-approval')
  assert.is(approval?.url, `http://localhost/approvals/${approval?.id}`)
  assert.match(asked.content[0]!.text, /call this tool again with the same arguments/)
  assert.is(
    (await use(client, 'guest_shutdown', { vmid: 302 })).structuredContent.approval?.id,
    approval?.id,
  )

  const atDesk = { account: alice.name, session: 'desk' }
  const card = await jarvis.tools.open(approval!.id, atDesk)
  const answer = { nonce: card.nonce, hash: card.approval.hash }
  await jarvis.tools.confirm(approval!.id, { caller: person, session: 'desk' }, answer)
  const told = await use(client, 'guest_shutdown', { vmid: 302 })
  assert.is(told.structuredContent.state, 'done', told.content[0]?.text)
  assert.is(jarvis.writes.length, 1)
  await until(() => heard.length > 0)
  assert.match(heard.join(), `"approval":${approval!.id}`)
})

actions('a client that asks for progress gets it and waits for the end', async (t) => {
  const jarvis = await open(t)
  makeDeaf(jarvis.lab, 303)
  const { client } = await clientOf(jarvis)
  const steps: string[] = []
  const answer = await use(
    client,
    'guest_shutdown',
    { vmid: 303 },
    {
      onprogress: ({ message }) => void steps.push(message ?? ''),
    },
  )
  assert.is(answer.structuredContent.state, 'failed')
  assert.ok(steps.length >= 1, steps.join())
  assert.match(steps[0]!, /Running for \d+ s/)
})

actions('panels, templates and prompts exist; text of others taints the token', async (t) => {
  const jarvis = await open(t)
  const { client } = await clientOf(jarvis)
  const { resources } = await client.listResources()
  assert.ok(resources.some((r) => r.uri === 'jarvis://panel/guests'))
  assert.is((await client.listResourceTemplates()).resourceTemplates.length, 2)
  const guests = await client.readResource({ uri: 'jarvis://panel/guests' })
  assert.match(JSON.stringify(guests.contents), /homeassistant/)
  const token = jarvis.auth.tokens.list().find((k) => k.name === 'test operate')!
  const context = `token/${token.id}`
  assert.is(jarvis.safety.taint.taintedBy(context), undefined)
  for (const uri of ['jarvis://panel/nothing', 'jarvis://action/9', 'file:///etc/passwd'])
    await client.readResource({ uri }).then(
      () => assert.unreachable(uri),
      (error) => assert.is(error.code, -32_002),
    )

  const { prompts } = await client.listPrompts()
  assert.equal(
    prompts.map((p) => p.name),
    ['daily_review', 'why_slow', 'plan_reboot'],
  )
  const slow = await client.getPrompt({ name: 'why_slow', arguments: { what: 'homeassistant' } })
  assert.match(JSON.stringify(slow.messages[0]), /homeassistant.* is slow/)
  assert.ok(slow.messages.some((m) => m.content.type === 'resource'))
  await client.getPrompt({ name: 'plan_reboot', arguments: { node: 'pvf' } }).then(
    () => assert.unreachable(),
    (error) => assert.match(error.message, /Did you mean pve/),
  )
  const { completion } = await client.complete({
    ref: { type: 'ref/prompt', name: 'why_slow' },
    argument: { name: 'what', value: '30' },
  })
  assert.ok(completion.values.includes('303'))
  assert.ok(completion.values.every((v) => v.startsWith('30')))

  await client.getPrompt({ name: 'daily_review' })
  assert.ok(jarvis.safety.taint.taintedBy(context))
  const after = await use(client, 'guest_shutdown', { vmid: 303 })
  assert.is(after.structuredContent.state, 'needs-approval', 'YELLOW asks from then on')
})

actions('panels and actions with text of others taint over MCP as they do over HTTP', async (t) => {
  const jarvis = await open(t, { ssh: true })
  const { client } = await clientOf(jarvis)
  const { id } = jarvis.auth.tokens.list().find((k) => k.name === 'test operate')!
  const taintOf = async (look: () => Promise<unknown>) => {
    jarvis.db.run('delete from taints')
    await look()
    return jarvis.safety.taint.taintedBy(`token/${id}`) !== undefined
  }
  for (const name of panels)
    assert.is(
      await taintOf(() => client.readResource({ uri: `jarvis://panel/${name}` })),
      await taintOf(() => jarvis.get(`/f/${name}.txt`, 'operate')),
      name,
    )
  const args = { node: 'agent1', command: 'systemctl restart nginx' }
  const action = await jarvis.tools.call({ tool: 'run_command', args, caller: person })
  assert.ok(await taintOf(() => client.readResource({ uri: `jarvis://action/${action.id}` })))
})

actions('a session belongs to one token, and ends with it', async (t) => {
  const jarvis = await open(t)
  const { client, transport } = await clientOf(jarvis)
  const id = transport.sessionId!
  const list = { jsonrpc: '2.0', id: 2, method: 'tools/list' }
  const headers = { 'mcp-session-id': id, 'mcp-protocol-version': '2025-11-25' }
  const listed = await raw(jarvis, list, headers)
  assert.is(listed.status, 200)
  await listed.text()
  const other = { ...headers, authorization: `Bearer ${jarvis.tokenOf('admin')}` }
  assert.is((await raw(jarvis, list, other)).status, 404)
  const ended = await jarvis.app.request('http://localhost/mcp', {
    method: 'DELETE',
    headers: other,
  })
  assert.is(ended.status, 404, 'nor can it be ended by others')
  assert.is((await raw(jarvis, list, { ...headers, 'mcp-session-id': 'f'.repeat(32) })).status, 404)

  assert.is(jarvis.mcp.sessions.list().length, 1)
  await until(() => jarvis.mcp.sessions.list()[0]?.open === 1) // the stream of news
  jarvis.auth.tokens.revoke('test operate', 'alice')
  assert.is(jarvis.mcp.sessions.list().length, 0)
  assert.is((await raw(jarvis, list, headers)).status, 401)
  await client.listTools().then(
    () => assert.unreachable(),
    (error) => assert.match(String(error), /401|token/),
  )
})

mcp('no token, a browser session, a foreign Host or Origin: refused', async (t) => {
  const { jarvis } = t
  assert.is(
    (await jarvis.post('/mcp', { as: null, json: initialize, headers: { accept } })).status,
    401,
  )
  const browser = await jarvis.post('/mcp', {
    as: 'alice',
    json: initialize,
    headers: { accept },
  })
  assert.is(browser.status, 401)
  assert.match(await browser.text(), /MCP takes a token/)
  const rebound = { host: 'evil.example', origin: 'http://evil.example' }
  assert.is((await raw(jarvis, initialize, rebound)).status, 421)
  assert.is((await raw(jarvis, initialize, { host: 'jarvis:4000' })).status, 200)
  for (const origin of ['http://evil.example', 'null', 'http://localhost:9999'])
    assert.is((await raw(jarvis, initialize, { origin })).status, 403, origin)
  assert.is((await raw(jarvis, initialize, { origin: 'http://localhost' })).status, 200)
})

mcp('invalid JSON-RPC is refused and leaves no session', async (t) => {
  const { jarvis } = t
  const count = jarvis.mcp.sessions.list().length
  const before = await sessionOf(jarvis)
  const bad: [unknown, number][] = [
    [{}, 400],
    [[], 400],
    [{ jsonrpc: '1.0', id: 1, method: 'initialize' }, 400],
    [{ jsonrpc: '2.0', id: 1, method: 'tools/list' }, 400],
    [Array.from({ length: 101 }, () => initialize), 400],
  ]
  for (const [json, status] of bad)
    assert.is((await raw(jarvis, json)).status, status, JSON.stringify(json).slice(0, 60))
  const text = await jarvis.app.request('http://localhost/mcp', {
    method: 'POST',
    headers: {
      authorization: `Bearer ${jarvis.tokenOf('operate')}`,
      'content-type': 'application/json',
      accept,
    },
    body: '{"jsonrpc":',
  })
  assert.is(text.status, 400)
  assert.not.match(await text.text(), /\/lib\/|node_modules/)
  assert.is((await raw(jarvis, { ...initialize, junk: 'x'.repeat(1_100_000) })).status, 413)
  assert.is((await jarvis.get('/mcp', 'operate', 'text/event-stream')).status, 400)
  const unknown = { jsonrpc: '2.0', id: 7, method: 'tools/destroy' }
  const headers = { 'mcp-session-id': before, 'mcp-protocol-version': '2025-11-25' }
  assert.match(await (await raw(jarvis, unknown, headers)).text(), /-32601/)
  assert.is(jarvis.mcp.sessions.list().length, count + 1)
})

mcp('200 calls at once are all answered', async (t) => {
  const { jarvis } = t
  const { client } = await clientOf(jarvis)
  const started = performance.now()
  const answers = await Promise.all(
    // Each call of a tool writes a row to the audit log on disk: a few are enough.
    Array.from({ length: 200 }, (_, i) =>
      i % 10
        ? i % 2
          ? client.listPrompts()
          : client.readResource({ uri: 'jarvis://panel/guests' })
        : use(client, 'guest_start', { vmid: 302 }),
    ),
  )
  assert.is(answers.length, 200)
  console.log(`COUNT 200 calls of MCP at once: ${Math.round(performance.now() - started)} ms`)
  assert.equal(jarvis.writes, [])
})

actions('an interrupted stream continues, for its own session alone', async (t) => {
  const jarvis = await open(t)
  const id = await sessionOf(jarvis)
  const headers = { 'mcp-session-id': id, 'mcp-protocol-version': '2025-11-25', accept }
  const call = {
    jsonrpc: '2.0',
    id: 9,
    method: 'tools/call',
    params: { name: 'guest_shutdown', arguments: { vmid: 303 } },
  }
  const reader = (await raw(jarvis, call, headers)).body!.getReader()
  const first = new TextDecoder().decode((await reader.read()).value)
  assert.match(first, /^id: \d+\nretry: 2000\ndata: \n\n$/)
  await reader.cancel()
  await until(() => jarvis.kinds().includes('action.finished'))
  const again = (token: string) =>
    jarvis.app.request('http://localhost/mcp', {
      headers: {
        ...headers,
        accept: 'text/event-stream',
        authorization: `Bearer ${token}`,
        'last-event-id': /\d+/.exec(first)![0],
      },
    })
  assert.is((await again(jarvis.tokenOf('admin'))).status, 404)
  const rest = (await again(jarvis.tokenOf('operate'))).body!.getReader()
  const told = new TextDecoder().decode((await rest.read()).value)
  await rest.cancel()
  assert.match(told, /"id":9/)
  assert.match(told, /303 homeassistant/)
  assert.is(jarvis.writes.length, 1)
})

mcp('the number of sessions is limited: the one that is unused longest is closed', async (t) => {
  const { jarvis } = t
  const first = await sessionOf(jarvis)
  const { token } = jarvis.mcp.sessions.list().at(-1)!
  for (let i = 0; i < 20; i++) await sessionOf(jarvis)
  const own = jarvis.mcp.sessions.list().filter((s) => s.token === token)
  const ids = own.map((s) => s.id)
  assert.is(ids.length, 20)
  assert.not.ok(ids.includes(first))
})

mcp('a client gets the one format that it accepts', async ({ jarvis }) => {
  for (const accept of ['application/json', 'text/event-stream', '*/*']) {
    const answer = await raw(jarvis, initialize, { accept })
    assert.match(answer.headers.get('content-type')!, accept.replace('*/*', 'text/event-stream'))
    assert.match(await answer.text(), 'serverInfo')
  }
})

mcp('a number that is sent as text is taken', async ({ jarvis }) => {
  const { client } = await clientOf(jarvis)
  assert.is((await use(client, 'guest_status', { vmid: '303' })).structuredContent.state, 'done')
  await client.close()
})

mcp.run()
actions.run()
