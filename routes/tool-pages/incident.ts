/** The page of an incident as the result of `incident_status`. */

import { harmless } from '../../lib/base/sanitize.ts'
import { describeOpinion } from '../../lib/base/sentences/opinions.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { SpaceLook } from '../../lib/jobs/space/types.ts'
import type { ReadResult } from '../../lib/tools/define-tool.ts'
import { withPlainSpaces } from '../../lib/tools/text-table.ts'
import type { ExecutorResult, Reader } from '../../lib/tools/types.ts'
import { incidentText } from '../../views/incidents/incident.ts'
import type { RouteServices } from '../context.ts'
import { findCloserCall } from '../incidents/closer-look.ts'
import { buildPage, find } from '../incidents/incidents.ts'
import { type IncidentOffer, listOffer } from '../incidents/steps.ts'

export const listSteps = ({ steps }: Pick<IncidentOffer, 'steps'>): string[] =>
  steps.map(({ name, text }) => `- step "${name}": ${harmless(text)}`)

const describeOffer = ({ id }: Incident, offer: IncidentOffer, mayAct: boolean): string[] => {
  const { steps, others } = offer
  const heading = mayAct
    ? 'Steps for incident_repair, the advised one first:'
    : 'Steps, which you may not request with read-only access:'
  const forPeople = others.map(
    ({ text, path, isPage }) =>
      `For a person: "${harmless(text)}" at ${isPage ? path : paths.incident(id)}`,
  )
  return steps.length > 0 ? [heading, ...listSteps(offer), ...forPeople] : forPeople
}

const hasNothingToFree = (look: ExecutorResult | undefined): boolean =>
  (look?.data as Partial<SpaceLook> | undefined)?.items?.every(({ caution }) => caution) === true

export const readIncident = async (
  app: RouteServices,
  id: number,
  reader: Reader,
): Promise<ReadResult> => {
  const mayAct = reader.caller.scope !== 'view'
  const call = mayAct ? findCloserCall(app, find(app, String(id))) : undefined
  const look = call && (await app.tools.call({ ...call, ...reader }))
  // The incident may have moved on during that read.
  const page = buildPage(app, find(app, String(id)), reader.caller)
  const { incident, cause = null } = page
  const offer = listOffer(app, incident)
  if (hasNothingToFree(look)) offer.steps = offer.steps.filter(({ name }) => name !== 'space_free')
  const more = describeOffer(incident, offer, mayAct)
  const diagnosis = mayAct && app.investigations.of(id)?.diagnosis
  if (diagnosis) more.push(describeOpinion(diagnosis))
  const { kind, object, severity, state } = incident
  const steps = offer.steps.map(({ name, text }) => ({ step: name, text: harmless(text) }))
  return {
    text: withPlainSpaces(incidentText(page, more, look ? [look.text] : [])),
    data: { id, kind, object, severity, state, cause, steps },
  }
}
