/** Incidents, and the repairs that Jarvis made. */

import { listUrgentButtons } from '../../../lib/assistant/chat/intents/incidents.ts'
import { isIn, lastHours } from '../../../lib/assistant/chat/intents/spans.ts'
import { describeGuest, guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import { type Asked, forEach, type Lookup } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { asLines, plainText, sentence } from '../../../lib/assistant/chat/lookups/saying.ts'
import { storeLabel } from '../../../lib/assistant/chat/lookups/stores.ts'
import { age, count } from '../../../lib/base/format.ts'
import { keyOf } from '../../../lib/base/keys.ts'
import { endText, incidentSentence } from '../../../lib/base/sentences/incidents.ts'
import { isServiceOutage } from '../../../lib/base/sentences/problem.ts'
import { guestRef } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { CheckOutage } from '../../../lib/cluster/checks/types.ts'
import type { ProblemKind } from '../../../lib/incidents/problems/registry.ts'
import type { Incident } from '../../../lib/incidents/store.ts'
import { whenOf } from '../../../views/cluster/time-range.ts'
import { timelineOf } from '../../../views/incidents/story.ts'
import type { RouteServices } from '../../context.ts'
import { readTimeline } from '../../incidents/timeline.ts'
import { hideLogsFrom } from '../hide-logs.ts'
import { byKey, momentOf } from './by-key.ts'

const OUTAGE =
  'outage downtime crash crashed crashing go_down went_down gone_down going_down died die out_of_memory oom fall_over fell_over fallen'
const INCIDENT = `incident alert alarm warning firing ${OUTAGE}`
const FAULT = 'down out stopped stop restart restarted reboot rebooted failed not_running not_up'
const NODE_OUTAGES: readonly ProblemKind[] = ['node.lost', 'node.down', 'node.restarted']
const OUTAGES: readonly ProblemKind[] = [
  ...(['guest.crashed', 'guest.crash-loop', 'guest.stopped', 'guest.panicked'] as const),
  ...(['guest.io-error', 'guest.ha-error', 'guest.orphaned', 'cluster.unreachable'] as const),
  ...NODE_OUTAGES,
  'node.out-of-memory',
  'quorum.lost',
  'check.down',
]
const WEEK_HOURS = 168
/** Rows that are read before they are filtered by kind and time. */
const MOST_READ = 1000

const outageText = (name: string, { from, until, reason }: CheckOutage, now: number): string =>
  `${age(from, now)} ago: ${plainText(name)} ${until ? `was down for ${age(from, until)}` : 'failed, and is still down'} (${plainText(reason)}).`

export const incidentLookups = (
  app: Pick<RouteServices, 'incidents' | 'jobs' | 'tools' | 'checks'>,
): Lookup[] => {
  const describe = (incident: Incident, now: number): string => {
    const { name, says, evidence, seenSince, endedAt, end, nextStep } = incident
    return [
      `${age(seenSince, now)} ago: ${plainText(name)} ${plainText(says)}.`,
      ...evidence.slice(0, 3).map(({ label, value }) => sentence(`${label}: ${value}`)),
      endedAt === undefined || !end
        ? isClearing(incident)
          ? end?.awaitsData
            ? 'I have yet to compare the data.'
            : 'Recovered; I am monitoring it.'
          : `Open.${nextStep ? ` ${sentence(nextStep)}` : ''}`
        : `Ended ${age(endedAt, now)} ago: ${sentence(end.isOneOff ? endText(end.cause) : incidentSentence(incident))}`,
      ...timelineOf(readTimeline(app, incident.id).filter(({ what }) => what === 'action'))
        .filter(() => endedAt === undefined)
        .slice(-1)
        .map(({ text }) => sentence(text)),
    ].join(' ')
  }
  const isClearing = ({ id }: Incident) => app.incidents.clearing().some((one) => one.id === id)

  /** A short outage opens no incident, and a long one may be filed under its cause. */
  const checkOutages = (
    asked: Asked,
    object: string | undefined,
  ): (CheckOutage & { text: string })[] =>
    app.checks
      .list()
      .filter(({ check: { name, guest = '' } }) =>
        object
          ? [keyOf('check', name), keyOf('guest', guest)].includes(object)
          : asked.isInSite(keyOf('guest', guest)),
      )
      .flatMap(({ check: { name } }) =>
        app.checks
          .outages(name)
          .map((one) => ({ ...one, text: outageText(name, one, asked.snapshot.now) })),
      )
      .sort((a, b) => b.from - a.from)

  /** `node`: the one that the object runs on, whose outages are its own too. */
  const incidentsOf = (
    asked: Asked,
    object?: string,
    label?: string,
    node?: string,
  ): string | undefined => {
    // "is adguard down" asks for its status.
    if (!asked.says(INCIDENT) && !asked.has('past') && !asked.span) return undefined
    if (asked.has('why') && !asked.says(`${INCIDENT} ${FAULT} you i`)) return undefined
    const { now } = asked.snapshot
    const span = asked.span ?? lastHours(WEEK_HOURS, now)
    const isOnlyOpen = asked.says('open active current firing unresolved')
    const about = (key?: string): Incident[] =>
      [
        ...app.incidents.active(),
        ...app.incidents.clearing(),
        ...(isOnlyOpen
          ? []
          : app.incidents.ended({ object: key, endedSince: span.from, limit: MOST_READ })),
      ].filter((one) => (!key || one.object === key) && asked.isInSite(one.object))
    const ofNode = node ? about(keyOf('node', node)) : []
    const all = [...about(object), ...ofNode.filter(({ kind }) => NODE_OUTAGES.includes(kind))]
    // The open incidents of one object lead the answer already.
    const isLead = ({ id, severity }: Incident): boolean =>
      object !== undefined &&
      severity !== 'info' &&
      asked.problems?.some(({ incident }) => incident === id) === true
    const some = all.filter((one) => !isLead(one))
    const isAboutOutage = asked.says(`${OUTAGE} ${FAULT}`) && !asked.says('failed')
    const meant = some.filter(({ kind }) => !isAboutOutage || OUTAGES.includes(kind))
    const newest = [...new Map(meant.map((one) => [one.id, one])).values()].sort(
      (a, b) => b.seenSince - a.seenSince,
    )
    const outages = checkOutages(asked, object)
    const isTold = all.some((one) => isLead(one) && isServiceOutage(one) && one.severity === 'crit')
    const recent = outages.filter(({ until }) =>
      until ? !isOnlyOpen && until >= span.from : !isTold,
    )
    const heading = newest.some((one) => ofNode.includes(one))
      ? 'Incidents, with those of its present node'
      : 'Incidents'
    const lists = [
      newest.length > 0 &&
        asLines(
          heading,
          newest.map((one) => describe(hideLogsFrom(asked.reader?.caller, one), now)),
          6,
        ),
      recent.length > 0 &&
        asLines(
          'Outages of checks',
          recent.map(({ text }) => text),
          6,
        ),
    ].filter(Boolean)
    if (lists.length > 0) return lists.join('\n\n')
    if (all.some((one) => isLead(one) && (!isAboutOutage || one.severity === 'crit'))) return ''
    if (isAboutOutage) {
      const others =
        some.length > 0
          ? `, but ${count(new Set(some.map(({ id }) => id)).size, 'other incident')}`
          : ''
      const before = outages[0] ? ` The last outage of a check began ${outages[0].text}` : ''
      return `${isOnlyOpen ? 'I see' : `${span.name}, I recorded`} no outage${label ? ` of ${label}` : ''}${others}.${before}`
    }
    return `${label ?? 'There'} ${label ? 'has' : 'is'} no open incident.${isOnlyOpen ? '' : ` ${span.name}, none was resolved.`}`
  }

  return [
    {
      title: 'Incidents',
      covers: ['incident_list', 'incident_status'],
      tellsState: true,
      offers: (asked, subject) => (subject ? [] : listUrgentButtons(asked)),
      words: INCIDENT,
      weak: 'down out stopped problem failed why',
      claims:
        /\b(why|what) (did|do|are|were|was) (you|u|i|that|the) .*\b(messag|alert|ping|notif|text|e?mail|warn|wak|bug)\w*/,
      beside:
        'when was how_long open active unresolved history up restart restarted reboot rebooted stop',
      page: paths.incidents(),
      isOnlyOnPage: true,
      knowsPast: true,
      tainted: true,
      all: (asked) => incidentsOf(asked),
      node: byKey(incidentsOf).node!,
      store: (asked, stores) =>
        forEach(stores, (one) => incidentsOf(asked, keyOf('storage', one.id), storeLabel(one))),
      service(asked, service) {
        const said = service.checks.map((name) =>
          incidentsOf(asked, keyOf('check', name), plainText(name), service.guest?.node),
        )
        const isAsked =
          said.length > 0 ? !said.includes(undefined) : asked.has('past') || asked.says(INCIDENT)
        return isAsked
          ? [asked.describeService?.(asked, service), ...said].filter(Boolean).join('\n\n')
          : undefined
      },
      guest(asked, guest) {
        const said = incidentsOf(
          asked,
          keyOf('guest', guestRef(guest)),
          guestLabel(guest),
          guest.node,
        )
        if (said === undefined) return undefined
        return `${describeGuest(guest, asked.snapshot.now)}\n\n${said}`.trim()
      },
    },
    {
      title: 'Repairs',
      words:
        'repair repaired fixed runbook did_you_fix did_you_try you_tried did_you_do have_you_done you_been_doing you_been_up_to',
      weak: 'did_you have_you',
      beside: 'you fix restart reboot start restarted change changed own',
      page: paths.activity({ show: 'jobs' }),
      isOnlyOnPage: true,
      knowsPast: true,
      tainted: true,
      all(asked) {
        const lines = app.jobs
          .list({ kind: 'runbook', limit: MOST_READ })
          .filter(({ startedAt }) => isIn(asked.span, startedAt))
          .map(
            (job) =>
              `${whenOf(job.startedAt, momentOf(asked))}, ${job.state}. ${plainText(job.title)}`,
          )
        if (lines.length > 0) return asLines('My last repairs', lines)
        return asked.span
          ? `${asked.span.name}, I repaired nothing.`
          : 'I have not repaired anything yet.'
      },
      ...byKey((asked, key, label) =>
        incidentsOf({ ...asked, says: (words) => words === INCIDENT }, key, label),
      ),
    },
  ]
}
