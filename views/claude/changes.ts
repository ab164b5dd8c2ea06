/** What a run has changed: each file with its lines, and what to do with it. */
import { html } from 'hono/html'
import { agentOf } from '../../lib/base/agents.ts'
import { count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ChangedFile, DiffLine } from '../../lib/workspaces/agents/diff.ts'
import type { RepositoryChanges } from '../../lib/workspaces/agents/review.ts'
import type { ClaudeRun } from '../../lib/workspaces/agents/types.ts'
import { block } from '../account/block.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown, shownLines } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { nextBudgetOf, stored, titleOf } from './state.ts'

export type ChangesPage = { run: ClaudeRun; changes: RepositoryChanges; mayAct: boolean }

/** `mergeScript`: the URL of the script that shows the files side by side, if that is wanted. */
export const changesPage = (
  { run, changes, mayAct }: ChangesPage,
  mergeScript?: string,
): PageBody => {
  const { files, isCut } = changes
  const path = [
    { text: agentOf(run.options).name, href: paths.claude() },
    { text: titleOf(run), href: paths.claudeRun(run.id) },
    { text: 'Changes' },
  ]
  const otherView = mergeScript
    ? { text: 'Unified', href: paths.claudeChanges(run.id) }
    : { text: 'Side by side', href: `${paths.claudeChanges(run.id)}?view=split` }
  return {
    // A diff must not change under its reviewer.
    isStill: true,
    title: 'Changes',
    body: html`${head(path, { title: 'Changes', facts: [factsOf(changes)], right: files.length > 0 ? linkButton(otherView) : undefined })}
${isCut ? html`<p class="note">The diff is truncated; <a href="${paths.claudeChanges(run.id, 'patch')}">the patch</a> is complete, up to 10 MB.</p>` : ''}
${outcomeLine(changes)}${files.length === 0 ? noChanges(run) : reviewColumns(run, changes, mayAct)}
${mergeScript ? html`<script type="module" src="${mergeScript}"></script>` : ''}`,
  }
}

const NONE = 'This run has changed no file.'

const outcomeLine = ({ outcome, branch }: RepositoryChanges): Html | '' => {
  const sentences = {
    committed: `Committed on ${shown(branch)}. Nothing was pushed.`,
    pushed: 'Its commits are pushed.',
    discarded: 'These changes are discarded.',
  }
  return outcome
    ? html`<p class="claude-line" role="status">${glyph('proven')}<span>${sentences[outcome]}</span></p>`
    : ''
}

const noChanges = (run: ClaudeRun): Html =>
  html`${nothing(NONE)}
<div class="steps">${linkButton({ text: 'Back to the run', href: paths.claudeRun(run.id) })}${linkButton({ text: `Open ${shown(run.environment)}`, href: paths.environment(run.environment) })}</div>`

const reviewColumns = (run: ClaudeRun, changes: RepositoryChanges, mayAct: boolean): Html => {
  const { files } = changes
  const mayFinish = mayAct && run.endedAt !== undefined
  const diffs = html`<form method="post" action="${paths.claudeAction(run.id, 'resume')}" class="claude-new">${files.map((file, i) => fileOf(file, i, files.length, mayFinish))}${mayFinish ? sendComments(run) : ''}</form>`
  const next = mayFinish
    ? endings(run, changes)
    : html`<p class="note">${mayAct ? `When ${agentOf(run.options).shortName} is done, you` : 'A person with the role operate'} can commit or discard them here.</p>`
  return html`<div class="columns aside"><div>${block('diffs', 'Files', diffs)}</div><div>${block('endings', 'Keep or discard', next)}</div></div>`
}

const sendComments = (run: ClaudeRun): Html => {
  const { value } = nextBudgetOf(run)
  return button({
    text: `Send the comments${run.options.isSubscription ? '' : `, for up to $${value}`}`,
    name: 'budgetUsd',
    value,
  })
}

/** For the page of the run. `changes`: a text says why they cannot be shown. */
export const changesPanel = (
  run: ClaudeRun,
  changes: RepositoryChanges | string,
  now: number,
): Html => {
  const review = html`<a href="${paths.claudeChanges(run.id)}">Review</a>`
  const frame = { ...stored, id: 'changes', title: 'Changes', now, action: review }
  if (typeof changes === 'string') return panel({ ...frame, body: nothing(shown(changes)) })
  const { files } = changes
  const body =
    files.length === 0
      ? nothing(NONE)
      : html`${files.map((file, i) => fileOf(file, i, files.length, false))}${run.endedAt ? html`<div class="claude-new">${linkButton({ text: 'Comment, commit, push or discard', kind: 'primary', href: paths.claudeChanges(run.id) })}</div>` : ''}`
  return panel({ ...frame, count: factsOf(changes), body })
}

