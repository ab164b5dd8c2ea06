/** Keeps a repair beyond the next reboot of its node, or undoes it. */
import * as z from 'zod'
import { stepIn } from '../../lib/assistant/runbooks/step-in-site.ts'
import { AppError } from '../../lib/base/errors.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { splitKey } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { kindInfo } from '../../lib/incidents/problems/registry.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { actionDone } from '../cluster/schemas.ts'
import { idFrom } from '../http/request.ts'
import { route } from '../http/route.ts'

export const persistFix = route(
  {
    method: 'post',
    path: paths.incidentFix(':id'),
    scope: 'operate',
    summary:
      'Makes the repair of a NIC hang or of the Docker firewall survive a reboot, or undoes it.',
    params: { id: 'The number of the incident.' },
    body: () => z.strictObject({ state: z.enum(['permanent', 'undone']) }),
    response: actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, params, body }, { incidents, tools }) => {
    const incident = incidents.find(idFrom(params.id))
    if (!incident) throw new AppError('not-found', 'There is no such incident.')
    const [, , detail = ''] = incident.problem.split(' ')
    const fix = kindInfo(incident.kind).persist?.(detail)
    if (!fix) throw new AppError('conflict', 'This problem has no fix that ends with a reboot.')
    const { site, key } = splitKey(incident.object)
    const step = stepIn(site, { ...fix, args: { ...fix.args, ...body, node: parseKey(key).ref } })
    const result = await tools.call({ ...step, caller, waitMs: patienceFor(c) })
    return answerAction(c, result, () => '', paths.incident(incident.id))
  },
)
