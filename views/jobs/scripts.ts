/** The scripts that have run in a guest: their text, their output, and what has happened to its files. Only admins get these. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { FindingButton } from '../../lib/incidents/problems/types.ts'
import type { ScriptReport } from '../../lib/jobs/trials/script/record.ts'
import { block } from '../account/block.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { fold } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { withPathBreaks } from '../incidents/path-breaks.ts'
import type { Html } from '../layout.ts'
import { listingFigure, shownListing } from '../safety/listings.ts'
import { nameStep, undoButtons } from './progress.ts'

export type ShownScript = ScriptReport & { files: string[]; buttons: FindingButton[] }

export const listScriptAssets = (scripts: readonly ShownScript[] = []): 'question.css'[] =>
  scripts.length > 0 ? ['question.css'] : []

const tellState = ({ job, part }: ShownScript): [StateSign, string] => {
  const running = job.steps.find(({ state }) => state === 'running')
  if (running?.name === job.steps[1]?.name) return ['working', 'It is running.']
  if (job.state === 'running') return ['working', running ? `Step: ${nameStep(running)}.` : '']
  if (job.state === 'done' && part.onlyLooks) return ['off', 'It was run to look for the cause.']
  if (job.state === 'done') return ['proven', 'The application worked afterwards.']
  return [job.state === 'failed' ? 'failed' : 'off', job.text ?? '']
}

const drawListing = (title: string, lines: readonly string[]): Html | '' =>
  lines.length > 0 ? listingFigure(shownListing({ title, lines: [...lines] })) : ''

const drawScript = (script: ShownScript, isOpen: boolean): Html => {
  const { job, part, ran, files, buttons } = script
  const [sign, state] = tellState(script)
  const output = ran?.code ? `Output, with the exit code ${ran.code}` : 'Output'
  const details = html`${drawListing('Script', part.script.trimEnd().split('\n'))}${drawListing(output, ran?.lines ?? [])}${drawListing('Files that changed meanwhile, also by its services', files)}<p><a href="${paths.job(job.id)}">Job ${job.id}</a></p>`
  return html`<div class="stack" id="script-${job.id}"><p class="job-end">${glyph(sign)}<span><strong>${shown(part.purpose)}</strong> ${withPathBreaks(shown(state))}</span></p>${fold(`script-${job.id}-details`, 'Script, output and files', details, isOpen)}${undoButtons(job.title, buttons)}</div>`
}

/** The newest script is unfolded. */
export const scriptsPanel = (scripts: readonly ShownScript[] = []): Html | '' =>
  scripts.length === 0
    ? ''
    : block(
        'scripts',
        scripts.length === 1 ? 'Script' : 'Scripts',
        html`${scripts.map((one) => drawScript(one, one === scripts.at(-1)))}`,
      )
