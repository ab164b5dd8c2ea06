/** `/wall/status`: the status page for the household. */

import * as z from 'zod'
import { timeOfDay } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import {
  statusFrame,
  statusPageJson,
  statusPageOf,
  statusPageText,
} from '../../views/checks/status-page.ts'
import { listTitledChecks } from '../../views/checks/titles.ts'
import { shown } from '../../views/components/safe-text.ts'
import { extraOf } from '../cluster/panel-data.ts'
import { formIn } from '../http/page-formats.ts'
import { sendHtml, sendJson, sendText, varies } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { assetsOf } from '../http/static-files.ts'
import { sendWallPage } from '../http/wall-page.ts'
import * as schemas from './schemas.ts'

/** Seconds until a page without a script reloads. */
const REFRESH_S = 15

export const showStatusPage = route(
  {
    method: 'get',
    path: paths.statusPage(),
    scope: 'view',
    wall: true,
    summary: 'The checks that are chosen for the household, with their state and uptime.',
    query: () =>
      z.object({
        part: z.string().optional().meta({ description: 'wall: without the page around it.' }),
        key: z.string().optional().meta({ description: 'A wall key, which becomes a cookie.' }),
      }),
    response: schemas.statusPage,
    types: pageTypes,
  },
  ({ c, query }, app) => {
    const { clock, cluster, config, version } = app
    const now = clock.now()
    const texts = app.checks.statusTexts()
    const checks = listTitledChecks(cluster.snapshot(), extraOf(app, false))
    const page = statusPageOf({ checks, historyOf: app.checks.historyByDay, texts, now })
    varies(c)
    const form = formIn(c)
    if (form === 'json') return sendJson(c, statusPageJson(page))
    if (form === 'text') return sendText(c, statusPageText(page))
    const { timeZone } = config
    const body = statusFrame(page, { now, clock: timeOfDay(now, timeZone), version, timeZone })
    if (query.part !== undefined) return sendHtml(c, body)
    const assets = assetsOf(config.root)
    return sendWallPage(c, app, {
      title: shown(texts.title || 'Status'),
      css: assets.url('status.css'),
      body,
      // Its style sheet has no night and no shift.
      device: { minute: 0 },
      isFluid: true,
      refreshS: REFRESH_S,
      // It polls, because a key for this page opens no stream.
      live: { script: assets.url('wall.js'), part: `${paths.statusPage()}?part=wall` },
    })
  },
)
