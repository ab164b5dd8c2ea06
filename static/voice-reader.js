/** Reads text aloud sentence by sentence, each with its caption. */

/** A sentence, or the words of it that fit into a caption. */
const PIECE = /\S.{0,200}?[.!?…](?= |$)|\S.{0,200}(?= |$)|\S{1,200}/gu
/** How long a speech server is left alone after a failure. */
const RETRY_MS = 60_000

/** `speech`: the URL that turns text into sound; empty for the voices of this device. */
export const createReader = ({ speech, language, post, tell, caption }) => {
  let queue = []
  let reading
  let retryAt = 0
  // Web Audio plays fetched bytes, so the content security policy needs no media source.
  let audio
  // Browsers begin to load their voices when they are first asked.
  window.speechSynthesis?.getVoices()

  const fetchSound = async (text, signal) => {
    if (!speech || performance.now() < retryAt) return undefined
    try {
      const response = await post(speech, new URLSearchParams({ text }), signal)
      return await audio.decodeAudioData(await response.arrayBuffer())
    } catch (error) {
      if (signal.aborted) return undefined
      retryAt = performance.now() + RETRY_MS
      tell(error.message)
      return undefined
    }
  }
  const soundOf = (piece, signal) => {
    piece.sound ??= fetchSound(piece.text, signal)
    return piece.sound
  }

  const play = (buffer, signal) =>
    new Promise((done) => {
      const source = new AudioBufferSourceNode(audio, { buffer })
      source.connect(audio.destination)
      source.onended = done
      signal.onabort = () => source.stop()
      source.start()
    })

  const speakHere = (text, signal) =>
    new Promise((done) => {
      const voice = localVoice(language)
      if (!voice) {
        if (!speech)
          tell(`This device has no voice for ${language}. Install one, or set voice.speech.`)
        return done()
      }
      const options = { voice, lang: voice.lang, onend: done, onerror: done }
      signal.onabort = () => speechSynthesis.cancel()
      speechSynthesis.speak(Object.assign(new SpeechSynthesisUtterance(text), options))
    })

  const readQueue = async ({ signal }) => {
    while (queue.length > 0) {
      const piece = queue.shift()
      caption(piece.text)
      const sound = await soundOf(piece, signal)
      if (signal.aborted) return
      // The next sentence is made while this one plays.
      if (queue[0]) soundOf(queue[0], signal)
      await (sound ? play(sound, signal) : speakHere(piece.text, signal))
      if (signal.aborted) return
    }
    stop()
  }

  const stop = () => {
    reading?.abort()
    reading = undefined
    queue = []
    caption('')
  }

  // Browsers hold sound back until somebody has used the page.
  for (const type of ['click', 'keydown']) document.addEventListener(type, () => audio?.resume())

  return {
    stop,
    read(answer) {
      if (speech) audio ??= new AudioContext()
      for (const text of answer.replace(/\s+/g, ' ').match(PIECE) ?? []) queue.push({ text })
      if (reading) return
      reading = new AbortController()
      readQueue(reading)
    },
  }
}

/** Other voices would send the answer to the maker of the browser. */
const localVoice = (language) => {
  const voices = window.speechSynthesis?.getVoices().filter((voice) => voice.localService) ?? []
  const find = (tag) => voices.find(({ lang }) => lang.replace('_', '-').startsWith(tag))
  return find(language) ?? find(language.split('-')[0])
}
