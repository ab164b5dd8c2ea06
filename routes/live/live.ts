/**
 * `GET /live`: a stream of panels, first complete, then only changes; HTML for htmx, JSON and text
 * for scripts. Terminal screens have a separate hub, so that wall keys and read-only tokens cannot
 * request them.
 */

import type { MiddlewareHandler } from 'hono'
import { AppError } from '../../lib/base/errors.ts'
import type { HubCounts } from '../../lib/base/live/hub.ts'
import { panels } from '../../lib/base/urls.ts'
import { shown } from '../../views/components/safe-text.ts'
import type { HttpEnv } from '../context.ts'
import { chosenSite } from '../http/one-site.ts'
import { isSafe } from '../http/origin.ts'
import { callerIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { createConversationPanels, isConversation } from './chat-feed.ts'
import { createJobPanels, isJob } from './job-feed.ts'
import { createFeed, type LiveContext, OPEN_PANELS } from './panel-feed.ts'
import { createRefetchCache, type Share } from './refetch-cache.ts'
import { createRevision, type Revision } from './revision.ts'
import { createSlowReadings, type ReuseReading } from './slow-readings.ts'
import { createStreams } from './streams.ts'
import { createScreens } from './terminal-screens.ts'

export type Live = {
  /** `GET /live?panels=a,b&as=html|json|text|wall` */
  open(c: Ctx): Response
  /** `GET /terminals/:id/live?as=json|text|wall` */
  screen(c: Ctx): Promise<Response>
  /** `GET /chat/:id/live?as=text|json|html` */
  conversation(c: Ctx): Response
  /** `GET /jobs/:id/live?as=text|json|html` */
  job(c: Ctx): Response
  /**
   * Runs after requests that may end a session or revoke a key, and closes the streams of such
   * callers.
   */
  recheck: MiddlewareHandler<HttpEnv>
  /** Runs `check` after the same requests, for connections that are no streams. Returns how to end that. */
  onRecheck(check: () => void): () => void
  /** Sends pending changes now, so that the row of an action is updated before its response. */
  flush(): void
  /**
   * Updates panels and returns the id of the last update. A page that is rendered from the same
   * snapshot needs only later updates.
   */
  upTo(panels: readonly string[]): string
  /** Gives each page its revision, and takes each request that may have changed something for a change. */
  noteRevision: MiddlewareHandler<HttpEnv>
  reuse: ReuseReading
  share: Share
  counts(): HubCounts
  /** Ends every stream; resolves when all are closed, after 1 s at most. */
  close(): Promise<void>
}

export const createLive = (app: LiveContext): Live => {
  const feed = createFeed(app, () => revision.read())
  const { hub } = feed
  const streams = createStreams(app, hub)
  const screens = createScreens(app)
  const conversations = createConversationPanels(app, hub)
  const jobs = createJobPanels(app, hub)
  const refetches = createRefetchCache(app)
  const revision: Revision = createRevision(app, hub)
  const slowReadings = createSlowReadings(app)
  const checks = new Set([streams.check, screens.check])
  const recheckAll = () => {
    for (const check of checks) check()
  }
  // Accounts and keys are also changed on the command line, and at logins by their provider.
  const stopListening = app.bus.onAny(({ kind }) => {
    if (kind.startsWith('account.') || kind === 'token.revoked') recheckAll()
  })
  /** Only names of panels are accepted, because other topics of the hub have an owner. */
  const admitted = (c: Ctx) => (name: string) => {
    if (isJob(name)) return jobs.admit(name, c.get('caller'))
    if (isConversation(name)) return conversations.admit(name, c.get('caller'))
    if (feed.has(name)) return name
    throw new AppError('not-found', `There is no live panel "${shown(name)}".`, {
      next: `Panels: ${panels.join(', ')}.`,
    })
  }

  return {
    async recheck(c, next) {
      await next()
      if (!isSafe(c.req.method)) recheckAll()
    },
    onRecheck(check) {
      checks.add(check)
      return () => void checks.delete(check)
    },
    open(c) {
      if (c.req.method === 'HEAD') return c.body(null, 200)
      const names = requestedPanels(c).split(',').filter(Boolean).map(admitted(c))
      const chosen = chosenSite(app, c.req.query('site'))
      const topics = names.map((name) =>
        chosen && feed.has(name) ? feed.ofSite(name, chosen.site) : name,
      )
      feed.prepare(topics.filter((_, i) => feed.has(names[i]!)))
      return streams.open(c, topics.join())
    },
    screen: screens.open,
    conversation(c) {
      const name = conversations.admitAnswer(c)
      if (c.req.method === 'HEAD') return c.body(null, 200)
      return streams.open(c, name, { as: 'json' })
    },
    job(c) {
      const name = jobs.admitLog(c)
      if (c.req.method === 'HEAD') return c.body(null, 200)
      return streams.open(c, name, { as: 'text' })
    },
    flush: () => {
      if (hub.isWatched()) feed.flush()
    },
    upTo(names) {
      feed.prepare(names)
      return hub.lastId()
    },
    async noteRevision(c, next) {
      c.set('revision', revision.read())
      await next()
      // The tools that a script only reads with are called by POST too; its actions have events.
      const isOfPerson = c.get('caller')?.kind === 'person'
      const mayChange =
        isOfPerson || c.get('route')?.scope === 'admin' || c.get('route')?.scope === 'operate'
      if (!isSafe(c.req.method) && mayChange && c.res.status < 400) revision.raise()
    },
    reuse: slowReadings.reuse,
    share: refetches.share,
    counts: hub.counts,
    async close() {
      stopListening?.()
      refetches.close?.()
      streams.close()
      conversations.close()
      jobs.close()
      revision.close()
      slowReadings.close?.()
      await Promise.all([screens.close(), feed.close()])
    },
  }
}

/** The wall has an event log of its own, without approvals, log-ins and tokens. */
const PRIVATE: ReadonlySet<string> = new Set([
  'approvals',
  'open-approvals',
  'environments',
  'workspaces',
  'events',
])

/** The panels of the request; for a wall key without the private ones. */
const requestedPanels = (c: Ctx): string => {
  const names = (c.req.query('panels') || panels.join()).split(',').map((name) => name.trim())
  const { kind, scope } = callerIn(c)
  const visible = (name: string) => (scope === 'view' && OPEN_PANELS.get(name)) || name
  if (kind !== 'wall') return names.map(visible).join()
  const rest = names.filter((name) => !PRIVATE.has(name))
  if (rest.length > 0) return rest.map(visible).join()
  throw new AppError(
    'forbidden',
    'Wall screens do not show approvals, environments and the event log.',
  )
}
