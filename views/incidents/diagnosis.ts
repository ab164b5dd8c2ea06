/** What a model found out about an incident: its words, the readings behind them, and its plan. */

import { html } from 'hono/html'
import type {
  InvestigationDiagnosis,
  ProposedEdit,
  ToolReading,
} from '../../lib/assistant/investigations/diagnosis.ts'
import type { Investigation } from '../../lib/assistant/investigations/investigations.ts'
import { minutes } from '../../lib/base/clock.ts'
import type { JobState } from '../../lib/base/job.ts'
import { isServiceOutage } from '../../lib/base/sentences/problem.ts'
import { FIX_MINUTES } from '../../lib/base/tools/model-permissions.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ToolStep } from '../../lib/incidents/repairs/plan.ts'
import { block } from '../account/block.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton } from '../components/button.ts'
import { field } from '../components/field.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { nextConsentForm } from './file-consent.ts'
import type { IncidentPage } from './incident.ts'

/** Never shortened, and in ASCII: a click on the plan allows exactly this. */
const callText = ({ tool, args }: ToolStep): string =>
  `${tool} ${JSON.stringify(args).replace(/[^ -~]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`)}`

/** The lead and the list of scripts tell of a mandate, and of a script that needed no model. */
export const diagnosisBlock = (m: IncidentPage, investigation: Investigation): Html | '' => {
  const { job, diagnosis, mandate, tried } = investigation
  if (diagnosis?.workedAt || (mandate && (!diagnosis || tried))) return ''
  const link = html`<a href="${paths.job(job.id)}">job ${job.id}</a>`
  const frame = (body: Html) => block('diagnosis', 'Opinion of a model', body)
  if (job.state === 'running')
    return html`<div id="diagnosis">${frame(html`<p>A model is looking for the cause (${link}).</p>`)}</div>`
  const body = diagnosis
    ? html`<p>${withLinks(diagnosis)}</p>${diagnosis.line ? html`<p>It rests on this line: <code>${shown(diagnosis.line)}</code></p>` : ''}
<p class="note">Written by ${shown(diagnosis.model)} (${link}). A model can be wrong, or misled by a log: check its readings.</p>
${diagnosis.evidence.map(reading)}${drawProposal(m, diagnosis, job.id)}${m.mayAct && m.canAsk ? questionForm(m) : ''}`
    : html`<p>No diagnosis: ${shown(job.text)} (${link})</p>`
  return html`<div id="diagnosis">${frame(html`${body}${diagnosis?.edit || diagnosis?.cure ? '' : consentOffer(m)}`)}</div>`
}

const consentOffer = ({ incident, fileConsent }: IncidentPage): Html | '' =>
  incident.endedAt === undefined &&
  fileConsent?.isGiven === false &&
  (isServiceOutage(incident) || !fileConsent.coversLogs)
    ? nextConsentForm(fileConsent, incident.id)
    : ''

const OUTCOMES: Record<JobState, string> = {
  running: 'is being tried',
  done: 'has helped',
  failed: 'has not helped',
  cancelled: 'was cancelled',
}

export const isModelAtWork = ({ investigation }: IncidentPage): boolean =>
  investigation?.mandate !== undefined && investigation.job.state === 'running'

const nameButton = ({ edit, cure, step, workedAt }: InvestigationDiagnosis): string | undefined => {
  if (workedAt) return cure && 'Show the fix that worked'
  return edit || cure ? 'Show the proposed fix' : step?.text
}

/** A page has one main button. The revert of a proved cause goes before the proposal of a model. */
export const modelLeads = (m: IncidentPage): boolean => {
  const { diagnosis, tried } = m.investigation ?? {}
  const hasRevert = m.incident.outage?.suspects?.[0]?.isCause && m.step?.button?.runbook
  const isPending = diagnosis && !tried && nameButton(diagnosis) && !hasRevert && !m.approval
  return Boolean(isPending) || isModelAtWork(m)
}

const tellMandate = ({ job, mandate }: Investigation, m: IncidentPage): Html => {
  const model = shown(mandate?.fixer.title)
  if (job.state !== 'running')
    return html`<p class="proposed-fix">${model} has stopped working on it. ${shown(job.text)}</p>`
  const until = whenOf(job.startedAt + minutes(FIX_MINUTES), m)
  return html`<form class="stack proposed-fix" method="post" action="${paths.jobAction(job.id, 'cancel')}">
