/** What building an environment would do: a summary, the exact calls, and what changed since it was built. */
import { html } from 'hono/html'
import type { AppError } from '../../lib/base/errors.ts'
import { bytes } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Placement } from '../../lib/workspaces/environments/build/placement.ts'
import type { BuildPlan } from '../../lib/workspaces/environments/build/plan.ts'
import type { SettingDiff } from '../../lib/workspaces/environments/files/differences.ts'
import type { ResolvedEnvironment } from '../../lib/workspaces/environments/files/schema.ts'
import { type HeaderFact, pairs } from '../cluster/page-header.ts'
import { tierBadge } from '../components/badge.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type EnvironmentPlanView =
  /** It exists already. */
  | {
      name: string
      differences: readonly SettingDiff[]
      isBuilt: boolean
      plan?: undefined
      error?: undefined
    }
  | { name: string; plan: BuildPlan; error?: undefined }
  | { name: string; plan?: undefined; error: AppError }

/** `canBuild`: the viewer may act, and the file says what is planned. */
export const planPart = (
  m: EnvironmentPlanView,
  settings: ResolvedEnvironment,
  canBuild: boolean,
): Html => {
  if (m.error)
    return html`<p class="note">It cannot be built now: ${shown(m.error.message)} ${shown(m.error.next, '')}</p>`
  if (!m.plan)
    return html`${differencesPart(m.name, m.differences)}${canBuild ? applyForm(m.name, m.differences, m.isBuilt) : ''}`
  const { placement, calls, scripts } = m.plan
  return html`<div${canBuild ? html` data-buildable` : ''}>${pairs(summaryOf(settings, placement))}</div>
${canBuild ? (placement.source?.isTemplate ? '' : prepareForm(m.name)) : html`<p class="reason">Save the file to build it.</p>`}
<details${calls.some(isRed) ? html` open` : ''}><summary>API calls and scripts</summary>
<ol class="plan">${calls.map((call) => html`<li>${isRed(call) ? tierBadge('RED') : ''}<code>${shown(call)}</code></li>`)}${scripts.map((script) => html`<li>In the container: ${shown(script)}</li>`)}</ol></details>`
}

const summaryOf = (
  { platform, provision }: ResolvedEnvironment,
  placement: Placement,
): HeaderFact[] => [
  ['System', shown(platform.template)],
  ...(placement.download
    ? [
        [
          'Download',
          shown(`${placement.download.file} to ${placement.download.storage}`),
        ] as HeaderFact,
      ]
    : []),
  ['Cores', String(platform.cores)],
  ['Memory', bytes(platform.memory * 1024 ** 2)],
  ['Disk', `${bytes(platform.disk * 1024 ** 3)} on ${shown(placement.storage)}`],
  ['Node', shown(placement.node)],
  ['Packages', provision.packages.join(', ') || 'none'],
]

export const buildForm = (file: string): Html =>
  html`<form class="build-file" method="post" action="${paths.environmentAction(file, 'build')}">${button({ text: 'Build', kind: 'primary' })}</form>`

const prepareForm = (file: string): Html =>
  html`<form class="steps" method="post" action="${paths.environmentAction(file, 'prepare')}">${button({ text: 'Prepare a template' })}<span class="note">Later builds of this file then take seconds.</span></form>`

/** Commands run as root of the node. */
const isRed = (call: string) => call.startsWith('ssh ')

export const applyForm = (
  name: string,
  differences: readonly SettingDiff[],
  isBuilt: boolean,
): Html | '' => {
  if (differences.every(({ needsRebuild }) => needsRebuild)) return ''
  if (!isBuilt)
    return html`<p class="note">Its build is not complete. When you continue the build, Jarvis reads the file again.</p>`
  return html`<form class="steps" method="post" action="${paths.environmentAction(name, 'apply')}">${button({ text: 'Apply…', kind: 'primary' })}</form>`
}

const REBUILD = ' (needs a new build)'

const differencesPart = (name: string, differences: readonly SettingDiff[]): Html =>
  html`<p>The environment <a href="${paths.environment(name)}">${name}</a> exists. ${
    differences.length === 0 ? 'It has these settings.' : 'It does not have these changes yet:'
  }</p>
${differenceList(differences)}`

export const differenceList = (differences: readonly SettingDiff[]): Html | '' =>
  differences.length === 0
    ? ''
    : html`<ul class="plan">${differences.map(
        ({ setting, before, after, needsRebuild }) =>
          html`<li><span class="fig">${signFor(before, after)}</span> <code>${shown(setting)}</code> ${shown(valuesOf(before, after))}${needsRebuild ? REBUILD : ''}</li>`,
      )}</ul>`

const signFor = (before: string | undefined, after: string | undefined) =>
  before === undefined ? '+' : after === undefined ? '−' : '~'

const valuesOf = (before: string | undefined, after: string | undefined) =>
  [before, after].filter((value) => value !== undefined).join(' → ')

export const planLines = (m: EnvironmentPlanView): string[] => {
  if (m.error) return [`Cannot be built now: ${shown(m.error.message)}`]
  if (!m.plan)
    return [
      `${m.name} exists. ${m.differences.length === 0 ? 'Nothing has changed since.' : 'Changed since:'}`,
      ...m.differences.map(
        ({ setting, before, after, needsRebuild }) =>
          `  ${signFor(before, after)} ${shown(setting)} ${shown(valuesOf(before, after))}${needsRebuild ? REBUILD : ''}`,
      ),
    ]
  const { placement, calls, scripts } = m.plan
  return [
    `${m.name} would be made on ${shown(placement.node)}, with its disk on ${shown(placement.storage)}:`,
    ...calls.map((call) => `  ${isRed(call) ? '[High risk] ' : ''}${shown(call)}`),
    ...scripts.map((script) => `  in the container: ${shown(script)}`),
  ]
}

export const planJson = (m: EnvironmentPlanView) => ({
  placement: m.plan?.placement ?? null,
  calls: (m.plan?.calls ?? []).map((call) => ({
    call: shown(call),
    tier: isRed(call) ? ('RED' as const) : ('YELLOW' as const),
  })),
  scripts: m.plan?.scripts ?? [],
  changed: m.plan || m.error ? null : m.differences,
  error: m.error ? shown(m.error.message) : null,
})
