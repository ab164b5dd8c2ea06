/** Environments and Claude Code on the dashboard; empty while there are none. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { ClaudeRun } from '../../lib/workspaces/agents/types.ts'
import { nameState } from '../../lib/workspaces/environments/state.ts'
import { type ClaudeLoginView, loginLine } from '../claude/login-line.ts'
import { signOf, stored, titleOf } from '../claude/state.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { further } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { type EnvironmentRow, environmentSign } from '../environments/state.ts'
import type { Html } from '../layout.ts'
import type { PanelData } from './types.ts'

const MOST_ENVIRONMENTS = 6
const MOST_LOGINS = 2

/** An element that the live stream replaces. It holds no ages, so that it is sent only on a change. */
export const workspaces = (extra: PanelData): { html: Html; text: string } => {
  const rows = (extra.environments?.() ?? []).toSorted((a, b) => urgency(b) - urgency(a))
  const { logins = [], runs = [] } = extra.claude?.() ?? {}
  const lines = [...loginsOf(logins, extra.now), ...runs.map(runLine)]
  const panels = [
    rows.length > 0 && environmentsPanel(rows),
    lines.length > 0 && listPanel('claude', 'Claude Code', lines, allRuns),
  ].filter(Boolean)
  return {
    html: html`<div id="workspaces" class="pair short-lists">${panels}</div>`,
    text: rows.map((row) => `${shown(row.environment.name)}: ${nameState(row)}`).join('\n'),
  }
}

const urgency = ({ attention, state }: EnvironmentRow): number =>
  attention || state === 'failed' ? 2 : Number(state === 'running')

const allRuns = html`<a class="further" href="${paths.claude()}">all runs</a>`

const listPanel = (
  id: string,
  title: string,
  lines: readonly Html[],
  tools: Html | undefined,
): Html =>
  panel({
    ...stored,
    id: `workspaces-${id}`,
    title,
    now: 0,
    tools,
    body: html`<ul>${lines.map((line) => html`<li>${line}</li>`)}</ul>`,
  })

const environmentsPanel = (rows: readonly EnvironmentRow[]): Html =>
  listPanel(
    'environments',
    'Environments',
    rows.slice(0, MOST_ENVIRONMENTS).map(environmentLine),
    further(rows.length, paths.environments(), 'environments'),
  )

const environmentLine = (row: EnvironmentRow): Html => {
  const { name } = row.environment
  const sign = row.attention ? 'attention' : environmentSign(row)[0]
  return html`${glyph(sign)}<a href="${paths.environment(name)}">${shown(name)}</a><span class="note">${row.attention ?? nameState(row)}</span>`
}

/** Environments with the same login share a line; those that need a login come first. */
const loginsOf = (logins: readonly ClaudeLoginView[], now: number): Html[] => {
  const lines = logins.map((login) => ({ name: login.name, ...loginLine(login, now) }))
  return lines
    .filter((line, i) => lines.findIndex(({ text }) => text === line.text) === i)
    .toSorted((a, b) => Number(a.isFine) - Number(b.isFine))
    .slice(0, MOST_LOGINS)
    .map(({ name, text, href, isFine }) => {
      const same = lines.filter((line) => line.text === text).length
      const where = same > 1 ? `${same} environments` : shown(name)
      return html`${glyph(isFine ? 'proven' : 'attention')}<a href="${href}">${text}</a><span class="note">${where}</span>`
    })
}

const runLine = (run: ClaudeRun): Html =>
  html`${glyph(signOf(run)[0])}<a href="${paths.claudeRun(run.id)}">${titleOf(run)}</a><span class="note">${signOf(run)[1]}</span>`
