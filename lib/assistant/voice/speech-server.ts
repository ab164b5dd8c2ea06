/** One request to a server with OpenAI's audio API, limited in time and size. */
import { type Clock, seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'

export type AudioBytes = Uint8Array<ArrayBuffer>
export type SpeechEndpoint = 'speech' | 'transcriptions'

export type SpeechRequest = {
  /** The address of the server, with or without `/v1`. */
  url: string
  endpoint: SpeechEndpoint
  key: string | undefined
  body: Blob | FormData
  timeoutSeconds: number
  signal: AbortSignal
}

/** 8 MiB hold more than a minute even from a server that answers with WAV in place of MP3. */
const MAX_ANSWER_BYTES: Record<SpeechEndpoint, number> = {
  speech: 8 * 2 ** 20,
  transcriptions: 2 ** 16,
}

/**
 * The body of the answer. Throws `timeout`, `unreachable` and `failed`, never with the server's own
 * words or address: the words may repeat the key, and a wall can read the error.
 */
export const askSpeechServer = async (
  clock: Clock,
  request: SpeechRequest,
): Promise<AudioBytes> => {
  const { url, endpoint, key, body, timeoutSeconds, signal } = request
  const ending = new AbortController()
  const cancel = clock.after(seconds(timeoutSeconds), () => ending.abort())
  try {
    const response = await fetch(`${url.replace(/(\/v1)?\/*$/, '')}/v1/audio/${endpoint}`, {
      method: 'POST',
      headers: key ? { authorization: `Bearer ${key}` } : {},
      body,
      redirect: 'manual',
      signal: AbortSignal.any([signal, ending.signal]),
    })
    if (!response.ok) throw refused(response.status)
    return await readAtMost(response, MAX_ANSWER_BYTES[endpoint])
  } catch (error) {
    if (error instanceof AppError) throw error
    throw ending.signal.aborted ? tooSlow(timeoutSeconds) : unreachable()
  } finally {
    cancel()
    ending.abort()
  }
}

const readAtMost = async ({ body }: Response, maxBytes: number): Promise<AudioBytes> => {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of body ?? []) {
    size += chunk.length
    if (size > maxBytes)
      throw new AppError('failed', 'The answer of the speech server is too large.')
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

const refused = (status: number) =>
  new AppError('failed', `The speech server answered with HTTP ${status}.`, {
    next: [401, 403].includes(status)
      ? 'Set its key under Settings, Server, Secrets.'
      : 'Check its address, model and voice in jarvis.yaml.',
  })

const tooSlow = (limit: number) =>
  new AppError('timeout', `The speech server did not answer within ${limit} s.`, {
    next: 'Use a smaller model, or raise voice.timeoutSeconds.',
  })

const unreachable = () =>
  new AppError('unreachable', 'The speech server cannot be reached.', {
    next: 'Check that it runs, and its address in jarvis.yaml.',
  })
