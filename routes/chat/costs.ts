/** `GET /costs`: what models have cost. */
import { paths } from '../../lib/base/urls.ts'
import { costsPage } from '../../views/chat/costs.ts'
import { costsJson, costsText } from '../../views/chat/costs-calls.ts'
import { extraOf } from '../cluster/panel-data.ts'
import { pageTypes, route } from '../http/route.ts'
import * as schemas from './schemas.ts'

export const showCosts = route(
  {
    method: 'get',
    path: paths.costs(),
    scope: 'view',
    summary: 'What models have cost: today, this month, what for, the forecast, the last calls.',
    response: schemas.costs,
    types: pageTypes,
  },
  ({ caller, send }, app) => {
    const snapshot = app.cluster.snapshot()
    const extra = extraOf(app, false)
    const { costs } = extra
    return send({
      html: () => costsPage({ snapshot, extra, costs, mayConnect: caller.scope === 'admin' }),
      text: () => costsText(snapshot, extra, costs),
      json: () => costsJson(costs),
    })
  },
)
