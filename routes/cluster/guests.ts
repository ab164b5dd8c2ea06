/** Pages around one panel: `/guests`, `/nodes`, `/storage`. */
import { html } from 'hono/html'
import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import { togetherForm } from '../../views/cluster/guests-bulk.ts'
import { panelPage, sideBySide } from '../../views/cluster/panel-page.ts'
import { filterChips, filterNames } from '../../views/panels/guest-filters.ts'
import { createRows } from '../../views/panels/guest-row.ts'
import { guests } from '../../views/panels/guests.ts'
import { shownPanels } from '../../views/panels/index.ts'
import { pageTypes, route } from '../http/route.ts'
import { askedOf, extraOf, lastUpdate } from './panel-data.ts'
import * as schemas from './schemas.ts'

/** Search and sort parameters of a table. */
const search = () =>
  z.object({
    q: z.string().optional().meta({ description: 'Rows that hold these words.' }),
    sort: z.string().optional().meta({ description: 'The column to sort by.' }),
  })

/** The panel at the side of the main one. */
const beside = { nodes: 'power', storage: 'backups' } as const

const panelRoute = (name: 'nodes' | 'storage', path: string, summary: string) =>
  route(
    {
      method: 'get',
      path,
      scope: 'view',
      taints: 'names',
      summary,
      query: search,
      response: () => schemas.panelShapes()[name],
      types: pageTypes,
    },
    ({ c, send }, app) => {
      const panel = shownPanels[name]
      const live = [name, beside[name]]
      const since = lastUpdate(c, app, live)
      const snapshot = app.cluster.snapshot()
      const extra = { ...extraOf(app, false), asked: askedOf(c) }
      return send({
        html: () => ({
          ...panelPage(
            name,
            panel.title,
            sideBySide(live.map((one) => shownPanels[one].html(snapshot, extra))),
          ),
          assets: ['lists.css'],
          live,
          since,
        }),
        text: () => panel.text(snapshot, extra),
        json: () => panel.json(snapshot, extra),
      })
    },
  )

export const showNodes = panelRoute('nodes', paths.nodes(), 'All nodes.')
export const showStorages = panelRoute('storage', paths.storages(), 'All storages.')

export const showGuests = route(
  {
    method: 'get',
    path: paths.guests(),
    scope: 'view',
    taints: 'names',
    summary: 'All guests.',
    query: () =>
      search().extend({
        only: z
          .enum(filterNames)
          .optional()
          .meta({ description: 'Only guests of this state or kind.' }),
      }),
    response: () => schemas.panelShapes().guests,
    types: pageTypes,
  },
  ({ c, caller, send }, app) => {
    void app.guestAddresses?.watch()
    const since = lastUpdate(c, app, ['guests'])
    const snapshot = app.cluster.snapshot()
    const extra = { ...extraOf(app, false), asked: askedOf(c) }
    const together = caller.scope === 'view' ? '' : togetherForm(snapshot.guests, extra.now)
    const chips = () =>
      filterChips(snapshot.guests.map(createRows(snapshot, extra, true)), extra.asked)
    const panel = () => guests.html(guests.model(snapshot, extra))
    return send({
      html: () => ({
        ...panelPage('guests', guests.title, html`${chips()}${panel()}${together}`),
        assets: ['guest-list.css', 'guest-list.js'],
        since,
      }),
      text: () => shownPanels.guests.text(snapshot, extra),
      json: () => shownPanels.guests.json(snapshot, extra),
    })
  },
)
