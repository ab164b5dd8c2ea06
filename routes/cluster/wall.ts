/**
 * The wall: `/wall` and `/wall/:panel` for browsers since about 2012, as page, as fragment for its
 * script and as live stream. Errors use the layout of the wall and reload by themselves.
 */

import { html } from 'hono/html'
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { isOpenEvent } from '../../lib/base/events/open-events.ts'
import { timeOfDay } from '../../lib/base/format.ts'
import { parseBoolean, parseTimeRange } from '../../lib/base/input/values.ts'
import { liveBlock } from '../../lib/base/live/list.ts'
import { isForHall, isPanel, paths, type WallPanelName, wallPanels } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { shown } from '../../views/components/safe-text.ts'
import {
  type WallDevice,
  wall,
  wallList,
  wallPage,
  wallSays,
} from '../../views/components/wall-screen.ts'
import type { Html } from '../../views/layout.ts'
import type { PanelData } from '../../views/panels/types.ts'
import { wallListOf, wallListText } from '../../views/wall/list.ts'
import { wallMoment, wallOf, wallText } from '../../views/wall/wall.ts'
import type { AppContext } from '../context.ts'
import { formIn } from '../http/page-formats.ts'
import { siteIn } from '../http/request.ts'
import { type Ctx, type JsonOf, sendHtml, sendJson, sendText, varies } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { assetsOf } from '../http/static-files.ts'
import { sendWallPage } from '../http/wall-page.ts'
import type { LiveSource } from '../live/panel-source.ts'
import { extraOf } from './panel-data.ts'
import * as schemas from './schemas.ts'
import { todayForEverybody } from './today.ts'

/** Seconds until a page without a script reloads. */
const REFRESH_S = 15
/** The same after a refusal, which takes longer to be resolved. */
const REFUSED_REFRESH_S = 60

export const isWall = (path: string): boolean => /^\/wall(\/|$)/.test(path)

const described = {
  method: 'get',
  scope: 'view',
  wall: true,
  bySite: true,
  query: () =>
    z.object({
      part: z.string().optional().meta({ description: 'wall: without the page around it.' }),
      night: z.string().optional().meta({
        description: 'Night hours of this screen: 22:30-06:30, or off.',
      }),
      voice: z.string().optional().meta({ description: 'on: reads new problems aloud.' }),
      key: z.string().optional().meta({ description: 'A wall key, which becomes a cookie.' }),
    }),
  response: schemas.wallScreen,
  types: pageTypes,
} as const

export const showWall = route(
  {
    ...described,
    path: paths.wall(),
    summary: 'The status screen for any browser since about 2012; a wall key opens it.',
  },
  ({ c }, app) => answer(c, app, undefined),
)

export const showWallPanel = route(
  {
    ...described,
    path: '/wall/:panel',
    summary: 'One panel as a list for the status screen.',
    params: { panel: `One of ${wallPanels.join(', ')}.` },
  },
  ({ c, params: { panel: name } }, app) => {
    if (isPanel(name) && isForHall(name)) return answer(c, app, name)
    throw new AppError('not-found', `There is no panel ${shown(name).slice(0, 40)}.`, {
      next: `There are: ${wallPanels.join(', ')}.`,
    })
  },
)

const answer = (
  c: Ctx<JsonOf<typeof schemas.wallScreen>>,
  app: AppContext,
  name: WallPanelName | undefined,
) => {
  const snapshot = app.cluster.snapshot()
  const extra = forHall(extraOf(app, true))
  varies(c)
  const form = formIn(c)
  if (form === 'json') return sendJson(c, screenOf(name, snapshot, extra, app.version).told)
  if (form === 'text')
    return sendText(
      c,
      name ? wallListText(wallListOf(name, snapshot, extra)) : wallText(wallOf(snapshot, extra)),
    )
  const body = screenOf(name, snapshot, extra, app.version).body()
  if (c.req.query('part') !== undefined) return sendHtml(c, body)
  const assets = assetsOf(app.config.root)
  const site = c.req.query('site') ? `&site=${siteIn(c)}` : ''
  return sendWallPage(c, app, {
    title: name ? `${name} · Jarvis` : 'Jarvis',
    css: assets.url('wall.css'),
    refreshS: REFRESH_S,
    body,
    device: deviceOf(c, app),
    voice: voiceOf(c, app),
    live: {
      script: assets.url('wall.js'),
      stream: `${paths.wallStream(name)}${site}`,
      part: `${paths.wall(name)}?part=wall${site}`,
    },
  })
}