const factsOf = ({ files, branch }: RepositoryChanges): string => {
  const sum = (key: 'added' | 'removed') => files.reduce((total, file) => total + file[key], 0)
  return `${count(files.length, 'file')}, +${sum('added')} −${sum('removed')}${branch ? `, on ${shown(branch)}` : ''}`
}

/** Long lists and long files start folded. */
const fileOf = (file: ChangedFile, i: number, all: number, mayComment: boolean): Html => {
  const kind = file.kind === 'changed' ? '' : ` ${file.kind}`
  return html`<details class="diff"${all <= 8 && file.lines.length <= 300 ? html` open` : ''}><summary><code>${shown(file.path)}</code> <span class="plus">+${file.added}</span> <span class="minus">−${file.removed}</span>${kind}</summary>
${file.lines.length === 0 ? html`<p class="note">No text to show.</p>` : html`<div class="lines" tabindex="0" role="group" aria-label="Changes in ${shown(file.path)}"><table>${file.lines.map(lineOf)}</table></div>`}
${
  mayComment
    ? html`<input type="hidden" name="file${i}" value="${file.path}"><div class="field"><label for="comment-${i}">Comment on this file</label><textarea id="comment-${i}" name="comment${i}" class="input" rows="2"></textarea></div>`
    : ''
}</details>
`
}

const marks: Record<DiffLine['kind'], string> = { same: ' ', added: '+', removed: '-', place: '' }

const lineOf = (line: DiffLine): Html =>
  line.kind === 'place'
    ? html`<tr class="hunk"><td colspan="3">${shownLines(line.text) || '…'}</td></tr>\n`
    : html`<tr class="${line.kind}"><td>${line.old ?? ''}</td><td>${line.new ?? ''}</td><td><pre>${marks[line.kind]} ${shownLines(line.text)}</pre></td></tr>
`

/** The default branch is never proposed. */
const branchField = (id: string, run: ClaudeRun, branch: string): Html =>
  field({
    id,
    name: 'branch',
    label: 'Branch',
    value: /^(main|master|)$/.test(branch) ? `jarvis/run-${run.id}` : branch,
    mono: true,
    required: true,
  })

const endings = (
  run: ClaudeRun,
  { branch, commit, isCommitted, outcome }: RepositoryChanges,
): Html => {
  const patch = linkButton({
    text: 'Download as a patch',
    href: paths.claudeChanges(run.id, 'patch'),
  })
  if (outcome === 'discarded')
    return html`<div class="steps"><form method="post" action="${paths.claudeAction(run.id, 'undo-discard')}">${button({ text: 'Undo the discard' })}</form>${patch}</div>`
  const commitForm = html`<form method="post" action="${paths.claudeAction(run.id, 'commit')}" class="claude-new">
${branchField('branch', run, branch)}
${field({ id: 'message', name: 'message', label: 'Message', value: titleOf(run), required: true })}
${button({ text: 'Commit to branch', kind: 'primary' })}</form>`
  const pushForm = html`<form method="post" action="${paths.claudeAction(run.id, 'push')}" class="claude-new">
${branchField('push-branch', run, branch.startsWith('jarvis/') ? branch : '')}${button({ text: 'Push…', kind: isCommitted ? 'primary' : 'plain' })}</form>`
  return html`${isCommitted ? '' : commitForm}${commit ? pushForm : ''}
<div class="steps">${patch}<form method="post" action="${paths.claudeAction(run.id, 'discard')}">${button({ text: 'Discard its changes…', kind: 'danger' })}</form></div>`
}

export const changesText = ({ changes }: ChangesPage): string =>
  [
    factsOf(changes),
    ...changes.files.map((f) => `${f.kind.padEnd(8)} +${f.added} -${f.removed}  ${shown(f.path)}`),
    '',
  ].join('\n')

export const changesJson = ({ run, changes }: ChangesPage) => ({
  run: run.id,
  branch: changes.branch,
  isCut: changes.isCut,
  commit: changes.commit ?? null,
  outcome: changes.outcome ?? null,
  files: changes.files.map(({ path, kind, added, removed }) => ({ path, kind, added, removed })),
})
