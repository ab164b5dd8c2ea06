/** A few counts for the tile of a start page, which cannot count the rows of `/api/state`. */
import * as z from 'zod'
import { isFresh } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { eachSite } from '../../lib/cluster/sites/rows.ts'
import { judgeBackupAges } from '../backups/metrics.ts'
import { sendJson } from '../http/respond.ts'
import { route } from '../http/route.ts'

export const showSummary = route(
  {
    method: 'get',
    path: paths.summary(),
    scope: 'view',
    summary: 'Counts over the sites that answer; what is not known is null.',
    response: () =>
      z.strictObject({
        problems: z.int().meta({ description: 'Without recommendations' }),
        nodesOnline: z.int().nullable(),
        guestsRunning: z.int().nullable(),
        checksDown: z.int(),
        backupsOverdue: z.int().nullable(),
      }),
  },
  ({ c }, app) => {
    const sites = eachSite(app.cluster.snapshot()).filter(({ parts }) =>
      isFresh(parts.resources, app.clock.now()),
    )
    const online = sites.flatMap(({ nodes }) => nodes).filter(({ reach }) => reach === 'online')
    const running = sites
      .flatMap(({ guests }) => guests)
      .filter(({ condition }) => condition === 'running')
    const backups = judgeBackupAges(app).filter(({ isOverdue }) => isOverdue !== undefined)
    return sendJson(c, {
      problems: app.incidents.problems().filter(({ severity }) => severity !== 'info').length,
      nodesOnline: sites.length > 0 ? online.length : null,
      guestsRunning: sites.length > 0 ? running.length : null,
      checksDown: app.checks.list().filter((one) => one.status === 'down' && !one.isPaused).length,
      backupsOverdue:
        backups.length > 0 ? backups.filter(({ isOverdue }) => isOverdue).length : null,
    })
  },
)
