/** Connects the client of the official MCP SDK to Jarvis. */
import { Client } from '@modelcontextprotocol/sdk/client/index.js'
import { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js'
import type { Scope } from '../../lib/safety/accounts/auth.ts'
import type { TestJarvis } from './test-jarvis.ts'

type App = Pick<TestJarvis['app'], 'request'>

/** Sends requests to the site without a network; `headers` are added to every request. */
export const connectTo = async (app: App, headers: Record<string, string>) => {
  const transport = new StreamableHTTPClientTransport(new URL('http://localhost/mcp?tools=all'), {
    fetch: async (url, init) => app.request(String(url), init),
    requestInit: { headers },
  })
  const client = new Client({ name: 'claude', version: '1' }, { capabilities: {} })
  await client.connect(transport as never)
  return { client, transport }
}

export const clientOf = (jarvis: TestJarvis, scope: Scope = 'operate') =>
  connectTo(jarvis.app, { authorization: `Bearer ${jarvis.tokenOf(scope)}` })

export type Answer = {
  isError?: boolean
  content: { type: string; text: string }[]
  structuredContent: {
    state: string
    text: string
    took: number
    data?: Record<string, unknown>
    approval?: { id: number; url: string; expires: string }
    action?: { id: number; uri: string; url: string }
    rule?: string
    next?: string
  }
}

export const use = async (
  client: Client,
  name: string,
  args: Record<string, unknown> = {},
  options: Parameters<Client['callTool']>[2] = {},
) => (await client.callTool({ name, arguments: args }, undefined, options)) as Answer
