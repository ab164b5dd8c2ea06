/** Chooses the format of a response and sends a page or a value in it. */

import type { Context } from 'hono'
import type * as z from 'zod'
import { withoutInvisible } from '../../lib/base/invisible.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { safeJson, shown } from '../../views/components/safe-text.ts'
import { page as drawn, type Html, type Page, type Surroundings } from '../../views/layout.ts'
import { isDense, lookOf } from '../account/appearance.ts'
import type { AppContext, HttpEnv } from '../context.ts'
import { listUnused } from '../help/unused.ts'
import { safetyNow } from '../safety/status.ts'
import { assetsOf, buildOf, pageScripts } from './static-files.ts'

export type ResponseFormat = 'html' | 'text' | 'json'

declare const answers: unique symbol
/** A request that may be answered with this JSON; by default with none. `answers` exists only for the compiler. */
export type Ctx<Json = never> = Context<HttpEnv> & { [answers]?: (json: Json) => void }

/** The JSON that a schema describes: `JsonOf<typeof shape>`. */
export type JsonOf<Schema extends () => z.ZodType> = ReadOnly<z.output<ReturnType<Schema>>>
type ReadOnly<T> = T extends object ? { readonly [Key in keyof T]: ReadOnly<T[Key]> } : T

type Status =
  | 200
  | 201
  | 202
  | 400
  | 401
  | 403
  | 404
  | 409
  | 413
  | 422
  | 429
  | 500
  | 502
  | 503
  | 504
  | 507

/** Clients that print responses on a terminal. */
const TERMINAL = /^(curl|wget|httpie)\b/i

/**
 * The format of a response: by Accept, else text for terminal clients, else HTML. Paths below /api
 * and /mcp have one format only.
 */
export const formOf = (c: Ctx): ResponseFormat => {
  if (c.req.path.startsWith('/api/') || c.req.path === paths.mcp()) return 'json'
  const accept = c.req.header('accept') ?? ''
  if (accept.includes('text/html')) return 'html'
  if (accept.includes('text/plain')) return 'text'
  if (accept.includes('application/json')) return 'json'
  return TERMINAL.test(c.req.header('user-agent') ?? '') ? 'text' : 'html'
}

/** Tells caches that the response depends on these headers. */
export const varies = (c: Ctx) => c.header('Vary', 'Accept, User-Agent', { append: true })

/*
 * Every answer is sent by one of these functions, which remove invisible characters. A test forbids
 * the functions of the framework elsewhere.
 */
export const sendText = (c: Ctx, text: string, status: Status = 200) =>
  c.text(withoutInvisible(text.endsWith('\n') ? text : `${text}\n`), status)

/** HTML that is escaped already. */
export const sendHtml = (c: Ctx, html: Html | string, status: Status = 200) =>
  c.html(withoutInvisible(String(html)), status)

/** Text in another format, such as CSV. With a name, browsers save it as a file. */
export const sendFile = (c: Ctx, text: string, type: string, name?: string) =>
  c.body(withoutInvisible(text), 200, {
    'Content-Type': `${type}; charset=utf-8`,
    ...(name && { 'Content-Disposition': `attachment; filename="${name}"` }),
  })

/** JSON that the route does not declare, such as an error. The compiler cannot check it. */
export const sendUndeclaredJson = (c: Ctx, value: unknown, status: Status = 200) =>
  c.body(safeJson(value), status, { 'Content-Type': 'application/json; charset=utf-8' })

export const sendJson: <Json>(c: Ctx<Json>, value: NoInfer<Json>, status?: Status) => Response =
  sendUndeclaredJson

/** Always labelled as MP3, so that a speech server cannot serve a page from this origin. */
export const sendSound = (c: Ctx, sound: Uint8Array<ArrayBuffer>) =>
  c.body(sound, 200, { 'Content-Type': 'audio/mpeg' })

