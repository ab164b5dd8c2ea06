/** What is wrong now, and what ended today. */

import { basename } from 'node:path'
import { html } from 'hono/html'
import { isLogLine } from '../../lib/base/mask/log-access.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { isClosed, isMerged } from '../../lib/base/sentences/facts.ts'
import {
  describeLeftAlone,
  describeRecovery,
  endText,
  titleOf,
} from '../../lib/base/sentences/incidents.ts'
import { describeProblem } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { linkButton } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { moment } from '../components/labels.ts'
import { iso, isoOr, jsonOf, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import { type OfferedRepair, remedyFor } from '../incidents/remedy.ts'
import type { Html } from '../layout.ts'
import type { Drawn, Model, Panel, PanelData } from './types.ts'

type Fix = Pick<Incident, 'kind' | 'object' | 'name' | 'severity' | 'state'> & {
  approval: number | undefined
  repair: OfferedRepair | undefined
}

export type IncidentRow = {
  id: string
  incident: number
  sign: StateSign
  signText: string
  title: string
  /** What happens about it, or what ended it. */
  state: string
  /** Its cause and what to do about it, or how it ended. */
  note: string
  /** Its button; none once it is over, and while an action runs. */
  fix?: Fix | undefined
  at: string
  iso: string
  source: Incident
}

type IncidentsModel = Model<IncidentRow> & { open: number }

const model = (_: ClusterSnapshot, extra: PanelData): IncidentsModel => {
  const { open, ended } = extra.incidents ?? { open: [], ended: [] }
  const urgent = open.filter(({ severity }) => severity !== 'info')
  const past = [...(extra.clearing ?? []).filter(isHandled), ...ended]
  const rows = [...urgent, ...past].map((incident) => rowOf(incident, extra))
  return {
    rows,
    open: urgent.length,
    frame: frameOf({
      name: 'incidents',
      title: 'Incidents',
      // Kept by Jarvis, so they are known at any time.
      part: { at: extra.now, limit: Number.POSITIVE_INFINITY },
      moment: extra,
      rows: rows.length,
      count: `${urgent.length} open, ${extra.resolvedToday?.() ?? 0} resolved today`,
      empty: 'No open incidents.',
    }),
  }
}

const isHandled = ({ state }: Incident) => state !== 'open' && state !== 'dismissed'

const rowOf = (incident: Incident, extra: PanelData): IncidentRow => {
  const at = incident.endedAt ?? incident.seenSince
  const [sign, signText] = signOf(incident)
  const fix = fixOf(incident, extra)
  return {
    id: `incident-${incident.id}`,
    incident: incident.id,
    sign,
    signText,
    title: shown(titleOf(isClearing(incident) ? { ...incident, endedAt: at } : incident)),
    state: stateOf(incident),
    note: shortenPaths(shown(noteOf(incident, fix), ''), incident),
    fix,
    at: moment(at, extra),
    iso: iso(at),
    source: incident,
  }
}

/** With a space after it. The title of a recommendation needs no cause. */
export const causeOf = (incident: Incident): string => {
  const [cause] = incident.severity === 'info' ? [] : describeProblem(incident).why
  return cause ? `${shown(cause)} ` : ''
}

const noteOf = (incident: Incident, fix: Fix | undefined): string => {
  const { end, nextStep = '' } = incident
  if (end) return end.isOneOff ? '' : describeRecovery(incident, end).how
  if (incident.endedAt !== undefined) return ''
  if (isClearing(incident)) return 'It has recovered, and Jarvis watches whether that lasts.'
  if (incident.isLeftAlone) return `${causeOf(incident)}${describeLeftAlone(incident)}`
  // Its button names the step already.
  const advice = fix?.repair ? (incident.words?.besideButton ?? nextStep) : nextStep
  return `${causeOf(incident)}${advice.trim()}`
}

const fixOf = (
  incident: Incident,
  { approvalOf, repairOf, problems }: PanelData,
): Fix | undefined => {
  const { id, kind, object, name, severity, state, endedAt } = incident
  const approval = approvalOf?.(id)
  const isAsked = problems?.some((one) => one.incident === id && one.step?.isQuestion)
  const isBusy = approval === undefined && !isAsked && (state === 'acting' || state === 'verifying')
  if (endedAt !== undefined || isClearing(incident) || isBusy) return undefined
  return { kind, object, name, severity, state, approval, repair: repairOf?.(id, object) }
}

const fixCell = ({ fix, incident }: Drawn<IncidentRow>): Html | '' => {
  if (fix?.approval === undefined)
    return fix ? remedyFor(fix, paths.incident(incident), fix.repair) : ''
  const label = `Review the fix: ${shown(fix.name)}`
  return linkButton({ text: 'Review', kind: 'primary', label, href: paths.approval(fix.approval) })
}

/** Its problem is gone, but not for long enough to resolve it. */
export const isClearing = ({ phase, endedAt }: Pick<Incident, 'phase' | 'endedAt'>): boolean =>
  phase === 'clearing' && endedAt === undefined

export const describeClearing = ({ end }: Pick<Incident, 'end'>): string =>
  end?.awaitsData
    ? 'The incident resolves once each service has started and has its data.'
    : 'No action needed. The incident resolves if the problem does not return.'

/** The sign of an incident and its meaning. */
export const signOf = ({ severity, endedAt, end, state, phase }: Incident): [StateSign, string] => {
  if (endedAt !== undefined && isClosed({ end })) return ['off', 'closed']
  if (endedAt !== undefined) return isMerged({ end }) ? ['off', 'merged'] : ['proven', 'resolved']
  if (isClearing({ phase, endedAt })) return ['working', 'recovered, monitoring']
  if (state === 'dismissed') return [severity === 'crit' ? 'failed' : 'off', 'dismissed']
  if (phase === 'uncertain') return ['unknown', 'no data']
  return severity === 'crit' ? ['failed', 'critical'] : ['attention', 'warning']
}

const states: Record<Incident['state'], string> = {
  open: '',
  acting: 'action running',
  verifying: 'verifying the fix',
  escalated: 'needs attention',
  dismissed: 'dismissed',
  resolved: '',
}

/** `resolved by itself`, `being repaired`, `no data`. */
export const stateOf = ({ state, phase, end, times }: Incident): string => {
  if (state === 'resolved') return shown(endText(end?.cause))
  if (phase === 'clearing') return 'recovered, monitoring'
  const again = times > 1 ? `for the ${ordinal(times)} time` : ''
  const seen = phase === 'uncertain' ? 'no data' : ''
  return [states[state], again, seen].filter(Boolean).join(', ')
}

const endings = ['th', 'st', 'nd', 'rd']
const ordinal = (n: number): string =>
  `${n}${(n % 100 > 10 && n % 100 < 14 ? undefined : endings[n % 10]) ?? 'th'}`

const sentenceCell = ({ incident, title, note }: Drawn<IncidentRow>): Html =>
  html`<a href="${paths.incident(incident)}"><strong>${cut(title, 110)}</strong></a>${note ? html`<p class="note advice">${note}</p>` : ''}`

const table = createTable<IncidentRow>({
  class: 'plain incidents',
  isHeadHidden: true,
  is: (r) => r.sign,
  columns: [
    { key: 'sign', head: 'State', class: 'sign', html: (r) => glyph(r.sign, r.signText) },
    { key: 'id', head: 'ID', text: (r) => String(r.source.id), align: 'right', html: false },
    {
      key: 'what',
      head: 'Incident',
      isRowHead: true,
      text: (r) => r.title,
      most: 90,
      html: sentenceCell,
    },
    {
      key: 'state',
      head: 'Status',
      class: 'note',
      text: (r) => r.state,
      most: 50,
      html: (r) => html`${r.sign === 'proven' ? '' : r.state}`,
    },
    {
      key: 'at',
      head: 'When',
      class: 'right',
      text: (r) => r.at,
      align: 'right',
      html: (r) => html`<time class="fig" datetime="${r.iso}">${r.at}</time>`,
    },
    { key: 'fix', head: 'Fix', class: 'right fix', html: fixCell },
  ],
})

export const evidenceJson = (evidence: Incident['evidence']) =>
  evidence.map(({ key, sentence, isEssential, ...released }) => released)

/** Lists go to viewers and walls too, so only the page of an incident quotes a log. */
export const incidentJson = (i: Incident) => ({
  id: i.id,
  kind: i.kind,
  object: i.object,
  name: i.name,
  says: i.says,
  headline: titleOf(i),
  severity: i.severity,
  state: i.state,
  uncertain: i.phase === 'uncertain',
  evidence: evidenceJson(i.evidence.filter((line) => !isLogLine(line))),
  nextStep: i.nextStep ?? null,
  since: iso(i.seenSince),
  ended: isoOr(i.endedAt),
  endedBy: i.endedBy ?? null,
  times: i.times,
  url: paths.incident(i.id),
})

/** The dashboard has room for three or four rows; overview.css shows the line that fits. */
const beyond = (rows: number, { open }: IncidentsModel): Html | '' =>
  open > rows
    ? html`<p class="note" data-after="${rows}" hidden><a href="${paths.incidents()}">${open - rows} more</a></p>`
    : ''

export const incidents = {
  name: 'incidents',
  title: 'Incidents',
  topic: false,
  model,
  html: (m) =>
    section(m.frame, html`${table.html(m.rows)}${beyond(3, m)}${beyond(4, m)}`, {
      action: html`<a class="quiet dim" href="${paths.incidents()}">all incidents</a>`,
    }),
  row: table.row,
  text: (m) => textOf(m.frame, table.columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map((r) => incidentJson(r.source)),
    ),
} satisfies Panel<IncidentsModel>

/** Where room is short, the name of a file reads better than its path. */
export const shortenPaths = (text: string, { outage }: Pick<Incident, 'outage'>): string => {
  const suspect = outage?.suspects?.find(({ kind }) => kind === 'files')
  const path = suspect?.subject
  // The last name of a folder, or of a path on a node, says too little.
  if (!path || suspect.how === 'permissions' || suspect.onNode) return text
  return text.replaceAll(path, () => basename(path))
}
