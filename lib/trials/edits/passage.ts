/** Replaces passages in the shown text of a file. Pure. */

import { STARS } from '../../base/mask/mask.ts'
import { refuse } from '../run.ts'
import type { Edit } from '../types.ts'
import { HIDDEN, INVISIBLE, MARKER, restoreText, type ShownText, showText } from './shown-text.ts'

/** It takes the place of every hidden value in the test whether that value would be hidden again. */
const STAND_IN = 'Qz7-standin'

const toPlainLines = (text: string): string => text.replaceAll('\r\n', '\n')

const requireWritable = ({ passage, replacement }: Edit, { values }: ShownText): void => {
  const [sign] = INVISIBLE.exec(replacement) ?? []
  if (sign)
    throw refuse(
      'invisible',
      `The new text contains an invisible character, ${showText('', sign).text}. Type it again without that character.`,
    )
  const rest = replacement.replace(MARKER, (marker) => (values.has(marker) ? '' : marker))
  const hasStars = rest.includes(STARS) && !passage.includes(STARS) && passage.match(HIDDEN)
  if (/[⟦⟧]/.test(rest) || hasStars)
    throw refuse('marker', 'To keep a hidden value, copy its marker exactly as the file shows it.')
}

const replaceOnce = (text: string, { path, passage, replacement }: Edit): string => {
  if (text === passage) return replacement
  const at = text.indexOf(passage)
  if (at < 0)
    throw refuse(
      'no-passage',
      `${path} does not contain the text that this edit replaces. The file may have changed since it was read.`,
    )
  if (text.lastIndexOf(passage) !== at)
    throw refuse(
      'ambiguous',
      `This passage occurs more than once in ${path}. Add the lines around it.`,
    )
  if (/[⟦⟧]/.test(passage.replace(MARKER, '')) || /⟦[^⟧]*$/.test(text.slice(0, at)))
    throw refuse('marker', 'The passage begins or ends inside a marker.')
  return text.slice(0, at) + replacement + text.slice(at + passage.length)
}

/** Lists the lines in which nothing but the shape of a value would hide that value. */
const listExposed = (path: string, shown: ShownText): string[] => {
  const trial = restoreText({ ...shown, text: shown.text.replace(HIDDEN, STAND_IN) })
  const lines = showText(path, trial).text.split('\n')
  return shown.text.split('\n').filter((_, index) => lines[index]?.includes(STAND_IN))
}

/** Throws `conflict` with the rule that refuses an edit. */
export const applyEdits = (path: string, shown: ShownText, edits: readonly Edit[]): ShownText => {
  const edited = { ...shown }
  for (const { passage, replacement } of edits) {
    const edit = { path, passage: toPlainLines(passage), replacement: toPlainLines(replacement) }
    requireWritable(edit, shown)
    edited.text = replaceOnce(edited.text, edit)
  }
  if (edited.text === shown.text) throw refuse('same', `This edit changes nothing in ${path}.`)
  const exposed = listExposed(path, shown)
  if (listExposed(path, edited).some((line) => !exposed.includes(line)))
    throw refuse('exposed', 'After this edit, a hidden value would no longer be hidden.')
  return edited
}
