/** Calls the server that runs on a data folder, over its control socket. */
import { request } from 'node:http'
import { connect } from 'node:net'
import { Readable } from 'node:stream'
import { AppError, type AppErrorKind } from '../lib/base/errors.ts'
import { socketPath } from './control-path.ts'

const TIMEOUT_MS = 30_000

export type SocketAnswer = { status: number; body: unknown }

/**
 * Sends one request. Throws `unreachable` if no server listens. Errors of the server are thrown as
 * they are, so that a command behaves the same with and without a server.
 */
export const callServer = async <T>(
  data: string,
  method: 'GET' | 'POST' | 'DELETE',
  path: string,
  body?: unknown,
): Promise<T> => {
  const answer = await send(data, method, path, body)
  if (answer.status < 400) return answer.body as T
  throw errorOf(answer)
}

const send = (data: string, method: string, path: string, body: unknown) =>
  new Promise<SocketAnswer>((done, fail) => {
    const text = body === undefined ? undefined : JSON.stringify(body)
    const call = request(
      {
        // No agent: a kept connection would break when the server has restarted meanwhile.
        createConnection: () => connect({ path: socketPath(data), timeout: TIMEOUT_MS }),
        method,
        path,
        headers: {
          host: 'localhost',
          accept: 'application/json',
          ...(text && {
            'content-type': 'application/json',
            'content-length': Buffer.byteLength(text),
          }),
        },
        timeout: TIMEOUT_MS,
      },
      (response) => {
        let read = ''
        response.setEncoding('utf8')
        response.on('data', (chunk) => (read += chunk))
        response.on('end', () => done({ status: response.statusCode ?? 0, body: parsed(read) }))
        response.on('error', (cause) => fail(connectionError(data, cause)))
      },
    )
    call.on('error', (cause) => fail(connectionError(data, cause)))
    call.on('timeout', () =>
      call.destroy(new AppError('timeout', 'The server did not answer within 30 s.')),
    )
    call.end(text)
  })

/** `fetch` over the control socket, including streams, for clients with their own token. */
export const fetchOver =
  (data: string): typeof fetch =>
  (input, { method = 'GET', headers, body, signal } = {}) =>
    new Promise((done, fail) => {
      const { pathname, search } = new URL(String(input))
      const text = typeof body === 'string' ? body : undefined
      const call = request(
        {
          socketPath: socketPath(data),
          agent: false,
          method,
          path: pathname + search,
          headers: {
            ...Object.fromEntries(new Headers(headers)),
            host: 'localhost',
            ...(text !== undefined && { 'content-length': Buffer.byteLength(text) }),
          },
          ...(signal && { signal }),
        },
        (response) => {
          const { statusCode: status = 0, headers } = response
          const pairs = Object.entries(headers).map(([name, value]) => [name, String(value)])
          const stream = Readable.toWeb(response) as ReadableStream<Uint8Array>
          done(
            new Response(status === 204 ? null : stream, {
              status,
              headers: pairs as [string, string][],
            }),
          )
        },
      )
      call.on('error', (cause) => fail(connectionError(data, cause)))
      call.end(text)
    })

/**
 * Yields a response of JSON lines, each as it arrives. Throws like `callServer`; an aborted signal
 * ends it without an error.
 */
export async function* streamLines<T>(
  data: string,
  method: 'GET' | 'POST',
  path: string,
  { body, signal }: { body?: unknown; signal?: AbortSignal } = {},
): AsyncGenerator<T> {
  const headers = { 'content-type': 'application/json' }
  const text = body === undefined ? {} : { body: JSON.stringify(body), headers }
  try {
    const options = { method, ...text, ...(signal && { signal }) }
    const answer = await fetchOver(data)(`http://localhost${path}`, options)
    if (answer.status >= 400)
      throw errorOf({ status: answer.status, body: parsed(await answer.text()) })
    const decoder = new TextDecoder()
    let rest = ''
    for await (const chunk of answer.body ?? []) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) yield JSON.parse(line) as T
    }
  } catch (cause) {
    if (!signal?.aborted) throw connectionError(data, cause)
  }
}

const parsed = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

/** `unreachable` only if the request never arrived: the caller may then do the work itself. */
const connectionError = (data: string, cause: unknown) => {
  if (cause instanceof AppError) return cause
  const code = (cause as NodeJS.ErrnoException).code ?? ''
  if (['ENOENT', 'ECONNREFUSED', 'ENOTDIR', 'ENOTSOCK'].includes(code))
    return new AppError('unreachable', `No server is running on the data folder ${data}.`, {
      cause,
      next: 'Start one with jarvis serve, or set JARVIS_DATA to the folder of the running one.',
    })
  return new AppError('failed', `The connection to the server broke (${code}).`, {
    cause,
    next: 'It may or may not have been done: check before you try again.',
  })
}

type Refusal = {
  error?: {
    kind?: AppErrorKind
    message?: string
    next?: string | null
    details?: Record<string, string>
  }
}

const errorOf = ({ status, body }: SocketAnswer): AppError => {
  const error = (body as Refusal | undefined)?.error
  if (error?.message && error.kind)
    return new AppError(error.kind, error.message, {
      ...(error.next && { next: error.next }),
      ...(error.details && { details: error.details }),
    })
  return new AppError('failed', `The server answered ${status}.`)
}
