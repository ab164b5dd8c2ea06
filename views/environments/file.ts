/** The editor of an environment file: its text, the mistakes, and what it makes. */
import { html } from 'hono/html'
import { stringify } from 'yaml'
import { count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Mistake } from '../../lib/base/yaml/parse-yaml.ts'
import type { EnvironmentFile } from '../../lib/workspaces/environments/files/environment-files.ts'
import type { RedPart } from '../../lib/workspaces/environments/files/red-parts.ts'
import type { EnvironmentReading } from '../../lib/workspaces/environments/files/resolve.ts'
import { block } from '../account/block.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { tierBadge } from '../components/badge.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { fileJson } from './list.ts'
import { buildForm, type EnvironmentPlanView, planJson, planLines, planPart } from './plan.ts'

/** What a text means, whether it is saved or not. */
export type FileCheck = {
  reading: EnvironmentReading
  redParts: readonly RedPart[]
  /** Secrets that it names and that are not stored. */
  missingSecrets: readonly string[]
}

export type FilePage = FileCheck & {
  /** Undefined with mistakes, and for abstract files. */
  plan: EnvironmentPlanView | undefined
  now: number
  timeZone: string
  file: EnvironmentFile
  /** In the editor; the file may say something else. */
  text: string
  mayAct: boolean
  /** URL of the editor's script. */
  script: string
}

export const filePage = (m: FilePage): PageBody => {
  const { name, parents, changedAt, extendedBy } = m.file
  // A file without a valid name is listed with its ending.
  const title = name.includes('.') ? shown(name) : `${name}.yaml`
  return {
    isStill: true,
    title,
    body: html`${head([{ text: 'Environments', href: paths.environments() }, { text: title }], {
      title,
      facts: [
        parents.length > 0
          ? html`extends ${parents.map((parent, i) => html`${i > 0 ? ', ' : ''}<a href="${paths.environmentFile(parent)}">${parent}</a>`)}`
          : '',
        `changed ${whenOf(changedAt, m)}`,
      ],
      right: m.plan?.plan && canBuild(m) ? buildForm(m.plan.name) : undefined,
    })}
<div class="columns file"><div>${editor(m)}</div>
<div>${resultBlock(m)}${m.mayAct ? others(name, extendedBy) : ''}</div></div>
${formLinks([
  { text: 'text', href: `${paths.environmentFile(name)}?as=text` },
  { text: 'JSON', href: `${paths.environmentFile(name)}?as=json` },
])}`,
  }
}

const canBuild = ({ mayAct, text, file }: FilePage): boolean => mayAct && text === file.text

/** A text that was only checked is as unsaved as a refused one. */
const editor = ({ file, text, mayAct, script }: FilePage): Html =>
  block(
    'yaml',
    'File',
    html`<form method="post" action="${paths.environmentFile(file.name)}"${text === file.text ? '' : html` data-refused`}>
<input type="hidden" name="version" value="${file.version}" data-refill="sent">
<label class="unseen" for="text">The text of ${file.name}.yaml</label>
<textarea id="text" name="text" rows="28" spellcheck="false" autocomplete="off" autocapitalize="off" wrap="off"
  data-check="${paths.environmentFileAction(file.name, 'check')}"${mayAct ? '' : html` readonly`}>
${text}</textarea>
${
  mayAct
    ? html`<div class="steps">${button({ text: 'Save', kind: 'primary' })}<button class="btn" id="check"
  formaction="${paths.environmentFileAction(file.name, 'check')}">Check</button><span class="reason" id="keys" hidden>Escape, then Tab leaves the editor.</span></div>`
    : ''
}</form>
<script type="module" src="${script}"></script>`,
  )

