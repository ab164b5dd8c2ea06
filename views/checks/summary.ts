/** The checks on the dashboard, the worst first; empty while there are none. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import type { PanelData } from '../panels/types.ts'
import { type JudgedCheck, judged, signs, summaryOf } from './state.ts'

const MOST = 6

/** An element that the live stream replaces. It holds no figures, so that it is sent only on a change. */
export const checksSummary = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
): { html: Html; text: string } => {
  const all = judged(snapshot, extra)
  return {
    html: html`<div id="hud-checks" class="pair short-lists">${all.length > 0 ? panelOf(all) : ''}</div>`,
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
    tools: html`<a class="further" href="${paths.services()}">${summaryOf(all)}</a>`,
    body: html`<ul>${all
      .slice(0, MOST)
      .map(
        ({ is, check }) =>
          html`<li>${glyph(signs[is], is)}<a href="${paths.check(check.name)}">${shown(check.name)}</a></li>`,
      )}</ul>`,
  })
