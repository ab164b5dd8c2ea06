/** One check: its state, uptime and response times, and for admins its form. */
import { html } from 'hono/html'
import { days, hours } from '../../lib/base/clock.ts'
import { dateTime, duration } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { CheckProposal } from '../../lib/cluster/checks/proposals.ts'
import type { Check, CheckHour, CheckOutage, PastResult } from '../../lib/cluster/checks/types.ts'
import { curveBody, graphAssets } from '../cluster/graphs.ts'
import { head, type PageBody, pairLines, pairs } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton } from '../components/button.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { type LeaveAlone, leaveAlone, leftAloneNotes } from '../incidents/leave-alone.ts'
import type { Html } from '../layout.ts'
import { advicePanel } from './advice.ts'
import { type CheckForm, checkForm, storedPanel } from './form.ts'
import { type CheckMaintenance, maintenanceFacts } from './maintenance.ts'
import { outageJson, outageLines, outagesPart } from './outages.ts'
import { resultJson, resultLines, resultsBar } from './results.ts'
import {
  checkJson,
  type JudgedCheck,
  linkOf,
  nameProtocol,
  signs,
  statusText,
  targetOf,
} from './state.ts'
import { lettersOf, responseText, spansOf, uptimeBars, uptimeOf, uptimeText } from './uptime.ts'

export type CheckPage = JudgedCheck & {
  now: number
  timeZone: string
  history: readonly CheckHour[]
  results: readonly PastResult[]
  outages: readonly CheckOutage[]
  /** For its guest, if its last result has advice and the viewer is an admin. */
  proposals: readonly CheckProposal[]
  /** The check that it depends on exists. */
  hasParent: boolean
  mayRun: boolean
  maintenance: CheckMaintenance
  leaveAlone: LeaveAlone
  /** It also accepts a push URL from before a restore. */
  hasFormerUrl: boolean
  /** Both for admins only. */
  form: CheckForm | undefined
  pushUrl: string | undefined
}

const ORIGINS = {
  file: 'jarvis.yaml',
  added: 'this page',
  environment: 'the file of its environment',
}

const retriesText = ({ retries, retrySeconds, everySeconds }: Check): string | undefined => {
  if (!retries) return undefined
  const every = retrySeconds ?? everySeconds
  return `${retries}, every ${duration(every)}; down after ${duration(retries * every)}`
}

const factsOf = (m: CheckPage): [string, string][] => {
  const { check, last, owner, pushedAt, hasPassed } = m
  // A push check has no runs, so its result has no time.
  const lastAt = last && check.type !== 'push' ? `, at ${whenOf(last.at, m)}` : ''
  const facts: [string, string | undefined][] = [
    ['Status', `${statusText(m)}, since ${whenOf(m.since, m)}`],
    [nameProtocol(check), targetOf(check)],
    [
      'Last result',
      last && !m.isPaused
        ? `${last.text}${last.ms === undefined ? '' : `, ${responseText(last.ms)}`}${lastAt}`
        : undefined,
    ],
    [
      'Last call',
      (hasPassed || last?.code === 'reported') && pushedAt ? whenOf(pushedAt, m) : undefined,
    ],
    check.schedule ? ['Schedule', check.schedule] : ['Interval', duration(check.everySeconds)],
    [
      'Awaited run',
      m.dueAt ? `${dateTime(m.dueAt, m.timeZone).slice(0, 16)} (${m.timeZone})` : undefined,
    ],
    ['Retries', retriesText(check)],
    [
      'Certificate expires',
      last?.certificate && dateTime(last.certificate.until, m.timeZone).slice(0, 10),
    ],
    ['Guest', check.guest && `${check.guest} ${m.guest?.name ?? '(not found)'}`],
    ['Node', check.node],
    [owner?.kind === 'container' ? 'Docker container' : 'systemd unit', owner?.name],
    ['Depends on', check.dependsOn && `${check.dependsOn}${m.hasParent ? '' : ' (not found)'}`],
    ['Defined in', ORIGINS[check.origin]],
  ]
  return facts.flatMap(([what, is]) => (is ? [[what, shown(is)] as [string, string]] : []))
}

const periodsOf = ({ history, now }: CheckPage) => [
  { words: 'Last 24 hours', spans: spansOf(history, now, hours(1), 24) },
  { words: 'Last 90 days', spans: spansOf(history, now, days(1), 90) },
]

