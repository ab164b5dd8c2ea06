/** `jarvis mcp` of the real program and `/mcp` of a server, with the client of the official SDK. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Client } from '@modelcontextprotocol/sdk/client/index.js'
import { StdioClientTransport } from '@modelcontextprotocol/sdk/client/stdio.js'
import { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { use } from '../support/mcp.ts'
import { demoEnv, root, run, withFolder } from './driver.ts'
import { besideDemo, untilPolled } from './servers.ts'

const stdio = suite('jarvis mcp')

const base = { PATH: process.env.PATH ?? '', HOME: process.env.HOME ?? '' }

const tokenOf = async (env: Record<string, string>, scope: string) =>
  (await run(['token', 'create', '--name', `a ${scope}`, '--scope', scope], { env })).out

const spoken = async (env: Record<string, string>, more: Record<string, string>) => {
  const said: string[] = []
  const transport = new StdioClientTransport({
    command: process.execPath,
    args: [join(root, 'jarvis'), 'mcp'],
    env: { ...base, ...env, ...more },
    stderr: 'pipe',
  })
  transport.stderr?.on('data', (chunk) => void said.push(String(chunk)))
  const client = new Client({ name: 'desktop', version: '1' }, { capabilities: {} })
  return { client, transport, said }
}

stdio('standard input and HTTP offer the same tools, with the rights of the token', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    const [view, operate] = [await tokenOf(env, 'view'), await tokenOf(env, 'operate')]
    const file = join(folder, 'token')
    writeFileSync(file, `${operate}\n`)

    const { client, transport, said } = await spoken(env, { JARVIS_TOKEN_FILE: file })
    const looking = await spoken(env, { JARVIS_TOKEN: view })
    try {
      const tools = await besideDemo(folder, async (url) => {
        await untilPolled(env)
        await client.connect(transport as never)
        const { tools } = await client.listTools()
        assert.ok(tools.some((t) => t.name === 'guest_start'))
        const asked = await use(client, 'guest_shutdown', { vmid: 302 })
        assert.is(asked.structuredContent.state, 'needs-approval')
        assert.match(
          asked.structuredContent.approval!.url,
          new RegExp(`^${url.replace('127.0.0.1', '[^/]+')}/approvals/`),
        )

        const web = new Client({ name: 'web', version: '1' }, { capabilities: {} })
        const wire = new StreamableHTTPClientTransport(new URL('/mcp', url), {
          requestInit: { headers: { Authorization: `Bearer ${operate}` } },
        })
        await web.connect(wire as never)
        assert.equal((await web.listTools()).tools, tools)
        await wire.terminateSession()
        await web.close()
        return tools
      })

      // The server restarts, and the client keeps working.
      await besideDemo(folder, async () => {
        assert.equal((await client.listTools()).tools, tools)
        assert.is(said.join(''), '')
        await looking.client.connect(looking.transport as never)
        const seen = (await looking.client.listTools()).tools
        assert.ok(seen.length > 0 && seen.every((t) => t.annotations?.readOnlyHint))
      })
    } finally {
      await Promise.all([client.close(), looking.client.close()])
    }
  }),
)

const hello = JSON.stringify({
  jsonrpc: '2.0',
  id: 1,
  method: 'initialize',
  params: {
    protocolVersion: '2025-11-25',
    capabilities: {},
    clientInfo: { name: 'script', version: '1' },
  },
})

stdio('a missing token, a missing server and a wrong token are told apart, in JSON-RPC too', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    const none = await run(['mcp'], { env })
    assert.is(none.code, 2)
    assert.match(none.err, 'There is no token')
    const alone = await run(['mcp'], { env: { ...env, JARVIS_TOKEN: 'jv_x' }, piped: hello })
    assert.is(alone.code, 3)
    assert.match(JSON.parse(alone.out).error.message, /No server is running/)

    await besideDemo(folder, async () => {
      const wrong = await run(['mcp'], { env: { ...env, JARVIS_TOKEN: 'jv_x' }, piped: hello })
      assert.is(wrong.code, 1)
      assert.match(JSON.parse(wrong.out).error.message, /unknown, revoked or expired/)

      const token = await tokenOf(env, 'operate')
      const ping = JSON.stringify({ jsonrpc: '2.0', id: 'p', method: 'ping' })
      const piped = [hello, 'no json', ping].join('\n')
      const script = await run(['mcp'], { env: { ...env, JARVIS_TOKEN: token }, piped })
      assert.is(script.code, 0, script.err)
      const answers = script.out.split('\n').map((line) => JSON.parse(line))
      assert.equal(
        answers.map((a) => [a.id, a.error?.code]).sort(),
        [
          [1, undefined],
          ['p', undefined],
          [null, -32_700],
        ].sort(),
      )
    })
  }),
)

stdio.run()
