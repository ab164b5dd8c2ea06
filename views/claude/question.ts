/** What Claude Code asks, with the buttons to answer; plain forms, in reach of a thumb. */
import { html } from 'hono/html'
import { duration } from '../../lib/base/format.ts'
import { lineDiff } from '../../lib/base/line-diff.ts'
import { paths } from '../../lib/base/urls.ts'
import type { AskedQuestion } from '../../lib/workspaces/agents/steps.ts'
import { button } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { markdown } from '../components/markdown.ts'
import { shown, shownLines } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { listingFigure, shownListing } from '../safety/listings.ts'

const ASKS: Record<string, string> = {
  Bash: 'Claude wants to run a command',
  Write: 'Claude wants to write a file',
  Edit: 'Claude wants to edit a file',
  WebFetch: 'Claude wants to fetch a web page',
}

const FOR_RUN: Record<string, string> = { Bash: 'this command', Write: 'edits', Edit: 'edits' }

type Viewer = { now: number; mayAct: boolean; where?: string | undefined }

export const questionCard = (q: AskedQuestion, { now, mayAct, where }: Viewer): Html => {
  const since = duration((now - q.askedAt) / 1000)
  const isChoice = q.choices.length > 0
  return html`<section class="claude-asks" id="question-${idOf(q)}">
<p class="top">${glyph('attention', 'needs you')}<span>${where ? html`<a href="${paths.claudeRun(q.run)}">${where}</a>, ` : ''}Claude has waited ${since}</span></p>
${isChoice ? '' : subjectOf(q)}
${mayAct ? (isChoice ? choiceForm(q) : permissionForm(q)) : html`<p class="note">A person with the role operate can answer.</p>`}</section>
`
}

const subjectOf = (q: AskedQuestion): Html => {
  const { plan } = q.input
  if (q.tool === 'ExitPlanMode' && typeof plan === 'string')
    return html`<h3>Claude proposes this plan</h3><div class="prose asked-about" tabindex="0">${markdown(plan)}</div>`
  return html`<h3>${ASKS[q.tool] ?? `Claude wants to use ${shown(q.tool)}`}</h3>
<pre tabindex="0">${shownLines(q.subject)}</pre>
${q.why && !q.subject.endsWith(q.why) ? html`<p class="note">Claude says: ${shown(q.why)}</p>` : ''}${contentOf(q)}`
}

/** It scrolls if it is long, and is never cut: a person allows all of it. */
const contentOf = ({ input, tool }: AskedQuestion): Html | '' => {
  if (!Object.hasOwn(ASKS, tool)) return folded('All arguments', JSON.stringify(input, null, 2))
  const { old_string: before = '', new_string, content, replace_all: isEverywhere } = input
  const after = new_string ?? content
  if (typeof before !== 'string' || typeof after !== 'string') return ''
  const title =
    tool === 'Write' ? 'Its whole content' : `The change${isEverywhere ? ', wherever it fits' : ''}`
  const listing = shownListing({ title, lines: lineDiff(before, after), isDiff: true })
  return html`<div class="asked-about" tabindex="0">${listingFigure(listing)}</div>`
}

const isShort = (text: string) => text.length <= 400 && text.split('\n').length <= 8

const folded = (title: string, text: string): Html =>
  html`<details${isShort(text) ? html` open` : ''}><summary>${title}</summary><pre tabindex="0">${shownLines(text)}</pre></details>`

const hidden = (q: AskedQuestion) =>
  html`<input type="hidden" name="question" value="${q.request}">`

/** Two forms, because Enter in a field presses the first button of its form. */
const permissionForm = (q: AskedQuestion): Html =>
  html`<form method="post" action="${paths.claudeAction(q.run, 'answer')}">${hidden(q)}
<div class="two">${button({ text: 'Allow', kind: 'primary', name: 'answer', value: 'allow' })}<button class="btn" form="refuse-${idOf(q)}">Deny</button></div>${q.tool === 'ExitPlanMode' ? '' : button({ text: `Allow ${FOR_RUN[q.tool] ?? 'this'} for this run`, name: 'answer', value: 'allow-run' })}</form>
<form method="post" action="${paths.claudeAction(q.run, 'answer')}" id="refuse-${idOf(q)}">${hidden(q)}<input type="hidden" name="answer" value="refuse">
<div class="field"><label for="why-${idOf(q)}">Or deny, and tell Claude what to do instead</label><input id="why-${idOf(q)}" name="text" maxlength="4000" autocomplete="off"></div></form>`

const idOf = ({ run, request }: AskedQuestion) => `${run}-${encodeURIComponent(shown(request))}`

const choiceForm = (q: AskedQuestion): Html =>
  html`<form method="post" action="${paths.claudeAction(q.run, 'answer')}">${hidden(q)}${q.choices.map(
    (choice, i) =>
      html`<fieldset><legend>${shown(choice.question)}</legend>${choice.options.map(
        (option) =>
          html`<label class="check"><input type="${choice.severalAllowed ? 'checkbox' : 'radio'}" name="choice${i}" value="${option.label}">${shown(option.label)}${option.description ? html` <span class="note">${shown(option.description)}</span>` : ''}</label>`,
      )}<div class="field"><label for="own-${q.run}-${i}">Or in your own words</label><input id="own-${q.run}-${i}" name="own${i}" maxlength="1000" autocomplete="off"></div></fieldset>`,
  )}${button({ text: 'Answer', kind: 'primary', name: 'answer', value: 'choose' })}</form>`

export const questionLine = (q: AskedQuestion): string =>
  `Run ${q.run} asks (${shown(q.request)}): ${shown(q.tool)} ${shown(q.subject)}`
