/** What Jarvis has recorded: load, incidents, its own actions, and the audit log. */
import { age, bytes, percent, rate } from '../../../lib/base/format.ts'
import { keyOf } from '../../../lib/base/keys.ts'
import { guestRef, siteOfKey } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import { isIn, lastHours } from '../../../lib/chat/intents/spans.ts'
import { describeGuest, guestLabel } from '../../../lib/chat/lookups/guests.ts'
import { type Asked, forEach, type Lookup } from '../../../lib/chat/lookups/lookup.ts'
import { asLines, plainText, sentence } from '../../../lib/chat/lookups/saying.ts'
import { storeLabel } from '../../../lib/chat/lookups/stores.ts'
import { type Metric, metricsOf } from '../../../lib/cluster/history/samples.ts'
import type { Incident } from '../../../lib/incidents/store.ts'
import type { ProblemKind } from '../../../lib/problems/registry.ts'
import { whenOf } from '../../../views/cluster/time-range.ts'
import type { RouteServices } from '../../context.ts'

type App = Pick<RouteServices, 'cluster' | 'incidents' | 'jobs' | 'auditLog'>

const curves: Record<Metric, { title: string; words: string; format(value: number): string }> = {
  cpu: { title: 'CPU', words: 'cpu load busy', format: percent },
  memory: { title: 'memory', words: 'memory ram mem', format: bytes },
  netin: { title: 'traffic in', words: 'traffic network bandwidth', format: rate },
  netout: { title: 'traffic out', words: 'traffic network bandwidth', format: rate },
  used: { title: 'used', words: 'storage space full grow grown growth', format: bytes },
  temperature: {
    title: 'temperature',
    words: 'temperature hot warm',
    format: (c) => `${Math.round(c)}\u2009°C`,
  },
}
const CURVE_WORDS = Object.values(curves)
  .map(({ words }) => words)
  .join(' ')
const HISTORY = 'graph chart trend peak spike spiked average avg'
const OUTAGE =
  'outage downtime crash crashed crashing go_down went_down gone_down going_down died die fall_over fell_over fallen'
const INCIDENT = `incident alert alarm warning firing ${OUTAGE}`
const FAULT = 'down out stopped stop restart restarted reboot rebooted failed not_running not_up'
const OUTAGES: readonly ProblemKind[] = [
  ...(['guest.crashed', 'guest.crash-loop', 'guest.stopped', 'guest.panicked'] as const),
  ...(['guest.io-error', 'guest.ha-error', 'guest.orphaned', 'cluster.unreachable'] as const),
  ...(['node.lost', 'node.down', 'node.restarted', 'node.out-of-memory'] as const),
]
const WEEK_HOURS = 168
/** A peak is the highest average of such a step. */
const STEPS = 96

const momentOf = ({ snapshot, timeZone }: Asked) => ({ now: snapshot.now, timeZone })
const isInSite = ({ snapshot: { sites } }: Asked, key: string): boolean =>
  !sites || sites.some(({ id }) => id === siteOfKey(key))

/** The same answer about a node and about a guest, by its key. */
const byKey = (
  say: (asked: Asked, key: string, label: string) => string | undefined,
): Pick<Lookup, 'node' | 'guest'> => ({
  node: (asked, { name }) => say(asked, keyOf('node', name), plainText(name)),
  guest: (asked, guest) => say(asked, keyOf('guest', guestRef(guest)), guestLabel(guest)),
})

