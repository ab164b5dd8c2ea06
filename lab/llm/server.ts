/**
 * Simulated models as real HTTP servers on loopback: Anthropic's Messages API and llama-server.
 * Tests script the answers; requests are recorded. See docs/development/lab.md.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { answerAsClaude } from './anthropic.ts'
import { answerAsLlama } from './llama-cpp.ts'
import { sendJson } from './stream.ts'

export type ScriptedCall = {
  name: string
  /** An object, or the exact text that the model writes. */
  args: Record<string, unknown> | string
  id?: string
}

/** One answer of a model; everything is optional. */
export type Reply = {
  /** Several parts are sent one by one. */
  text?: string | string[]
  calls?: ScriptedCall[]
  /** Reasoning before the answer. */
  thinking?: string
  /** The stop reason as the API names it: `max_tokens`, `refusal`; `length`. */
  stop?: string
  usage?: { in?: number; out?: number; cacheRead?: number; cacheWrite?: number }
  /** Refuses the request with this status and error. */
  status?: number
  error?: { type?: string; message?: string } & Record<string, unknown>
  /** Only llama-server: the whole body of the refusal, to play other providers. */
  body?: unknown
  headers?: Record<string, string>
  /** Breaks the connection: before the first text, after it, or during a tool call. */
  cut?: 'before' | 'after' | 'in-call'
  /** Ends the stream there without an error. */
  hush?: 'before' | 'after' | 'in-call'
  /** Sends an error inside the stream, after the first text. */
  breaks?: { type: string; message: string }
  /** Sends nothing more: `'before'` any text or `'after'` the first one. */
  silent?: 'before' | 'after'
  /** Sent unchanged after the headers of a stream. */
  raw?: Uint8Array
  /** A web page with status 200. */
  page?: string
  /** Only llama-server: progress of reading the prompt, in percent, before the answer. */
  progress?: number[]
}

/** A request to a model. */
export type ModelRequest = {
  face: 'claude' | 'llama'
  path: string
  headers: IncomingMessage['headers']
  body: Record<string, unknown>
}
/** Answers in order, the last one repeated; or the result of a function. */
export type Script = Reply[] | ((asked: ModelRequest, n: number) => Reply)

export type LlmLabOptions = {
  claude?: Script
  llama?: Script
  /** How many times `/health` reports that the model is loading. */
  loading?: number
  /**
   * Context size in tokens that llama-server reports; 0 = another server without `/props` and
   * `/health`.
   */
  window?: number
  model?: string
  /** JSON by path, for the lists of models of Ollama, vLLM and LM Studio. */
  pages?: Record<string, object>
  /** The key that both servers require; by default any. */
  key?: string
}

export type LlmLab = {
  claudeUrl: string
  llamaUrl: string
  /** Requests to models, oldest first. */
  asked: ModelRequest[]
  /** Paths of all requests to llama-server. */
  visits: string[]
  /** Number of connections that the client closed before the end of the answer. */
  left(): number
  /** Changes the scripts. */
  play(scripts: Pick<LlmLabOptions, 'claude' | 'llama' | 'loading'>): void
  close(): Promise<void>
}

const hello: Script = [{ text: ['Good ', 'evening.'] }]

export const startLlmLab = async (options: LlmLabOptions = {}): Promise<LlmLab> => {
  const asked: ModelRequest[] = []
  const visits: string[] = []
  const scripts = { claude: options.claude ?? hello, llama: options.llama ?? hello }
  const counts = { claude: 0, llama: 0 }
  let loading = options.loading ?? 0
  let left = 0

  const replyFor = (question: ModelRequest): Reply => {
    asked.push(question)
    const script = scripts[question.face]
    const n = counts[question.face]++
    if (typeof script === 'function') return script(question, n)
    return script[Math.min(n, script.length - 1)] ?? {}
  }
  const isWelcome = ({ headers }: IncomingMessage) =>
    !options.key || headers.authorization === `Bearer ${options.key}`
  const watchLeaving = (response: ServerResponse) =>
    response.once('close', () => {
      if (!response.writableFinished) left += 1
    })

  const claude = await listen(async (request, response) => {
    watchLeaving(response)
    const body = await bodyOf(request)
    const path = request.url ?? ''
    if (!isWelcome(request))
      return answerAsClaude(response, body, {
        status: 401,
        error: { type: 'authentication_error', message: 'invalid bearer token' },
      })
    if (path.split('?')[0] !== '/v1/messages')
      return answerAsClaude(response, body, {
        status: 404,
        error: { type: 'not_found_error', message: path },
      })
    const question: ModelRequest = { face: 'claude', path, headers: request.headers, body }
    return answerAsClaude(response, body, replyFor(question))
  })
  const llama = await listen(async (request, response) => {
    watchLeaving(response)
    const path = request.url ?? ''
    visits.push(path)
    const body = await bodyOf(request)
    const page = options.pages?.[path]
    if (page) return sendJson(response, 200, page)
    const { window = 8192, model = 'qwen2.5-7b-instruct-q4_k_m.gguf' } = options
    const isLoading = loading > 0
    if (isLoading && path === '/health') loading -= 1
    await answerAsLlama(response, {
      path,
      body,
      isLoading,
      isAuthorised: isWelcome(request),
      window,
      model,
      reply: () => replyFor({ face: 'llama', path, headers: request.headers, body }),
    })
  })

  return {
    claudeUrl: claude.url,
    llamaUrl: llama.url,
    asked,
    visits,
    left: () => left,
    play(next) {
      if (next.claude) scripts.claude = next.claude
      if (next.llama) scripts.llama = next.llama
      if (next.loading !== undefined) loading = next.loading
      counts.claude = 0
      counts.llama = 0
    },
    close: async () => {
      await Promise.all([claude.close(), llama.close()])
    },
  }
}

type Handle = (request: IncomingMessage, response: ServerResponse) => Promise<void>

const listen = async (handle: Handle) => {
  const sockets = new Set<Socket>()
  const server: Server = createServer((request, response) => {
    response.on('error', () => {})
    handle(request, response).catch(() => response.destroy())
  })
  server.on('connection', (socket) => {
    sockets.add(socket.unref())
    socket.on('error', () => {})
    socket.once('close', () => sockets.delete(socket))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  // Only a request keeps the process running, because the clock of tests moves when nothing does.
  server.unref()
  const { port } = server.address() as AddressInfo
  return {
    url: `http://127.0.0.1:${port}`,
    close: () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve())
        for (const socket of sockets) socket.destroy()
      }),
  }
}

const bodyOf = async (request: IncomingMessage): Promise<Record<string, unknown>> => {
  const pieces: Buffer[] = []
  for await (const piece of request) pieces.push(piece as Buffer)
  try {
    return JSON.parse(Buffer.concat(pieces).toString()) as Record<string, unknown>
  } catch {
    return {}
  }
}
