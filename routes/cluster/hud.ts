/** `/`: the dashboard; as text, a summary. */

import { randomBytes } from 'node:crypto'
import * as z from 'zod'
import { days } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { type Caller, covers } from '../../lib/safety/accounts/auth.ts'
import { isChosenDemo } from '../../lib/startup/setup/demo.ts'
import { hudBlocks, hudPage, hudText, narrowedBlocks } from '../../views/cluster/hud.ts'
import { terminalStrip } from '../../views/components/terminal-strip.ts'
import { QUICK_FIGURES_S } from '../../views/live/following.ts'
import { filterNames } from '../../views/panels/guest-filters.ts'
import { isNarrowed } from '../../views/panels/hud-guests.ts'
import type { MissingPart } from '../../views/panels/still-to-connect.ts'
import { hudSummary } from '../../views/wall/hud-summary.ts'
import { stateOf } from '../api/state.ts'
import { conversationFor } from '../chat/latest.ts'
import type { AppContext } from '../context.ts'
import { formIn } from '../http/page-formats.ts'
import { type Ctx, sendJson, sendPage, sendText, varies } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { terminalFiles } from '../terminals/terminals.ts'
import { withVoice } from '../voice/with-voice.ts'
import { JARVIS_ASSETS, readBriefing } from './jarvis.ts'
import { readVersions } from './node-versions.ts'
import { askedOf, extraOf, lastUpdate } from './panel-data.ts'
import * as schemas from './schemas.ts'

export const showHome = route(
  {
    method: 'get',
    path: paths.hud(),
    bySite: true,
    scope: 'view',
    summary: 'The overview: all panels. As JSON, the state of the cluster.',
    query: () =>
      z.object({
        q: z.string().optional().meta({ description: 'HTML only: guests that hold these words.' }),
        only: z
          .enum(filterNames)
          .optional()
          .meta({ description: 'HTML only: guests of this state or kind.' }),
        page: z.coerce
          .number()
          .int()
          .min(1)
          .default(1)
          .meta({ description: 'HTML only: the page, of 30 guests each.' }),
        part: z.string().optional().meta({ description: 'all: every panel, as text.' }),
      }),
    response: schemas.state,
    types: pageTypes,
  },
  ({ c, caller, query }, app) => {
    const asked = { ...askedOf(c), page: query.page }
    const blocks = isNarrowed(asked) ? narrowedBlocks : hudBlocks
    const since = lastUpdate(c, app, blocks)
    const snapshot = app.cluster.snapshot()
    const extra = extraOf(app, true, caller)
    varies(c)
    const form = formIn(c)
    if (form === 'text')
      return sendText(
        c,
        query.part === 'all' ? hudText(snapshot, extra) : hudSummary(snapshot, extra),
      )
    // JSON contains the data of all panels.
    if (form === 'json') return sendJson(c, stateOf(app))
    readVersions(app)
    const conversation = conversationFor(app, caller)
    let isBroken = false
    const body = hudPage(
      snapshot,
      { ...extra, asked },
      (panel, thrown) => {
        isBroken = true
        const error = randomBytes(2).toString('hex').toUpperCase()
        const stack = thrown instanceof Error ? thrown.stack : String(thrown)
        app.log.error('site: a panel broke', { panel, error, stack })
        return error
      },
      {
        briefing: () => readBriefing(c, app, { ...extra, asked }, 'panel'),
        terminal: stripFor(c, app),
        conversation,
        missing: missingFor(caller, app),
      },
    )
    const live = conversation ? [...blocks, 'conversation' as const] : blocks
    const assets = [...JARVIS_ASSETS, 'app-icons.css']
    const page = {
      title: 'Jarvis',
      body,
      whole: true,
      // The stream pushes all of it, except searched guests.
      isStill: !isNarrowed(asked),
      figuresS: QUICK_FIGURES_S,
      assets,
      live,
      since: isBroken ? undefined : since,
    }
    return sendPage(c, app, conversation ? withVoice(app, page) : page)
  },
)

/** What an admin can still connect. After their first day, only the way out of the demo stays. */
const missingFor = (
  caller: Caller,
  { auth, alerts, checks, clock, config, hasSshKey }: AppContext,
): MissingPart[] => {
  const account = caller.kind === 'person' ? auth.accounts.find(caller.name) : undefined
  if (account?.role !== 'admin') return []
  const missing: MissingPart[] = isChosenDemo(config) ? ['cluster'] : []
  if (clock.now() - account.createdAt > days(1)) return missing
  if (alerts.channels().length === 0) missing.push('alerts')
  if (checks.list().length === 0) missing.push('checks')
  if (!hasSshKey) missing.push('ssh')
  return missing
}

/**
 * The terminals below the panels, for people who can open one. No terminal opens before a tab is
 * chosen.
 */
const stripFor = (c: Ctx, { terminals, config, hasSshKey }: AppContext) => {
  const caller = c.get('caller')
  if (caller?.kind !== 'person' || !covers(caller.scope, 'admin')) return
  if (!hasSshKey || terminals.targets().length === 0) return
  const tabs = terminals.list()
  return tabs.length > 0 ? terminalStrip({ files: terminalFiles(config.root), tabs }) : 'closed'
}
