/** Pages around one panel: `/guests` and `/nodes`. */

import * as z from 'zod'
import { keyOf } from '../../lib/base/keys.ts'
import { type PanelName, paths } from '../../lib/base/urls.ts'
import type { NodeState } from '../../lib/cluster/state/types.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { graphAssets } from '../../views/cluster/graphs.ts'
import { guestList, guestListPage } from '../../views/cluster/guest-list.ts'
import { guestPane, missingPane } from '../../views/cluster/guest-pane.ts'
import { nodeGraphs } from '../../views/cluster/node-graphs.ts'
import { panelPage, sideBySide } from '../../views/cluster/panel-page.ts'
import { filterNames } from '../../views/panels/guest-filters.ts'
import type { GuestRow } from '../../views/panels/guest-row.ts'
import { createRows } from '../../views/panels/guest-row.ts'
import { shownPanels } from '../../views/panels/index.ts'
import type { AppContext } from '../context.ts'
import { formIn } from '../http/page-formats.ts'
import { isRefetch, siteIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import type { Share } from '../live/refetch-cache.ts'
import { pastOf } from './graph-data.ts'
import { readHistory } from './history.ts'
import { lastHourOf } from './load-history.ts'
import { readVersions } from './node-versions.ts'
import { askedOf, extraOf, lastUpdate } from './panel-data.ts'
import * as schemas from './schemas.ts'

/** Search and sort parameters of a table. */
const search = () =>
  z.object({
    q: z.string().optional().meta({ description: 'Rows that hold these words.' }),
    sort: z.string().optional().meta({ description: 'The column to sort by.' }),
  })

const lastDayOf = (app: AppContext, { name, reach }: NodeState) =>
  pastOf(app, {
    subject: keyOf('node', name),
    range: 'day',
    own: ['cpu', 'memory'],
    isNow: reach === 'online',
  })

const describePanel = <Name extends 'nodes' | 'storage'>(name: Name) =>
  ({
    method: 'get',
    bySite: true,
    scope: 'view',
    taints: 'names',
    query: search,
    response: () => schemas.panelShapes()[name],
    types: pageTypes,
  }) as const

const ON_NODES = ['nodes', 'storage', 'power', 'temperatures'] as const

export const showNodes = route(
  { ...describePanel('nodes'), path: paths.nodes(), summary: 'All nodes.' },
  ({ c, send }, app) => {
    if (formIn(c) === 'html') readVersions(app)
    const since = lastUpdate(c, app, ON_NODES)
    const snapshot = app.cluster.snapshot()
    const extra = { ...extraOf(app, false), asked: askedOf(c) }
    const draw = (name: PanelName) => shownPanels[name].html(snapshot, extra)
    return send({
      html: () => ({
        ...panelPage(
          'nodes',
          'Nodes and storage',
          sideBySide([
            [draw('nodes'), draw('storage')],
            [draw('power'), draw('temperatures')],
          ]),
          nodeGraphs(snapshot.nodes, (node) => lastDayOf(app, node), extra),
        ),
        assets: ['lists.css', ...graphAssets],
        live: ON_NODES,
        since,
      }),
      text: () => shownPanels.nodes.text(snapshot, extra),
      json: () => shownPanels.nodes.json(snapshot, extra),
    })
  },
)

export const showGuests = route(
  {
    method: 'get',
    path: paths.guests(),
    bySite: true,
    scope: 'view',
    taints: 'names',
    summary: 'All guests.',
    query: () =>
      search().extend({
        only: z
          .enum(filterNames)
          .optional()
          .meta({ description: 'Only guests of this state or kind.' }),
        page: z.coerce
          .number()
          .int()
          .min(1)
          .default(1)
          .meta({ description: 'HTML only: the page, of 50 guests each.' }),
        show: z.string().optional().meta({ description: 'HTML only: the guest beside the list.' }),
        keep: z
          .string()
          .max(500)
          .default('')
          .meta({ description: 'HTML only: guests to list first, comma-separated.' }),
      }),
    response: () => schemas.panelShapes().guests,
    types: pageTypes,
  },
  ({ c, caller, query: { page, show, keep }, send }, app) => {
    for (const site of app.sites.all) void site.guestAddresses.watch()
    const mayAct = caller.scope !== 'view'
    // Counting runs a program of the container as root.
    if (caller.session && mayAct && !app.stop.state().pressed)
      for (const site of app.sites.all) void site.guestUpdates?.readDue()
    const snapshot = app.cluster.snapshot()
    const share = shareFor(c, app)
    const extra = {
      ...share(`panel data ${siteIn(c)} ${c.get('revision')}`, () => extraOf(app, false)),
      asked: askedOf(c),
    }
    const view = [
      c.get('revision'),
      caller.scope,
      Boolean(caller.session),
      extra.asked,
      page,
      show,
      keep,
    ]
    const render = () => {
      const list = guestList(snapshot, extra, { ...extra.asked, page, keep: keep.split(',') })
      const first = list.rows.find((r) => r.is !== 'stopped') ?? list.rows[0]
      const guest = (show ? list.all.find((r) => r.vmid === show) : first)?.source
      const pane = guest
        ? paneOf(app, createRows(snapshot, extra, false)(guest), caller)
        : missingPane(show)
      return guestListPage(list, { pane, mayAct })
    }
    return send({
      html: () => share(`guests ${JSON.stringify(view)}`, render),
      text: () => shownPanels.guests.text(snapshot, extra),
      json: () => shownPanels.guests.json(snapshot, extra),
    })
  },
)

/** Somebody who opens the page gets the state of this moment. */
const shareFor = (c: Ctx, { live }: AppContext): Share =>
  isRefetch(c) ? live.share : (_, make) => make()

const PANE_EVENTS = 6

const paneOf = (app: AppContext, row: GuestRow, { scope, session }: Caller) => {
  const now = app.clock.now()
  const subject = keyOf('guest', row.vmid)
  return guestPane({
    row,
    now,
    timeZone: app.config.timeZone,
    hour: lastHourOf(app.cluster.history, row.source, now),
    thresholds: app.incidents.thresholds.of(subject),
    problem: app.incidents.active().find(({ object }) => object === subject),
    // Events hold free text, and this route does not taint the token that reads it.
    events: session
      ? readHistory(app, { subject, limit: PANE_EVENTS, openOnly: scope === 'view' })
      : [],
    mayAct: scope !== 'view',
    mayOpenConsole: scope === 'admin' && !row.source.template,
  })
}
