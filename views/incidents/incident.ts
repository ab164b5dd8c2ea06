/** One incident: what is wrong, how it is known, what was done, and what one can do. */

import { html } from 'hono/html'
import type { Investigation } from '../../lib/assistant/investigations/investigations.ts'
import type { FileConsent } from '../../lib/assistant/llm/file-consent.ts'
import { duration } from '../../lib/base/format.ts'
import { describeRecovery, incidentSentence, titleOf } from '../../lib/base/sentences/incidents.ts'
import { describeProblem, headlineOf, isServiceOutage } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Cause } from '../../lib/incidents/diagnosis/causes.ts'
import type { KeptNote } from '../../lib/incidents/kept-notes.ts'
import type { NextStep } from '../../lib/incidents/problems/problems.ts'
import type { FindingButton } from '../../lib/incidents/problems/types.ts'
import type { Incident, IncidentLogEntry } from '../../lib/incidents/store.ts'
import { formLinks } from '../cluster/filters.ts'
import { curvePanel } from '../cluster/graphs.ts'
import { type HeaderFact, head, type PageBody, pairs } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton } from '../components/button.ts'
import { fold, panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { repairPanel, type ShownRepair } from '../jobs/progress.ts'
import { listScriptAssets, type ShownScript, scriptsPanel } from '../jobs/scripts.ts'
import type { Html } from '../layout.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import {
  evidenceJson,
  incidentJson,
  isClearing,
  shortenPaths,
  signOf,
  stateOf,
} from '../panels/incidents.ts'
import { changeLines, changesJson, changesPanel, listChangeAssets } from './changes.ts'
import { type CloserLook, closerLookSlot, lastLinesPanel } from './closer-look.ts'
import { curveFor, type IncidentCurves, incidentAssets, marksFor, outlookRows } from './curves.ts'
import {
  diagnosisBlock,
  fixerButton,
  isModelAtWork,
  modelLeads,
  proposalOffer,
} from './diagnosis.ts'
import { keptNotesPanel } from './kept-notes.ts'
import {
  drawEvidence,
  drawMainButton,
  drawRefusal,
  findDifference,
  type IncidentLead,
  isOffering,
  LEAD_ASSETS,
  tellPlan,
  tellProblem,
} from './lead.ts'
import { leftAloneNotes } from './leave-alone.ts'
import { fixJson, fixLines, type ManualFix, manualPanel, persistPanel } from './manual-fix.ts'
import { offForm } from './object-problems.ts'
import { withPathBreaks } from './path-breaks.ts'
import { approvalForm, objectPage, remedyFor, stepButton } from './remedy.ts'
import { rowText, steps, type TimelineEntry, type TimelineRow, timelineOf } from './story.ts'

export type IncidentPage = IncidentLead & {
  log: readonly IncidentLogEntry[]
  /** Empty for those who may only look: a note may hold a command. */
  notes: readonly KeptNote[]
  /** Earlier incidents of the same object, the newest first. */
  earlier: readonly Incident[]
  /** Readings of the object around the time; undefined = none are kept. */
  readings?: IncidentCurves | undefined
  /** The name of the person who reads the page. */
  reader?: string | undefined
  /** Its cause and `lastError`, in the order of its alert. */
  explanation: string
  /** What the runbook for it does, if there is one. */
  repair?: string | undefined
  lastRepair?: ShownRepair | undefined
  closerLook?: CloserLook | undefined
  /** Undefined once its problem is gone. */
  manual?: ManualFix | undefined
  /** Its repair ends with a reboot of the node. */
  isTemporary?: boolean | undefined
  /** A person can end it by saying that its object was removed on purpose. */
  mayBeRemoved?: boolean
  /** A language model can look for the reason. */
  canAsk: boolean
  investigation?: Investigation | undefined
  /** A count of investigations keeps the model away. */
  whyNoModel?: string | undefined
  /** The name of the model that an admin can let fix this outage. */
  fixer?: string | undefined
  scripts?: readonly ShownScript[]
  /** Only an admin gets it. */
  fileConsent?: FileConsent | undefined
  cause?: Cause | undefined
  timeline: readonly TimelineEntry[]
  /** Where people open the application that was reported as broken. */
  address?: string | undefined
  /** By job: the buttons that the panel of the last repair does not show. */
  earlierUndos: ReadonlyMap<number, FindingButton>
}

