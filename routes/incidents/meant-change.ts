/** The answer "yes" to "Did you mean this?": the change stays, and its failing checks follow it or go. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { harmless } from '../../lib/base/sanitize.ts'
import { checkOf } from '../../lib/cluster/checks/define.ts'
import { moveToPort } from '../../lib/cluster/checks/move.ts'
import type { Check } from '../../lib/cluster/checks/types.ts'
import { findQuestioned } from '../../lib/incidents/diagnosis/record.ts'
import { auditDetailsOf } from '../checks/audit-details.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { callerIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { change, changed, find } from './incidents.ts'
import { pauseCheck, retireCheck } from './removed-applications.ts'

/** Moves all checks or none. Throws `conflict` unless each of them passes on that port. */
const moveChecks = async (
  c: Ctx,
  app: AppContext,
  checks: readonly Check[],
  port: number,
): Promise<void> => {
  for (const check of checks) {
    const name = harmless(check.name)
    if (check.origin !== 'added')
      throw new AppError('conflict', `The check ${name} is defined in a file, so move it there.`)
    const { code, text } = await app.checks.attempt(checkOf(moveToPort(check, port), 'added'))
    if (code !== 'ok')
      throw new AppError('conflict', `The check ${name} fails on port ${port} too: ${text}.`, {
        next: 'Change or delete the check on its page.',
      })
  }
  for (const check of checks) {
    app.checks.change(check.name, moveToPort(check, port))
    record(c, app, 'check.change', 'done', auditDetailsOf(app.checks.find(check.name).check))
  }
  await Promise.all(checks.map(({ name }) => app.checks.runNow(name)))
}

export const acceptChange = route(
  {
    ...change('meant'),
    scope: 'admin',
    summary:
      'Says that the change after which only checks fail was meant. These checks move to `port`, or else are deleted. If one of them is defined in a file, all are paused instead.',
    query: () => z.object({ port: z.coerce.number().int().min(1).max(65_535).optional() }),
    outcomes: {
      404: 'There is no such incident.',
      409: 'It does not ask this, or a check fails on the new port too.',
    },
  },
  async ({ c, params, query, done }, app) => {
    const incident = find(app, params.id)
    const problem = app.incidents
      .problemsOf(incident.object)
      .find((one) => one.incident === incident.id)
    if (!problem || !findQuestioned(problem))
      throw new AppError('conflict', 'This incident no longer asks about a change.')
    const checks = app.checks
      .list()
      .filter(({ status }) => status === 'down')
      .map(({ check }) => check)
      .filter(({ name }) => problem.outage?.checks.includes(harmless(name)))
    const retire = problem.outage?.hasFixedCheck ? pauseCheck : retireCheck
    if (query.port) await moveChecks(c, app, checks, query.port)
    else for (const check of checks) retire(c, app, check)
    app.incidents.acceptRemoval(incident.id, callerIn(c).name, 'the change was meant')
    return done(...changed(c, app, params.id))
  },
)
