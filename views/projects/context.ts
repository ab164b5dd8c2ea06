/** Placement rules and context files on `/projects`. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { CheckedFile } from '../../lib/workspaces/projects/context/context-files.ts'
import { nothing } from '../cluster/loaded.ts'
import { button } from '../components/button.ts'
import type { Html } from '../layout.ts'

export const ruleList = (rules: string[]): Html =>
  rules.length === 0
    ? nothing('No rules yet. Add projects.placement to jarvis.yaml to get advice.')
    : html`<ul class="project-list">${rules.map((rule) => html`<li>${rule}</li>`)}</ul>`

/** `files` as last seen; undefined if none are configured. */
export const contextFileList = (files: CheckedFile[] | undefined, mayAct: boolean): Html => {
  if (!files)
    return nothing(
      'Jarvis can keep a CLAUDE.md or AGENTS.md on each node, over SSH. Add projects.contextFiles to jarvis.yaml.',
    )
  return html`<p class="dim">${files.length === 0 ? 'Not checked since Jarvis started.' : 'At the last check:'}</p>
<ul class="project-list">${files.map(({ state, sentence }) => html`<li class="${state === 'current' ? '' : 'at-risk'}">${sentence}</li>`)}</ul>
${mayAct ? html`<form method="post" action="${paths.contextFiles()}">${button({ text: 'Update the files' })}</form>` : ''}`
}
