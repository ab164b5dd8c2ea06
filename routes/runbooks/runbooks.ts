/** `/runbooks`: what Jarvis can mend, what it did, and what each level would have done last week. */

import * as z from 'zod'
import type { Runbook } from '../../lib/assistant/runbooks/types.ts'
import { days } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { encode } from '../../lib/base/output/encode.ts'
import type { RepairChoice } from '../../lib/base/requester.ts'
import { rulesOf } from '../../lib/base/tools/declared.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { levels } from '../../lib/safety/levels.ts'
import { rankOf } from '../../lib/safety/tiers.ts'
import { ownRunbookJson, ownRunbookText } from '../../views/runbooks/own-runbook.ts'
import { type RunbookRow, type RunbooksPage, runbooksText } from '../../views/runbooks/runbooks.ts'
import type { AppContext } from '../context.ts'
import { pageTypes, route } from '../http/route.ts'
import { undescribed } from '../http/schemas.ts'
import { lastWeekOf } from '../safety/level-effects.ts'
import { tryOwnRunbook } from './own.ts'
import { listRepairs } from './repair-rows.ts'

const runbookList = () =>
  z.strictObject({
    runbooks: z.array(
      z.strictObject({
        name: z.string(),
        title: z.string(),
        when: z.string(),
        tools: z.array(z.string()),
        tier: z.enum(['GREEN', 'YELLOW', 'RED', 'BLACK']),
        lastWeek: z.number().meta({ description: 'Incidents that it fits' }),
      }),
    ),
    lastWeek: z.array(z.strictObject({ level: z.number(), alone: z.number(), asked: z.number() })),
  })

export const list = route(
  {
    method: 'get',
    path: paths.runbooks(),
    scope: 'view',
    summary: 'What Jarvis can mend by itself, what it did, and what each level would have done.',
    response: runbookList,
    types: pageTypes,
    movedTo: paths.repairs,
    isMovedForAdmins: true,
  },
  ({ send }, app) => {
    const page = pageOf(app)
    return send({
      text: () => runbooksText(page),
      json: () => encode(runbookList, page),
    })
  },
)

export const show = route(
  {
    method: 'get',
    path: paths.runbook(':name'),
    scope: 'view',
    summary:
      'One of your own runbooks: its mistakes with their lines, or what its steps would do now.',
    response: undescribed,
    params: { name: 'The name of the file, without `.yaml`.' },
    types: pageTypes,
    movedTo: (_, { name = '' }) => paths.repair(name),
    isMovedForAdmins: true,
    outcomes: { 404: 'There is no such file.' },
  },
  async ({ caller, params, send }, app) => {
    const page = await tryOwnRunbook(app, params.name, caller)
    if (!page)
      throw new AppError('not-found', `There is no runbook ${params.name} of yours.`, {
        next: `See ${paths.runbooks()}`,
      })
    return send({
      text: () => ownRunbookText(page),
      json: () => ownRunbookJson(page),
    })
  },
)

const pageOf = (app: AppContext): RunbooksPage => {
  const { runbooks, incidents, clock, safety } = app
  const since = clock.now() - days(7)
  const week = [...incidents.active(), ...incidents.ended({ endedSince: since, limit: 500 })]
  const repairs = listRepairs(app)
  return {
    level: safety.policyContext().level,
    levels,
    runbooks: runbooks.all().map((runbook, i) => runbookRow(runbook, repairs[i]!.does, week)),
    lastWeek: lastWeekOf(app),
  }
}

/** `week`: the incidents of the last seven days. */
const runbookRow = (
  runbook: Runbook,
  does: RepairChoice,
  week: readonly Incident[],
): RunbookRow => ({
  ...runbook,
  does,
  tier:
    runbook.tier ??
    runbook.tools
      .map((tool) => rulesOf(tool)?.tier.lowest ?? 'RED')
      .reduce((a, b) => (rankOf(a) >= rankOf(b) ? a : b)),
  lastWeek: week.filter((i) => runbook.kinds.includes(i.kind)).length,
})
