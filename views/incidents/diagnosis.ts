/** What a model found out about an incident: its words, the readings behind them, and its plan. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { ToolStep } from '../../lib/outages/plan.ts'
import type { Diagnosis, Reading } from '../../lib/runbooks/investigations/diagnosis.ts'
import type { Investigation } from '../../lib/runbooks/investigations/investigations.ts'
import { block } from '../account/block.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import type { IncidentPage } from './incident.ts'

/** Never shortened, and in ASCII: a click on the plan allows exactly this. */
const callText = ({ tool, args }: ToolStep): string =>
  `${tool} ${JSON.stringify(args).replace(/[^ -~]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`)}`

export const diagnosisBlock = (m: IncidentPage, { job, diagnosis }: Investigation): Html => {
  const link = html`<a href="${paths.job(job.id)}">job ${job.id}</a>`
  const frame = (body: Html) => block('diagnosis', 'Opinion of a model', body)
  if (job.state === 'running')
    return html`<div id="diagnosis">${frame(html`<p>A model is looking for the cause (${link}).</p>`)}</div>`
  const body = diagnosis
    ? html`<p>${withLinks(diagnosis)}</p>${diagnosis.line ? html`<p>It rests on this line: <code>${shown(diagnosis.line)}</code></p>` : ''}
<p class="note">Written by ${shown(diagnosis.model)} (${link}). A model can be wrong, or misled by a log: check its readings.</p>
${diagnosis.evidence.map(reading)}${plan(m, diagnosis, job.id)}${m.mayAct && m.canAsk ? questionForm(m) : ''}`
    : html`<p>No diagnosis: ${shown(job.text)} (${link})</p>`
  return html`<div id="diagnosis">${frame(body)}</div>`
}

/** `[1]` leads to its reading. Nothing else in the words of a model becomes a link. */
const withLinks = ({ text, evidence }: Diagnosis) =>
  text.split(/(\[\d+\])/).map((part) => {
    const cited = evidence.find(({ number }) => part === `[${number}]`)
    return cited ? html`<a href="#reading-${cited.number}">${part}</a>` : part
  })

const reading = (r: Reading) =>
  html`<details><summary>[${r.number}] <code>${callText(r)}</code></summary><pre id="reading-${r.number}">${r.text}</pre></details>`

const plan = ({ incident, mayAct }: IncidentPage, { plan: steps }: Diagnosis, job: number) => {
  if (steps.length === 0) return html`<p class="note">It proposes no change.</p>`
  const form = html`<form method="post" action="${paths.investigation(incident.id, 'plan')}"><input type="hidden" name="job" value="${job}">
<div class="steps">${button({ text: 'Run this plan' })}<span class="reason">Steps that may lose data ask first.</span></div></form>`
  return html`<h3>Proposed plan</h3><ol>${steps.map((step) => html`<li><code>${callText(step)}</code></li>`)}</ol>
${mayAct && incident.endedAt === undefined ? form : ''}`
}

const questionForm = ({ incident }: IncidentPage) =>
  html`<form class="stack" method="post" action="${paths.investigation(incident.id, 'conversation')}">
${field({ id: 'question', name: 'text', label: 'Ask about it', required: true })}<div class="steps">${button({ text: 'Ask' })}</div></form>`

export const diagnosisText = ({ text, evidence, plan: steps }: Diagnosis): string =>
  [
    text,
    '',
    ...evidence.map((r) => `- Reading [${r.number}]: ${callText(r)}`),
    ...steps.map((step) => `- Proposed: ${callText(step)}`),
  ].join('\n')
