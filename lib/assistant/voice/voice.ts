/** Turns text into sound and recordings into text, with the configured speech servers. Stores neither. */
import { type Clock, minutes } from '../../base/clock.ts'
import type { Config } from '../../base/config/config.ts'
import { AppError } from '../../base/errors.ts'
import type { Secrets } from '../../safety/secrets/secrets.ts'
import { promptWith, withNamesJoined } from './names.ts'
import { type AudioBytes, askSpeechServer, type SpeechEndpoint } from './speech-server.ts'

/** Each method throws `not-found` without its server, `busy`, `timeout`, `unreachable` and `failed`. */
export type Voice = {
  /** The text as MP3. */
  speak(text: string, signal?: AbortSignal): Promise<AudioBytes>
  /** The same for walls: however often they ask, the server is asked once a minute for one sentence. */
  announce(sentence: string): Promise<AudioBytes>
  /**
   * The words of a WAV file as one line; empty for silence. Throws `invalid` for other files.
   * `names`: those that may be spoken, the likeliest first.
   */
  transcribe(wav: AudioBytes, signal?: AbortSignal, names?: readonly string[]): Promise<string>
  close(): void
}

export type VoiceOptions = {
  config: Pick<Config, 'voice'>
  clock: Clock
  secrets: Pick<Secrets, 'read'>
}

const MAX_REQUESTS = 4
const MAX_TRANSCRIPT = 1000
const keyNames: Record<SpeechEndpoint, string> = {
  speech: 'speech-key',
  transcriptions: 'transcription-key',
}

export const createVoice = ({ config, clock, secrets }: VoiceOptions): Voice => {
  const { speech, transcription, language, timeoutSeconds } = config.voice
  const running = new Set<AbortController>()
  let announced: { sentence: string; until: number; sound: Promise<AudioBytes> } | undefined

  const ask = (
    url: string,
    endpoint: SpeechEndpoint,
    body: Blob | FormData,
    left?: AbortSignal,
  ) => {
    if (running.size >= MAX_REQUESTS)
      throw new AppError('busy', 'The speech server is busy.', { next: 'Try again in a moment.' })
    const key = secrets.read(keyNames[endpoint], { usedBy: 'voice' })
    const request = new AbortController()
    left?.addEventListener('abort', () => request.abort())
    running.add(request)
    const { signal } = request
    return askSpeechServer(clock, { url, endpoint, key, body, timeoutSeconds, signal }).finally(
      () => running.delete(request),
    )
  }

  const speak: Voice['speak'] = async (input, signal) => {
    if (!speech) throw notConfigured('speech')
    const { url, model, voice } = speech
    const json = JSON.stringify({ model, voice, input, response_format: 'mp3' })
    return ask(url, 'speech', new Blob([json], { type: 'application/json' }), signal)
  }

  return {
    speak,
    announce(sentence) {
      const now = clock.monotonic()
      if (announced?.sentence !== sentence || announced.until < now)
        announced = { sentence, until: now + minutes(1), sound: speak(sentence) }
      return announced.sound
    },
    async transcribe(wav, signal, names = []) {
      if (!transcription) throw notConfigured('transcription')
      if (!isWav(wav)) throw new AppError('invalid', 'The recording is not a WAV file.')
      const form = new FormData()
      form.set('file', new Blob([wav], { type: 'audio/wav' }), 'recording.wav')
      form.set('model', transcription.model)
      form.set('language', language.replace(/-.*/, ''))
      form.set('response_format', 'json')
      if (names.length > 0) form.set('prompt', promptWith(names))
      const answer = await ask(transcription.url, 'transcriptions', form, signal)
      return withNamesJoined(transcriptOf(answer), names)
    },
    close() {
      for (const request of running) request.abort()
    },
  }
}

const isWav = (file: AudioBytes) =>
  /^RIFF.{4}WAVE$/s.test(String.fromCharCode(...file.subarray(0, 12)))

/** Whisper describes what is not speech in square brackets: `[BLANK_AUDIO]`. */
const transcriptOf = (answer: AudioBytes): string => {
  try {
    const { text } = JSON.parse(new TextDecoder().decode(answer)) as { text: string }
    return text
      .slice(0, MAX_TRANSCRIPT)
      .replace(/(\[[^\]]*\]|[\s\p{Cc}])+/gu, ' ')
      .trim()
  } catch {
    throw new AppError('failed', 'The answer of the speech server is not a transcript.')
  }
}

const notConfigured = (setting: string) =>
  new AppError('not-found', `No ${setting} server is configured.`, {
    next: `Set voice.${setting} in jarvis.yaml.`,
  })
