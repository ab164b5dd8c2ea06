/** Voice in Chromium, with its fake microphone and a simulated speech server. */
import type { Browser, Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { type SteeredJarvis, serveSteeredJarvis } from '../support/served-jarvis.ts'
import { type SpeechServer, silence, startSpeechServer } from '../support/speech-server.ts'
import { browserSuite, holds, isLive, NEXT_POLL, openChromium, openPage } from './browser.ts'

type World = { browser: Browser; jarvis: SteeredJarvis; server: SpeechServer }
const voice = browserSuite<World>('voice in a browser')
voice.before(async (t) => {
  t.browser = await openChromium({
    args: ['--use-fake-device-for-media-stream', '--use-fake-ui-for-media-stream'],
  })
  t.server = await startSpeechServer()
  t.jarvis = await serveSteeredJarvis({ voice: t.server.settings })
})
voice.after.each(async (t) => {
  for (const context of t.browser.contexts()) await context.close()
  Object.assign(t.server, { fault: undefined, said: [] })
})
voice.after(async (t) => {
  await t.browser.close()
  await t.jarvis.close()
  t.server.close()
})

/**
 * Notes the caption of each sound, and how much was recorded. Headless Chromium has no voices and no
 * recognition, so these are played.
 */
const LISTEN_IN = `
  window.played = []
  window.uttered = []
  const { start } = AudioBufferSourceNode.prototype
  AudioBufferSourceNode.prototype.start = function () {
    const caption = document.querySelector('#voice-caption, #says').textContent
    if (this.buffer.length > 1) this.addEventListener('ended', () => played.push(caption))
    start.call(this)
  }
  const { start: record } = MediaRecorder.prototype
  MediaRecorder.prototype.start = function () {
    record.call(this)
    window.sinceBeepMs = 0
    const write = (frame) => {
      const samples = new Float32Array(frame.numberOfFrames)
      frame.copyTo(samples, { planeIndex: 0, format: 'f32-planar' })
      if (sinceBeepMs > 0 || samples.some((sample) => sample > 0.01)) sinceBeepMs += frame.duration / 1000
      frame.close()
    }
    const [track] = this.stream.getAudioTracks()
    new MediaStreamTrackProcessor({ track }).readable.pipeTo(new WritableStream({ write }))
  }
  window.SpeechSynthesisUtterance = class { constructor(text) { this.text = text } }
  speechSynthesis.getVoices = () => [{ name: 'online', lang: 'en-GB' }, { name: 'local', lang: 'en-US', localService: true }]
  speechSynthesis.speak = (one) => { uttered.push(one.voice.name); one.onend?.() }
  window.SpeechRecognition = class {
    start() { this.onstart() }
    stop() { this.onresult({ results: [[{ transcript: 'how is the cluster' }]] }); this.onend() }
  }`

const open = async ({ browser, jarvis }: World, path: string) => {
  const context = await browser.newContext({ permissions: ['microphone'] })
  await context.addCookies([jarvis.cookie])
  await context.addInitScript(LISTEN_IN)
  return openPage(await context.newPage(), jarvis, path)
}
const status = (page: Page, hasText: string) => page.locator('#voice-status', { hasText }).waitFor()
const dictate = async (page: Page) => {
  await page.hover('[data-ready] #voice-speak')
  await page.mouse.down()
  await status(page, 'Listening')
  // Long enough to be a hold, and to carry the beep through the encoder.
  await holds(page, 'sinceBeepMs > 700')
  await page.mouse.up()
}

voice('a question by voice is shown first; its answer is read aloud with captions', async (t) => {
  const { page, said } = await open(t, '/chat')
  await page.click('[data-ready] #voice-read')
  t.server.hears = 'How is the cluster?'
  await dictate(page)
  await status(page, 'Check what I heard')
  assert.is(await page.inputValue('#ask-text'), 'How is the cluster?')
  assert.is((await page.request.get(`${t.jarvis.url}/chat/1`)).status(), 404)
  const recording = t.server.recordings[0]!
  assert.equal(recording.subarray(8, 40), silence(1).subarray(8, 40))
  assert.ok(
    recording.subarray(44).some((byte) => byte > 0),
    'the beep of the microphone',
  )
  await page.keyboard.press('Enter')
  await page.waitForURL('**/chat/1')
  await holds(page, `played.length > 0 && document.querySelector('#voice-caption:empty')`)
  const answer = (await page.textContent('.turn .prose'))!.replace(/\s+/g, ' ').trim()
  assert.is(t.server.said.join(' '), answer)
  assert.equal(await page.evaluate('played'), t.server.said)
  assert.equal(said, [])
})

voice('a corrected and reloaded order stays spoken; the next typed one does not', async (t) => {
  const { page } = await open(t, '/')
  t.server.hears = 'Shut down 30'
  await dictate(page)
  await status(page, 'Check what I heard')
  await page.keyboard.type('3')
  await page.reload()
  await isLive(page)
  await page.click('[data-ready] #voice-read')
  await page.press('#ask-text', 'Enter')
  await holds(page, `played.some((caption) => /303.*needs your approval/.test(caption))`)
  await page.keyboard.type('s')
  assert.is(await page.inputValue('#voice-spoken'), 'typed')
})

voice('a slow server can be cancelled; the device reads for one that fails', async (t) => {
  const { page } = await open(t, '/')
  t.server.fault = 'slow'
  await dictate(page)
  await status(page, 'Transcribing')
  await page.keyboard.press('Escape')
  await status(page, 'Cancelled')
  t.server.fault = 'refuses'
  await page.click('#voice-read')
  // Jarvis speaks first, so he reads his greeting.
  await status(page, 'HTTP 401')
  await holds(page, `uttered[0] === 'local'`)
})

voice(
  'without servers the browser listens and reads, and the page warns of its vendor',
  async (t) => {
    const jarvis = await serveSteeredJarvis({
      voice: { enabled: true, language: 'en-GB', timeoutSeconds: 15 },
    })
    try {
      const { page } = await open({ ...t, jarvis }, '/')
      await page.click('[data-ready] #voice-read')
      assert.ok(await page.isVisible('text=may send what you say to its vendor'))
      for (const then of ['Listening', 'Check what I heard']) {
        await page.press('#voice-speak', 'Space')
        await status(page, then)
      }
      await page.keyboard.press('Enter')
      await holds(page, `uttered[0] === 'local'`)
    } finally {
      await jarvis.close()
    }
  },
)

voice('after a tap, the wall reads a new problem', async (t) => {
  const { page, said } = await open(t, '/wall?voice=on')
  await page.click('text=Tap to hear alerts')
  await holds(page, 'played.length > 0')
  t.jarvis.lab.scenarios.on('guest-crashed', '303')
  await t.jarvis.clock.pass(NEXT_POLL)
  await holds(page, `played.some((caption) => caption.includes('crashed'))`)
  assert.match(t.server.said.at(-1)!, 'homeassistant')
  assert.equal(said, [])
})

voice.run()
