/** An incident as the chat shows it, with the sentences and the buttons of its page. */

import {
  asLines,
  type IncidentCard,
  inFull,
  plainText,
} from '../../lib/assistant/chat/lookups/saying.ts'
import { personBehind } from '../../lib/assistant/chat/questions.ts'
import type { PageLink } from '../../lib/assistant/chat/text.ts'
import { age, count } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { describeOpinion } from '../../lib/base/sentences/opinions.ts'
import { describeProblem } from '../../lib/base/sentences/problem.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { machineKey } from '../../lib/cluster/machine.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import { quoteError, readServiceError } from '../../lib/incidents/service-log.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { whenOf } from '../../views/cluster/time-range.ts'
import { summariseChanges } from '../../views/incidents/changes.ts'
import { timelineOf } from '../../views/incidents/story.ts'
import type { BeforeChat } from '../context.ts'
import { changesBefore } from '../incidents/changes.ts'
import { closerLookAt } from '../incidents/closer-look.ts'
import { placeOf } from '../incidents/space.ts'
import { listOffer } from '../incidents/steps.ts'
import { readTimeline } from '../incidents/timeline.ts'
import { linkEditor } from '../incidents/watched-files.ts'
import { hideLogsFrom } from './hide-logs.ts'

const MOST_LINES = 3

const listOrders = (
  app: BeforeChat,
  incident: Incident,
  reader: Requester,
): IncidentCard['orders'] => {
  const orders: IncidentCard['orders'] = []
  // The incident names the file system, so the disk that grows is the full one.
  const place = placeOf(app, incident)
  if (place?.vmid !== undefined)
    orders.push({ text: 'Enlarge the disk', call: { tool: 'guest_disk_grow', args: place } })
  if (personBehind(reader))
    orders.push({
      text: 'Leave it alone for an hour',
      call: { tool: 'mute', args: { objects: [incident.object], incident: incident.id } },
    })
  return orders
}

const listLinks = (app: BeforeChat, incident: Incident, { scope }: Requester): PageLink[] => {
  const { id, object, outage } = incident
  const links = listOffer(app, incident).others.map(({ text, path, isPage }) => ({
    text,
    href: isPage ? path : paths.incident(id),
  }))
  const add = (text: string, href: string): void => {
    if (!links.some((link) => link.href === href)) links.push({ text, href })
  }
  const { guests } = app.cluster.snapshot()
  const guest = guests.find((one) => keyOf('guest', guestRef(one)) === object)
  const look = closerLookAt(app, incident)
  if (look) add(look === 'log' ? 'Log' : 'Largest parts', paths.incidentLook(id, look))
  const isRunning = guest?.condition === 'running'
  if (guest) {
    const ref = guestRef(guest)
    const survey = app.sites.find(guest.site)?.changes.surveyOf(machineKey(guest))
    if (isRunning && look !== 'log') add('Log', paths.guestLog(ref))
    if (isRunning && survey && scope === 'admin')
      add('Edit a file', linkEditor(ref, survey, outage))
    if (!isRunning || look === 'space') add('Edit the guest', paths.guestEditForm(ref))
    add('Backups', paths.guestBackups(ref))
  }
  const hasShell = scope === 'admin' && app.terminals.targets().some(({ key }) => key === object)
  if (hasShell) add('Terminal', paths.terminals(object))
  return links
}

/** Logs, changes and the opinion of a model can quote files, so a viewer gets none of them. */
export const buildCard = (
  app: BeforeChat,
  problem: PresentProblem,
  reader: Requester,
): IncidentCard | undefined => {
  const incident = app.incidents.find(problem.incident)
  if (!incident) return undefined
  const { id, nextStep, seenSince } = incident
  const mayAct = reader.scope !== 'view'
  const moment = { now: app.clock.now(), timeZone: app.config.timeZone }
  const { headline, why } = describeProblem(
    hideLogsFrom(reader, { ...incident, evidence: problem.evidence }),
  )
  const error = mayAct && quoteError(readServiceError(app.sites, problem), incident)
  if (error) why.splice(1, 0, error)
  const list = mayAct && changesBefore(app, incident, true)
  const changes = list ? summariseChanges(list, moment).map(inFull) : []
  const noChange = list ? 'Jarvis has found no related change.' : ''
  const actions = readTimeline(app, id).filter(({ what }) => what === 'action')
  const rows = timelineOf(actions)
  const attempts = [...new Set(rows.map(({ text }) => inFull(text)))].slice(-MOST_LINES)
  const diagnosis = mayAct && app.investigations.of(id)?.diagnosis
  return {
    parts: {
      headline: `Incident ${id}: ${plainText(headline)}.`,
      since: `Jarvis has seen this since ${whenOf(seenSince, moment)}, for ${age(seenSince, moment.now)}.`,
      cause: why.map(inFull).join(' '),
      changes: changes.length > 0 ? asLines('Changes', changes, MOST_LINES) : noChange,
      attempts:
        rows.length > 0
          ? asLines(`${count(rows.length, 'attempt')} so far`, attempts)
          : 'Nothing has been tried yet.',
      next: nextStep ? inFull(nextStep) : '',
      opinion: diagnosis ? inFull(describeOpinion(diagnosis)) : '',
    },
    orders: mayAct ? listOrders(app, incident, reader) : [],
    links: mayAct ? listLinks(app, incident, reader) : [],
    hasUntoldChange: changes.length > 0 && !incident.words?.changed,
    hasDiagnosis: Boolean(diagnosis && !diagnosis.workedAt),
    hasFailedRepair:
      actions.some(({ action }) => action?.outcome !== 'running') ||
      app.runbooks.jobOf(id)?.state === 'failed',
  }
}
