/** Replaces passages in the shown text of a file. Pure. */

import { findSecrets } from '../../../base/mask/file.ts'
import { STARS } from '../../../base/mask/mask.ts'
import { refuse } from '../run.ts'
import type { Edit } from '../types.ts'
import { HIDDEN, INVISIBLE, MARKER, type ShownText, showText } from './shown-text.ts'

/** It takes the place of every hidden value in the test whether its name would hide it, so it looks harmless. */
const STAND_IN = 'quietstandin'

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

/** Lists the markers that would not be hidden whole if the file were read with these values in their places. */
const listExposed = (path: string, shown: ShownText, standIn?: string): string[] => {
  const places: { marker: string; row: number; start: number; end: number }[] = []
  const lines = shown.text.split('\n').map((line, row) => {
    let growth = 0
    return line.replace(MARKER, (marker, at: number) => {
      const isSecret = marker.match(HIDDEN) !== null
      const value = (isSecret && standIn) || (shown.values.get(marker) ?? marker)
      if (isSecret)
        places.push({ marker, row, start: at + growth, end: at + growth + value.length })
      growth += value.length - marker.length
      return value
    })
  })
  const found = findSecrets(path, lines.join('\n'))
  return places
    .filter(
      ({ row, start, end }) => !found[row]?.hidden.some(([from, to]) => from <= start && end <= to),
    )
    .map(({ marker }) => marker)
}

/** A value that its name hides has to keep such a name, whatever it looks like. */
const exposesValue = (path: string, before: ShownText, after: ShownText): boolean => {
  const hiddenByShape = new Set(listExposed(path, before, STAND_IN))
  return (
    listExposed(path, after, STAND_IN).some((marker) => !hiddenByShape.has(marker)) ||
    listExposed(path, after).length > 0
  )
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
  if (exposesValue(path, shown, edited))
    throw refuse('exposed', 'After this edit, a hidden value would no longer be hidden.')
  return edited
}
