import { paths } from '../../lib/base/urls.ts'
import { legendPage } from '../../views/help/legend.ts'
import { sendPage } from '../http/respond.ts'
import { route } from '../http/route.ts'

export const showLegend = route(
  {
    method: 'get',
    path: paths.help(),
    scope: 'view',
    taints: false,
    summary: 'The contents of the manual, and what signs, risk tiers and keys mean.',
    types: ['text/html'],
  },
  ({ c }, app) => sendPage(c, app, legendPage()),
)
