/** Problems of one guest, node or storage on its own page, with limits for it alone. */
import { html } from 'hono/html'
import { titleOf } from '../../lib/base/sentences/incidents.ts'
import { paths } from '../../lib/base/urls.ts'
import type { KeptNote } from '../../lib/incidents/kept-notes.ts'
import type { Threshold } from '../../lib/incidents/problems/thresholds.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { Thresholds } from '../../lib/incidents/thresholds.ts'
import { nothing } from '../cluster/loaded.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { causeOf, signOf, stateOf } from '../panels/incidents.ts'
import { type GuestRecovery, restartPolicyForm, staleLockLine } from './guest-recovery.ts'
import { type LeaveAlone, leaveAlone, leftAloneNotes } from './leave-alone.ts'
import { type AwaitedApproval, approvalForm, type RepairOffers, remedyFor } from './remedy.ts'

export type ObjectProblems = {
  /** Key: `guest/303`. */
  object: string
  /** What is wrong with it now, the most urgent first. */
  open: readonly Incident[]
  approval(incident: number): AwaitedApproval | undefined
  repairOf?: RepairOffers | undefined
  notes: readonly KeptNote[]
  leaveAlone: LeaveAlone
  /** The limits that its form has. */
  fields: readonly Limit[]
  /** Limits for all objects, and those of its own. */
  limits: Thresholds
  own: Partial<Thresholds>
  /** Only of a guest. */
  guest?: GuestRecovery | undefined
  mayAct: boolean
}

type Now = { now: number; timeZone: string }
type Limit = { name: keyof Thresholds; label: string; unit: Threshold['unit'] }

/** Whole percent or days, as in the form. */
const inForm = (unit: Limit['unit'], value: number): string =>
  String(unit === 'days' ? value : Math.round(value * 100))

/** For a guest that stopped by itself and a node that is offline; empty for other problems. */
export const offForm = ({ id, kind, name }: Incident): Html | '' =>
  kind === 'guest.stopped' || kind === 'guest.crashed' || kind === 'node.lost'
    ? html`<form method="post" action="${paths.incidentAction(id, 'off')}">${button({ text: 'Keep stopped', label: `Keep stopped: ${shown(name)}` })}</form>`
    : ''

/** The sign of its worst problem, for the head of its page; undefined = nothing needs somebody. */
export const worstSign = ({
  open,
}: ObjectProblems): { state: StateSign; label: string } | undefined => {
  const [worst] = open.filter(({ severity }) => severity !== 'info')
  return worst && { state: signOf(worst)[0], label: shown(worst.says) }
}

/** For a terminal; empty if nothing is wrong. */
export const problemLines = ({ open }: ObjectProblems, m: Now): string[] =>
  open.map((i) =>
    `  ${shown(i.says)}, since ${whenOf(i.seenSince, m)}. ${shown(i.nextStep, '')}`.trimEnd(),
  )

const linesOf = (p: ObjectProblems, m: Now): Html[] => {
  const hasLockIncident = p.open.some(({ kind }) => kind === 'guest.locked')
  return [
    ...p.open.map((i) => lineOf(i, p, m)),
    ...(p.guest?.staleLock && !hasLockIncident ? [staleLockLine(p.guest, p.mayAct)] : []),
  ]
}

const panelOf = (lines: Html[], forms: Html | '', { now }: Now): Html =>
  panel({
    id: 'problems',
    title: 'Problems',
    state: lines.length === 0 ? 'empty' : 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    count: lines.length === 0 ? undefined : String(lines.length),
    body: html`${lines.length === 0 ? nothing('No open incidents.') : html`<ul class="problems">${lines}</ul>`}${forms}`,
  })

const formsOf = (p: ObjectProblems): Html =>
  html`${p.guest ? restartPolicyForm(p.guest) : ''}${limitsForm(p)}`

/** The problems and the forms for alerts in one panel. */
export const problemsPanel = (p: ObjectProblems, m: Now): Html => {
  const forms = p.mayAct
    ? html`<div class="steps">${leaveAlone(p.leaveAlone)}</div>${formsOf(p)}`
    : ''
  return panelOf(linesOf(p, m), html`${leftAloneNotes(p.leaveAlone)}${forms}`, m)
}

/** The problems alone; nothing if there are none. */
export const openProblemsPanel = (p: ObjectProblems, m: Now): Html | '' => {
  const lines = linesOf(p, m)
  return lines.length > 0 ? panelOf(lines, '', m) : ''
}

/** The forms alone. */
export const monitoringPanel = (p: ObjectProblems, m: Now): Html | '' =>
  p.mayAct
    ? panel({
        id: 'monitoring',
        title: 'Monitoring',
        state: 'fresh',
        now: m.now,
        limit: Number.POSITIVE_INFINITY,
        body: formsOf(p),
      })
    : ''

const lineOf = (i: Incident, { mayAct, approval, repairOf }: ObjectProblems, m: Now): Html => {
  const awaited = approval(i.id)
  const [state, label] = i.severity === 'info' ? (['off', 'recommendation'] as const) : signOf(i)
  const about = stateOf(i)
  return html`<li data-severity="${i.severity}">${glyph(state, label)}<div><h3><a href="${paths.incident(i.id)}">${shown(titleOf(i))}</a></h3>
<p class="note">${causeOf(i)}Since <time datetime="${iso(i.seenSince)}">${whenOf(i.seenSince, m)}</time>${about ? `, ${about}` : ''}. ${shown(i.nextStep, '')}</p>${
    awaited
      ? approvalForm(awaited, paths.incident(i.id), mayAct)
      : mayAct
        ? html`<div class="steps">${remedyFor(i, paths.incident(i.id), repairOf?.(i.id, i.object))}${offForm(i)}</div>`
        : ''
  }</div></li>
`
}

const limitsForm = ({ object, fields, limits, own }: ObjectProblems): Html => {
  const changed = Object.keys(own).length
  return html`<details class="limits"><summary>Thresholds${changed > 0 ? `, ${changed} custom` : ''}</summary>
<form class="stack" method="post" action="${paths.limits()}"><input type="hidden" name="object" value="${object}">
<p class="note">An incident opens when a value reaches its threshold. Leave a field empty to use the default.</p>
${fields.map(({ name, label, unit }) => {
  const value = own[name]
  return field({
    id: `limit-${name}`,
    name,
    label: `${label}, ${unit === 'days' ? unit : '%'}`,
    value: value === undefined ? '' : inForm(unit, value),
    hint: `Default: ${inForm(unit, limits[name])}`,
  })
})}
<div class="steps">${button({ text: 'Save' })}</div></form></details>`
}
