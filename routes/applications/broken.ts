/** "It is broken" and "It works again": what people say of an application that no check finds at fault. */
import { seconds, sleep } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { harmless } from '../../lib/base/sanitize.ts'
import { paths } from '../../lib/base/urls.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { BeforeChat } from '../context.ts'
import { route } from '../http/route.ts'
import { changed } from '../incidents/incidents.ts'
import { incidentDetail } from '../incidents/schemas.ts'
import { APP_PARAMS, findApplication, NO_SUCH_APP } from './find.ts'

type Services = Pick<BeforeChat, 'incidents' | 'runbooks' | 'sites'>

/** A look that takes longer arrives on the page by itself. */
const PATIENCE_MS = seconds(10)

/**
 * Opens the incident of the application, or says that its last step has not helped. `looked` settles once its log
 * and its changes have been read again. Throws `conflict`.
 */
export const reportBroken = (
  { incidents, runbooks, sites }: Services,
  { id, name, site, machine, services }: JudgedApplication,
  by: string,
): { incident: Incident; looked: Promise<void> } => {
  if (!machine || services.length === 0)
    throw new AppError('conflict', `Jarvis does not know what runs ${harmless(name)}.`)
  const open = incidents.findReported(id)
  const job = open && runbooks.jobOf(open.id)
  const stillBrokenAfter = job?.state === 'running' ? undefined : job?.id
  const incident = incidents.reportBroken(site, { application: id, machine, by, stillBrokenAfter })
  if (!incident)
    throw new AppError('conflict', `Another incident already explains why ${harmless(name)} fails.`)
  const look = sites.find(site)?.insides?.look(machine) ?? Promise.resolve()
  return { incident, looked: look.then(incidents.check).catch(() => undefined) }
}

const answer = (verb: 'broken' | 'works') =>
  ({
    method: 'post',
    path: paths.appAction(':id', verb),
    scope: 'operate',
    params: APP_PARAMS,
    response: incidentDetail,
  }) as const

export const sayBroken = route(
  {
    ...answer('broken'),
    summary:
      'Opens an incident for an application although its checks pass. While that is open, it says that the last step has not helped.',
    outcomes: { ...NO_SUCH_APP, 409: 'Jarvis does not know what runs it.' },
  },
  async ({ c, caller, params, done }, app) => {
    const { incident, looked } = reportBroken(app, findApplication(app, params.id), caller.name)
    const waiting = new AbortController()
    await Promise.race([looked, sleep(app.clock, PATIENCE_MS, waiting.signal)])
    waiting.abort()
    return done(...changed(c, app, String(incident.id)))
  },
)

export const sayWorking = route(
  {
    ...answer('works'),
    summary: 'Resolves the incident of an application that was reported as broken.',
    outcomes: { 409: 'It is not reported as broken.' },
  },
  ({ c, caller, params, done }, app) => {
    const incident = app.incidents.reportWorking(params.id, caller.name)
    if (!incident) throw new AppError('conflict', 'This application is not reported as broken.')
    return done(...changed(c, app, String(incident.id)))
  },
)
