/** `/environments`: the environments, the files that they are made from, and a form for a new one. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { ClaudeRun } from '../../lib/workspaces/agents/types.ts'
import type { EnvironmentFile } from '../../lib/workspaces/environments/files/environment-files.ts'
import { block } from '../account/block.ts'
import { runJson } from '../claude/state.ts'
import { formLinks } from '../cluster/filters.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import type { Moment } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import { columns } from '../components/text-table.ts'
import type { Html } from '../layout.ts'
import { type EnvironmentList, environments as panel } from '../panels/environments.ts'
import { runLine, runsBlock } from './runs.ts'
import { environmentJson } from './state.ts'
import { type EnvironmentUsage, usageBlock } from './usage.ts'

export type EnvironmentsPage = Moment & {
  all: EnvironmentList
  usage: EnvironmentUsage
  runs: readonly ClaudeRun[]
  /** The running environment whose terminal was used last. */
  lastTerminal: string | undefined
  files: readonly EnvironmentFile[]
  /** The viewer may change files. */
  mayAct: boolean
}

export const environmentsPage = (m: EnvironmentsPage): PageBody => ({
  title: 'Environments',
  live: ['environments'],
  body: html`${head([{ text: 'Environments' }], {
    title: 'Environments',
    facts: ['Containers that Jarvis builds from a file.'],
    right: shortcuts(m),
  })}
<div class="columns three"><div>${panel.html(m.all)}${usageBlock(m)}</div>
<div>${filesBlock(m)}${runsBlock(m)}</div>
<div>${m.mayAct ? newBlock(m) : ''}</div></div>
${formLinks([
  { text: 'text', href: `${paths.environments()}?as=text` },
  { text: 'JSON', href: `${paths.environments()}?as=json` },
])}`,
})

const shortcuts = ({ lastTerminal, mayAct }: EnvironmentsPage): Html =>
  html`${lastTerminal ? linkButton({ text: 'Open the last terminal', icon: 'terminal', href: paths.environment(lastTerminal) }) : ''}${
    mayAct ? linkButton({ text: 'New', icon: 'plus', href: '#new-name' }) : ''
  }`

export const filesBlock = ({ files }: Pick<EnvironmentsPage, 'files'>): Html =>
  block(
    'files',
    'Files',
    files.length === 0
      ? nothing('No files yet. Create one with the form.')
      : html`<ul class="environment-files">${files.map(fileItem)}</ul>`,
  )

const fileItem = (file: EnvironmentFile): Html =>
  html`<li>${file.mistakes.length > 0 ? glyph('failed', 'has errors') : file.isUnreviewed ? glyph('attention') : glyph('off', 'file')}<div><a
  href="${paths.environmentFile(file.name)}"><strong>${file.name}</strong></a> <span>${shown(file.description, '')}</span></div>
<span class="note">${useOf(file)}</span></li>
`

const useOf = ({ mistakes, extendedBy, isAbstract, isUnreviewed }: EnvironmentFile): string => {
  const [first] = mistakes
  if (first) return first.line ? `error in line ${first.line}` : 'has an error'
  if (isUnreviewed) return 'change not reviewed'
  if (extendedBy.length > 0) return `extended by ${extendedBy.length}`
  return isAbstract ? 'base file' : ''
}

const newBlock = ({ files }: EnvironmentsPage): Html => {
  const parents = files.filter((file) => file.mistakes.length === 0)
  const text = (name: string, label: string, hint?: string) =>
    field({ id: `new-${name}`, name, label, hint })
  return block(
    'new',
    'New environment',
    html`<form class="fields" method="post" action="${paths.environments()}">
${field({ id: 'new-name', name: 'name', label: 'Name', required: true, mono: true, hint: 'Lowercase letters, digits and hyphens: my-blog' })}
<div class="field"><label for="new-extends">Based on</label><select id="new-extends" name="extends">${parents.map(
      ({ name, description }) =>
        html`<option value="${name}"${name === 'base' ? html` selected` : ''}>${name}${description ? `: ${shown(description)}` : ''}</option>`,
    )}<option value="">an empty file</option></select></div>
<details><summary>Resources</summary><div class="fields">
<p class="note">Empty fields are inherited from the base file.</p>
${text('template', 'Template', 'For example debian-13-standard')}${text('cores', 'CPU cores')}${text('memory', 'Memory, MiB')}${text('disk', 'Disk, GiB')}${text('lifetime', 'Lifetime', 'For example 24h or 30d')}
</div></details>
<div class="steps">${button({ text: 'Create file', kind: 'primary' })}<span class="reason">Nothing is built yet.</span></div></form>`,
  )
}

export const environmentsText = ({ all, files, runs }: EnvironmentsPage): string =>
  [
    panel.text(all),
    ...columns<EnvironmentFile>(
      [
        { head: 'File', text: (file) => file.name, most: 40 },
        { head: 'Extends', text: (file) => file.parents[0] ?? '' },
        { head: 'Description', text: (file) => shown(file.description, ''), most: 60 },
        { head: '', text: useOf },
      ],
      files,
    ),
    ...(runs.length > 0 ? ['', ...runs.map(runLine)] : []),
  ].join('\n')

export const environmentsJson = ({ all, files, runs }: EnvironmentsPage) => ({
  environments: all.rows.map(({ source }) => environmentJson(source)),
  runs: runs.map(runJson),
  files: files.map(fileJson),
})

export const fileJson = (file: EnvironmentFile) => ({
  name: file.name,
  description: shown(file.description, ''),
  abstract: file.isAbstract,
  parents: file.parents,
  extended_by: file.extendedBy,
  mistakes: file.mistakes.length,
  unreviewed: file.isUnreviewed,
  changed: iso(file.changedAt),
  url: paths.environmentFile(file.name),
})
