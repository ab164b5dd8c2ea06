/** The checks as tiles on the dashboard, the worst first; empty while there are none. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import type { PanelData } from '../panels/types.ts'
import { type JudgedCheck, judged, signs, statusText, summaryOf } from './state.ts'

const MOST = 12

/** An element that the live stream replaces. It holds no figures, so that it is sent only on a change. */
export const checksSummary = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
): { html: Html; text: string } => {
  const all = judged(snapshot, extra)
  return {
    html: html`<div id="hud-checks">${all.length > 0 ? panelOf(all) : ''}</div>`,
    text: summaryOf(all),
  }
}

const panelOf = (all: readonly JudgedCheck[]): Html =>
  panel({
    id: 'hud-checks-list',
    title: 'Services',
    state: 'fresh',
    now: 0,
    limit: Number.POSITIVE_INFINITY,
    count: summaryOf(all),
    action: html`<a href="${paths.services()}">all services</a>`,
    body: html`<ul class="service-tiles">${all.slice(0, MOST).map(tileOf)}</ul>`,
  })

const tileOf = (one: JudgedCheck): Html => {
  const name = shown(one.check.name)
  const status = statusText(one)
  return html`<li><a href="${paths.check(one.check.name)}" data-is="${signs[one.is]}" title="${name}, ${status}">${glyph(signs[one.is])}<b>${name}</b> <span>${status}</span></a></li>`
}
