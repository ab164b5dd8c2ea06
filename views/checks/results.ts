/** The last results of a check, as a bar, as text and as JSON. */
import { html } from 'hono/html'
import { count, dateTime } from '../../lib/base/format.ts'
import type { PastResult } from '../../lib/cluster/checks/types.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { responseSeconds, responseText } from './uptime.ts'

/** As many as lib/cluster/checks/recent.ts keeps. */
const SLOTS = 50

/** The class of a bar, and its top: the height tells the same as the colour. */
const BARS: Record<PastResult['status'], [name: string, top: number]> = {
  up: ['up', 0],
  retrying: ['partly', 5],
  down: ['down', 10],
  maintenance: ['idle', 13],
  pending: ['idle', 13],
}

const lineOf = ({ at, status, text, ms }: PastResult, timeZone: string): string =>
  `${dateTime(at, timeZone)} ${status}: ${shown(text)}${ms === undefined ? '' : `, ${responseText(ms)}`}`

const captionOf = (results: readonly PastResult[]): string => {
  if (results.length === 0) return 'No results yet'
  const passed = results.filter(({ code }) => code === 'ok').length
  return `Last ${count(results.length, 'result')}: ${passed} passed`
}

/** The newest is on the right. */
export const resultsBar = (results: readonly PastResult[], timeZone: string): Html => {
  const free = SLOTS - results.length
  const empty = Array.from({ length: free }, (_, i) => `M${i * 4} 14h3V16h-3z`).join('')
  const bars = results.map((result, i) => {
    const [name, top] = BARS[result.status]
    const x = (free + i) * 4
    // The first rectangle is invisible, and gives low bars their title over the whole height.
    return html`<g><title>${lineOf(result, timeZone)}</title><rect class="slot" x="${x}" width="4" height="16"/><rect class="${name}" x="${x}" y="${top}" width="3" height="${16 - top}"/></g>`
  })
  const caption = captionOf(results)
  return html`<p>${caption}</p><svg id="results" class="uptime" role="img" aria-label="${caption}" viewBox="0 0 ${SLOTS * 4} 16" preserveAspectRatio="none"><path class="none" d="${empty}"/>${bars}</svg>`
}

/** The newest first. */
export const resultLines = (results: readonly PastResult[], timeZone: string): string[] => [
  captionOf(results),
  ...results.map((result) => `  ${lineOf(result, timeZone)}`).reverse(),
]

export const resultJson = ({ at, status, code, text, ms }: PastResult) => ({
  at: iso(at),
  status,
  result: code,
  text: shown(text),
  responseS: responseSeconds(ms),
})