/** Bytes from a stranger, under a name from a stranger: browsers save them, and never show or run them. */
export const sendDownload = (c: Ctx, body: ReadableStream | null, name: string, size?: number) => {
  const safe =
    withoutInvisible(name)
      .replace(/[\p{C}/\\:*?"<>|]/gu, '_')
      .slice(-200) || 'file'
  const coded = encodeURIComponent(safe.replace(/\p{Cs}/gu, '_')).replace(/['()]/g, '_')
  return c.newResponse(body, 200, {
    'Content-Type': 'application/octet-stream',
    'Content-Disposition': `attachment; filename="${safe.replace(/[^\w.-]/g, '_')}"; filename*=UTF-8''${coded}`,
    'Cache-Control': 'no-store',
    // Without it, a proxy may collect gigabytes before it passes them on.
    'X-Accel-Buffering': 'no',
    ...(size !== undefined && { 'Content-Length': String(size) }),
  })
}

/** The common parts of every page: mode, appearance, banner, user. */
export const around = (c: Ctx, app: AppContext): Surroundings => {
  const { config, clock } = app
  const assets = assetsOf(config.root)
  const caller = c.get('caller')
  const snapshot = caller && snapshotOf(app)
  return {
    mode: config.mode,
    now: clock.now(),
    timeZone: config.timeZone,
    here: c.req.path,
    query: new URL(c.req.url).search,
    version: caller && buildOf(app),
    revision: c.get('revision'),
    isPosted: c.req.method === 'POST',
    tourStep: Number(c.req.query('tour')) || undefined,
    look: lookOf(c),
    dense: isDense(c),
    isSecure: isSecure(c),
    banner: app.failure(),
    unconfirmed: unconfirmedFor(caller, app),
    who: caller?.name,
    isWall: caller?.kind === 'wall',
    cluster: snapshot && clusterWords(snapshot),
    siteFilter: snapshot && siteFilterOf(c, app),
    heard: snapshot?.parts.resources,
    waiting: caller && caller.kind !== 'wall' ? waitingIn(app) : undefined,
    openIncidents: snapshot && countOpenIncidents(app),
    stop: stopFor(c, app),
    isOperator: c.get('caller')?.scope === 'operate',
    isViewer: c.get('caller')?.scope === 'view',
    unused: caller && listUnused(app),
    safety: caller && safetyFor(app),
    css: assets.url('hud.css'),
    icon: assets.url('icon.svg'),
    scripts: pageScripts.map(assets.url),
    followScript: assets.url('follow.js'),
  }
}

const clusterWords = ({ sites, cluster }: ClusterSnapshot): string | undefined =>
  sites && sites.length > 1 ? `${sites.length} sites` : cluster.name && shown(cluster.name)

const siteFilterOf = (c: Ctx, { sites }: AppContext): Surroundings['siteFilter'] => {
  if (sites.all.length < 2 || !c.get('route')?.bySite || c.req.method !== 'GET') return undefined
  const all = sites.all.map(({ id = DEFAULT_SITE, name }) => ({ id, name }))
  const asked = c.req.query('site')?.toLowerCase()
  return { chosen: all.find(({ id }) => id === asked)?.id, sites: all }
}

/** As browsers see it (W3C Secure Contexts, 3.1). A script of the page corrects it behind unknown proxies. */
const isSecure = (c: Ctx): boolean => {
  const { https, host } = c.get('client')
  return https || /^(localhost|127\.[\d.]+|\[::1\]|.+\.localhost)(:\d+)?$/.test(host)
}

/** Never throws, because error pages need it too. */
const snapshotOf = ({ config, cluster }: AppContext) => {
  if (config.mode === 'setup') return undefined
  try {
    return cluster.snapshot()
  } catch {
    return undefined
  }
}

/** Who only looks does not see logins. */
const unconfirmedFor = (caller: Caller | undefined, { auth }: AppContext) => {
  if (!caller?.session) return []
  const canDecide = caller.approvesAfter !== undefined
  try {
    return auth.unconfirmed
      .list()
      .map((login) => {
        const isSame = login.account === caller.name
        const may = canDecide && (isSame || caller.scope === 'admin')
        return { ...login, isOwn: isSame && !canDecide, may }
      })
      .filter((login) => login.isOwn || login.may || caller.scope !== 'view')
  } catch {
    return []
  }
}

/** Never throws, because error pages need it too. */
export const countOpenIncidents = ({ incidents }: Pick<AppContext, 'incidents'>): number => {
  try {
    return incidents.active().filter(({ severity }) => severity !== 'info').length
  } catch {
    return 0
  }
}

const waitingIn = ({ safety }: AppContext): number => {
  try {
    return safety.approvals.countAnnounced()
  } catch {
    return 0
  }
}

/** Error pages are rendered without it if the database is broken. */
const safetyFor = (app: AppContext) => {
  if (app.config.mode === 'setup') return undefined
  try {
    return safetyNow(app)
  } catch {
    return undefined
  }
}

/** Never throws, because error pages need it too. */
const stopProofFor = (c: Ctx, auth: AppContext['auth']) => {
  const session = c.get('caller')?.session
  try {
    return session && auth.sessions.stopProofOf(session.id)
  } catch {
    return undefined
  }
}

const stopFor = (c: Ctx, { stop, auth }: AppContext): Surroundings['stop'] => {
  const state = stop.state()
  const caller = c.get('caller')
  if (!state.pressed)
    return { may: caller !== undefined && caller.scope !== 'view', proof: stopProofFor(c, auth) }
  const { by, at } = state
  // Everybody who may act can press STOP, but only a person can release it.
  return {
    pressed: { by, at },
    may: caller?.approvesAfter !== undefined && caller.scope !== 'view',
  }
}

/**
 * Sends a whole page. `whole`: the body has its own `main`; `live`: panels that update themselves;
 * `assets`: names of files in static/.
 */
export const sendPage = (
  c: Ctx,
  app: AppContext,
  { status = 200, ...page }: Omit<Page, 'around'> & { status?: Status },
) => {
  const assets = page.assets?.map(assetsOf(app.config.root).url)
  // A wrong address or a refusal shows no state.
  const isStill = page.isStill || status >= 400
  return sendHtml(c, drawn({ ...page, isStill, assets, around: around(c, app) }), status)
}