export const pastLookups = (app: App): Lookup[] => {
  const historyOf = (asked: Asked, key: string, label: string): string | undefined => {
    if (!asked.span && !asked.says(`${HISTORY} history`)) return undefined
    const { name, from, to } = asked.span ?? lastHours(24, asked.snapshot.now)
    const step = Math.max(1, Math.ceil((to - from) / STEPS / 60_000)) * 60
    const named = metricsOf(key).filter((metric) => asked.says(curves[metric].words))
    if (named.length === 0 && asked.says(CURVE_WORDS)) return undefined
    const said = (named.length > 0 ? named : metricsOf(key)).map((metric) => {
      const { title, format } = curves[metric]
      const { times, values } = app.cluster.history.series(key, metric, { from, to, step })
      const known = values.filter((value) => value !== null)
      if (known.length === 0) return `${title} not measured`
      const peak = Math.max(...known)
      const mean = known.reduce((sum, value) => sum + value) / known.length
      const gaps = known.length < values.length / 2 ? ', but mostly not measured' : ''
      const when = whenOf(times[values.indexOf(peak)]!, momentOf(asked))
      return `${title} ${format(mean)} on average, lowest ${format(Math.min(...known))}, peak ${format(peak)} (${when})${gaps}`
    })
    return `${label}. ${name}: ${said.join('; ')}.`
  }

  const describe = (incident: Incident, now: number): string => {
    const { name, says, evidence, seenSince, endedAt, endedBy, nextStep } = incident
    return [
      `${age(seenSince, now)} ago: ${plainText(name)} ${plainText(says)}.`,
      ...evidence.slice(0, 3).map(({ label, value }) => sentence(`${label}: ${value}`)),
      endedAt === undefined
        ? isClearing(incident)
          ? 'Recovered; I am monitoring it.'
          : `Open.${nextStep ? ` ${sentence(nextStep)}` : ''}`
        : `Resolved ${age(endedAt, now)} ago: ${sentence(endedBy ?? 'by itself')}`,
      ...app.incidents
        .entries(incident.id)
        .filter(({ what }) => what === 'action' && endedAt === undefined)
        .slice(-1)
        .map(({ text }) => sentence(text)),
    ].join(' ')
  }
  const isClearing = ({ id }: Incident) => app.incidents.clearing().some((one) => one.id === id)

  const incidentsOf = (asked: Asked, object?: string, label?: string): string | undefined => {
    // "is adguard down" asks for its status.
    if (!asked.says(INCIDENT) && !asked.has('past') && !asked.span) return undefined
    if (asked.has('why') && !asked.says(`${INCIDENT} ${FAULT}`)) return undefined
    const { now } = asked.snapshot
    const span = asked.span ?? lastHours(WEEK_HOURS, now)
    const isOnlyOpen = asked.says('open active current firing unresolved')
    const some = [
      ...app.incidents.active(),
      ...app.incidents.clearing(),
      ...(isOnlyOpen ? [] : app.incidents.ended({ object, endedSince: span.from })),
    ].filter((one) => (!object || one.object === object) && isInSite(asked, one.object))
    const isAboutOutage = asked.says(`${OUTAGE} ${FAULT}`) && !asked.says('failed')
    const meant = some.filter(({ kind }) => !isAboutOutage || OUTAGES.includes(kind))
    const newest = [...new Map(meant.map((one) => [one.id, one])).values()].sort(
      (a, b) => b.seenSince - a.seenSince,
    )
    if (newest.length > 0)
      return asLines(
        'Incidents',
        newest.map((one) => describe(one, now)),
        6,
      )
    if (isAboutOutage) return `${span.name}, I recorded no outage${label ? ` of ${label}` : ''}.`
    return `${label ?? 'There'} ${label ? 'has' : 'is'} no open incident.${isOnlyOpen ? '' : ` ${span.name}, none was resolved.`}`
  }

  const auditOf = (asked: Asked, target?: string): string => {
    if (asked.reader?.caller.scope === 'view') return 'The audit log needs the right to operate.'
    const text = asked.says('login logged_in logging_in signed_in') ? 'login' : undefined
    const wanted = { target, text, since: asked.span?.from, until: asked.span?.to }
    const lines = app.auditLog.find(wanted, { limit: 8 }).actions.map(({ head, ends }) => {
      const outcome = ends.at(-1)?.outcome ?? head.outcome ?? head.verdict
      return `${whenOf(head.at, momentOf(asked))} ${plainText(`${head.who}: ${head.what} ${head.target ?? ''}`)}, ${plainText(outcome)}`
    })
    return lines.length > 0
      ? asLines('The newest entries', lines)
      : 'The audit log has no such entry.'
  }

  return [
    {
      title: 'History',
      words: HISTORY,
      weak: `${CURVE_WORDS} history usage`,
      page: paths.nodes(),
      knowsPast: true,
      ...byKey(historyOf),
      store: (asked, stores) =>
        forEach(stores, (s) => historyOf(asked, keyOf('storage', s.id), storeLabel(s))),
    },
    {
      title: 'Incidents',
      words: INCIDENT,
      weak: 'down out stopped problem failed why',
      beside:
        'when was how_long open active unresolved history up restart restarted reboot rebooted stop',
      page: paths.incidents(),
      isOnlyOnPage: true,
      knowsPast: true,
      tainted: true,
      all: (asked) => incidentsOf(asked),
      ...byKey(incidentsOf),
      guest(asked, guest) {
        const said = incidentsOf(asked, keyOf('guest', guestRef(guest)), guestLabel(guest))
        return said && `${describeGuest(guest, asked.snapshot.now)}\n\n${said}`
      },
    },
    {
      title: 'Repairs',
      words:
        'repair repaired fixed runbook did_you_fix did_you_do have_you_done you_been_doing you_been_up_to',
      weak: 'did_you have_you',
      beside: 'you fix restart reboot start restarted change changed own',
      page: paths.runbooks(),
      isOnlyOnPage: true,
      knowsPast: true,
      tainted: true,
      all(asked) {
        const lines = app.jobs
          .list({ kind: 'runbook', limit: 10 })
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
    {
      title: 'Audit log',
      words:
        'audit audit_log login logged_in logging_in signed_in who_did who_changed who_pressed who_deleted who_approved',
      weak: 'somebody someone anybody anyone',
      beside: 'change changed setting stop stop_button',
      page: paths.audit(),
      isOnlyOnPage: true,
      knowsPast: true,
      tainted: true,
      all: (asked) => auditOf(asked),
      ...byKey(auditOf),
    },
  ]
}
