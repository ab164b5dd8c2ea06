/** One environment: its steps and log, its terminals, what can be done with it. */

import { html } from 'hono/html'
import { agentOf } from '../../lib/base/agents.ts'
import { stepTitle } from '../../lib/base/display-names.ts'
import { duration } from '../../lib/base/format.ts'
import type { Job } from '../../lib/base/job.ts'
import { recordOfJob } from '../../lib/base/sentences/record.ts'
import { paths } from '../../lib/base/urls.ts'
import type { AskedQuestion } from '../../lib/workspaces/agents/steps.ts'
import type { ClaudeRun } from '../../lib/workspaces/agents/types.ts'
import type { SettingDiff } from '../../lib/workspaces/environments/files/differences.ts'
import type { EnvironmentFile } from '../../lib/workspaces/environments/files/environment-files.ts'
import type { TerminalWithViewers } from '../../lib/workspaces/terminals/terminals.ts'
import { block } from '../account/block.ts'
import { questionCard } from '../claude/question.ts'
import { formLinks } from '../cluster/filters.ts'
import type { Got } from '../cluster/loaded.ts'
import { type HeaderFact, head, type PageBody, pairLines, pairs } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { type ButtonKind, button } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import { type TerminalFiles, terminalStrip } from '../components/terminal-strip.ts'
import { jobActions, logPanel } from '../jobs/job.ts'
import { jobSteps, signOf } from '../jobs/steps.ts'
import type { Html } from '../layout.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import {
  type EnvironmentList,
  environments as listPanel,
  markCurrent,
} from '../panels/environments.ts'
import { filesBlock } from './list.ts'
import { applyForm, differenceList } from './plan.ts'
import { runLine, runsBlock } from './runs.ts'
import { type HostedServiceRow, serviceLine, servicesBlock } from './services.ts'
import { type EnvironmentSnapshotRow, snapshotsPanel } from './snapshots.ts'
import { describePlace, describeState, type EnvironmentRow, environmentSign } from './state.ts'
import { type EnvironmentUsage, usageBlock } from './usage.ts'

export type EnvironmentPage = {
  now: number
  timeZone: string
  row: EnvironmentRow
  /** The end of the log of its newest job. */
  log: string
  isLogHidden?: boolean
  /** The step whose log was asked for. */
  step?: string | undefined
  /** A person has chosen a log, so it is not folded. */
  isLogChosen: boolean
  /** The newest first; undefined if they were not read. */
  snapshots?: Got<EnvironmentSnapshotRow[]> | undefined
  usage: EnvironmentUsage
  canSkip: boolean
  canRetry: boolean
  followUp?: string | undefined
  /** Seconds that the last job of the same kind and name took. */
  tookBefore: number | undefined
  /** All its jobs, the newest first. */
  jobs: readonly Job[]
  /** Between what it was built from and its file; undefined without a readable file. */
  differences: readonly SettingDiff[] | undefined
  /** The file is as it was, and only the rules in the container do not fit it. */
  isOnlyPorts?: boolean | undefined
  /** Undefined if the viewer may not open terminals, or it does not run. */
  terminal: { files: TerminalFiles; open: TerminalWithViewers | undefined } | undefined
  runs: readonly ClaudeRun[]
  questions: readonly AskedQuestion[]
  /** For the column that leads to the others. */
  all: EnvironmentList
  files: readonly EnvironmentFile[]
  services: readonly HostedServiceRow[]
  mayAct: boolean
  isDemo: boolean
}

export const environmentPage = (m: EnvironmentPage): PageBody => {
  const { row } = m
  const { environment, lease } = row
  const job = jobInFront(m)
  const { name } = environment
  const [state, label] = environmentSign(row)
  const isWorking = job?.state === 'running'
  // `starting` outlasts the job until the cluster lists the container.
  const isChanging = isWorking || row.state === 'starting'
  return {
    title: name,
    assets: ['question.css'],
    reloadS: isChanging && !m.step ? 5 : USUAL_RELOAD_S,
    live: job
      ? [
          `job-${job.id}`,
          ...(isWorking && !m.step && !m.isLogHidden ? [`job-log-${job.id}` as const] : []),
        ]
      : [],
    body: html`${head([{ text: 'Environments', href: paths.environments() }, { text: name }], {
      sign: { state, label },
      title: name,
      // The steps below tell what a job does, and stay current.
      facts: [
        isWorking ? lastTime(m) : describeState(row),
        describePlace(environment),
        lease ?? '',
      ].filter(Boolean),
    })}
${job ? atWork(m, job) : atRest(m)}
${formLinks([
  { text: 'text', href: `${paths.environment(name)}?as=text` },
  { text: 'JSON', href: `${paths.environment(name)}?as=json` },
])}`,
  }
}

const lastTime = ({ tookBefore }: EnvironmentPage): string =>
  tookBefore === undefined ? '' : `last time this took ${duration(tookBefore)}`

