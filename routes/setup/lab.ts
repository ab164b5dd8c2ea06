/** Pages that switch faults of the simulated cluster on and off; only in demo mode. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { shown } from '../../views/components/safe-text.ts'
import { labPage } from '../../views/setup/lab.ts'
import type { AppContext, LabControl } from '../context.ts'
import { maybe, next } from '../http/fields.ts'
import { backTo } from '../http/request.ts'
import { formOf, sendJson, sendPage, varies } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { canLeaveDemo } from './demo.ts'

export const scenarios = () =>
  z.strictObject({
    scenarios: z.array(
      z.strictObject({
        name: z.string(),
        title: z.string(),
        on: z.boolean(),
        target: z.string().optional(),
        targets: z.array(z.string()),
      }),
    ),
  })

export const showLab = route(
  {
    method: 'get',
    path: paths.lab(),
    scope: 'view',
    summary: 'The faults of the simulated cluster.',
    response: scenarios,
    types: ['text/html'],
    outcomes: { 404: 'This is a real cluster.' },
  },
  ({ c }, app) => {
    const lab = labOf(app)
    varies(c)
    if (formOf(c) !== 'html') return sendJson(c, { scenarios: lab.list() })
    const names = new Map(app.cluster.snapshot().guests.map(({ vmid, name }) => [`${vmid}`, name]))
    return sendPage(c, app, {
      title: 'Demo mode',
      assets: ['demo.css'],
      body: labPage(lab.list(), names, c.get('caller')?.scope === 'admin' && canLeaveDemo(app)),
    })
  },
)

export const switchScenario = route(
  {
    method: 'post',
    path: paths.labScenario(':name'),
    scope: 'operate',
    summary: 'Switches a fault on or off.',
    params: { name: 'The name of the fault.' },
    body: () =>
      z.strictObject({
        on: z.enum(['1', '0'], 'expected 1 or 0'),
        target: maybe(300).meta({ description: 'Where, for faults that ask it' }),
        next: next(),
      }),
    response: scenarios,
  },
  ({ c, params: { name }, body: { on, target, next }, done }, app) => {
    const lab = labOf(app)
    const { targets } = scenarioIn(lab, name)
    if (target && !targets.includes(target))
      throw new AppError('invalid', `${name} cannot be there.`, {
        details: { target: `expected one of ${targets.join(', ')}` },
      })
    if (on === '1') lab.on(name, target || undefined)
    else lab.off(name)
    return done(backTo(c, next ?? paths.lab()), { json: () => ({ scenarios: lab.list() }) })
  },
)

const scenarioIn = (lab: LabControl, name: string) => {
  const all = lab.list()
  const found = all.find((s) => s.name === name)
  if (found) return found
  throw new AppError('not-found', `There is no scenario ${shown(name).slice(0, 60)}.`, {
    next: `There are: ${all.map((s) => s.name).join(', ')}.`,
  })
}

const labOf = ({ lab }: AppContext): LabControl => {
  if (!lab)
    throw new AppError('not-found', 'This is a real cluster without simulated faults.', {
      next: 'JARVIS_LAB=1 starts a simulated one.',
    })
  return lab
}
