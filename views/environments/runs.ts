/** The last runs of agents, in one environment or in all. */
import { html } from 'hono/html'
import { agentOf } from '../../lib/base/agents.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClaudeRun } from '../../lib/workspaces/agents/types.ts'
import { block } from '../account/block.ts'
import { signOf, titleOf, usd } from '../claude/state.ts'
import { whenOf } from '../cluster/time-range.ts'
import { linkButton } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import type { Moment } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

type Runs = Moment & { runs: readonly ClaudeRun[]; mayAct: boolean }

export const runsBlock = (m: Runs): Html =>
  block(
    'last-runs',
    'Recent runs',
    html`${
      m.runs.length === 0
        ? html`<p class="note">None yet.</p>`
        : html`<ol class="environment-files">${m.runs.map((run) => runItem(run, m))}</ol>`
    }${m.mayAct ? html`<div class="steps">${linkButton({ text: 'Start a task', href: paths.claude() })}</div>` : ''}`,
  )

const runItem = (run: ClaudeRun, moment: Moment): Html =>
  html`<li>${glyph(...signOf(run))}<div><a href="${paths.claudeRun(run.id)}">${titleOf(run)}</a>
<p class="note">${agentOf(run.options).name} in ${shown(run.environment)}, ${whenOf(run.startedAt, moment)}</p></div><span class="fig">${usd(run.usd)}</span></li>
`

export const runLine = (run: ClaudeRun): string =>
  `Run ${run.id} in ${shown(run.environment)}: ${run.state}, ${usd(run.usd)}  ${titleOf(run)}`
