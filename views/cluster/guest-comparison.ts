/** Two guests in the same graphs. */

import { html } from 'hono/html'
import { cut } from '../../lib/base/output/columns.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import {
  type Curve,
  curveLines,
  curvePanel,
  graphAssets,
  type Past,
  type PastKey,
  pastJson,
} from './graphs.ts'
import { head, type PageBody } from './page-header.ts'
import { type RangeName, rangeSwitch } from './time-range.ts'

type Side = { guest: GuestState; past: Past }
export type GuestComparisonView = {
  now: number
  timeZone: string
  /** Both over the same steps. */
  sides: readonly [Side, Side]
  /** All guests, to choose from. */
  guests: readonly GuestState[]
}

const readings: [PastKey, string, Curve['kind']][] = [
  ['cpu', 'CPU', 'percent'],
  ['memory', 'Memory', 'bytes'],
  ['diskread', 'Disk read', 'rate'],
  ['diskwrite', 'Disk write', 'rate'],
  ['netin', 'Network in', 'rate'],
  ['netout', 'Network out', 'rate'],
]

const nameOf = (g: GuestState) => `${guestRef(g)} ${cut(shown(g.name), 24)}`

const graphsOf = ({ sides: [first, second] }: GuestComparisonView) =>
  readings.map(([key, title, kind]): { past: Past; curve: Curve } => ({
    past: {
      ...first.past,
      series: { [key]: first.past.series[key], compared: second.past.series[key] ?? [] },
      isNow: first.past.isNow && second.past.isNow,
      incidents: [first, second].flatMap(({ past }) => past.incidents ?? []),
    },
    curve: {
      id: key,
      title,
      kind,
      series: [
        { key, words: `(${nameOf(first.guest)})` },
        { key: 'compared', words: `(${nameOf(second.guest)})` },
      ],
    },
  }))

/** Among more guests, the number is typed. */
const MOST_OPTIONS = 200

/** The choice of a second guest, running ones first; nothing if there is none. */
export const compareForm = (
  vmid: string,
  guests: readonly GuestState[],
  range: RangeName,
  chosen?: string,
): Html | '' => {
  const options = guests
    .filter((g) => guestRef(g) !== vmid && !g.template)
    .sort((a, b) => Number(b.condition === 'running') - Number(a.condition === 'running'))
    .map(
      (g) =>
        html`<option value="${guestRef(g)}"${guestRef(g) === chosen ? ' selected' : ''}>${nameOf(g)}</option>`,
    )
  if (options.length === 0) return ''
  const choice =
    options.length > MOST_OPTIONS
      ? html`<input class="input" name="with" value="${chosen}" size="9" inputmode="numeric" required placeholder="Guest ID" aria-label="Guest to compare with">`
      : html`<select name="with" aria-label="Guest to compare with">${options}</select>`
  return html`<form class="compare" method="get" action="${paths.guestComparison(vmid)}"><input type="hidden" name="span" value="${range}">
<span aria-hidden="true">Compare with</span><div class="field">${choice}</div>${button({ text: 'Compare' })}</form>`
}

export const comparisonPage = (m: GuestComparisonView): PageBody => {
  const [
    {
      guest,
      past: { range },
    },
    { guest: other },
  ] = m.sides
  const title = `${nameOf(guest)} and ${nameOf(other)}`
  const path = [
    { text: 'Guests', href: paths.guests() },
    { text: guestRef(guest), href: paths.guest(guestRef(guest), range) },
    { text: 'Comparison' },
  ]
  const spans = rangeSwitch(range, (span) =>
    paths.guestComparison(guestRef(guest), { with: guestRef(other), span }),
  )
  const right = html`${compareForm(guestRef(guest), m.guests, range, guestRef(other))}${spans}`
  return {
    title,
    assets: graphAssets,
    body: html`${head(path, { title, facts: failuresOf(m), right })}
<div class="columns">${graphsOf(m).map(({ past, curve }) => html`<div>${curvePanel(past, curve, [], m)}</div>`)}</div>`,
  }
}

const failuresOf = ({ sides }: GuestComparisonView) =>
  sides.flatMap(({ guest, past }) =>
    past.failure ? [`${guestRef(guest)}: ${shown(past.failure)}`] : [],
  )

export const comparisonText = (m: GuestComparisonView): string =>
  [
    ...failuresOf(m),
    ...graphsOf(m).flatMap(({ past, curve }) => curveLines(past, [curve], m)),
  ].join('\n')

export const comparisonJson = ({ sides }: GuestComparisonView) => ({
  guests: sides.map(({ guest: { vmid, name }, past }) => ({ vmid, name, history: pastJson(past) })),
})