/** The script replaces this block while one types. */
const resultBlock = (m: FilePage): Html => {
  const { environment, mistakes } = m.reading
  if (!environment)
    return block(
      'result',
      count(mistakes.length, 'error'),
      html`<ol class="mistakes">${mistakes.map(mistakeItem)}</ol>`,
    )
  const { name: _name, parents: _parents, ...settings } = environment
  return block(
    'result',
    'Build plan',
    html`${needs(m)}${m.plan ? planPart(m.plan, environment, canBuild(m)) : ''}
<details${m.plan && !m.plan.error ? '' : html` open`}><summary>All settings, with those of the files that it extends</summary><pre class="log" tabindex="0" aria-label="All settings">${stringify(settings)}</pre></details>`,
  )
}

const mistakeItem = ({ line, path, text, good }: Mistake): Html =>
  html`<li>${glyph('failed', 'error')}<div>${line ? html`<strong>Line ${line}</strong> ` : ''}<code>${shown(path)}</code>: ${shown(text)}.${
    good ? html`<p class="note">Try <code>${shown(good)}</code></p>` : ''
  }</div></li>
`

/** What has to happen before it can be built. */
const needs = ({ redParts, missingSecrets }: FileCheck): Html =>
  html`${
    missingSecrets.length > 0
      ? html`<p class="mistake">${glyph('attention')}Missing secrets: ${missingSecrets.join(', ')}. <a href="${paths.secrets()}">Store them</a> before you build it.</p>`
      : ''
  }${
    redParts.length > 0
      ? html`<p>Building it needs an approval:</p>
<ul class="red-parts">${redParts.map(({ setting, reason }) => html`<li>${tierBadge('RED')}<div><code>${setting}</code>: ${shown(reason)}</div></li>`)}</ul>`
      : ''
  }`

const others = (name: string, extendedBy: readonly string[]): Html => {
  const form = (action: 'rename' | 'delete', inside: Html) =>
    html`<form method="post" action="${paths.environmentFileAction(name, action)}">${inside}</form>`
  const copy = html`<form method="post" action="${paths.environments()}"><input type="hidden" name="copy" value="${name}">${nameField('copy', 'Copy to', `${name}-2`)}${button({ text: 'Copy' })}</form>`
  return block(
    'others',
    'Copy, rename, delete',
    html`<div class="file-actions">${copy}${
      extendedBy.length > 0
        ? html`<p class="note">It cannot be renamed or deleted: ${extendedBy.join(', ')} ${extendedBy.length === 1 ? 'extends' : 'extend'} it.</p>`
        : html`${form('rename', html`${nameField('rename', 'Rename to', name)}${button({ text: 'Rename' })}`)}
${form('delete', button({ text: 'Delete the file', asks: true, kind: 'danger', confirm: `Delete ${shown(name)}.yaml? No environment can be built from it again.` }))}`
    }</div>`,
  )
}

const nameField = (id: string, label: string, value: string): Html =>
  field({ id: `${id}-name`, name: 'name', label, value, mono: true, required: true })

export const fileText = ({ file, text, reading, plan }: FilePage): string =>
  [
    `# ${file.name}.yaml`,
    ...reading.mistakes.map(
      ({ line, path, text: wrong }) => `# ${line ? `line ${line}: ` : ''}${path}: ${wrong}`,
    ),
    text,
    ...(plan ? planLines(plan).map((line) => `# ${line}`) : []),
  ].join('\n')

export const filePageJson = (m: FilePage) => ({
  ...fileJson(m.file),
  version: m.file.version,
  text: m.text,
  ...checkJson(m),
  plan: m.plan ? planJson(m.plan) : null,
})

export const checkJson = ({ reading, redParts, missingSecrets }: FileCheck) => ({
  problems: reading.mistakes.map(({ line, path, text, good, range, mend }) => ({
    line: line ?? null,
    setting: path,
    text,
    good: good ?? null,
    from: range?.from ?? null,
    to: range?.to ?? null,
    mend: mend ?? null,
  })),
  settings: reading.environment ?? null,
  needs_approval: redParts,
  missing_secrets: missingSecrets,
})
