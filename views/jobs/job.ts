/** One job: its steps with their state, what a person can do, and its log. */

import { html } from 'hono/html'
import { stepTitle } from '../../lib/base/display-names.ts'
import type { Job } from '../../lib/base/job.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { titleOf } from '../../lib/base/sentences/incidents.ts'
import { recordOfJob } from '../../lib/base/sentences/record.ts'
import { paths } from '../../lib/base/urls.ts'
import { type HeaderFact, head, type PageBody, pairs } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton } from '../components/button.ts'
import { fold, panel } from '../components/panel.ts'
import { iso, isoOr } from '../components/panel-frame.ts'
import { shown, shownLines } from '../components/safe-text.ts'
import { objectPage } from '../incidents/remedy.ts'
import type { Html } from '../layout.ts'
import { type JobCourse, nextOfIncident, type Standing, undoButtons } from './progress.ts'
import { listScriptAssets, type ShownScript, scriptsPanel } from './scripts.ts'
import { type JobView, jobSteps, stateOfStep, stepSigns } from './steps.ts'

/** A log, or its beginning and end. `step`: the name of the step, if only its part is shown. */
export type ShownLog = { log: string; step?: string | undefined; isLogHidden?: boolean }

export type JobPage = JobView &
  ShownLog & {
    /** The viewer may act. */
    mayAct: boolean
    undo?: JobCourse['undo']
    standing?: Standing | undefined
    scripts?: readonly ShownScript[]
  }

export const jobPage = (m: JobPage): PageBody => {
  const { job } = m
  const title = shown(job.title)
  return {
    title,
    assets: listScriptAssets(m.scripts),
    reloadS: job.endedAt === undefined ? 5 : 0,
    live: [
      `job-${job.id}`,
      ...(job.state === 'running' && !m.step && !m.isLogHidden
        ? [`job-log-${job.id}` as const]
        : []),
    ],
    body: html`${head([{ text: 'Jobs', href: paths.activity({ show: 'jobs' }) }, { text: `#${job.id}` }], { title })}
<div class="columns aside job"><div>${jobSteps(m)}${scriptsPanel(m.scripts)}${incidentPanel(m)}${fold('job-log', 'Log', logPanel(m), m.step !== undefined)}</div><div>${aboutPanel(m)}${undoButtons(job.title, m.undo)}${nextSteps(m)}</div></div>`,
  }
}

const incidentPanel = ({ job, standing, mayAct, now }: JobPage): Html | '' => {
  if (!standing) return ''
  const { incident } = standing
  return panel({
    id: 'job-incident',
    title: 'Incident',
    state: 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    action: html`<a href="${paths.incident(incident.id)}">View incident</a>`,
    body: html`<p><strong>${shown(titleOf(incident))}</strong></p>${mayAct && job.state !== 'running' ? nextOfIncident(standing) : ''}`,
  })
}

const form = (id: number, action: 'cancel' | 'retry' | 'skip', text: string): Html =>
  html`<form method="post" action="${paths.jobAction(id, action)}" data-job-action="${action}">${button({ text })}</form>`

/** All that can be done with a job. The style sheet shows what its live state allows. */
export const jobActions = (id: number): Html =>
  html`<div class="steps">${form(id, 'cancel', 'Cancel')}${form(id, 'retry', 'Try again')}${form(id, 'skip', 'Skip this step')}</div>`

/** A restore test cannot continue, because its copy is deleted. It starts anew at the backups. */
const nextSteps = ({ job, mayAct, standing }: JobPage): Html | '' => {
  // After a repair, its incident knows better than the job what to try next.
  if (standing?.isOfRepair && !job.needsAttention)
    return mayAct ? html`<div class="steps">${form(job.id, 'cancel', 'Cancel')}</div>` : ''
  const { kind, ref } = parseKey(job.target)
  if (kind !== 'backup') return mayAct ? jobActions(job.id) : ''
  return html`<div class="steps">${mayAct ? form(job.id, 'cancel', 'Cancel') : ''}${linkButton({ text: 'Show backups', href: paths.guestBackups(ref) })}</div>`
}

/** For the live log: the element around it, and what is added to it. */
export const logFrame = {
  piece: (text: string): string => String(html`${text}`),
  whole: (id: number, inside: string): string =>
    `<pre id="job-log-${id}" class="log" tabindex="0" aria-label="Log of the job">${inside}</pre>`,
}

export const logPanel = ({ job, log, step, now }: JobView & ShownLog): Html =>
  panel({
    id: 'output',
    title: 'Log',
    ...(step && { count: shown(step), action: html`<a href="?step=all#output">all steps</a>` }),
    now,
    limit: Number.POSITIVE_INFINITY,
    state: 'fresh',
    body: html`<pre id="job-log-${job.id}" class="log" tabindex="0" aria-label="Log of the job">${shownLines(log)}</pre>`,
  })

const aboutPanel = (m: JobPage): Html => {
  const { job, now } = m
  const object = objectPage(job.target)
  const rows: HeaderFact[] = [
    ...listPeople(job),
    ['Started', whenOf(job.startedAt, m)],
    ...(job.endedAt === undefined ? [] : [['Ended', whenOf(job.endedAt, m)] satisfies HeaderFact]),
  ]
  const own = { id: 'about', title: 'About', now, limit: Number.POSITIVE_INFINITY }
  return panel({
    ...own,
    state: 'fresh',
    body: html`${pairs(rows)}${object ? html`<div class="steps">${linkButton({ text: `View ${parseKey(job.target).kind.replace('-', ' ')}`, href: object })}</div>` : ''}`,
  })
}

export const jobText = (m: JobView): string =>
  [
    `#${m.job.id} ${shown(m.job.title)}: ${m.job.state}${m.job.text ? `. ${shown(m.job.text)}` : ''}`,
    ...m.job.steps.map(
      (s) =>
        `  ${stepSigns[stateOfStep(s)][1].padEnd(8)}  ${shown(stepTitle(s))}${s.text ? `: ${shown(s.text)}` : ''}`,
    ),
    '',
  ].join('\n')

export const jobJson = ({ job }: Pick<JobView, 'job'>) => ({
  id: job.id,
  kind: job.kind,
  target: job.target,
  title: shown(job.title),
  state: job.state,
  text: job.text ? shown(job.text) : null,
  needsAttention: job.needsAttention === true,
  by: shown(job.by.name),
  started: iso(job.startedAt),
  ended: isoOr(job.endedAt),
  steps: job.steps.map((s) => ({
    name: shown(s.name),
    state: s.state,
    attempt: s.attempt,
    text: s.text ? shown(s.text) : null,
    started: isoOr(s.startedAt),
    ended: isoOr(s.endedAt),
  })),
  url: paths.job(job.id),
})

const listPeople = (job: Job): [string, string][] => {
  const { askedBy, approvedBy } = recordOfJob(job)
  const people: [string, string][] = [['Started by', shown(askedBy)]]
  return approvedBy ? [...people, ['Approved by', shown(approvedBy)]] : people
}
