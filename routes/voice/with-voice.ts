import { html } from 'hono/html'
import { voiceControls } from '../../views/chat/voice.ts'
import type { Page } from '../../views/layout.ts'
import type { AppContext } from '../context.ts'
import { assetsOf } from '../http/static-files.ts'

/** Adds voice to a page with the form that asks Jarvis. While voice is off, the page is unchanged. */
export const withVoice = <P extends Pick<Page, 'body' | 'assets'>>(
  { config }: AppContext,
  page: P,
): P => {
  const { enabled, language, speech, transcription } = config.voice
  if (!enabled) return page
  const { url } = assetsOf(config.root)
  const controls = voiceControls({
    language,
    hasSpeechServer: speech !== undefined,
    hasTranscriptionServer: transcription !== undefined,
    scripts: { listener: url('voice-listener.js'), reader: url('voice-reader.js') },
  })
  const assets = [...(page.assets ?? []), 'voice.css', 'voice.js']
  return { ...page, assets, body: html`${page.body}${controls}` }
}
