/** The page on which an admin edits a configuration file of a guest. */

import { html } from 'hono/html'
import { isNodeRef } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** `passage` is what the file has from the line `from` on, and `replacement` is what the field holds. */
export type Excerpt = {
  path: string
  from: number
  /** The text is the version that this job has reverted. */
  kept?: number | undefined
  next?: number | null
  passage: string
  replacement: string
}

export type FileEditor = {
  ref: string
  name: string
  now: number
  service: string | undefined
  errors: readonly string[]
  files: readonly string[]
  excerpt?: Excerpt | undefined
}

const TITLE = 'Edit a file'
const WHAT_FOLLOWS =
  'You see the diff before anything is written. If the service does not work with your edit, Jarvis undoes the edit.'

const editForm = (
  { ref, service }: FileEditor,
  { path, from, kept, next, passage, replacement }: Excerpt,
): Html => {
  const linkTo = (text: string, line: number): Html =>
    linkButton({ text, href: paths.fileEditor(ref, { path, from: line, service, kept }) })
  const fields = Object.entries({ path, from, service, kept, passage }).map(([name, value]) =>
    value === undefined
      ? ''
      : html`<input type="hidden" name="${name}" value="${value}"${name === 'passage' ? html` data-refill="sent"` : ''}>`,
  )
  // A browser drops the first line break of a text area.
  return html`<form class="files-form editor" method="post" action="${paths.fileEditor(ref)}">${fields}
<div class="field"><label for="replacement">${kept ? 'Your version of ' : ''}<code>${shown(path)}</code>${from > 1 ? `, from line ${from}` : ''}</label><textarea class="input" id="replacement" name="replacement" rows="14" wrap="off" spellcheck="false" autocapitalize="off" autocorrect="off" autocomplete="off">
${replacement}</textarea></div>
<p class="note">${passage.includes('⟦') ? 'Text in ⟦double brackets⟧ stands for a password or an invisible character, which stays unless you remove that text. ' : ''}${WHAT_FOLLOWS}</p>
<p class="steps">${button({ text: 'Review the edit', asks: true, kind: 'primary' })}${from > 1 ? linkTo('Start of the file', 1) : ''}${next ? linkTo('Later lines', next) : ''}</p></form>`
}

const fileList = ({ ref, service, files }: FileEditor): Html =>
  html`<ul class="file-list">${files.map((path) => html`<li><a href="${paths.fileEditor(ref, { path, service })}"><code>${shown(path)}</code></a></li>`)}</ul>
<p class="note">To edit a file that is missing here, add it to the watched files.</p><p class="steps">${linkButton({ text: 'Watched files', href: paths.guestFiles(ref) })}</p>`

export const fileEditorPage = (m: FileEditor): PageBody => {
  const isNode = isNodeRef(m.ref)
  const machine = isNode
    ? { text: shown(m.ref), href: paths.node(m.ref) }
    : { text: `${m.ref} ${shown(m.name)}`, href: paths.guest(m.ref) }
  const part = (id: string, title: string, body: Html): Html =>
    panel({ id, title, body, state: 'fresh', now: m.now, limit: Number.POSITIVE_INFINITY })
  return {
    isStill: true,
    title: TITLE,
    assets: ['changes.css'],
    body: html`${head([machine, { text: TITLE }], { title: `${TITLE} ${isNode ? 'on' : 'in'} ${machine.text}`, facts: [] })}
${m.errors.length > 0 ? part('errors', 'Why the service fails', html`${m.errors.map((error) => html`<p class="logged">${shown(error)}</p>`)}`) : ''}
${m.excerpt ? part('editor', 'Text', editForm(m, m.excerpt)) : ''}
${part('files', 'Files', fileList(m))}`,
  }
}
