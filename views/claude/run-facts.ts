/** The panels beside a run: what it costs, what it may do, and where it works. */
import { html } from 'hono/html'
import { agentOf } from '../../lib/base/agents.ts'
import { paths } from '../../lib/base/urls.ts'
import { type HeaderFact, pairs } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { glyph, icon } from '../components/icons.ts'
import { graph } from '../components/line-chart.ts'
import { meter } from '../components/meter.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import type { RunPage } from './run.ts'
import { actionForm, costOf, isCostKnown, MODES, stored, usd } from './state.ts'

export const factPanels = (m: RunPage): Html =>
  html`${costPanel(m)}${rightsPanel(m)}${aboutPanel(m)}`

const CURVE_POINTS = 60

/** The sum over time, under the limit. Without the relay, costs are known only at the end. */
const costCurve = (m: RunPage): Html | '' => {
  const { run, charges } = m
  const last = charges.at(-1)
  if (!last || !run.options.isRelayed) return ''
  const { budgetUsd } = run.options
  const end = Math.max(run.endedAt ?? m.now, last.at)
  const spentBy = (moment: number) =>
    charges.reduce((sum, { at, usd }) => (at <= moment ? sum + usd : sum), 0)
  const top = Math.max(budgetUsd, run.usd)
  return graph({
    label: `Cost over time: ${usd(run.usd)} of ${usd(budgetUsd)}.`,
    scale: ['0', usd(top)],
    times: [whenOf(run.startedAt, m), '', whenOf(end, m)],
    top,
    limit: budgetUsd,
    series: [
      Array.from({ length: CURVE_POINTS + 1 }, (_, i) =>
        spentBy(run.startedAt + ((end - run.startedAt) * i) / CURVE_POINTS),
      ),
    ],
  })
}

const costPanel = (m: RunPage): Html => {
  const { run, environment, now } = m
  const { budgetUsd, maxTurns, isRelayed, inTerminal, model } = run.options
  const { isSubscription } = run.options
  const unrelayed = inTerminal ? 'not in a terminal' : 'by Claude Code, at the end'
  const counted = isRelayed ? 'by Jarvis, with each answer' : unrelayed
  const rows: HeaderFact[] = [
    ['Counted', isSubscription ? 'not at all, because your subscription pays' : counted],
    ['Model', shown(model, `the default for ${agentOf(run.options).name}`)],
  ]
  if (!inTerminal) rows.push(['Turns', `${run.turns} of ${maxTurns}`])
  if (environment && !isSubscription)
    rows.push([
      'Today, all runs',
      `${usd(environment.today.spent)} of ${usd(environment.today.limit)}`,
    ])
  const limit =
    isRelayed || !inTerminal ? `of ${usd(budgetUsd)}; it stops there` : 'without a limit'
  const dollars = html`<p class="claude-cost"><strong>${costOf(run)}</strong> ${limit}</p>
${meter({ value: isCostKnown(run) ? run.usd / budgetUsd : undefined, limit: 0.8, crit: 1 })}${costCurve(m)}`
  return panel({
    ...stored,
    id: 'cost',
    title: 'Cost',
    now,
    body: html`${isSubscription ? '' : dollars}
${run.warning ? html`<p class="claude-line">${glyph('attention', 'warning')}<span>${shown(run.warning)}</span></p>` : ''}${pairs(rows)}`,
  })
}

const rightsPanel = ({ run, environment, now }: RunPage): Html | '' => {
  if (!environment || run.options.inTerminal) return ''
  const { allowed_tools, jarvis } = environment.settings
  const { mode } = run.options
  const { name, isInteractive } = agentOf(run.options)
  const tools = mode === 'plan' && !isInteractive ? [] : allowed_tools
  const asked = mode === 'dontAsk' ? 'nothing' : 'other commands and changes'
  const free = [
    mode === 'acceptEdits' ? 'read and edit its folder' : 'read its folder',
    ...(jarvis === 'none' ? [] : ['read the cluster']),
  ]
  return panel({
    ...stored,
    id: 'rights',
    title: 'Permissions',
    now,
    body: html`<dl class="claude-rights"><dt>${icon('check')}Without approval</dt><dd>${free.join(', ')}${tools.map((tool) => html`, <code>${shown(tool)}</code>`)}</dd>
<dt>${icon('hand')}With approval</dt><dd>${isInteractive ? asked : `nothing: ${name} cannot ask, so the rest is refused`}</dd>
<dt>${icon('cross')}Never</dt><dd>change the cluster without an approval${run.options.isRelayed ? ', see your key' : ''}</dd></dl>`,
  })
}

const aboutPanel = (m: RunPage): Html => {
  const { environment, options, startedAt, startedBy, endedAt } = m.run
  const rows: HeaderFact[] = [
    ['Agent', agentOf(options).name],
    ['Environment', html`<a href="${paths.environment(environment)}">${shown(environment)}</a>`],
    ['Folder', html`<code>${shown(options.folder)}</code>`],
    ['Mode', MODES[options.mode]],
    ['Started', `${whenOf(startedAt, m)} by ${shown(startedBy)}`],
  ]
  if (options.resumes)
    rows.push([
      'Continues',
      html`<a href="${paths.claudeRun(options.resumes)}">run ${options.resumes}</a>`,
    ])
  return panel({
    ...stored,
    id: 'about',
    title: 'Details',
    now: m.now,
    body: html`${pairs(rows)}${endedAt && m.mayAct ? actionForm(m.run, 'remove', { text: 'Delete this run', kind: 'danger' }) : ''}`,
  })
}
