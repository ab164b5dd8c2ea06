/**
 * Shows each diff of the review side by side, with the changed words marked. It reads the tables that
 * the server has rendered, which stay if this module does not load.
 */
import { MergeView } from '@codemirror/merge'
import { EditorState } from '@codemirror/state'
import { EditorView, lineNumbers } from '@codemirror/view'

const tint = (colour, percent) => ({
  background: `color-mix(in srgb, var(${colour}) ${percent}%, transparent)`,
})
const look = EditorView.theme(
  {
    '&': { backgroundColor: 'var(--well)', color: 'var(--text)', fontSize: '0.8125rem' },
    '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.3125rem' },
    '.cm-gutters': { backgroundColor: 'var(--well)', color: 'var(--text3)', border: '0' },
    '.cm-lineNumbers': { cursor: 'pointer' },
    '&.cm-merge-a .cm-changedLine': tint('--crit', 14),
    '&.cm-merge-b .cm-changedLine': tint('--ok', 14),
    '&.cm-merge-a .cm-changedText': tint('--crit', 24),
    '&.cm-merge-b .cm-changedText': tint('--ok', 16),
  },
  { dark: true },
)

/** `column`: 0 before the change, 1 after it. */
const linesOf = (table, column) =>
  [...table.rows].flatMap(({ cells, className }) => {
    if (className === 'hunk') return [{ number: '', text: '…' }]
    const number = cells[column].textContent
    return number ? [{ number, text: cells[2].textContent.slice('+ '.length) }] : []
  })

const sideOf = (lines, name, comment) => {
  const numberOf = (line) => lines[line - 1]?.number ?? ''
  const click = (view, { from }) => {
    const number = numberOf(view.state.doc.lineAt(from).number)
    if (!comment || !number) return false
    comment.value = `${comment.value}\n${name} line ${number}: `.trimStart()
    comment.focus()
    return true
  }
  return {
    doc: lines.map(({ text }) => text).join('\n'),
    extensions: [
      look,
      EditorView.lineWrapping,
      lineNumbers({ formatNumber: numberOf, domEventHandlers: { click } }),
      EditorState.readOnly.of(true),
      EditorView.editable.of(false),
      EditorView.contentAttributes.of({ 'aria-label': `${name} text`, tabindex: '0' }),
    ],
  }
}

for (const table of document.querySelectorAll('.diff table')) {
  const comment = table.closest('.diff').querySelector('textarea')
  // In a shadow root the editor uses constructed style sheets, which the policy of the page allows.
  const root = table.parentElement.attachShadow({ mode: 'open' })
  const a = sideOf(linesOf(table, 0), 'Old', comment)
  const b = sideOf(linesOf(table, 1), 'New', comment)
  new MergeView({ a, b, parent: root, root })
}
