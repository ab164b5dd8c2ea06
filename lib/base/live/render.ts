/**
 * Renders the changes of a panel in one format. If a renderer fails, only its panel misses the
 * update, and the next change includes it.
 */
import { messageOf as errorText } from '../errors.ts'
import type { Log } from '../log.ts'
import { type Delta, type Face, patchPiece, pieceOf, type StreamFormat } from './messages.ts'
import { newMark, type PanelMark } from './replay.ts'

/** A panel with a renderer per format; `target` is the id of its element. */
export type LivePanel = {
  target: string
  /** Its name in messages, if it stands in for another panel. */
  shownAs?: string
  /** Only for viewers that its owner admits. Private panels are not listed anywhere. */
  isPrivate?: boolean
  /** The id of its element on the wall page, if it differs. */
  wallTarget?: string
  html?: Face<string>
  wall?: Face<string>
  json?: Face<unknown>
  text?: Face<string>
}

export type Draw = (name: string, form: StreamFormat, mark: PanelMark) => string

export const wholeMark: PanelMark = { ...newMark(), whole: true }

export const createDraw =
  (panels: ReadonlyMap<string, LivePanel>, log: Log, failed: (name: string) => void): Draw =>
  (name, form, mark) => {
    const panel = panels.get(name)
    const face = panel?.[form]
    if (!panel || !face) return ''
    const target = form === 'wall' ? (panel.wallTarget ?? panel.target) : panel.target
    try {
      if (form === 'html' && mark.patch) return patchPiece(mark.patch())
      return pieceOf(form, { panel: panel.shownAs ?? name, target }, deltaOf(face, form, mark))
    } catch (error) {
      log.error('live: a panel could not be drawn', { panel: name, form, why: errorText(error) })
      failed(name)
      return ''
    }
  }

/** Renders each panel once per format for all groups of viewers. */
export const drawnOnce = (draw: Draw, marks: ReadonlyMap<string, PanelMark>) => {
  const drawn = new Map<string, string>()
  return (name: string, form: StreamFormat): string => {
    const key = `${form} ${name}`
    const known = drawn.get(key)
    if (known !== undefined) return known
    const made = draw(name, form, marks.get(name)!)
    drawn.set(key, made)
    return made
  }
}

const deltaOf = (
  face: Face<unknown>,
  form: StreamFormat,
  { whole, from, rows }: PanelMark,
): Delta<unknown> => {
  // The last line of a text log may be unfinished, so no line break is appended.
  if (whole)
    return face.since && form === 'text' ? { added: face.whole() } : { whole: face.whole() }
  if (from !== undefined && face.since) return { added: face.since(from) }
  const there = face.rows([...rows.keys()])
  const delta: Delta<unknown> = { rows: [], removed: [] }
  for (const [id, what] of rows) {
    if (there.has(id))
      delta.rows.push({
        id,
        value: there.get(id),
        after: typeof what === 'object' ? what.after : undefined,
      })
    else delta.removed.push(id)
  }
  return delta
}
