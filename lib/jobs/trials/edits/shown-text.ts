/**
 * The text of a file as people and models see and edit it. A marker stands for each password and each invisible
 * character. An edit is judged on this text alone, so no answer depends on a hidden value. Pure.
 */

import { findSecrets, listShownParts } from '../../../base/mask/file.ts'

/** `values` has what each marker stands for. `lineEnd` is what `\n` stands for. */
export type ShownText = { text: string; values: Map<string, string>; lineEnd: string }

export const MARKER = /⟦[\w+-]{1,20}⟧/g
export const HIDDEN = /⟦hidden-[\d-]+⟧/g
export const INVISIBLE = /(?![ \t\n])[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/u

/** The chat templates of models begin a new message at such a bracket. */
const OF_A_TEMPLATE =
  /<(?=[|｜]|\/?(?:tool_|start_of_turn|end_of_turn|<SYS))|\[(?=\/?(?:INST\]|TOOL_))/u
const SPELLED = new RegExp(`[⟦⟧]|${INVISIBLE.source}|${OF_A_TEMPLATE.source}`, 'gu')

export const showText = (path: string, content: string): ShownText => {
  const lineEnd = content.includes('\r\n') && !/(?<!\r)\n/.test(content) ? '\r\n' : '\n'
  const values = new Map<string, string>()
  const mark = (name: string, value: string): string => {
    values.set(`⟦${name}⟧`, value)
    return `⟦${name}⟧`
  }
  const spell = (text: string): string =>
    text.replace(SPELLED, (sign) =>
      mark(`U+${sign.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}`, sign),
    )
  const lines = findSecrets(path, content.replaceAll(lineEnd, '\n')).map((line, row) => {
    const markers = line.hidden.map((span, index) =>
      mark(`hidden-${row + 1}${index > 0 ? `-${index + 1}` : ''}`, line.text.slice(...span)),
    )
    return listShownParts(line)
      .map((part, index) => spell(part) + (markers[index] ?? ''))
      .join('')
  })
  return { text: lines.join('\n'), values, lineEnd }
}

export const restoreText = ({ text, values, lineEnd }: ShownText): string =>
  text.replaceAll('\n', lineEnd).replace(MARKER, (marker) => values.get(marker) ?? marker)
