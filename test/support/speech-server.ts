/** A simulated server with OpenAI's audio API, on loopback. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import type { Config } from '../../lib/base/config/config.ts'

/** Silence as a WAV file: 16 kHz, one channel, 16 bits. */
export const silence = (seconds: number) => {
  const file = Buffer.alloc(44 + seconds * 32_000)
  file.write('RIFF....WAVEfmt ')
  file.writeUInt32LE(file.length - 8, 4)
  file.write('1000000001000100803e0000007d000002001000', 16, 'hex')
  file.write('data', 36)
  file.writeUInt32LE(file.length - 44, 40)
  return file
}

export const startSpeechServer = async () => {
  const state = {
    /** The transcript of every recording. */
    hears: '',
    /** `slow` does not answer; `refuses` repeats the key in its error. */
    fault: undefined as 'slow' | 'refuses' | 'floods' | 'garbles' | undefined,
    said: [] as string[],
    recordings: [] as Buffer[],
    prompts: [] as unknown[],
    keys: [] as (string | undefined)[],
  }
  const server = createServer(async (request, response) => {
    const { authorization, 'content-type': type = '' } = request.headers
    const body = new Response(await buffer(request), { headers: { 'content-type': type } })
    state.keys.push(authorization)
    if (state.fault === 'slow') return
    if (state.fault === 'refuses') return response.writeHead(401).end(`Wrong: ${authorization}`)
    if (state.fault) return response.end('x'.repeat(state.fault === 'floods' ? 100_000 : 1))
    if (request.url === '/v1/audio/speech' && type === 'application/json') {
      state.said.push(((await body.json()) as { input: string }).input)
      return response.end(silence(0.125))
    }
    if (request.url !== '/v1/audio/transcriptions') return response.writeHead(404).end()
    const form = await body.formData()
    const file = form.get('file') as Blob
    state.prompts.push(form.get('prompt'))
    state.recordings.push(Buffer.from(await file.arrayBuffer()))
    return response.end(JSON.stringify({ text: state.hears }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const settings: Config['voice'] = {
    enabled: true,
    language: 'en-GB',
    timeoutSeconds: 15,
    speech: { url, model: 'kokoro', voice: 'bm_george' },
    transcription: { url: `${url}/v1/`, model: 'whisper-1' },
  }
  return Object.assign(state, { settings, close: () => server.close().closeAllConnections() })
}
export type SpeechServer = Awaited<ReturnType<typeof startSpeechServer>>
