/** `/healthz` (the process runs) and `/readyz` (ready, with reasons). */

import * as z from 'zod'
import { isFresh } from '../../lib/base/clock.ts'
import { age } from '../../lib/base/format.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import {
  breakerWords,
  levelWords,
  type SafetyBadge,
} from '../../views/components/automation-badge.ts'
import { stateOfSite } from '../../views/sites/state.ts'
import type { AppContext } from '../context.ts'
import { formOf, sendJson, sendText, varies } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { safetyNow } from '../safety/status.ts'
import { stopWords } from '../safety/stop.ts'

export const showHealth = route(
  {
    method: 'get',
    path: paths.health(),
    // Open to everybody, so the answer contains nothing else.
    scope: 'none',
    onHttp: true,
    taints: false,
    summary: 'Answers if the process runs.',
    types: ['text/plain'],
  },
  ({ c }) => {
    c.header('Cache-Control', 'no-store')
    return sendText(c, 'ok')
  },
)

export const readiness = () =>
  z.strictObject({
    ready: z.boolean(),
    reasons: z.array(z.strictObject({ name: z.string(), ok: z.boolean(), text: z.string() })),
  })

export const showReady = route(
  {
    method: 'get',
    path: paths.ready(),
    scope: 'view',
    taints: false,
    summary: 'Whether Jarvis is ready, with reasons: text for terminals and browsers, else JSON.',
    response: readiness,
    types: ['text/plain'],
    outcomes: { 503: { summary: 'Not ready, with the reasons.', response: readiness } },
  },
  ({ c }, app) => {
    const reasons = reasonsOf(app)
    const ready = reasons.every((r) => r.ok)
    const status = ready ? 200 : 503
    varies(c)
    c.header('Cache-Control', 'no-store')
    if (formOf(c) === 'json') return sendJson(c, { ready, reasons }, status)
    const lines = reasons.map((r) => `${r.ok ? 'ok  ' : 'FAIL'}  ${r.name}: ${r.text}`)
    return sendText(c, [ready ? 'ready' : 'not ready', ...lines].join('\n'), status)
  },
)

type Reason = { name: string; ok: boolean; text: string }

const reasonsOf = (app: AppContext): Reason[] => {
  const { cluster, sites, clock, failure, stop } = app
  const { at, limit, failure: why } = cluster.snapshot().parts.resources
  const now = clock.now()
  const fresh = isFresh({ at, limit }, now)
  const heard = (at === undefined ? 'no data yet.' : `updated ${age(at, now)} ago.`).replace(
    /\u2009/g,
    ' ',
  )
  const broken = failure()
  return [
    { name: 'cluster', ok: fresh, text: fresh || !why ? heard : `${heard} ${why.text}` },
    // A silent site does not affect readiness: the others are still watched.
    ...(sites.all.length > 1 ? sites.all : []).map(({ id = DEFAULT_SITE, cluster }) => ({
      name: `site ${id}`,
      ok: true,
      text: stateOfSite(cluster.snapshot()).text,
    })),
    { name: 'database', ok: !broken, text: broken ?? 'writable.' },
    // STOP does not affect readiness: monitoring goes on.
    { name: 'stop', ok: true, text: stopWords(stop.state()) },
    ...safetyReasons(safetyNow(app)),
  ]
}

/** A low automation level does not affect readiness either. */
const safetyReasons = (s: SafetyBadge): Reason[] => [
  { name: 'level', ok: true, text: `${levelWords(s)}.` },
  { name: 'breaker', ok: true, text: breakerWords(s) },
  {
    name: 'approvals',
    ok: true,
    text: s.waiting === 0 ? 'none pending.' : `${s.waiting} pending.`,
  },
]
