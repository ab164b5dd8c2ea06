/** What Jarvis noticed within the last day that is not urgent; nearly all of it on the first day. */
import { html } from 'hono/html'
import { days } from '../../lib/base/clock.ts'
import { headlineOf, problemSentence } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { ProblemKind } from '../../lib/incidents/problems/registry.ts'
import { button, linkButton } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { remedyFor } from '../incidents/remedy.ts'
import type { Html } from '../layout.ts'
import type { PanelData } from './types.ts'

const MOST = 5

const noticedIn = ({ problems = [], incidents, now }: PanelData): PresentProblem[] => {
  const recent = new Set(
    incidents?.open.filter(({ openedAt }) => now - openedAt < days(1)).map(({ id }) => id),
  )
  return problems.filter((p) => p.severity === 'info' && recent.has(p.incident))
}

/** An element that the live stream replaces; empty if there is nothing to say. */
export const noticed = (extra: PanelData): Html => {
  const found = noticedIn(extra)
  return html`<div id="noticed">${found.length === 0 ? '' : panelOf(found)}</div>
`
}

const panelOf = (found: readonly PresentProblem[]): Html =>
  panel({
    id: 'noticed-list',
    title: 'Recommendations',
    state: 'fresh',
    // Fixed, so that the same findings are not sent again.
    now: 0,
    limit: Number.POSITIVE_INFINITY,
    count: String(found.length),
    tools: html`<a class="further" href="${paths.incidents()}#noticed">all ${found.length}<span class="unseen"> recommendations</span></a>`,
    action: html`<form method="post" action="${paths.acceptNoticed()}">${button({ text: 'Dismiss all' })}</form>`,
    body: html`<ul class="problems">${linesOf(found).slice(0, MOST)}</ul>`,
  })

/** Kinds of which several are one line. */
const together: { [kind in ProblemKind]?: string } = {
  'guest.no-backup': 'guests are not backed up regularly',
  'guest.old-backup': 'guests have no recent backup',
}

const linesOf = (found: readonly PresentProblem[]): Html[] => {
  const kinds = new Set(found.map(({ kind }) => kind))
  return [...kinds].flatMap((kind) => {
    const same = found.filter((p) => p.kind === kind)
    const words = together[kind]
    return words && same.length > 2 ? [groupLine(same, words)] : same.slice(0, MOST).map(lineOf)
  })
}

const groupLine = (same: readonly PresentProblem[], words: string): Html =>
  lineWith({
    title: `${same.length} ${words}`,
    note: `${same
      .slice(0, 3)
      .map(({ name }) => shown(name))
      .join(', ')}${same.length > 3 ? ` and ${same.length - 3} more` : ''}.`,
    href: `${paths.incidents()}#noticed`,
    step: linkButton({ text: 'View all', href: `${paths.incidents()}#noticed` }),
  })

const lineOf = (p: PresentProblem): Html => {
  const href = paths.incident(p.incident)
  const title = shown(headlineOf(p))
  const step = remedyFor(p, href, p.step?.button)
  return lineWith({ title, note: shown(p.nextStep, ''), href, step })
}

type Line = { title: string; note: string; href: string; step: Html | '' }

const lineWith = ({ title, note, href, step }: Line): Html =>
  html`<li>${glyph('off')}<div><h3><a href="${href}">${title}</a></h3>${
    note ? html`<p class="note">${note}</p>` : ''
  }</div><div class="steps">${step}</div></li>
`

export const noticedText = (extra: PanelData): string =>
  noticedIn(extra)
    .map((problem) => shown(problemSentence(problem)))
    .join('\n')