<p class="account">${model} is working on it, until ${until} at the latest.</p><div class="steps">${button({ text: `Stop ${model}` })}</div></form>`
}

/** The button of a plan stays below its calls, which a person must read first. */
export const proposalOffer = (m: IncidentPage): Html | '' => {
  const { incident, investigation, whyNoModel } = m
  if (whyNoModel) return html`<p class="note">${whyNoModel}</p>`
  if (investigation?.mandate && !investigation.diagnosis) return tellMandate(investigation, m)
  const { job, diagnosis, proposal: name, tried } = investigation ?? {}
  if (!job || !diagnosis || !name) return ''
  const who = diagnosis.workedAt ? 'Jarvis' : 'A model'
  if (tried)
    return html`<p class="proposed-fix">${who} has proposed ${shown(name)}, which ${OUTCOMES[tried.state]} (<a href="${paths.job(tried.id)}">job ${tried.id}</a>).</p>`
  const text = nameButton(diagnosis)
  const kind = modelLeads(m) ? 'primary' : 'plain'
  const opinion = diagnosis.workedAt
    ? ''
    : linkButton({ text: 'Read its opinion', href: '#diagnosis' })
  return html`<form class="stack proposed-fix" method="post" action="${paths.investigation(incident.id, 'fix')}"><input type="hidden" name="job" value="${job.id}">
<p class="account">${diagnosis.workedAt ? shown(diagnosis.text) : `A model proposes ${shown(name)}.`}</p><div class="steps">${text ? button({ text, kind, asks: true }) : ''}${opinion}</div></form>`
}

export const fixerButton = ({ incident, fixer }: IncidentPage): Html | '' =>
  fixer
    ? html`<form method="post" action="${paths.investigation(incident.id, 'mandate')}">${button({ text: `Let ${shown(fixer)} fix it…` })}</form>`
    : ''

const drawProposal = (
  m: IncidentPage,
  diagnosis: InvestigationDiagnosis,
  job: number,
): Html | '' => {
  const { edit, cure } = diagnosis
  if (cure)
    return html`<details><summary>Proposed script: ${shown(cure.purpose)}</summary><pre>${cure.script}</pre></details>`
  return edit ? passages(edit) : plan(m, diagnosis, job)
}

const passages = ({ edits }: ProposedEdit): Html =>
  html`${edits.map(
    ({ path, passage, replacement }) =>
      html`<details><summary>Proposed edit of <code>${shown(path)}</code></summary><p class="note">It replaces this passage:</p><pre>${passage}</pre><p class="note">The new text is:</p><pre>${replacement}</pre></details>`,
  )}`

/** `[1]` leads to its reading. Nothing else in the words of a model becomes a link. */
const withLinks = ({ text, evidence }: InvestigationDiagnosis) =>
  text.split(/(\[\d+\])/).map((part) => {
    const cited = evidence.find(({ number }) => part === `[${number}]`)
    return cited ? html`<a href="#reading-${cited.number}">${part}</a>` : part
  })

const reading = (r: ToolReading) =>
  html`<details><summary>[${r.number}] <code>${callText(r)}</code></summary><pre id="reading-${r.number}">${r.text}</pre></details>`

const plan = (
  { incident, mayAct, investigation }: IncidentPage,
  { plan: steps, step, hasReadFiles }: InvestigationDiagnosis,
  job: number,
) => {
  if (steps.length === 0)
    return step || hasReadFiles || investigation?.proposal
      ? ''
      : html`<p class="note">It proposes no change.</p>`
  const form = html`<form method="post" action="${paths.investigation(incident.id, 'plan')}"><input type="hidden" name="job" value="${job}">
<div class="steps">${button({ text: 'Run this plan', asks: true })}<span class="reason">Steps that may lose data ask first.</span></div></form>`
  return html`<h3>Proposed plan</h3><ol>${steps.map((step) => html`<li><code>${callText(step)}</code></li>`)}</ol>
${mayAct && incident.endedAt === undefined ? form : ''}`
}

const questionForm = ({ incident }: IncidentPage) =>
  html`<form class="stack" method="post" action="${paths.investigation(incident.id, 'conversation')}">
${field({ id: 'question', name: 'text', label: 'Ask about it', required: true })}<div class="steps">${button({ text: 'Ask' })}</div></form>`

export const diagnosisText = ({ text, evidence, plan: steps }: InvestigationDiagnosis): string =>
  [
    text,
    '',
    ...evidence.map((r) => `- Reading [${r.number}]: ${callText(r)}`),
    ...steps.map((step) => `- Proposed: ${callText(step)}`),
  ].join('\n')
