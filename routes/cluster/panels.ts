/** One panel as fragment, text or JSON. A stale panel is still 200 and says that it is stale. */

import { AppError } from '../../lib/base/errors.ts'
import { siteNamed } from '../../lib/base/sites.ts'
import { isForHall, isPanel, type PanelName, panels, paths } from '../../lib/base/urls.ts'
import { taintOfPanel } from '../../lib/safety/taint-sources.ts'
import { shown } from '../../views/components/safe-text.ts'
import { type Shown, shownPanels } from '../../views/panels/index.ts'
import type { AppContext } from '../context.ts'
import { callerIn, isNavigation, siteIn } from '../http/request.ts'
import {
  type Ctx,
  formOf,
  type JsonOf,
  type ResponseFormat,
  sendHtml,
  sendJson,
  sendText,
  sendUndeclaredJson,
  varies,
} from '../http/respond.ts'
import { type Route, route } from '../http/route.ts'
import { undescribed } from '../http/schemas.ts'
import { askedOf, extraOf } from './panel-data.ts'
import * as schemas from './schemas.ts'
import { forHall } from './wall.ts'

const showFragment = route(
  {
    method: 'get',
    path: '/f/:panel',
    bySite: true,
    scope: 'view',
    wall: true,
    taints: (c, { cluster }) => taintOfPanel(asked(c.req.path.slice(3)).name, cluster.snapshot()),
    summary:
      'One panel as an HTML fragment; as text with the suffix .txt, for Accept: text/plain and for curl, wget and httpie; as JSON with .json.',
    response: undescribed,
    params: { panel: `One of ${panels.join(', ')}, updates. The checks are also called services.` },
    types: ['text/html', 'text/plain'],
  },
  ({ c, params }, app) => {
    const { name, form = formOf(c) } = asked(params.panel)
    varies(c)
    if (name === 'updates') return showUpdates(c, app, form)
    if (form === 'html' && isPanel(name) && isPageVisit(c)) return c.redirect(pageWith(name), 303)
    return show(c, app, name, form)
  },
)

/** A fragment has no style sheet, so a browser that opens its URL gets the page with the panel. */
const isPageVisit = (c: Ctx) => isNavigation(c) && c.get('caller')?.kind !== 'wall'

const pages: Partial<Record<PanelName, string>> = {
  nodes: paths.nodes(),
  guests: paths.guests(),
  storage: paths.nodesAt('storage'),
  tasks: paths.activity({ show: 'tasks' }),
  events: paths.activity({ show: 'events' }),
  incidents: paths.incidents(),
  power: paths.nodesAt('power'),
  costs: paths.costs(),
  environments: paths.environments(),
  approvals: paths.approvals(),
  checks: paths.services(),
}
const pageWith = (name: PanelName) => pages[name] ?? paths.hud()

type PanelJson<Name extends PanelName> = JsonOf<() => ReturnType<typeof schemas.panelShapes>[Name]>
/** The compiler compares each panel with its own schema. */
const described: { [Name in PanelName]: Shown<PanelJson<Name>> } = shownPanels

/** One route per panel, because each has its own schema. */
const showJson = (name: PanelName) =>
  route(
    {
      method: 'get',
      path: paths.panel(name, 'json'),
      bySite: true,
      scope: 'view',
      wall: true,
      taints: (_, { cluster }) => taintOfPanel(name, cluster.snapshot()),
      summary: `The panel ${name} as JSON.`,
      response: () => schemas.panelShapes()[name],
    },
    ({ c }, app) => {
      varies(c)
      return show(c, app, name, 'json')
    },
  )

const asked = (text: string): { name: string; form?: ResponseFormat } => {
  const [, name = text, suffix] = /^(.+)\.(txt|json)$/.exec(text) ?? []
  return suffix ? { name, form: suffix === 'txt' ? 'text' : 'json' } : { name }
}

const show = (
  c: Ctx<PanelJson<PanelName>>,
  app: AppContext,
  name: string,
  form: ResponseFormat,
) => {
  if (!isPanel(name))
    throw new AppError('not-found', `There is no panel ${shown(name).slice(0, 60)}.`, {
      next: `There are: ${panels.join(', ')}.`,
    })
  if (c.get('caller')?.kind === 'wall' && !isForHall(name))
    throw new AppError('forbidden', `Wall screens do not show ${name}.`)
  const panel = described[name]
  const snapshot = app.cluster.snapshot()
  const all = extraOf(app, name === 'events' || name === 'jarvis', callerIn(c))
  const extra = { ...(c.get('caller')?.kind === 'wall' ? forHall(all) : all), asked: askedOf(c) }
  if (form === 'json') return sendJson(c, panel.json(snapshot, extra))
  if (form === 'text') return sendText(c, panel.text(snapshot, extra))
  return sendHtml(c, panel.html(snapshot, extra))
}

/** The updates have a page but no fragment. Their code is loaded with the first request for it. */
const showUpdates = async (c: Ctx, app: AppContext, form: ResponseFormat): Promise<Response> => {
  if (c.get('caller')?.kind === 'wall')
    throw new AppError('forbidden', 'Wall screens do not show updates.')
  if (form === 'html') return c.redirect(paths.updates(), 303)
  const { updatesIn } = await import('../updates/waiting.ts')
  const { updatesJson, updatesText } = await import('../../views/updates/updates.ts')
  const chosen = siteIn(c)
  const sites = updatesIn(app).filter(({ site }) => !chosen || site === siteNamed(chosen))
  const page = { now: app.clock.now(), mayAct: false, isCounting: false, sites }
  return form === 'json' ? sendUndeclaredJson(c, updatesJson(page)) : sendText(c, updatesText(page))
}

export const panelRoutes: readonly Route[] = [...panels.map(showJson), showFragment]
