/** Finds the incidents, outages, changes and actions of an application. */

import { days } from '../../lib/base/clock.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { isMerged } from '../../lib/base/sentences/facts.ts'
import { keyIn } from '../../lib/base/sites.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { findRepaired } from '../../lib/incidents/application-mutes.ts'
import { detailOf } from '../../lib/incidents/problems/problems.ts'
import { isAboutData } from '../../lib/incidents/recovered-data.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { findOrigin } from '../../lib/jobs/trials/origin.ts'
import { SHOWN_DAYS } from '../../views/applications/availability.ts'
import type { ApplicationPast } from '../../views/applications/history.ts'
import { linkHome } from '../../views/applications/tiles.ts'
import type { AppContext } from '../context.ts'

export const isIncidentOf = (application: JudgedApplication, incident: Incident): boolean => {
  const { site, machine, checks } = application
  const { object, outage } = incident
  if (checks.some((name) => object === keyOf('check', name) || outage?.checks.includes(name)))
    return true
  if (!machine || object !== keyIn(site, machine)) return false
  if (isAboutData(incident)) {
    const service = detailOf({ ...incident, id: incident.problem })
    return application.services.some(({ name }) => name === service)
  }
  return findRepaired([application], { ...incident, id: incident.problem }) !== undefined
}

export const readPast = (app: AppContext, application: JudgedApplication): ApplicationPast => {
  const { site, machine, checks, services } = application
  const objects = [
    ...(machine ? [keyIn(site, machine)] : []),
    ...checks.map((name) => keyOf('check', name)),
  ]
  const incidents = objects
    .flatMap((object) => app.incidents.ended({ object }))
    .filter((one) => !isMerged(one) && isIncidentOf(application, one))
  const outages = checks
    .flatMap((check) => app.checks.outages(check).map((one) => ({ ...one, check })))
    .filter(
      ({ from, until }) =>
        until && !incidents.some((one) => one.seenSince <= until && from <= one.endedAt!),
    )
  const changes = (machine ? app.sites.of(site).changes.of(machine) : []).filter((change) =>
    services.some(({ name }) => change.services?.includes(name)),
  )
  const jobs = machine ? app.jobs.list({ kind: 'change-revert', target: keyIn(site, machine) }) : []
  const actions = app.tools
    .since(app.clock.now() - days(SHOWN_DAYS))
    .filter(({ effect }) => effect?.application === application.id)
    .map((action) => ({ action, job: app.jobs.find(action.job ?? 0) }))
  return {
    actions,
    incidents,
    outages,
    changes: changes.map((one) => ({ ...one, origin: findOrigin(one, jobs) })),
    record: `${linkHome(application)}#changes`,
  }
}
