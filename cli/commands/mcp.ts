/**
 * `jarvis mcp`: MCP on standard input and output, for clients that start a program. Forwards each
 * message to the running server with a token; the token's scope decides what is allowed.
 */
import type { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js'
import type { JSONRPCMessage } from '@modelcontextprotocol/sdk/types.js'
import { AppError, errorText, messageOf, toAppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { type Args, type Command, textOf } from '../command.ts'
import { dataFolder } from '../data-folder.ts'
import { exit, type Io } from '../io.ts'
import { readSecretFile } from '../secret-input.ts'
import { fetchOver } from '../socket.ts'

export const command: Command = {
  usage: ['[--token-file FILE] [--url https://jarvis.home:4000]'],
  options: {
    'token-file': { type: 'string', value: 'FILE', help: 'file that holds the token' },
    url: {
      type: 'string',
      value: 'URL',
      help: 'a server on another machine (default: the one on this machine)',
    },
  },
  words: 0,
  notes: [
    'The token comes from --token-file, JARVIS_TOKEN_FILE or JARVIS_TOKEN. Create one with',
    'jarvis token create --name NAME --scope view|operate',
  ].join('\n'),
  async run(args, io) {
    const token = tokenFor(args, io)
    const url = textOf(args, 'url')
    const server = url
      ? { url: new URL(paths.mcp(), url), fetch: globalThis.fetch }
      : { url: new URL(paths.mcp(), 'http://localhost'), fetch: fetchOver(dataFolder(io)) }
    const bridge = await createBridge({ ...server, token, out: (m) => io.out(JSON.stringify(m)) })
    const stopListening = io.onSignal(() => void bridge.close())
    try {
      await Promise.race([forwardInput(io, bridge), bridge.closed])
    } finally {
      stopListening()
      await bridge.close()
    }
    if (!bridge.fault()) return exit.ok
    throw bridge.fault()
  },
}

const tokenFor = (args: Args, { env, cwd }: Io): string => {
  const file = textOf(args, 'token-file') ?? env.JARVIS_TOKEN_FILE
  const token = (file ? readSecretFile(resolveIn(cwd, file)) : (env.JARVIS_TOKEN ?? '')).trim()
  if (/^jv_\S+$/.test(token)) return token
  throw new AppError(
    'invalid',
    token ? 'That is not a token: tokens begin with jv_.' : 'There is no token.',
    {
      next: 'Pass the file that holds it: --token-file FILE, or JARVIS_TOKEN_FILE.',
    },
  )
}

const resolveIn = (cwd: string, file: string) => (file.startsWith('/') ? file : `${cwd}/${file}`)

const forwardInput = async (io: Io, bridge: Bridge) => {
  for await (const lines of io.lines())
    for (const line of lines) if (line.trim() !== '') await bridge.receive(line)
  await bridge.whenIdle()
}

type Bridge = {
  receive(line: string): Promise<void>
  /** Resolves when every request has been answered. */
  whenIdle(): Promise<void>
  close(): Promise<void>
  closed: Promise<void>
  /** Why the connection could not be opened. */
  fault(): AppError | undefined
}

type BridgeOptions = {
  url: URL
  fetch: typeof globalThis.fetch
  token: string
  out(message: unknown): void
}

type Request = JSONRPCMessage & { id: string | number; method: string }
/** Id of our own `initialize` after a server restart; its answer is not passed on to the client. */
const RENEWAL_ID = 'jarvis-again'

const createBridge = async ({ url, fetch, token, out }: BridgeOptions): Promise<Bridge> => {
  const { StreamableHTTPClientTransport: Transport } = await import(
    '@modelcontextprotocol/sdk/client/streamableHttp.js'
  )
  const waiting = new Set<string | number>()
  let whenIdle = () => {}
  let closed = () => {}
  const whenClosed = new Promise<void>((done) => (closed = done))
  let opening: Request | undefined
  let fault: AppError | undefined
  let transport: StreamableHTTPClientTransport

  const answered = (id: string | number) => {
    waiting.delete(id)
    if (waiting.size === 0) whenIdle()
  }
  const open = async () => {
    transport = new Transport(url, {
      fetch,
      requestInit: { headers: { Authorization: `Bearer ${token}` } },
    })
    const session = transport
    let began = () => {}
    const whenBegun = new Promise<void>((done) => (began = done))
    session.onmessage = (message) => {
      const id = 'id' in message && !('method' in message) ? message.id : undefined
      if (id === opening?.id || id === RENEWAL_ID) {
        const result = 'result' in message ? message.result : undefined
        if (typeof result?.protocolVersion === 'string')
          session.setProtocolVersion(result.protocolVersion)
        began()
      }
      if (id !== RENEWAL_ID) out(message)
      if (id !== undefined && id !== RENEWAL_ID) answered(id)
    }
    await session.start()
    return { own: session, whenBegun }
  }
  let { own: session } = await open()

  /** After a server restart: opens a new session with the client's first `initialize`. */
  let renewal: Promise<void> | undefined
  const renew = async () => {
    await session.close()
    const next = await open()
    session = next.own
    await session.send({ ...opening!, id: RENEWAL_ID } as JSONRPCMessage)
    await next.whenBegun
    await session.send({ jsonrpc: '2.0', method: 'notifications/initialized' })
  }
  const renewed = () => {
    renewal ??= renew().finally(() => (renewal = undefined))
    return renewal
  }

  const send = async (message: JSONRPCMessage) => {
    try {
      await renewal
      await session.send(message)
    } catch (thrown) {
      if ((thrown as { code?: unknown }).code !== 404 || !opening) throw thrown
      await renewed()
      await session.send(message)
    }
  }
  const isRequest = (m: JSONRPCMessage): m is Request => 'method' in m && 'id' in m

  return {
    async receive(line) {
      const message = parsed(line)
      if (!message) return out(rpcError(null, -32_700, 'This line is not JSON.'))
      if (isRequest(message)) waiting.add(message.id)
      const isOpening = isRequest(message) && message.method === 'initialize'
      if (isOpening) opening = message
      const sent = send(message).catch((thrown: unknown) => {
        const error = errorOf(thrown)
        if (!isRequest(message)) return
        out(rpcError(message.id, -32_000, errorText(error)))
        answered(message.id)
        if (!isOpening) return
        fault = error
        closed()
      })
      // The session must exist before other messages are sent.
      if (isOpening) await sent
    },
    whenIdle: () =>
      waiting.size === 0 ? Promise.resolve() : new Promise<void>((done) => (whenIdle = done)),
    async close() {
      closed()
      await session.terminateSession().catch(() => undefined)
      await session.close().catch(() => undefined)
    },
    closed: whenClosed,
    fault: () => fault,
  }
}

const parsed = (line: string): JSONRPCMessage | undefined => {
  try {
    const message: unknown = JSON.parse(line)
    return typeof message === 'object' && message !== null ? (message as JSONRPCMessage) : undefined
  } catch {
    return undefined
  }
}

const rpcError = (id: string | number | null, code: number, message: string) => ({
  jsonrpc: '2.0',
  id,
  error: { code, message },
})

/** The SDK wraps the server's JSON error in a sentence of its own. */
const errorOf = (thrown: unknown): AppError => {
  const text = messageOf(thrown)
  const serverMessage = /"message": ?("(?:[^"\\]|\\.)*")/.exec(text)?.[1]
  const code = (thrown as { code?: unknown }).code
  const { cause } = thrown as { cause?: { code?: string } }
  if (cause?.code === 'UNABLE_TO_VERIFY_LEAF_SIGNATURE')
    return new AppError('untrusted', 'This machine does not trust the certificate of Jarvis.', {
      next: `Download ${paths.authorityFile('crt')} from Jarvis, and name that file in the variable NODE_EXTRA_CA_CERTS.`,
    })
  if (code === 401 || code === 403 || serverMessage)
    return new AppError(
      code === 401 ? 'unauthorized' : 'forbidden',
      sentence(serverMessage) ?? text,
      {
        next:
          (code === 403 && sentence(/"next": ?("(?:[^"\\]|\\.)*")/.exec(text)?.[1])) ||
          'Create a token: jarvis token create --name NAME --scope view|operate',
      },
    )
  return toAppError(thrown).kind === 'broken'
    ? new AppError('unreachable', text)
    : toAppError(thrown)
}

const sentence = (json: string | undefined) =>
  json === undefined ? undefined : (JSON.parse(json) as string)
