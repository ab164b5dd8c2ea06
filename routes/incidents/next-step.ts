/** The address behind the button of an alert. */
import { paths } from '../../lib/base/urls.ts'
import { type IncidentLead, isOffering } from '../../views/incidents/lead.ts'
import { route } from '../http/route.ts'
import { safeNext } from '../http/safe-redirect.ts'
import { find } from './incidents.ts'
import { readLead } from './lead.ts'

/** An alert may be old, so the page follows the present state. The incident begins with its main button. */
const findPage = (lead: IncidentLead): string => {
  const { approval, mayAct, step, incident } = lead
  if (approval && mayAct) return paths.approval(approval.id)
  const button = isOffering(lead) ? step?.button : undefined
  return (button?.isPage && safeNext(button.path)) || paths.incident(incident.id)
}

export const openNextStep = route(
  {
    method: 'get',
    path: `${paths.incident(':id')}/next`,
    scope: 'view',
    summary: 'Redirects to the page that confirms the next step of an incident.',
    params: { id: 'The number of the incident.' },
    status: 303,
  },
  ({ c, caller, params }, app) =>
    c.redirect(findPage(readLead(app, caller, find(app, params.id))), 303),
)