export const checkPage = (m: CheckPage): PageBody => {
  const title = shown(m.check.name)
  return {
    title,
    assets: ['checks.css', ...graphAssets],
    body: html`${head([{ text: 'Checks', href: paths.services() }, { text: title }], {
      title,
      sign: { state: signs[m.is], label: m.is },
    })}
${leftAloneNotes(m.leaveAlone)}${m.last?.advice ? advicePanel(m.last.advice, m.proposals, paths.check(m.check.name)) : ''}<div class="columns"><div>${storedPanel('check', 'Check', html`${pairs(factsOf(m))}${pushPart(m)}${buttonsOf(m)}`)}${storedPanel('outages', 'Outages', outagesPart(m.outages, m))}</div>
<div>${storedPanel('history', 'Uptime', historyOf(m))}</div></div>
${m.form && m.check.origin === 'added' ? storedPanel('edit', 'Edit', editPart(m, m.form)) : ''}`,
  }
}

const formerUrlNote = html`<p class="note">This URL is new, because the check was restored from a backup without secrets. The old one keeps working.</p>`

const pushPart = ({ pushUrl, hasFormerUrl }: CheckPage): Html | '' =>
  pushUrl
    ? html`<p class="note">Call this at the end of the job. To report a failure, add <code>/fail</code>, or the exit code as <code>/$?</code>.</p><p><code>curl -fsS ${pushUrl}</code></p>${hasFormerUrl ? formerUrlNote : ''}`
    : ''

const buttonsOf = (m: CheckPage): Html => {
  const { check, guest, mayRun, isPaused } = m
  const link = linkOf(check)
  return html`<div class="steps">${
    mayRun && !isPaused && check.type !== 'push'
      ? html`<form method="post" action="${paths.checkAction(check.name, 'run')}">${button({ text: 'Check now' })}</form>`
      : ''
  }${leaveAlone(m.leaveAlone)}${link ? html`<a class="btn" href="${link}" rel="noreferrer" target="_blank">Open service</a>` : ''}${
    guest ? linkButton({ text: 'View guest', href: paths.guest(check.guest!) }) : ''
  }</div>`
}

const editPart = ({ check }: CheckPage, form: CheckForm): Html =>
  html`${checkForm(paths.check(check.name), 'Save', form)}
<details><summary>Delete</summary><form method="post" action="${paths.checkAction(check.name, 'delete')}" class="steps">${button({ text: 'Delete check and its history', kind: 'danger' })}</form></details>`

const meanOf = ([hour]: readonly CheckHour[]): number | null =>
  hour?.answers ? hour.ms / hour.answers : null

const historyOf = (m: CheckPage): Html => {
  const periods = periodsOf(m)
  const means = periods[0]!.spans.map(meanOf)
  const to = m.now - (m.now % hours(1)) + hours(1)
  const past = {
    range: 'day',
    from: to - days(1),
    to,
    step: hours(1),
    series: { load: means },
    isNow: true,
  } as const
  const series = [{ key: 'load' as const, words: 'ms response time, mean of the hour' }]
  return html`${resultsBar(m.results, m.timeZone)}${periods.map(({ words, spans }) => {
    const text = `${words}: ${uptimeText(uptimeOf(spans.flat()))}`
    return html`<p>${text}</p>${uptimeBars(lettersOf(spans), text)}`
  })}${means.filter((mean) => mean !== null).length > 1 ? curveBody(past, { id: 'response', title: 'Response time', kind: 'number', series }, [], m) : ''}`
}

export const checkText = (m: CheckPage): string =>
  [
    shown(m.check.name),
    ...(m.last?.advice ? [shown(m.last.advice)] : []),
    ...pairLines([
      ...factsOf(m),
      ...maintenanceFacts(m.maintenance, m.timeZone),
      ...periodsOf(m).map(({ words, spans }): [string, string] => [
        words,
        uptimeText(uptimeOf(spans.flat())),
      ]),
    ]),
    '',
    ...outageLines(m.outages, m),
    '',
    ...resultLines(m.results, m.timeZone),
  ].join('\n')

export const checkPageJson = (m: CheckPage) => ({
  ...checkJson(m),
  pushUrl: m.pushUrl ?? null,
  advice: m.last?.advice ? shown(m.last.advice) : null,
  results: m.results.map(resultJson),
  outages: m.outages.map((outage) => outageJson(outage, m.now)),
  hours: m.history.map((hour) => {
    const mean = meanOf([hour])
    return {
      at: iso(hour.at),
      upS: Math.round(hour.up),
      downS: Math.round(hour.down),
      responseS: mean && mean / 1000,
    }
  }),
})
