/** What "I removed it" does to the applications of an incident, and to their checks. */

import { AppError } from '../../lib/base/errors.ts'
import { splitKey } from '../../lib/base/sites.ts'
import type { Application } from '../../lib/cluster/applications/types.ts'
import type { Check } from '../../lib/cluster/checks/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { auditDetailsOf } from '../checks/audit-details.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { callerIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'

const listRemoved = (app: AppContext, { object, outage }: Incident): Application[] => {
  const { site, key } = splitKey(object)
  return app.applications.of(site, key).filter(({ id }) => outage?.removed?.includes(id))
}

/** Jarvis does not write to jarvis.yaml, so it can only pause a check from there. */
export const retireCheck = (c: Ctx, app: AppContext, check: Check): void => {
  if (check.origin === 'added') {
    record(c, app, 'check.remove', 'done', auditDetailsOf(check))
    app.applications.forgetCheck(check.name)
    app.checks.remove(check.name)
  } else pauseCheck(c, app, check)
}

export const pauseCheck = (c: Ctx, app: AppContext, check: Check): void => {
  record(c, app, 'check.pause', 'done', auditDetailsOf(check))
  app.checks.setPaused(check.name, true)
}

/** Throws `forbidden` for anybody but an admin, and `conflict` if an application is back. */
export const forgetRemovedApplications = (c: Ctx, app: AppContext, incident: Incident): void => {
  if (!incident.outage?.removed || incident.endedAt !== undefined) return
  if (!covers(callerIn(c).scope, 'admin'))
    throw new AppError('forbidden', 'This deletes checks, which only an admin may do.')
  const applications = listRemoved(app, incident)
  if (applications.some(({ isRemoved }) => !isRemoved))
    throw new AppError('conflict', 'The application is installed again, so its checks stay.')
  for (const application of applications) {
    for (const name of application.checks) {
      const { check, status, last } = app.checks.find(name)
      // A check with a long interval may have failed without counting as down yet.
      if (status === 'down' || (last && last.code !== 'ok')) retireCheck(c, app, check)
    }
    app.applications.forget(splitKey(incident.object).site, application)
  }
}
