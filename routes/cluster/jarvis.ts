/** `/jarvis`: the ring on the whole screen, and what Jarvis has to say. */
import { getCookie } from 'hono/cookie'
import * as z from 'zod'
import { addressOf } from '../../lib/assistant/chat/questions.ts'
import { days } from '../../lib/base/clock.ts'
import { type LiveName, paths } from '../../lib/base/urls.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { LEAD_ASSETS } from '../../views/incidents/lead.ts'
import { gistOf, writeBriefing } from '../../views/jarvis/briefing.ts'
import { drawRing, type RingSize } from '../../views/jarvis/ring.ts'
import {
  type BriefingView,
  briefingLines,
  jarvisScreen,
  panelBriefing,
  screenBriefing,
} from '../../views/jarvis/screen.ts'
import type { PanelData } from '../../views/panels/types.ts'
import { conversationFor } from '../chat/latest.ts'
import type { AppContext } from '../context.ts'
import { formIn } from '../http/page-formats.ts'
import { callerIn, siteIn } from '../http/request.ts'
import { type Ctx, sendHtml, sendJson, sendPage, sendText, varies } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { withVoice } from '../voice/with-voice.ts'
import { askedOf, extraOf, lastUpdate } from './panel-data.ts'

/** static/jarvis.js sets the cookie. A wall is always being looked at, so it tells of the last day. */
const readLookedAt = (c: Ctx, now: number): number => {
  const given =
    callerIn(c).kind === 'wall' ? 0 : Number(c.req.query('looked') ?? getCookie(c, 'looked'))
  return given > 0 && given <= now ? Math.floor(given) : now - days(1)
}

export const readBriefing = (
  c: Ctx,
  app: AppContext,
  extra: PanelData,
  size: RingSize,
): BriefingView => {
  const caller = callerIn(c)
  const snapshot = app.cluster.snapshot()
  const isPerson = caller.kind === 'person'
  const listener = {
    name: isPerson ? caller.name : undefined,
    address: isPerson ? addressOf(app.auth.accounts, caller) : undefined,
    lookedAt: readLookedAt(c, extra.now),
  }
  const briefing = writeBriefing(snapshot, extra, listener, size === 'screen')
  const query = new URLSearchParams({ part: size, looked: String(listener.lookedAt) })
  const site = siteIn(c)
  if (site) query.set('site', site)
  return {
    briefing,
    now: extra.now,
    timeZone: extra.timeZone,
    mayAct: covers(caller.scope, 'operate'),
    gist: gistOf(snapshot, extra),
    href: `${paths.jarvis()}?${query}`,
  }
}

export const JARVIS_ASSETS = ['jarvis.css', 'jarvis.js']

export const showJarvis = route(
  {
    method: 'get',
    path: paths.jarvis(),
    bySite: true,
    scope: 'view',
    wall: true,
    summary: 'What Jarvis is doing, and what he has to say. A wall key opens it without buttons.',
    query: () =>
      z.object({
        part: z
          .enum(['panel', 'screen'])
          .optional()
          .meta({ description: 'Only his words, as HTML.' }),
        looked: z.string().optional().meta({
          description:
            'He tells what has happened since this time, in ms since 1970. By default, since a day ago.',
        }),
        key: z.string().optional().meta({ description: 'A wall key, which becomes a cookie.' }),
      }),
    response: () =>
      z.object({ state: z.string(), incident: z.int().nullable(), says: z.array(z.string()) }),
    types: pageTypes,
  },
  async ({ c, caller, query: { part } }, app) => {
    const since = part ? undefined : lastUpdate(c, app, ['ring'])
    const extra = { ...extraOf(app, true, caller), asked: askedOf(c) }
    const view = readBriefing(c, app, extra, part ?? 'screen')
    const { is, problem } = view.briefing.state
    const says = briefingLines(view.briefing)
    varies(c)
    if (formIn(c) === 'text') return sendText(c, says.join('\n'))
    if (formIn(c) === 'json')
      return sendJson(c, { state: is, incident: problem?.incident ?? null, says })
    if (part === 'panel') return sendHtml(c, panelBriefing(view))
    const incident = caller.kind === 'person' && problem && app.incidents.find(problem.incident)
    if (incident) {
      // The pages of incidents are large, and the dashboard does not need them.
      const { buildPage } = await import('../incidents/incidents.ts')
      view.incident = buildPage(app, incident, caller)
    }
    if (part) return sendHtml(c, screenBriefing(view))
    const conversation = conversationFor(app, caller)
    const live: LiveName[] = conversation ? ['ring', 'conversation'] : ['ring']
    const page = {
      title: 'Jarvis',
      body: jarvisScreen(
        drawRing(app.cluster.snapshot(), extra, 'screen').html,
        view,
        conversation,
      ),
      whole: true,
      // The stream pushes his ring, and his words keep step with it.
      isStill: true,
      assets: [...JARVIS_ASSETS, ...LEAD_ASSETS],
      live,
      since,
    }
    return sendPage(c, app, conversation ? withVoice(app, page) : page)
  },
)
