/** One check: its state, uptime and response times, and for admins its form. */
import { html } from 'hono/html'
import { days, hours } from '../../lib/base/clock.ts'
import { age, dateTime, duration } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { CheckProposal } from '../../lib/cluster/checks/proposals.ts'
import type { Check, CheckHour, CheckOutage, PastResult } from '../../lib/cluster/checks/types.ts'
import { curveBody, graphAssets } from '../cluster/graphs.ts'
import { head, type PageBody, pairLines, pairs } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { iso, isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { type LeaveAlone, leaveAlone, leftAloneNotes } from '../incidents/leave-alone.ts'
import type { Html } from '../layout.ts'
import { type CheckForm, checkForm, storedPanel } from './form.ts'
import { type CheckMaintenance, maintenanceFacts } from './maintenance.ts'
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

const offerOf = ({ id, name, address, port }: CheckProposal, next: string): Html =>
  html`<form class="steps" method="post" action="${paths.checkProposals()}"><input type="hidden" name="next" value="${next}"><input type="hidden" name="id" value="${id}">
<span>${shown(name)} listens at <code>${shown(address)}</code>, port ${port}.</span>${button({ text: 'Add this check', label: `Add this check: ${shown(name)}`, kind: 'primary' })}</form>`

/** `proposals`: of its guest. `next`: the page to return to. */
const advicePanel = (advice: string, proposals: readonly CheckProposal[], next: string): Html =>
  storedPanel(
    'advice',
    'What to do',
    html`<p class="warn">${glyph('attention')} ${shown(advice)}</p>${
      proposals.length > 0
        ? html`<p>Jarvis can ask the guest at its own address:</p>${proposals.map((one) => offerOf(one, next))}`
        : ''
    }`,
  )

type Moment = { now: number; timeZone: string }

/** A flapping service can have hundreds. */
const MOST_SHOWN = 20
const NONE = 'No outages in the last 90 days.'

const cellsOf = ({ from, until, reason }: CheckOutage, { now, timeZone }: Moment) => ({
  start: dateTime(from, timeZone).slice(0, 16),
  length: until === undefined ? `${age(from, now)} so far` : age(from, until),
  reason: shown(reason),
})

const tableOf = (outages: readonly CheckOutage[], moment: Moment): Html =>
  html`<table class="plain outages"><thead><tr><th scope="col">Start</th><th scope="col">Length</th><th scope="col">Reason</th></tr></thead><tbody>${outages.map(
    (outage) => {
      const { start, length, reason } = cellsOf(outage, moment)
      return html`<tr><td>${start}</td><td>${length}</td><td>${reason}</td></tr>`
    },
  )}</tbody></table>`

const outagesPart = (outages: readonly CheckOutage[], moment: Moment): Html => {
  if (outages.length === 0) return html`<p class="note">${NONE}</p>`
  const earlier = outages.slice(MOST_SHOWN)
  return html`${tableOf(outages.slice(0, MOST_SHOWN), moment)}${
    earlier.length > 0
      ? html`<details><summary>Earlier outages</summary>${tableOf(earlier, moment)}</details>`
      : ''
  }`
}

const outageLines = (outages: readonly CheckOutage[], moment: Moment): string[] => [
  outages.length === 0 ? NONE : 'Outages',
  ...outages.map((outage) => {
    const { start, length, reason } = cellsOf(outage, moment)
    return `  ${start}  ${length}  ${reason}`
  }),
]

const outageJson = ({ from, until, reason }: CheckOutage, now: number) => ({
  start: iso(from),
  end: isoOr(until),
  lengthS: Math.max(0, Math.round(((until ?? now) - from) / 1000)),
  reason: shown(reason),
})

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
