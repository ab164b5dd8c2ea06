import { paths } from '../../lib/base/urls.ts'
import { updateContext } from '../../lib/tools/projects/update-context.ts'
import { actionOutcomes, answerAction } from '../cluster/actions.ts'
import { actionDone } from '../cluster/schemas.ts'
import { noFields } from '../http/fields.ts'
import { route } from '../http/route.ts'

export const update = route(
  {
    method: 'post',
    path: paths.contextFiles(),
    scope: 'operate',
    summary: 'Brings the context files up to date with the registry, without a scan.',
    body: noFields,
    response: actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller }, app) =>
    answerAction(c, await updateContext(app, { caller }), () => '', paths.projects()),
)
