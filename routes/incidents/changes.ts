/** The changes before an incident, and the revert of one of them. */

import * as z from 'zod'
import { minutes } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { keyOf, parseKey } from '../../lib/base/keys.ts'
import { isServiceOutage } from '../../lib/base/sentences/problem.ts'
import { guestRef, splitKey } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Changes } from '../../lib/cluster/changes/changes.ts'
import { canRevertFile } from '../../lib/cluster/changes/services/compare.ts'
import type { Change } from '../../lib/cluster/changes/types.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import { hasCauseInside } from '../../lib/incidents/diagnosis/record.ts'
import { dropReverted } from '../../lib/incidents/diagnosis/suspects/reverted.ts'
import type { ProblemKind } from '../../lib/incidents/problems/registry.ts'
import type { RunbookPlan } from '../../lib/incidents/repairs/plan.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { findOrigin } from '../../lib/jobs/trials/origin.ts'
import type { ChangeList } from '../../views/incidents/changes.ts'
import { guestArgs } from '../cluster/actions.ts'
import type { AppContext } from '../context.ts'
import { whole } from '../http/fields.ts'
import { idFrom } from '../http/request.ts'
import { formOf } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { approvalOf } from './awaited-approval.ts'
import { isNearby, selectSuspects } from './related-changes.ts'

/** Problems that a setting which can be reverted may cause. */
const SETTINGS_MATTER: readonly ProblemKind[] = [
  'check.down',
  'guest.crashed',
  'guest.stopped',
  'guest.crash-loop',
  'guest.memory',
  'guest.panicked',
  'guest.unit-failed',
]

type Services = Pick<AppContext, 'sites' | 'incidents' | 'cluster'>

/** Lists the changes of settings in the week before an open incident that can be set back. */
const listRevertible = ({ sites, incidents }: Services, incident: Incident): number[] => {
  const { site, key } = splitKey(incident.object)
  const known = sites.find(site)?.changes
  if (!known || incident.endedAt !== undefined) return []
  return (known.before(key, incidents.beganAt(incident))?.changes ?? [])
    .filter(({ kind }) => kind === 'configuration')
    .map(({ id }) => id)
    .filter((id) => known.revertOf(Number(parseKey(key).ref), id)?.settings.length)
}

/** Undefined for an object that is on no node, such as a shared storage. */
export const changesBefore = (
  app: Services,
  incident: Incident,
  mayAct: boolean,
): ChangeList | undefined => {
  const { id, kind, object } = incident
  const { site, key } = splitKey(object)
  const known = app.sites.find(site)?.changes
  const began = app.incidents.beganAt(incident)
  const found = known?.before(key, began)
  if (!known || !found) return undefined
  const guest = app.cluster
    .snapshot()
    .guests.find((one) => keyOf('guest', guestRef(one)) === object)
  const problem = app.incidents.problemsOf(object).find((one) => one.incident === id)
  const failure = { incident, problem, guest, began }
  const ranked = selectSuspects(known, failure)
  const hasCause = hasCauseInside(incident)
  const standing = dropReverted(found.changes)
  // Only an outage has a ranking of its suspects.
  const isUnranked = SETTINGS_MATTER.includes(kind) && !isServiceOutage(incident)
  const settings = standing.filter(
    (one) => isUnranked && guest && known.revertOf(guest.vmid, one.id)?.settings.length,
  )
  const suspected = [...ranked, ...settings].map((one) => one.id)
  const others = standing
    .filter((change) => !hasCause && !ranked.some((one) => one.id === change.id))
    .filter((change) => suspected.includes(change.id) || isNearby(change, known, failure))
  const revertible = mayAct ? listRevertible(app, incident) : []
  const changes = [...ranked, ...others].map((change) => ({
    ...change,
    isSuspect: suspected.includes(change.id),
    canRevert: revertible.includes(change.id),
  }))
  const records = [...new Set(found.changes.map((change) => change.object))].sort()
  return { changes, records, unread: found.unread, incident: { id, began } }
}

/** The record has what `change_revert` needs. That tool may still refuse, as for a package that is no longer served. */
export const hasWayBack = (known: Changes, vmid: number, change: Change): boolean => {
  if (change.kind === 'files') return change.items.every((one) => canRevertFile(one, known.copies))
  if (change.kind === 'configuration')
    return Boolean(known.revertOf(vmid, change.id)?.settings.length)
  return change.kind !== 'version' || change.items[0]?.from !== undefined
}

/** Lists all changes of a guest, and marks those that Jarvis has made. */
export const listChanges = (
  { sites, jobs }: AppContext,
  guest: GuestState,
): ChangeList['changes'] => {
  const own = jobs.list({ kind: 'change-revert', target: keyOf('guest', guestRef(guest)) })
  const changes = sites.of(guest.site).changes.of(keyOf('guest', guest.vmid))
  return changes.map((change) => ({ ...change, origin: findOrigin(change, own) }))
}

/** Time for a guest to boot, and for a check to pass again. */
const runbook = { name: 'revert change', title: 'Revert a change', overWithinMs: minutes(10) }

export const planRevert = ({ object }: Incident, change: number): RunbookPlan => ({
  runbook,
  steps: [
    { tool: 'change_revert', args: { ...guestArgs(parseKey(object).ref), changes: [change] } },
  ],
})

export const revert = route(
  {
    method: 'post',
    path: paths.revertChange(':id'),
    scope: 'operate',
    person: 'Only a person reverts a change.',
    summary: 'Starts a job that asks to revert a change, and then waits for the problem to end.',
    params: { id: 'The number of the incident.' },
    body: () => z.strictObject({ change: whole(1, Number.MAX_SAFE_INTEGER) }),
    response: () => z.strictObject({ job: z.int() }),
    outcomes: {
      307: 'For a form: repeat the POST at this URL to open the approval.',
      404: 'There is no such incident.',
      409: 'This change cannot be reverted now.',
    },
  },
  async ({ c, caller, params, body: { change }, done }, app) => {
    const { incidents, runbooks, jobs, tools } = app
    const incident = incidents.find(idFrom(params.id))
    if (!incident) throw new AppError('not-found', 'There is no such incident.')
    const next = `Open the incident again: ${paths.incident(incident.id)}`
    if (!listRevertible(app, incident).includes(change))
      throw new AppError('conflict', 'This change cannot be reverted, or no longer.', { next })
    const plan = planRevert(incident, change)
    const step = plan.steps[0]!
    const { whyNot, verdict } = await tools.dryRun({ ...step, caller: { ...caller, via: 'job' } })
    const why = verdict.verdict === 'refuse' ? verdict.reason : whyNot
    if (why) throw new AppError('conflict', why, { next })
    // One job at a time works on an incident. The person has chosen this fix over the one that asks.
    const other = runbooks.jobOf(incident.id)
    if (other && runbooks.statusOf(incident.id)?.is === 'approval') {
      jobs.cancel(other.id, caller)
      await jobs.ended(other.id)
    }
    const job = runbooks.start(incident.id, caller, plan)
    const approval = formOf(c) === 'html' ? await approvalOf(app, job) : undefined
    if (approval) return c.redirect(paths.approvalOpen(approval), 307)
    return done(paths.job(job.id), { json: () => ({ job: job.id }) })
  },
)
