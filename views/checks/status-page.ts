/** The status page for the household: names and states, and nothing else. Markup of 2012, as on the wall. */
import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { shown } from '../components/safe-text.ts'
import { type Band, letterOf, type WallMoment } from '../components/wall-screen.ts'
import type { Html } from '../layout.ts'
import { checkSigns } from '../panels/wall.ts'
import type { JudgedCheck, Status } from './state.ts'

export type Service = { name: string; status: Status }
export type StatusPage = { headline: string; band: Band; services: Service[] }

export const statusPageOf = (checks: readonly JudgedCheck[]): StatusPage => {
  const services = checks
    .filter(({ isListed }) => isListed)
    .map(({ check, is }) => ({ name: shown(check.name), status: is }))
  const [band, headline] = headOf(services)
  return { headline, band, services }
}

const headOf = (services: readonly Service[]): [Band, string] => {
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

const rowOf = ({ name, status }: Service): Html => {
  const sign = checkSigns[status]
  return html`<tr><td>${name}</td><td class="state ${sign}">${letterOf(sign)} ${status}</td></tr>\n`
}

/** The ids are those in which static/wall.js tells that the page is out of date. */
export const statusFrame = (
  { band, headline, services }: StatusPage,
  { now, clock, version }: Omit<WallMoment, 'at'>,
): Html =>
  html`<div id="wall" class="${band}" data-now="${now}" data-clock="${clock}" data-version="${version}">
<div class="band"><h1 id="says">${headline}</h1><p id="rest">Updated at ${clock}.</p></div>
${services.length > 0 ? html`<table role="presentation"><tbody>\n${services.map(rowOf)}</tbody></table>` : ''}
</div>
`

export const statusPageText = ({ headline, services }: StatusPage): string =>
  [headline, ...services.map(({ name, status }) => `  ${status.padEnd(11)}  ${name}`)].join('\n')
