/** The units, containers, checks and files of an application. */
import { html } from 'hono/html'
import { bytes, count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type {
  ApplicationPart,
  JudgedApplication,
  PartState,
} from '../../lib/cluster/applications/types.ts'
import type { CheckProposal } from '../../lib/cluster/checks/proposals.ts'
import type { GuestContainer } from '../../lib/cluster/inside/types.ts'
import { storedPanel } from '../checks/form.ts'
import { proposalsForm } from '../checks/proposals.ts'
import { type JudgedCheck, signs, statusText } from '../checks/state.ts'
import { containerWords } from '../cluster/guest-inside.ts'
import { button, linkButton } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { SIGNS } from './tiles.ts'
import type { AppUsage } from './usage.ts'

export type ApplicationPartsView = {
  application: JudgedApplication
  checks: readonly JudgedCheck[]
  needs: readonly JudgedApplication[]
  usage: AppUsage
  /** The last look has found these containers on its machine. */
  containers: readonly GuestContainer[]
  /** Its units and containers can be restarted now. */
  canAct: boolean
  /** Only an admin gets these. */
  proposals: readonly CheckProposal[] | undefined
}

const PART_SIGNS: Record<PartState, StateSign> = {
  up: 'well',
  down: 'failed',
  stopped: 'off',
  missing: 'off',
  unknown: 'unknown',
}

const drawService = (
  { kind, name, state }: ApplicationPart,
  { application, usage, containers, canAct }: ApplicationPartsView,
): Html => {
  const text = state === 'stopped' ? 'Start' : 'Restart'
  const press = button({
    text,
    label: `${text} ${shown(name)}`,
    name: 'part',
    value: `${kind}:${name}`,
    asks: true,
  })
  const form = html`<form method="post" action="${paths.appAction(application.id, 'restart')}">${press}</form>`
  // The button at the top of the page restarts an only part.
  const isOffered = canAct && state !== 'missing' && application.services.length > 1
  const used = usage.parts.find((one) => one.name === name)?.memory
  const container = containers.find((one) => one.name === name)
  const fault = container && state === 'down' ? containerWords(container) : state
  const words = state === 'up' ? used && bytes(used) : fault
  return html`<li>${glyph(PART_SIGNS[state], state)}<p>${shown(name)}</p><span class="note">${words || ''}</span>${isOffered ? form : ''}</li>`
}

const drawNeed = ({ id, name, state }: JudgedApplication): Html =>
  html`<li>${glyph(SIGNS[state], state)}<p>It needs <a href="${paths.app(id)}">${shown(name)}</a>.</p></li>`

export const describeCheck = (one: JudgedCheck): string => {
  const check = `The check ${shown(one.check.name)}`
  if (one.is === 'up') return `${check} passes.`
  const waitsForGuest = one.is === 'maintenance' && !one.isInMaintenance
  return `${check} ${waitsForGuest ? 'waits, because its' : 'is'} ${statusText(one)}.`
}

const drawCheck = (one: JudgedCheck): Html =>
  html`<li>${glyph(signs[one.is])}<p>${describeCheck(one)}</p><a href="${paths.check(one.check.name)}" aria-label="View the check ${shown(one.check.name)}">View</a></li>`

export const partRows = (m: ApplicationPartsView): Html => {
  const services = m.application.parts.filter(({ kind }) => kind !== 'check')
  const unchecked = html`<li>${glyph('unknown')}<p>It has no check, so Jarvis sees only whether it runs.</p></li>`
  return html`${services.map((one) => drawService(one, m))}${m.needs.map(drawNeed)}${m.checks.length > 0 ? m.checks.map(drawCheck) : unchecked}`
}

export const partsPanel = (m: ApplicationPartsView): Html => {
  const { proposals, application } = m
  const form = proposals?.length
    ? html`<details><summary>Jarvis proposes ${count(proposals.length, 'check')}</summary>${proposalsForm(proposals, paths.app(application.id))}</details>`
    : ''
  return storedPanel(
    'parts',
    'Parts',
    html`<ul class="app-rows" id="part-rows">${partRows(m)}</ul>${form}`,
  )
}

const UNFOLDED_FILES = 6

/** `editor` returns the page that edits a file, unless it is no text. It is undefined for those who may not edit. */
export const filesPanel = (
  files: readonly string[],
  editor?: (path: string) => string | undefined,
): Html | '' => {
  if (files.length === 0) return ''
  const rows = files.map((path) => {
    const href = editor?.(path)
    const edit = href ? linkButton({ text: 'Edit', href }) : ''
    const steps = shown(path).split(/(?<=\/)/)
    return html`<li><p><code>${steps.map((step) => html`${step}<wbr>`)}</code></p>${edit}</li>`
  })
  const rest = rows.splice(UNFOLDED_FILES)
  const folded = html`<details><summary>${rest.length} more</summary><ul class="app-rows">${rest}</ul></details>`
  return storedPanel(
    'files',
    'Files',
    html`<ul class="app-rows">${rows}</ul>${rest.length > 0 ? folded : ''}`,
  )
}
