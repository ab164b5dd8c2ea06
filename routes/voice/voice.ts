/** Relays between browsers and the speech servers, whose addresses and keys stay here. */

import * as z from 'zod'
import { seconds } from '../../lib/base/clock.ts'
import { MAX_VOICE_SECONDS } from '../../lib/base/config/schema.ts'
import { AppError } from '../../lib/base/errors.ts'
import { limits } from '../../lib/base/limits.ts'
import { paths } from '../../lib/base/urls.ts'
import { headOf } from '../../views/wall/wall.ts'
import { extraOf } from '../cluster/panel-data.ts'
import { forHall } from '../cluster/wall.ts'
import type { AppContext } from '../context.ts'
import { sendJson, sendSound } from '../http/respond.ts'
import { route } from '../http/route.ts'

/** A recording has at most 30 s of 16-bit samples at 16 kHz: 960 kB. */
const MAX_TEXT = 500
/** The time limit for the speech server ends first, because its error names the cause. */
const ms = seconds(MAX_VOICE_SECONDS + 10)

const outcomes = {
  404: 'Voice is off, or has no such server.',
  429: 'Four requests are with the speech servers already.',
  502: 'The speech server refused.',
  503: 'The speech server cannot be reached.',
  504: 'The speech server was too slow.',
}
const forPeople = { method: 'post', scope: 'operate', person: true, outcomes } as const

const voiceOf = ({ voice }: AppContext) => {
  if (voice) return voice
  throw new AppError('not-found', 'Voice is off.', { next: 'Set voice.enabled in jarvis.yaml.' })
}

export const speak = route(
  {
    ...forPeople,
    path: paths.voice('speech'),
    summary: 'A sentence as sound.',
    limits: { ms },
    body: () => z.strictObject({ text: z.string().min(1).max(MAX_TEXT) }),
    types: ['audio/mpeg'],
  },
  async ({ c, body }, app) => sendSound(c, await voiceOf(app).speak(body.text, c.req.raw.signal)),
)

export const transcribe = route(
  {
    ...forPeople,
    path: paths.voice('transcript'),
    summary: 'The words in the body, a WAV file of at most 1 MiB. Asks and runs nothing.',
    limits: { ms, body: limits.recording },
    response: () => z.strictObject({ text: z.string() }),
  },
  async ({ c }, app) => {
    const wav = new Uint8Array(await c.req.arrayBuffer())
    const { nodes, guests } = app.cluster.snapshot()
    const names = [...nodes, ...guests].map(({ name }) => name)
    return sendJson(c, { text: await voiceOf(app).transcribe(wav, c.req.raw.signal, names) })
  },
)

/** Takes no text, so that a wall key cannot choose what is said. */
export const speakHeadline = route(
  {
    method: 'get',
    path: paths.voice('headline'),
    scope: 'view',
    wall: true,
    onHttp: true,
    summary: 'The headline of the wall as sound.',
    limits: { ms },
    types: ['audio/mpeg'],
    outcomes,
  },
  async ({ c }, app) => {
    const { sentence } = headOf(app.cluster.snapshot(), forHall(extraOf(app, true)))
    return sendSound(c, await voiceOf(app).announce(sentence))
  },
)
