import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { needsHttps } from '../certificates/needs-https.ts'
import type { Html } from '../layout.ts'

export type VoiceControls = {
  language: string
  hasSpeechServer: boolean
  hasTranscriptionServer: boolean
  /** Addresses of the modules. */
  scripts: { listener: string; reader: string }
}

/** A template, because nothing in it works without a script; `voice.js` puts it below the form. */
export const voiceControls = (v: VoiceControls): Html =>
  html`<template id="voice-controls"><div id="voice" class="voice" role="group" aria-label="Voice" data-language="${v.language}"
  data-listener="${v.scripts.listener}" data-reader="${v.scripts.reader}" data-speech="${v.hasSpeechServer ? paths.voice('speech') : ''}"
  data-transcript="${v.hasTranscriptionServer ? paths.voice('transcript') : ''}">
<p id="voice-caption"></p>
<button class="btn" id="voice-speak" aria-pressed="false" aria-describedby="voice-status">Speak</button>
<button class="btn" id="voice-read" aria-pressed="false">Read aloud</button>
<p id="voice-status" role="status"></p>
${v.hasTranscriptionServer ? '' : html`<p id="voice-privacy">Your browser may send what you say to its vendor.</p>`}
${needsHttps('The microphone')}
<input type="hidden" id="voice-spoken" form="ask" name="input" value="typed" data-refill="sent">
</div></template>`
