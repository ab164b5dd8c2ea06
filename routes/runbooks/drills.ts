/** `/drills`: the results of the last `jarvis drill --all`. */
import * as z from 'zod'
import { compare, readReport, reportShape } from '../../lib/assistant/runbooks/drill-report.ts'
import { paths } from '../../lib/base/urls.ts'
import { drillsText } from '../../views/runbooks/drills.ts'
import { pageTypes, route } from '../http/route.ts'

export const show = route(
  {
    method: 'get',
    path: paths.drills(),
    scope: 'view',
    summary: 'The results of the last drills on a simulated cluster.',
    response: () => z.strictObject({ report: reportShape().nullable() }),
    types: pageTypes,
    movedTo: () => paths.manual('reference-commands'),
  },
  ({ send }, { config }) => {
    const report = readReport(config.data)
    const page = { timeZone: config.timeZone, report, compared: compare(report?.runs ?? []) }
    return send({
      text: () => drillsText(page),
      json: () => ({ report: report ?? null }),
    })
  },
)
