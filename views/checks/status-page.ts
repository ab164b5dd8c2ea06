/** The status page for the household: names, states and their history, and no addresses. Markup of 2012, as on the wall. */
import { html } from 'hono/html'
import { days } from '../../lib/base/clock.ts'
import { count, dateTime } from '../../lib/base/format.ts'
import type { CheckHour, StatusTexts } from '../../lib/cluster/checks/types.ts'
import { shown, shownLines } from '../components/safe-text.ts'
import { type Band, letterOf, type WallMoment } from '../components/wall-screen.ts'
import type { Html } from '../layout.ts'
import { checkSigns } from '../panels/wall.ts'
import type { Status } from './state.ts'
import type { TitledCheck } from './titles.ts'
import { lettersOf, spansOf, uptimeOf, uptimeText } from './uptime.ts'

/** `days`: one letter of `lettersOf` for each day. `uptime`: from 0 to 1, over these days. */
export type PublicService = {
  name: string
  status: Status
  days: string
  uptime: number | undefined
}
export type StatusPage = {
  headline: string
  band: Band
  services: PublicService[]
  texts: StatusTexts
}

const SHOWN_DAYS = 90

export type StatusFacts = {
  checks: readonly TitledCheck[]
  historyOf(name: string): readonly CheckHour[]
  texts: StatusTexts
  now: number
}

export const statusPageOf = ({ checks, historyOf, texts, now }: StatusFacts): StatusPage => {
  const services = checks
    .filter(({ isListed }) => isListed)
    .map(({ check, is, title }) => {
      const spans = spansOf(historyOf(check.name), now, days(1), SHOWN_DAYS)
      const uptime = uptimeOf(spans.flat())
      return { name: shown(title), status: is, days: lettersOf(spans), uptime }
    })
  const [band, headline] = headOf(services)
  return { headline, band, services, texts }
}

const headOf = (services: readonly PublicService[]): [Band, string] => {
  if (services.length === 0)
    return ['grey', 'No services are listed here yet. An admin can choose them under Services.']
  const cases: [Band, Status[], string][] = [
    ['red', ['down'], 'down'],
    ['amber', ['flapping', 'retrying'], 'unstable'],
    ['amber', ['pending', 'paused'], 'in an unknown state'],
    ['well', ['maintenance'], 'in maintenance'],
  ]
  for (const [band, statuses, words] of cases) {
    const [first, ...more] = services.filter(({ status }) => statuses.includes(status))
    if (!first) continue
    const subject =
      more.length === 0 ? `${first.name} is` : `${count(more.length + 1, 'service')} are`
    return [band, `${subject} ${words}.`]
  }
  return ['well', 'All services are up.']
}

const rowOf = ({ name, status, days: letters, uptime }: PublicService): Html => {
  const sign = checkSigns[status]
  const words = uptime === undefined ? 'No history yet' : `Up ${uptimeText(uptime)} of the time`
  return html`<tr><td>${name}</td><td class="state ${sign}">${letterOf(sign)} ${status}</td></tr>
<tr class="past"><td colspan="2"><div class="days">${[...letters].map((letter) => html`<span class="${letter}"></span>`)}</div><p><span>${SHOWN_DAYS} days ago</span><span>${words}</span><span>Today</span></p></td></tr>\n`
}

const noteOf = ({ note, notedAt }: StatusTexts, timeZone: string): Html | '' =>
  note
    ? html`<div class="owner-note"><p>${shownLines(note)}</p><p class="when">Written on ${dateTime(notedAt, timeZone).slice(0, -3)}</p></div>`
    : ''

/** The ids are those in which static/wall.js tells that the page is out of date. */
export const statusFrame = (
  { band, headline, services, texts }: StatusPage,
  { now, clock, version, timeZone }: Omit<WallMoment, 'at'> & { timeZone: string },
): Html =>
  html`<div id="wall" class="${band}" data-now="${now}" data-clock="${clock}" data-version="${version}">
${texts.title ? html`<p class="title">${shown(texts.title)}</p>` : ''}<div class="band"><h1 id="says">${headline}</h1><p id="rest">Updated at ${clock}.</p></div>
${noteOf(texts, timeZone)}${services.length > 0 ? html`<table role="presentation"><tbody>\n${services.map(rowOf)}</tbody></table>` : ''}
</div>
`

export const statusPageText = ({ headline, services, texts }: StatusPage): string =>
  [
    shown(texts.title, ''),
    headline,
    shown(texts.note, ''),
    ...services.map(({ name, status }) => `  ${status.padEnd(11)}  ${name}`),
  ]
    .filter(Boolean)
    .join('\n')

export const statusPageJson = ({ headline, services, texts }: StatusPage) => ({
  title: texts.title,
  note: texts.note,
  headline,
  services: services.map(({ name, status, uptime }) => ({ name, status, uptime: uptime ?? null })),
})
