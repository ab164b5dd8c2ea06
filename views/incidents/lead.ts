/** How an open incident begins on every page: a sentence, the evidence and the main button. */
import { html } from 'hono/html'
import { withStop } from '../../lib/base/format.ts'
import type { Job } from '../../lib/base/job.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { describeProblem, findEvidence } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import type { NextStep } from '../../lib/incidents/problems/problems.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { describeClearing, isClearing, shortenPaths, signOf } from '../panels/incidents.ts'
import { type ChangeList, compareItems } from './changes.ts'
import { type DiffView, digestDifference, drawDifference } from './difference.ts'
import { type LeaveAlone, leaveAlone, leftAloneNotes } from './leave-alone.ts'
import { type AwaitedApproval, approvalForm, stepButton } from './remedy.ts'

/** A page that shows a lead lists these among its assets. */
export const LEAD_ASSETS = ['lead.css'] as const

export type IncidentLead = {
  now: number
  timeZone: string
  incident: Incident
  mayAct: boolean
  changes?: ChangeList | undefined
  /** A sentence that quotes the log of its service. */
  lastError?: string | undefined
  step?: NextStep | undefined
  /** The newest job that worked on it. */
  job?: Job | undefined
  approval?: AwaitedApproval | undefined
  leaveAlone: LeaveAlone
  isLeftAlone: boolean
  /** It does not end by itself, like advice, a failed job or a doubt about data. */
  isDismissable: boolean
}

type Told = Parameters<typeof describeProblem>[0] & Pick<Incident, 'outage'>

/** Returns the headline as a sentence, and the line below it. */
export const tellProblem = (problem: Told): { verdict: string; why: string } => {
  const { headline, why } = describeProblem(problem)
  // The change that has caused an outage says more than the symptoms that follow it.
  const reasons = why.slice(0, problem.outage?.suspects?.[0]?.isCause ? 1 : 2)
  const sentences = new Set([...reasons, findEvidence(problem, 'affected')?.sentence ?? ''])
  const text = shown([...sentences].join(' ').trim(), '')
  return { verdict: shown(withStop(headline)), why: shortenPaths(text, problem) }
}

export const quoteLastError = ({ lastError }: IncidentLead): string =>
  lastError ? cut(shown(lastError), 200) : ''

/** The likeliest suspect is the evidence. Settings and versions count only if they are the cause. */
export const findDifference = ({ changes, incident }: IncidentLead): DiffView | undefined => {
  const change = changes?.changes.find(({ isSuspect }) => isSuspect)
  const { isCause, difference, changes: ids = [] } = incident.outage?.suspects?.[0] ?? {}
  // The button is for what only the baseline has shown, and the diff of another suspect would pass for that.
  if (difference && !ids.includes(change?.id ?? 0)) return undefined
  return change?.differences?.[0] ?? (change && isCause ? compareItems(change) : undefined)
}

export const drawEvidence = (m: IncidentLead): Html => {
  const error = quoteLastError(m)
  return html`${error ? html`<p class="logged">${error}</p>` : ''}${drawDifference(findDifference(m))}`
}

/** Nothing is offered while a repair runs. */
export const isOffering = ({ mayAct, job, incident }: IncidentLead): boolean =>
  mayAct && job?.state !== 'running' && !isClearing(incident)

/** The next step does not name a button that stands beside it. */
export const tellPlan = (m: IncidentLead): string => {
  const { step, incident } = m
  if (isClearing(incident)) return describeClearing(incident)
  if (m.isLeftAlone) return ''
  const text = isOffering(m) && step?.button ? step.besideButton : undefined
  return shown(text ?? incident.nextStep, '')
}

/** A repair names the diff that stands beside its button, and then needs no confirmation of the same lines. */
export const drawMainButton = (m: IncidentLead, isBesideDifference: boolean): Html | '' => {
  if (!isOffering(m)) return ''
  const { button: offered, isQuestion, otherButton, answers = [] } = m.step ?? {}
  const beside = [...(isQuestion && otherButton ? [otherButton] : []), ...answers].map((one) =>
    stepButton(m.incident, one, false),
  )
  if (!offered) return beside.length > 0 ? html`${beside}` : ''
  const { runbook } = offered
  const digest = isBesideDifference && digestDifference(findDifference(m))
  const path =
    runbook && digest ? paths.incidentRepair(m.incident.id, runbook, digest) : offered.path
  const text = m.step?.fixesAt ? 'Do it now' : offered.text
  const main = stepButton(m.incident, { ...offered, text, path })
  return html`${main}${beside}`
}

/** What does not end by itself is dismissed rather than left alone. */
export const drawRefusal = (m: IncidentLead): Html | '' => {
  const { id, state } = m.incident
  if (!m.mayAct || m.isLeftAlone || isClearing(m.incident)) return ''
  if (!m.isDismissable) return leaveAlone(m.leaveAlone)
  return state === 'dismissed'
    ? ''
    : html`<form method="post" action="${paths.incidentAction(id, 'dismiss')}">${button({ text: 'Dismiss' })}</form>`
}

/** `isBrief` leaves out the evidence. */
export const incidentLead = (m: IncidentLead, { isBrief = false } = {}): Html => {
  const { incident, approval, mayAct } = m
  const { verdict, why } = tellProblem(incident)
  const href = paths.incident(incident.id)
  const plan = approval ? '' : tellPlan(m)
  const choice = approval
    ? approvalForm(approval, href, mayAct)
    : html`<div class="steps">${drawMainButton(m, !isBrief)}${drawRefusal(m)}</div>`
  const advice = plan && !isBrief ? html`<p class="plan">${plan}</p>` : ''
  return html`<section class="incident-lead${isBrief ? ' brief' : ''}" id="lead-${incident.id}" data-is="${signOf(incident)[0]}"><div class="told"><h2><a href="${href}">${verdict}</a></h2>
<p>${why} ${isBrief ? plan : ''}</p>${isBrief ? '' : drawEvidence(m)}${leftAloneNotes(m.leaveAlone)}</div>
${m.step?.fixesAt || m.step?.isQuestion ? html`${advice}${choice}` : html`${choice}${advice}`}</section>`
}