/** Each screen asks for sound in its own address. */
const voiceOf = (c: Ctx, { config: { voice, root } }: AppContext) =>
  voice.enabled && c.req.query('voice') === 'on'
    ? {
        script: assetsOf(root).url('wall-voice.js'),
        headline: voice.speech && paths.voice('headline'),
      }
    : undefined

/** Visitors can read a wall screen, so it does not show approvals, logins, tokens and commands. */
export const forHall = (extra: PanelData): PanelData => ({
  ...extra,
  waiting: undefined,
  events: extra.events.filter(isOpenEvent),
  today: extra.today && todayForEverybody(extra.today),
})

/** The data (to detect changes) and the rendered screen. */
const screenOf = (
  name: WallPanelName | undefined,
  snapshot: ClusterSnapshot,
  extra: PanelData,
  version: string,
) => {
  const moment = wallMoment(snapshot, extra, version)
  if (name) {
    const told = wallListOf(name, snapshot, extra)
    return { told, body: () => wallList(told, moment) }
  }
  const told = wallOf(snapshot, extra)
  return { told, body: () => wall(told, moment) }
}

/** The configured night hours, or those of this screen: `?night=22:00-06:30`, `?night=off`. */
const deviceOf = (c: Ctx, { config, clock }: Pick<AppContext, 'config' | 'clock'>): WallDevice => {
  const [hour = 0, minute = 0] = timeOfDay(clock.now(), config.timeZone).split(':').map(Number)
  // An invalid value falls back to the configuration, because nobody at a wall screen can correct
  // it.
  const asked = c.req.query('night') ?? ''
  const night =
    parseBoolean(asked) === false
      ? undefined
      : (parseTimeRange(asked) ?? parseTimeRange(config.wall.night))
  return { minute: hour * 60 + minute, ...(night && { night }) }
}

/** Live panels for walls. The whole screen is sent when its data changes. */
export const wallSources = (version: string): Record<string, LiveSource> =>
  Object.fromEntries(
    [undefined, ...wallPanels].map((name) => [
      name ? `wall-${name}` : 'wall',
      source(name, version),
    ]),
  )

const source = (name: WallPanelName | undefined, version: string): LiveSource => {
  const block = liveBlock({
    target: 'wall',
    shown: ({ told }: ReturnType<typeof screenOf>) => told,
    wall: ({ body }) => String(body()),
  })
  return {
    panel: block.panel,
    look: (snapshot, extra) => block.show(screenOf(name, snapshot, forHall(extra), version)),
  }
}

/** An error in the layout of the wall. The page reloads by itself, because nobody operates it. */
export const wallError = (c: Ctx, app: AppContext, error: AppError, code: number): Html => {
  const isRefusal = code === 401 || code === 403
  const lines = code === 401 ? howToGetIn(c) : code === 404 ? listsOf() : []
  return wallPage({
    title: 'Jarvis',
    css: assetsOf(app.config.root).url('wall.css'),
    refreshS: isRefusal ? REFUSED_REFRESH_S : code === 404 ? 0 : REFRESH_S,
    body: wallSays(
      {
        band: isRefusal || code === 404 ? 'amber' : 'red',
        sentence: shown(error.message),
        rest: code === 401 ? 'This screen has no key, or it is no longer good.' : '',
      },
      lines.length > 0 ? lines : [shown(error.next ?? 'I try again by myself.')],
    ),
    device: deviceOf(c, app),
  })
}

const howToGetIn = (c: Ctx): (string | Html)[] => [
  'On a device where you are logged in: Settings, Access, Wall keys. Make one for this screen.',
  html`Open its address here: <span class="n">${new URL(c.req.url).protocol}//${shown(c.get('client').host)}${paths.wall()}?key=jw_…</span>`,
  html`Or <a href="${paths.login(paths.wall())}">log in on this screen</a>.`,
]

const listsOf = (): Html[] => [
  html`There are: <a href="${paths.wall()}">all on one</a>${wallPanels.map((name) => html`, <a href="${paths.wall(name)}">${name}</a>`)}.`,
]
