/** What has happened to an application: its outages, the work on it, and the changes of its files and versions. */
import { html } from 'hono/html'
import { duration, someOf, withStop } from '../../lib/base/format.ts'
import { describeRecovery } from '../../lib/base/sentences/incidents.ts'
import { headlineOf } from '../../lib/base/sentences/problem.ts'
import { describeRecord, type WorkRecord } from '../../lib/base/sentences/record.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Change } from '../../lib/cluster/changes/types.ts'
import type { CheckOutage } from '../../lib/cluster/checks/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { storedPanel } from '../checks/form.ts'
import { whenOf } from '../cluster/time-range.ts'
import { iso } from '../components/panel-frame.ts'
import type { Moment } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import { linesOf } from '../incidents/changes.ts'
import type { Html } from '../layout.ts'

export type ApplicationPast = {
  /** The work on it. `at` is in ms. */
  works: readonly { at: number; record: WorkRecord }[]
  incidents: readonly Incident[]
  /** These outages of its checks have had no incident, or still last. */
  outages: readonly (CheckOutage & { check: string })[]
  /** Those that no job has made. */
  changes: readonly Change[]
  /** The page that lists all changes of its machine. */
  record: string
}

/** `at` in ms. */
export type HistoryEntry = { at: number; text: string; href: string }

const MOST_ENTRIES = 12

const describeIncident = (incident: Incident): HistoryEntry => {
  const how = incident.end ? describeRecovery(incident, incident.end).how : ''
  const headline = withStop(headlineOf(incident))
  return {
    // An incident that has come back holds the facts of its last outage.
    at: incident.seenSince,
    text: shown(incident.end?.isBack && how ? how : `${headline} ${how}`),
    href: paths.incident(incident.id),
  }
}

const describeOutage = ({
  from,
  until,
  reason,
  check,
}: ApplicationPast['outages'][number]): HistoryEntry => ({
  at: from,
  text: `Its check ${until ? `failed for ${duration((until - from) / 1000)}` : 'has been failing since then'}: ${shown(reason)}.`,
  href: paths.check(check),
})

const describeWork = ({ at, record }: ApplicationPast['works'][number]): HistoryEntry => ({
  at,
  text: shown(describeRecord(record)),
  href: record.job ? paths.job(record.job) : paths.activity(),
})

const describeChange = (
  change: ApplicationPast['changes'][number],
  record: string,
): HistoryEntry => {
  const { kind, latest } = change
  const what = kind === 'files' ? 'A change was made to' : 'An update changed'
  const items =
    change.kind === 'files'
      ? change.items.map(({ path }) => shown(path.replace(/.*\//, '')))
      : linesOf(change)
  return {
    at: latest,
    text: `${what} ${someOf(items)}.`,
    href: record,
  }
}

/** The newest comes first. */
export const listEntries = ({
  works,
  incidents,
  outages,
  changes,
  record,
}: ApplicationPast): HistoryEntry[] =>
  [
    ...works.map(describeWork),
    ...incidents.map(describeIncident),
    ...outages.map(describeOutage),
    ...changes.map((change) => describeChange(change, record)),
  ]
    .sort((a, b) => b.at - a.at)
    .slice(0, MOST_ENTRIES)

export const historyPanel = (entries: readonly HistoryEntry[], moment: Moment): Html => {
  const rows = entries.map(
    ({ at, text, href }) =>
      html`<li><time datetime="${iso(at)}">${whenOf(at, moment)}</time><p><a href="${href}">${text}</a></p></li>`,
  )
  const none = html`<p class="empty">Jarvis has recorded no outage and no change.</p>`
  return storedPanel(
    'app-history',
    'History',
    rows.length > 0 ? html`<ul class="app-rows">${rows}</ul>` : none,
  )
}
