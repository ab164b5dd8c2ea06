/** Routes of the live streams, and of terminal screens without a WebSocket. */

import * as z from 'zod'
import { LOG_SCOPE } from '../../lib/base/mask/log-access.ts'
import { panels, paths } from '../../lib/base/urls.ts'
import { type MediaType, route } from '../http/route.ts'
import { taintOfConversation } from '../safety/taint-token.ts'
import { showScreen } from './terminal-screens.ts'

const types: readonly MediaType[] = ['text/event-stream', 'text/plain']
const as = (description: string) => () =>
  z.object({ as: z.string().optional().meta({ description }) })

export const panelStream = route(
  {
    method: 'get',
    path: paths.live(),
    bySite: true,
    scope: 'view',
    wall: true,
    summary:
      'The panels as an endless stream: first complete, then only changes. Server-sent events with ids, resumed by Last-Event-ID; a heartbeat (event beat) every 15 s; event logout when the caller loses access.',
    query: () =>
      z.object({
        panels: z
          .string()
          .optional()
          .meta({
            description: `Comma-separated: ${panels.join(', ')}. All by default.`,
          }),
        as: z.string().optional().meta({
          description:
            'html for htmx, wall for the status screen, json: an object a message, text: a line a change, no events.',
        }),
      }),
    types,
    outcomes: {
      404: 'There is no such panel; the response lists all panels.',
      503: 'Too many streams are open, or the server is stopping.',
    },
  },
  ({ c }, app) => app.live.open(c),
)

export const conversationStream = route(
  {
    method: 'get',
    path: paths.conversationLive(':id'),
    scope: 'operate',
    taints: taintOfConversation,
    summary:
      'The current answer as a stream: text for curl -N, or server-sent events `turn` (the whole turn, at most five per second) and `end`. Ends with the turn, or when it needs an approval.',
    params: { id: 'The number of the conversation.' },
    query: as('text, json or html; by default as in Accept, json for text/event-stream.'),
    types,
    outcomes: { 429: 'Too many streams are open.' },
  },
  ({ c }, app) => app.live.conversation(c),
)

export const jobStream = route(
  {
    method: 'get',
    path: paths.jobLive(':id'),
    scope: LOG_SCOPE,
    summary: 'The log of a job as a stream: its last part, then what is added. Ends with the job.',
    params: { id: 'The number of the job.' },
    query: as('text for curl -N; json or html as server-sent events.'),
    types,
    outcomes: { 503: 'Too many streams are open.' },
  },
  ({ c }, app) => app.live.job(c),
)

export const terminalScreen = route(
  {
    method: 'get',
    path: paths.terminalScreen(':id'),
    scope: 'admin',
    summary:
      'The screen of a terminal as text, in a page for any browser since 2012. Its script updates it; without a script, the page reloads every 5 s.',
    params: { id: 'The id of the terminal.' },
    query: () =>
      z.object({
        part: z.string().optional().meta({ description: 'screen: without the page around it.' }),
      }),
    types: ['text/html'],
  },
  ({ c }, app) => showScreen(app)(c),
)

export const terminalStream = route(
  {
    method: 'get',
    path: paths.terminalLive(':id'),
    scope: 'admin',
    summary:
      'The screen of a terminal as a stream: sent again after each change. Ends with the terminal.',
    params: { id: 'The id of the terminal.' },
    query: as('text for curl -N; json or wall as server-sent events.'),
    types,
    outcomes: { 503: 'Too many streams are open.' },
  },
  ({ c }, app) => app.live.screen(c),
)