export const incidentPage = (m: IncidentPage): PageBody => {
  const { incident: i } = m
  const [state, label] = signOf(i)
  return {
    reloadS: USUAL_RELOAD_S,
    title: shown(titleOf(i)),
    assets: [
      ...incidentAssets,
      ...LEAD_ASSETS,
      'changes.css',
      ...new Set([...listChangeAssets(m.changes), ...listScriptAssets(m.scripts)]),
    ],
    body: html`${head([{ text: 'Incidents', href: paths.incidents() }, { text: `#${i.id}` }], {
      sign: { state, label },
      title: shown(titleOf(i)),
      facts: [factsOf(m)],
    })}
<div class="columns aside"><div>${i.endedAt === undefined ? nextPanel(m) : endPanel(m)}${repairPanel(m)}${scriptsPanel(m.scripts)}${m.investigation ? diagnosisBlock(m, m.investigation) : ''}${persistPanel(m)}${furtherEvidence(m)}${manualFix(m)}${m.mayAct && i.kind !== 'job.failed' && m.notes.length > 0 ? keptNotesPanel(m.notes, m) : ''}</div>
<div>${m.readings ? curvePanelOf(m, m.readings) : ''}${timelinePanel(m)}${detailsOf(m)}</div></div>
${formLinks([
  { text: 'text', href: `${paths.incident(i.id)}?as=text` },
  { text: 'JSON', href: `${paths.incident(i.id)}?as=json` },
])}`,
  }
}

const endPanel = ({ incident, now, reader }: IncidentPage): Html => {
  const { end } = incident
  const how = end && !end.isOneOff ? describeRecovery(incident, end, reader).how : ''
  const { headline, why } = describeProblem(incident)
  const body = html`${how ? html`<p class="account">${shown(how)}</p>` : ''}<p class="note">It was reported as: ${shown([`${headline}.`, ...why].join(' '))}</p>`
  return panel({ ...own, id: 'end', title: 'What happened', now, body })
}

/** Once the diff at the top names the cause, the log and the list of changes only repeat it. */
const furtherEvidence = (m: IncidentPage): Html | '' => {
  if (m.closerLook !== 'log' && !hasRelevantChange(m)) return ''
  const panels = html`${lastLinesPanel(m)}${hasRelevantChange(m) ? changesPanel(m.changes, m) : ''}`
  const isTold = m.incident.endedAt !== undefined || findDifference(m) !== undefined
  const title = m.closerLook === 'log' ? 'Log and changes' : 'Changes'
  return isTold ? fold('log-and-changes', title, panels) : panels
}

/** The commands matter only where no button does their work. */
const manualFix = (m: IncidentPage): Html | '' => {
  const manual = manualPanel(m)
  // After a repair that has not helped, the panel of a full disk may have nothing left to offer.
  const mayFree = m.closerLook === 'space' && !m.job
  const isHandled = m.step?.button || m.approval || mayFree || m.job?.state === 'running'
  return manual && isHandled ? fold('by-hand', 'Fix it by hand', manual) : manual
}

/** Packages change all the time. Unless one is suspected, they matter only where a service has failed. */
const hasRelevantChange = ({ changes, incident }: IncidentPage): boolean =>
  (changes?.changes ?? []).some(
    ({ kind, isSuspect }) => isSuspect || kind !== 'packages' || isServiceOutage(incident),
  )

const otherChanges = (m: IncidentPage): Html | '' =>
  m.changes?.changes.length && !hasRelevantChange(m) ? changesPanel(m.changes, m) : ''

/** The panel of the changes has this link too, but may be folded. */
const editorLink = (m: IncidentPage): Html | '' =>
  m.changes?.files && isServiceOutage(m.incident) && (!hasRelevantChange(m) || findDifference(m))
    ? linkButton({ text: 'Edit a file', href: m.changes.files.editor })
    : ''

const detailsOf = (m: IncidentPage): Html => {
  const mayAddNote = m.mayAct && m.incident.kind !== 'job.failed' && m.notes.length === 0
  const panels = html`${evidencePanel(m)}${otherChanges(m)}${earlierPanel(m)}${mayAddNote ? keptNotesPanel(m.notes, m) : ''}`
  return fold('incident-details', 'Evidence, earlier incidents and notes', panels)
}

const factsOf = (m: IncidentPage): string => {
  const { seenSince, endedAt, end } = m.incident
  const since = `since ${whenOf(seenSince, m)}`
  return [
    endedAt === undefined ? since : `${since} until ${whenOf(end?.goneAt ?? endedAt, m)}`,
    stateOf(m.incident),
  ]
    .filter(Boolean)
    .join(', ')
}

const own = { limit: Number.POSITIVE_INFINITY, state: 'fresh' } as const

const listRows = ({ timeline, reader, incident }: IncidentPage): TimelineRow[] =>
  timelineOf(timeline, reader).map((row) => ({ ...row, text: shortenPaths(row.text, incident) }))

const addressLink = ({ address }: IncidentPage): Html | '' =>
  address
    ? html`<p><a href="${address}" target="_blank" rel="noreferrer">${withPathBreaks(shown(address))}</a></p>`
    : ''

const timelinePanel = (m: IncidentPage): Html =>
  panel({
    ...own,
    id: 'timeline',
    title: 'Timeline',
    now: m.now,
    count: lastedWords(m),
    body: html`${steps(listRows(m), m, m.earlierUndos)}${addressLink(m)}${m.job && !m.lastRepair ? html`<p><a href="${paths.job(m.job.id)}">Repair log</a></p>` : ''}`,
  })

const lastedWords = ({ incident, now }: IncidentPage): string => {
  const { seenSince, endedAt, end } = incident
  if (endedAt === undefined) return `for ${duration((now - seenSince) / 1000)}`
  const [, ended] = signOf(incident)
  return `${ended} after ${duration((end?.lastedMs ?? endedAt - seenSince) / 1000)}`
}

const evidencePanel = ({ incident: i, now, readings, explanation }: IncidentPage): Html => {
  const object = objectPage(i.object)
  const rows: HeaderFact[] = [
    ['Object', object ? html`<a href="${object}">${shown(i.name)}</a>` : shown(i.name)],
    ...i.evidence.map((e): HeaderFact => [shown(e.label), shown(e.value)]),
    ...outlookRows(readings),
  ]
  return panel({
    ...own,
    id: 'evidence',
    title: 'Evidence',
    now,
    body: html`${explanation ? html`<p class="cause">${shown(explanation)}</p>` : ''}${pairs(rows)}`,
  })
}

const reasonForm = ({ id }: Incident): Html =>
  html`<form method="post" action="${paths.investigation(id)}">${button({ text: 'Investigate' })}</form>`

const checkForm = ({ id }: Incident): Html =>
  html`<form method="post" action="${paths.incidentAction(id, 'check')}">${button({ text: 'Check again' })}</form>`

const curvePanelOf = (m: IncidentPage, readings: IncidentCurves): Html | '' => {
  const curve = curveFor(m.incident, readings)
  return curve ? curvePanel(readings.past, curve, marksFor(m.incident, m.log), m) : ''
}

/** The disk is read again after each finished action, which may have freed something. */
const spaceSlot = ({ incident, closerLook, log }: IncidentPage): Html | '' => {
  const finished = log.filter(({ action }) => action?.outcome === 'done')
  return closerLook === 'space' ? closerLookSlot(incident, 'space', finished.length) : ''
}

/** The title of the page is the sentence of the lead. */
const nextPanel = (m: IncidentPage): Html => {
  const { incident: i, approval, mayAct } = m
  const frame = (body: Html): Html =>
    html`<section class="incident-lead" id="next" data-is="${signOf(i)[0]}" aria-label="What to do">${body}</section>`
  if (isClearing(i)) return frame(html`<p>${tellPlan(m)}</p>`)
  const { why } = tellProblem(i)
  const plan = approval || modelLeads(m) ? '' : tellPlan(m)
  const choice = approval
    ? approvalForm(approval, paths.incident(i.id), mayAct)
    : html`<div class="steps">${mainButtons(m)}${drawRefusal(m)}</div>`
  const advice = plan ? html`<p class="plan">${withPathBreaks(plan)}</p>` : ''
  // Without a button, the advice is what the reader has come for. "Do it now" refers to the advice.
  const isAdviceFirst =
    m.closerLook === 'space' ||
    !isOffering(m) ||
    !m.step?.button ||
    m.step.fixesAt ||
    m.step.isQuestion
  const rest = mayAct ? otherButtons(m) : html`<p class="note">You have read-only access.</p>`
  return html`${frame(html`${why ? html`<p class="account">${withPathBreaks(why)}</p>` : ''}${drawEvidence(m)}${leftAloneNotes(m.leaveAlone)}${proposalOffer(m)}${isAdviceFirst ? html`${advice}${spaceSlot(m)}${choice}` : html`${choice}${advice}`}`)}${rest}`
}

const mainButtons = (m: IncidentPage): Html | '' => {
  const { incident, step, closerLook } = m
  if (!isOffering(m) || isModelAtWork(m)) return ''
  if (modelLeads(m)) return step?.button ? stepButton(incident, step.button, false) : ''
  // The list of what can be freed has the main button, and includes what this repair would delete.
  if (closerLook === 'space' && step?.button)
    return step.button.runbook === 'clean-root-disk' ? '' : stepButton(incident, step.button, false)
  return drawMainButton(m, true) || secondButton(m)
}

const secondButton = (m: IncidentPage): Html | '' =>
  isOffering(m) && m.step?.otherButton ? stepButton(m.incident, m.step.otherButton, false) : ''

const otherButtons = (m: IncidentPage): Html => {
  const { incident: i, canAsk, step, approval } = m
  const hasLink = step?.button?.path === objectPage(i.object)
  const link = hasLink ? '' : remedyFor(i, undefined, undefined)
  // Nothing can be learnt about a job that has ended.
  const mayInvestigate =
    canAsk && i.kind !== 'job.failed' && m.investigation?.job.state !== 'running'
  return html`<div class="steps other-steps">${step?.button && !step.isQuestion ? secondButton(m) : ''}${link}${editorLink(m)}${checkForm(i)}${mayInvestigate ? reasonForm(i) : ''}${fixerButton(m)}${offForm(i)}${m.mayBeRemoved ? removalForm(i) : ''}${approval ? drawRefusal(m) : ''}</div>`
}

const removalForm = (incident: Incident): Html =>
  html`<form method="post" action="${paths.incidentAction(incident.id, 'removed')}">${button({ text: 'Removed on purpose', label: 'Removed on purpose: close this incident' })}</form>`

const earlierPanel = (m: IncidentPage): Html | '' =>
  m.earlier.length === 0
    ? ''
    : panel({
        ...own,
        id: 'earlier',
        title: 'Earlier incidents',
        now: m.now,
        body: html`<ul class="plain">${m.earlier.map(
          (
            i,
          ) => html`<li><a href="${paths.incident(i.id)}">${shown(headlineOf(i))}</a> <span class="note">${whenOf(i.seenSince, m)}, ${stateOf(i)}</span></li>
`,
        )}</ul>`,
      })

/** `more` follows the next step. `look` can be long, so it follows the changes. */
export const incidentText = (
  m: IncidentPage,
  more: readonly string[] = [],
  look: readonly string[] = [],
): string =>
  [
    `#${m.incident.id} ${shown(incidentSentence(m.incident))}`,
    factsOf(m),
    ...m.incident.evidence.map((e) => `  ${shown(e.label)}: ${shown(e.value)}`),
    ...(m.approval ? [`Approval ${m.approval.id} required: ${m.approval.action}`] : []),
    ...(m.incident.nextStep &&
    !m.isLeftAlone &&
    !isClearing(m.incident) &&
    m.incident.endedAt === undefined
      ? [shown(m.incident.nextStep)]
      : []),
    ...m.leaveAlone.inForce.map(({ text }) => text),
    ...(m.whyNoModel ? [m.whyNoModel] : []),
    ...more,
    ...changeLines(m.changes, m),
    ...look,
    ...fixLines(m),
    ...m.notes.map(({ text, madeBy }) => `Note by ${shown(madeBy)}: ${text}`),
    '',
    ...timelineOf(m.timeline).map((row) => `${whenOf(row.at, m)}  ${rowText(row)}`),
    ...(m.address ? [`Address: ${shown(m.address)}`] : []),
  ].join('\n')

const buttonJson = (offered: NextStep['button']) =>
  offered
    ? {
        text: offered.text,
        method: offered.isPage ? ('GET' as const) : ('POST' as const),
        url: offered.path,
      }
    : null

export const incidentDetailJson = (m: IncidentPage) => ({
  ...incidentJson(m.incident),
  evidence: evidenceJson(m.incident.evidence),
  changes: changesJson(m.changes),
  ...fixJson(m),
  cause: m.cause ?? null,
  button: buttonJson(m.step?.button),
  notes: m.notes.map(({ id, text, madeBy, madeAt }) => ({ id, text, by: madeBy, at: iso(madeAt) })),
  log: m.log.map(({ at, what, text, who }) => ({
    at: iso(at),
    what,
    text: shown(text),
    who: who ?? null,
  })),
})