/** A job that runs or has failed takes the page, unless the environment can be used. */
const jobInFront = ({ row: { job, state } }: EnvironmentPage): Job | undefined =>
  job?.state === 'done' || state === 'running' ? undefined : job

const atWork = (m: EnvironmentPage, job: Job): Html =>
  html`<div class="columns environment at-work job"><div>${jobSteps({ ...m, job })}</div>
<div>${logPart(m, job)}</div>
<div>${sidePart(m)}</div></div>`

const atRest = (m: EnvironmentPage): Html => {
  const { job, environment } = m.row
  return html`<div class="columns environment job"><div class="which">${listPanel.html(markCurrent(m.all, environment.name))}${filesBlock(m)}${usageBlock(m)}</div>
<div>${m.row.state === 'gone' ? goneBlock(m) : ''}${terminalPart(m)}${environment.settings.claude ? html`${claudePart(m)}${taskForm(m)}` : ''}${job ? lastJob(m, job) : ''}</div>
<div>${sidePart(m)}</div></div>`
}

const goneBlock = ({ isDemo }: EnvironmentPage): Html =>
  block(
    'container-gone',
    'Container missing',
    html`<p>${isDemo ? 'In demo mode, containers end when Jarvis stops.' : 'Proxmox no longer lists it.'} Press Forget, then build it again from its file.</p>`,
  )

const claudePart = (m: EnvironmentPage): Html => {
  const isOpen = m.runs.some(({ endedAt }) => endedAt === undefined)
  return html`<div id="claude-here"${isOpen ? html` data-running` : ''}>${m.questions.map((question) => questionCard(question, m))}${runsBlock({ ...m, mayAct: false })}</div>`
}

const taskForm = ({ row, mayAct }: EnvironmentPage): Html | '' =>
  mayAct && row.state === 'running'
    ? block(
        'new-task',
        'New task',
        html`<form method="post" action="${paths.claude()}" class="claude-new"><input type="hidden" name="environment" value="${row.environment.name}">
<div class="field"><label for="prompt">What should ${agentOf(row.environment.settings.claude).shortName} do?</label><textarea id="prompt" name="prompt" class="input" rows="3" required></textarea></div>
<div class="steps">${button({ text: 'Start', kind: 'primary' })}<a href="${paths.claude({ environment: row.environment.name })}">Limits, model and mode</a></div></form>`,
      )
    : ''

const logPart = (m: EnvironmentPage, job: Job): Html =>
  html`${logPanel({ ...m, job })}${m.mayAct ? html`${jobActions(job.id)}${retryForm(m.row, job)}` : ''}`

const retryForm = ({ environment }: EnvironmentRow, { kind, state, steps }: Job): Html | '' => {
  if (kind !== 'environment-build' || state === 'running' || state === 'done') return ''
  const begun = steps.filter((step) => step.state !== 'waiting').reverse()
  return html`<form class="retry-from" method="post" action="${paths.environmentAction(environment.name, 'retry')}">
<div class="field"><label for="from">Or retry from a step</label><select id="from" name="from">${begun.map(({ name }) => html`<option>${name}</option>`)}</select></div>${button({ text: 'Retry from step' })}</form>`
}

const lastJob = (m: EnvironmentPage, job: Job): Html =>
  html`<details class="last-job"${m.terminal?.open && job.state === 'done' && !m.isLogChosen ? '' : html` open`}><summary>${shown(job.title)}: ${job.state}</summary>${jobSteps({ ...m, job })}${logPart(m, job)}</details>`

const sidePart = (m: EnvironmentPage): Html =>
  html`${changedFileBlock(m)}${m.services.length > 0 ? servicesBlock(m.services, m.mayAct) : ''}${m.mayAct ? actionsBlock(m.row) : ''}${m.snapshots ? snapshotsPanel(m.snapshots, m.row.environment, m) : ''}${aboutBlock(m)}${jobsBlock(m)}`

const terminalPart = ({ terminal, row: { environment } }: EnvironmentPage): Html | '' => {
  if (!terminal) return ''
  const { files, open } = terminal
  if (open)
    return html`<div class="terminal-page">${terminalStrip({ files, tabs: [{ ...open, here: true }], open: { id: open.id, mode: 'work' } })}</div>`
  return html`<form class="steps" method="post" action="${paths.terminals()}">
<input type="hidden" name="target" value="guest/${environment.vmid}"><input type="hidden" name="next" value="${paths.environment(environment.name)}">
${button({ text: 'Open a terminal', icon: 'terminal', kind: 'primary' })}<span class="reason">The session keeps running when you leave.</span></form>`
}

type Offer = {
  action: Parameters<typeof paths.environmentAction>[1]
  text: string
  kind?: ButtonKind
  /** What it means. */
  note?: string
  fields?: Record<string, string>
}

