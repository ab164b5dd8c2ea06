/** Finds the incidents, outages, changes and actions of an application. */

import { days } from '../../lib/base/clock.ts'
import type { Job } from '../../lib/base/job.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { isMerged } from '../../lib/base/sentences/facts.ts'
import { recordOfAction } from '../../lib/base/sentences/record.ts'
import { keyIn } from '../../lib/base/sites.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { machineKey } from '../../lib/cluster/machine.ts'
import { findRepaired } from '../../lib/incidents/application-mutes.ts'
import { detailOf } from '../../lib/incidents/problems/problems.ts'
import { isAboutData } from '../../lib/incidents/recovered-data.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { findOrigin } from '../../lib/jobs/trials/origin.ts'
import type { TrialInput } from '../../lib/jobs/trials/types.ts'
import type { GuestsInput } from '../../lib/jobs/updates/guest-input.ts'
import { SHOWN_DAYS } from '../../views/applications/availability.ts'
import type { ApplicationPast } from '../../views/applications/history.ts'
import { linkHome } from '../../views/applications/tiles.ts'
import type { AppContext, BeforeChat } from '../context.ts'
import { createMatcher } from './updates.ts'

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

/** An action names the application or one of its parts, or its job starts a part or installs an update for it. */
export const listWorks = (
  app: BeforeChat,
  application: JudgedApplication,
): ApplicationPast['works'] => {
  const { id, site, machine = '', services } = application
  const object = keyIn(site, machine)
  const isPart = (name: unknown): boolean =>
    services.some((one) => one.name === name || one.name === `${name}.service`)
  const isInstalled = createMatcher(app, application)
  const concerns = (job: Job): boolean => {
    if (!app.jobs.objectsOf(job).includes(object)) return false
    const { starts, guests = [] } = job.input as Partial<TrialInput & GuestsInput>
    if (starts) return starts.some(({ name }) => isPart(name))
    const updated = guests.find(({ ref }) => machineKey(ref) === machine)
    return updated !== undefined && (updated.wanted?.some(isInstalled) ?? true)
  }
  return app.tools.since(app.clock.now() - days(SHOWN_DAYS)).flatMap((action) => {
    const { effect, target, args, startedAt: at } = action
    const job = action.job ? app.jobs.find(action.job) : undefined
    const isOnPart = target === object && [args.unit, args.container].some(isPart)
    const isOwn = effect?.application === id || isOnPart || (job && concerns(job))
    return isOwn ? { at, record: recordOfAction(action, job) } : []
  })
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
        !until || !incidents.some((one) => one.seenSince <= until && from <= one.endedAt!),
    )
  const changes = (machine ? app.sites.of(site).changes.of(machine) : []).filter((change) =>
    services.some(({ name }) => change.services?.includes(name)),
  )
  const jobs = machine ? app.jobs.list({ kind: 'change-revert', target: keyIn(site, machine) }) : []
  return {
    works: listWorks(app, application),
    incidents,
    outages,
    changes: changes.filter((one) => !findOrigin(one, jobs)),
    record: `${linkHome(application)}#changes`,
  }
}
