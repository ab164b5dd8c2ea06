/** `/settings/sites`: lists the sites and removes one. The set-up wizard adds them. */

import * as z from 'zod'
import { AppError, errorText, toAppError } from '../../lib/base/errors.ts'
import { DEFAULT_SITE, siteNamed } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { demandChangeable } from '../../lib/startup/setup/site-file.ts'
import { demandNoWork } from '../../lib/startup/setup/site-work.ts'
import { joinParts } from '../../views/account/parts.ts'
import { type SiteRow, siteRemovedPage, sitesPage } from '../../views/setup/sites.ts'
import { stateOfSite } from '../../views/sites/state.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { maybe } from '../http/fields.ts'
import { type Ctx, sendPage } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { sshPart } from './ssh-settings.ts'

const inPerson = {
  scope: 'admin',
  person: 'Only a person changes sites.',
  types: ['text/html'],
} as const

/** Throws `conflict` while a restart would cut an action short. */
export const demandIdle = ({ tools }: Pick<AppContext, 'tools'>): void => {
  if (tools.running().length > 0)
    throw new AppError('conflict', 'An action is running, and changing a site restarts Jarvis.', {
      next: 'Try again when it has ended.',
    })
}

const whyLocked = ({ config: { mode, file } }: AppContext): AppError | undefined => {
  if (mode === 'lab')
    return new AppError('conflict', 'Sites cannot be added or removed in demo mode.', {
      next: 'Connect your own cluster first, with jarvis setup.',
    })
  if (!file) return new AppError('conflict', 'This server has no configuration file.')
  try {
    demandChangeable(file)
    return undefined
  } catch (error) {
    return toAppError(error)
  }
}

const rowsOf = ({ config, sites }: AppContext): SiteRow[] =>
  config.clusters.map(({ id, name, nodes }) => {
    const snapshot = sites.find(id)?.cluster.snapshot()
    return { id: id ?? DEFAULT_SITE, name, nodes, state: snapshot && stateOfSite(snapshot) }
  })

const showSites = (c: Ctx, app: AppContext) => {
  const locked = whyLocked(app)
  const page = sitesPage({
    sites: rowsOf(app),
    locked: locked && errorText(locked),
  })
  return sendPage(c, app, joinParts([page, sshPart(c, app)]))
}

export const show = route(
  {
    ...inPerson,
    method: 'get',
    path: paths.sites(),
    summary: 'The clusters and standalone hosts.',
  },
  ({ c }, app) => showSites(c, app),
)

export const remove = route(
  {
    ...inPerson,
    method: 'post',
    path: paths.removeSite(':site'),
    summary: 'Takes a site out of the configuration, and restarts Jarvis.',
    params: { site: 'Its id; `default` for the site without one.' },
    body: () => z.object({ confirm: maybe(100).meta({ description: 'The id again.' }) }),
    outcomes: {
      409: 'It is the last site, it has a job or a copy, an action runs, or the configuration cannot be changed.',
    },
  },
  ({ c, params: { site: id }, body }, app) => {
    const locked = whyLocked(app)
    if (locked) throw locked
    if (body.confirm?.trim() !== id)
      throw new AppError('invalid', 'The site was not removed.', {
        next: 'Type its id to confirm.',
      })
    demandNoWork(siteNamed(id), {
      jobs: app.jobs.open(),
      copies: app.records.copies.open(),
    })
    demandIdle(app)
    const { site, users, notes } = app.setup!.removeSite(siteNamed(id))
    const nodes = site.nodes.map(({ name }) => name).join(', ')
    record(c, app, 'site.remove', 'done', { site: id, nodes, users: users.join(', ') })
    app.restart?.()
    return sendPage(c, app, siteRemovedPage({ id, notes, willRestart: app.restart !== undefined }))
  },
)

export const sitesPart = (_: Ctx, app: AppContext) => {
  const locked = whyLocked(app)
  return sitesPage({ sites: rowsOf(app), locked: locked && errorText(locked) })
}