const offersFor = ({ state, environment, lease, job }: EnvironmentRow): Offer[] => {
  const isWorking = job?.state === 'running'
  return [
    ...(state === 'stopped' ? [{ action: 'start', text: 'Start' } as const] : []),
    ...(state === 'running' ? [{ action: 'stop', text: 'Stop' } as const] : []),
    ...(lease
      ? [{ action: 'extend', text: 'Extend by 1 day', fields: { lifetime: '1d' } } as const]
      : []),
    ...(environment.hasSnapshot && !isWorking
      ? [{ action: 'reset', text: 'Reset', note: 'to the state after its build' } as const]
      : []),
    { action: 'destroy', text: 'Delete', kind: 'danger', note: 'with its disk, after an approval' },
    {
      action: 'destroy',
      text: 'Delete with backups',
      kind: 'danger',
      fields: { backups: 'delete' },
    },
    ...(!isWorking
      ? [{ action: 'forget', text: 'Forget', note: 'changes nothing in Proxmox' } as const]
      : []),
  ]
}

const actionsBlock = (row: EnvironmentRow): Html =>
  block(
    'environment-actions',
    'Actions',
    html`<ul class="actions untiered">${offersFor(row).map(
      ({ action, text, kind, note, fields = {} }) =>
        html`<li><form method="post" action="${paths.environmentAction(row.environment.name, action)}">${Object.entries(
          fields,
        ).map(
          ([name, value]) => html`<input type="hidden" name="${name}" value="${value}">`,
        )}${button({ text, kind, asks: kind === 'danger' || action === 'reset' })}</form><span>${note ?? ''}</span></li>`,
    )}</ul>`,
  )

const describeLogin = ({ address, settings: { access } }: EnvironmentRow['environment']): string =>
  `ssh ${access.user}@${shown(address)}${access.ssh_keys.length > 0 ? '' : ' (first add your key to access.ssh_keys)'}`

const factsOf = (m: EnvironmentPage): [string, string][] => {
  const { environment } = m.row
  const { platform, access } = environment.settings
  return [
    ['Created', `${whenOf(environment.createdAt, m)} by ${shown(environment.createdBy)}`],
    ['Container', describePlace(environment)],
    ['Size', `${platform.cores} cores, ${platform.memory} MiB, ${platform.disk} GiB`],
    ['User', access.user],
    ...(environment.address
      ? [['SSH', describeLogin(environment)] satisfies [string, string]]
      : []),
    ...(m.row.usd ? [['Cost of runs', `$${m.row.usd.toFixed(2)}`] satisfies [string, string]] : []),
  ]
}

const aboutBlock = (m: EnvironmentPage): Html => {
  const { environment, file: fileName = environment.name } = m.row
  const guest: HeaderFact[] =
    environment.vmid === undefined
      ? []
      : [
          [
            'Metrics',
            html`<a href="${paths.guest(environment.vmid)}">guest ${environment.vmid}</a>`,
          ],
        ]
  const file: HeaderFact[] =
    m.differences === undefined
      ? []
      : [['File', html`<a href="${paths.environmentFile(fileName)}">${fileName}.yaml</a>`]]
  return block('about', 'About', html`${pairs([...factsOf(m), ...guest, ...file])}`)
}

const changedFileBlock = (m: EnvironmentPage): Html | '' => {
  const { differences = [], isOnlyPorts, row, mayAct } = m
  if (differences.length === 0) return ''
  const { name, readyAt } = row.environment
  const next = applyForm(name, differences, readyAt !== undefined)
  return block(
    'changed-file',
    isOnlyPorts ? 'Its ports differ from its file' : 'Its file has changed',
    html`${differenceList(differences)}${mayAct ? next : ''}`,
  )
}

const jobsBlock = (m: EnvironmentPage): Html =>
  block(
    'runs',
    'History',
    html`<ol class="feed">${m.jobs.map((job) => {
      const [sign, word] = signOf(job)
      return html`<li><time>${whenOf(job.startedAt, m)}</time>${glyph(sign, word)}<p><a href="${paths.job(job.id)}">${shown(job.title)}</a></p><span class="who">${shown(recordOfJob(job).askedBy)}</span></li>
`
    })}</ol>`,
  )

export const environmentText = (m: EnvironmentPage): string => {
  const { row, jobs } = m
  return [
    `${row.environment.name}: ${describeState(row)}${row.lease ? `, ${row.lease}` : ''}`,
    ...pairLines(factsOf(m)),
    ...m.services.map(serviceLine),
    ...m.runs.map(runLine),
    ...(row.job?.steps ?? []).map(
      (step) =>
        `  ${step.state.padEnd(8)}  ${shown(stepTitle(step))}${step.text ? `: ${shown(step.text)}` : ''}`,
    ),
    '',
    ...jobs.map(
      (job) => `#${job.id}  ${whenOf(job.startedAt, m)}  ${shown(job.title)}: ${job.state}`,
    ),
  ].join('\n')
}
