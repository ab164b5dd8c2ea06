/**
 * The editor of environment files: colours, and under each line what the server says is wrong there.
 * Without this module, people write in the text area. The import names become addresses when it is served.
 */
import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands'
import { yaml } from '@codemirror/lang-yaml'
import { HighlightStyle, indentOnInput, syntaxHighlighting } from '@codemirror/language'
import { EditorState, StateEffect, StateField } from '@codemirror/state'
import {
  Decoration,
  EditorView,
  highlightActiveLine,
  keymap,
  lineNumbers,
  WidgetType,
} from '@codemirror/view'
import { tags } from '@lezer/highlight'

/** ms without a key. */
const CHECK_AFTER = 300

/** Colours are variables of the page, which also count inside the shadow root. */
const look = EditorView.theme({
  '&': { backgroundColor: 'var(--well)', color: 'var(--text)', fontSize: '0.8125rem' },
  '&.cm-focused': { outline: '2px solid var(--accent)' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.3125rem', minHeight: '28rem' },
  '.cm-content': { caretColor: 'var(--accent)' },
  '.cm-gutters': { backgroundColor: 'var(--well)', color: 'var(--text3)', border: '0' },
  '.cm-activeLine, .cm-activeLineGutter': { backgroundColor: 'var(--raised)' },
  '.cm-wrong': { textDecoration: 'underline wavy var(--crit)' },
  '.mistake': {
    display: 'flex',
    flexWrap: 'wrap',
    alignItems: 'center',
    gap: '0.25rem 0.75rem',
    padding: '0.375rem 0.75rem',
    borderLeft: '2px solid var(--crit)',
    backgroundColor: 'var(--critfill)',
    fontFamily: 'var(--sans)',
    whiteSpace: 'normal',
  },
  '.mistake button': {
    minHeight: '1.75rem',
    padding: '0 0.75rem',
    border: '1px solid var(--edge)',
    borderRadius: '3px',
    background: 'transparent',
    color: 'var(--text)',
    font: 'inherit',
    cursor: 'pointer',
  },
})
const colours = HighlightStyle.define([
  { tag: [tags.propertyName, tags.definition(tags.propertyName)], color: 'var(--accent)' },
  { tag: tags.comment, color: 'var(--text3)' },
  {
    tag: [tags.punctuation, tags.separator, tags.squareBracket, tags.brace],
    color: 'var(--text2)',
  },
])

class Note extends WidgetType {
  constructor(problem) {
    super()
    this.problem = problem
  }
  eq({ problem }) {
    const { setting, text, mend } = this.problem
    return problem.setting === setting && problem.text === text && problem.mend === mend
  }
  toDOM(view) {
    const { text, good, mend, setting } = this.problem
    const note = document.createElement('div')
    note.className = 'mistake'
    const words = document.createElement('span')
    const example = good && !mend ? ` Try ${good}` : ''
    words.textContent = `${setting.split('.').at(-1)}: ${text}.${example}`
    note.append(words)
    if (mend) {
      const button = document.createElement('button')
      button.type = 'button'
      button.textContent = `Change it to ${mend}`
      button.addEventListener('click', () => mendNow(view, this))
      note.append(button)
    }
    return note
  }
}

const setProblems = StateEffect.define()

/** Each problem: an underlined range and a note under its line. Both move with the text. */
const problems = StateField.define({
  create: () => Decoration.none,
  update(shown, { changes, effects, state }) {
    const news = effects.find((effect) => effect.is(setProblems))
    return news ? drawn(news.value, state.doc) : shown.map(changes)
  },
  provide: (field) => EditorView.decorations.from(field),
})

const drawn = (list, doc) =>
  Decoration.set(
    list.flatMap((problem) => {
      // The text may have become shorter since it was sent.
      const to = Math.min(problem.to ?? 0, doc.length)
      const from = Math.min(problem.from ?? to, to)
      const line =
        problem.from === null ? doc.line(Math.min(problem.line ?? 1, doc.lines)) : doc.lineAt(from)
      const note = Decoration.widget({ widget: new Note(problem), block: true, side: 1 })
      const wrong = Decoration.mark({ class: 'cm-wrong', problem })
      const end = Math.min(to, line.to)
      return [...(end > from ? [wrong.range(from, end)] : []), note.range(line.to)]
    }),
    true,
  )

const mendNow = (view, { problem }) => {
  view.state.field(problems).between(0, view.state.doc.length, (from, to, { spec }) => {
    if (spec.problem !== problem) return undefined
    view.dispatch({ changes: { from, to, insert: problem.mend } })
    return false
  })
  view.focus()
}

/** Asks the server about the text; an answer to an older text is dropped. */
const createCheck = (area) => {
  let current
  const ask = (text, accept) =>
    fetch(area.dataset.check, {
      method: 'POST',
      headers: { Accept: accept, 'Content-Type': 'application/json' },
      body: JSON.stringify({ text }),
      signal: current.signal,
    })
  return async (view) => {
    current?.abort()
    current = new AbortController()
    const text = view.state.doc.toString()
    try {
      const answer = await ask(text, 'application/json')
      if (!answer.ok) return
      const { problems: found } = await answer.json()
      view.dispatch({ effects: setProblems.of(found) })
      const page = new DOMParser().parseFromString(
        await (await ask(text, 'text/html')).text(),
        'text/html',
      )
      const result = page.querySelector('.panel.result')
      if (result) document.querySelector('.panel.result').replaceWith(result)
    } catch (error) {
      // Without an answer the last one stays; saving checks again.
      if (error.name !== 'AbortError') console.warn(error)
    }
  }
}

const open = (area) => {
  const check = createCheck(area)
  let timer
  const changed = EditorView.updateListener.of(({ docChanged, state, view }) => {
    if (!docChanged) return
    area.value = state.doc.toString()
    area.dispatchEvent(new Event('input', { bubbles: true }))
    clearTimeout(timer)
    timer = setTimeout(check, CHECK_AFTER, view)
  })
  const box = document.createElement('div')
  area.before(box)
  // In a shadow root the editor uses constructed style sheets, which the policy of the page allows.
  const root = box.attachShadow({ mode: 'open' })
  const view = new EditorView({
    parent: root,
    root,
    doc: area.value,
    extensions: [
      lineNumbers(),
      history(),
      indentOnInput(),
      highlightActiveLine(),
      EditorView.lineWrapping,
      yaml(),
      syntaxHighlighting(colours),
      look,
      problems,
      changed,
      keymap.of([...defaultKeymap, ...historyKeymap, indentWithTab]),
      EditorState.readOnly.of(area.readOnly),
      EditorState.tabSize.of(2),
      EditorView.contentAttributes.of({ 'aria-label': area.labels[0].textContent }),
    ],
  })
  area.hidden = true
  area.labels[0].hidden = true
  for (const id of ['keys', 'check']) document.getElementById(id)?.toggleAttribute('hidden')
  if (area.ariaInvalid) document.getElementById(area.getAttribute('aria-describedby')).focus()
  check(view)
}

const area = document.querySelector('textarea[data-check]')
if (area) open(area)
