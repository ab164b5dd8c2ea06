/** Turns speech into text: with the transcription server if there is one, else with the browser. */

const MAX_SECONDS = 30
/** Samples a second. Whisper works at this rate, and whisper.cpp reads no WebM by itself. */
const RATE = 16_000

const BLOCKED = 'The microphone is blocked. Allow it in the settings of this site.'
const MISSING = 'No microphone was found.'
const reasons = {
  NotAllowedError: BLOCKED,
  'not-allowed': BLOCKED,
  NotFoundError: MISSING,
  'audio-capture': MISSING,
  network: 'This browser cannot reach its speech service. Set voice.transcription in jarvis.yaml.',
}
const failure = (code) => new Error(reasons[code] ?? `Listening failed: ${code}.`)

/**
 * Returns `listen({ finished, signal, onStart, onEnd })`, which resolves to the words; undefined if this
 * browser cannot listen. `finished` ends the recording, `signal` discards it. A server that fails is
 * never replaced by the browser's recognition, which may send the sound elsewhere.
 */
export const createListener = ({ transcript, language, post }) => {
  if (transcript)
    return async (session) => {
      const samples = await samplesOf(await record(session))
      if (samples.length === 0) return ''
      const response = await post(transcript, wavOf(samples), session.signal)
      return (await response.json()).text
    }
  const Recognition = window.SpeechRecognition ?? window.webkitSpeechRecognition
  return Recognition && ((session) => recognise(new Recognition(), language, session))
}

const recognise = (recognition, language, { finished, signal, onStart, onEnd }) =>
  new Promise((resolve, reject) => {
    const limit = setTimeout(() => recognition.stop(), MAX_SECONDS * 1000)
    let words = ''
    let code
    Object.assign(recognition, { lang: language, onstart: onStart, onaudioend: onEnd })
    recognition.onresult = ({ results }) => {
      words = Array.from(results, (result) => result[0].transcript).join(' ')
    }
    recognition.onerror = ({ error }) => {
      code = error
    }
    recognition.onend = () => {
      clearTimeout(limit)
      if (code && code !== 'no-speech') reject(failure(code))
      else resolve(words.trim())
    }
    finished.onabort = () => recognition.stop()
    signal.onabort = () => recognition.abort()
    recognition.start()
  })

const record = async ({ finished, signal, onStart, onEnd }) => {
  const stream = await navigator.mediaDevices.getUserMedia({ audio: true }).catch(({ name }) => {
    throw failure(name)
  })
  let limit
  try {
    signal.throwIfAborted()
    const recorder = new MediaRecorder(stream)
    const stop = () => recorder.stop()
    finished.onabort = stop
    signal.onabort = stop
    limit = setTimeout(stop, MAX_SECONDS * 1000)
    recorder.start()
    onStart()
    const { data } = await new Promise((done) => recorder.addEventListener('dataavailable', done))
    onEnd()
    return data
  } finally {
    clearTimeout(limit)
    for (const track of stream.getTracks()) track.stop()
  }
}

/** From -1 to 1, at `RATE`. None if the recording is too short to be decoded. */
const samplesOf = async (recording) =>
  new OfflineAudioContext(1, 1, RATE).decodeAudioData(await recording.arrayBuffer()).then(
    (sound) => sound.getChannelData(0).subarray(0, MAX_SECONDS * RATE),
    () => [],
  )

/** PCM with one channel of 16 bits. */
const wavOf = (samples) => {
  const pcm = Int16Array.from(samples, (sample) => Math.max(-1, Math.min(1, sample)) * 0x7fff)
  const format = [Uint16Array.of(1, 1), Uint32Array.of(RATE, RATE * 2), Uint16Array.of(2, 16)]
  const chunk = (name, parts) => new Blob([name, Uint32Array.of(new Blob(parts).size), ...parts])
  const file = chunk('RIFF', ['WAVE', chunk('fmt ', format), chunk('data', [pcm])])
  return new Blob([file], { type: 'audio/wav' })
}
