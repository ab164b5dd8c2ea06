/** Reads what the beginning of an incident shows, as far as its reader may see it. */

import type { Requester } from '../../lib/base/requester.ts'
import { isOptional } from '../../lib/incidents/acknowledged.ts'
import { isAboutData } from '../../lib/incidents/recovered-data.ts'
import { quoteError, readServiceError } from '../../lib/incidents/service-log.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import type { IncidentLead } from '../../views/incidents/lead.ts'
import { hideLogsFrom } from '../chat/hide-logs.ts'
import type { RouteServices } from '../context.ts'
import { awaitedApproval } from './awaited-approval.ts'
import { changesBefore } from './changes.ts'
import { readLeaveAlone } from './left-alone.ts'
import { withDifferences } from './watched-files.ts'

export const readLead = (
  app: RouteServices,
  reader: Requester,
  incident: Incident,
): IncidentLead => {
  const { id, object, outage } = incident
  const mayAct = covers(reader.scope, 'operate')
  const problem = app.incidents.problemsOf(object).find((one) => one.incident === id)
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    // The stored evidence is renewed only with the sentence; the largest folders are read later.
    incident: hideLogsFrom(reader, {
      ...incident,
      evidence: problem?.evidence ?? incident.evidence,
    }),
    mayAct,
    changes: withDifferences(changesBefore(app, incident, mayAct), app, reader, object, outage),
    // A log can hold passwords, and would taint a machine.
    lastError:
      mayAct && reader.kind === 'person'
        ? quoteError(readServiceError(app.sites, problem), incident)
        : undefined,
    step: problem?.step,
    job: app.runbooks.jobOf(id),
    approval: awaitedApproval(reader, app, id),
    leaveAlone: readLeaveAlone(app, reader, { incident }),
    isLeftAlone: app.incidents.isOnHold({ ...incident, id: incident.problem }),
    isDismissable: isOptional(incident) || incident.kind === 'job.failed' || isAboutData(incident),
  }
}
