/**
 * Live lists: compares the fields of rows and renders only rows that changed.
 *
 *   const steps = liveList({
 *     target: 'steps',                              // id of the element that holds the rows
 *     key: (step) => `step-${step.id}`,             // id of a row's element
 *     html: { whole: (m) => stepTable(m.rows), row: stepRow },
 *     text: { whole: (m) => stepLines(m.rows), row: stepLine },
 *     json: { whole: (m) => m.rows.map(stepJson), row: stepJson },
 *   })
 *   hub.panel('steps', steps.panel)
 *   const change = steps.show({ rows })             // undefined: nothing that is shown changed
 *   if (change) hub.changed('steps', change)
 *
 * `topics.ts` does the last three lines for lists that exist only while they have viewers.
 */
import type { PanelChange } from './hub.ts'
import { checkedId, type Face, type Patch } from './messages.ts'
import type { LivePanel } from './render.ts'

/** How a list is rendered in one format. */
export type ListForm<Model, Row, T> = { whole(model: Model): T; row(row: Row, model: Model): T }

/** An element inside a row that can be sent alone. Nothing else in the row's HTML may read its `fields`. */
export type RowPart<Row> = {
  selector: string
  fields: readonly string[]
  html(row: Row): { toString(): string }
}

export type ListOptions<Row extends object, Model extends { rows: readonly Row[] }> = {
  target: string
  /** The id of a row's element. */
  key(row: Row): string
  /** Fields of a row that are not compared, because no format shows them. */
  ignored?: readonly (keyof Row & string)[]
  /**
   * What is shown besides the rows (headers, counts, notes). If it changes, the whole list is sent.
   */
  around?(model: Model): unknown
  /** Pages get these instead of their row, if nothing else in it changed. */
  parts?: readonly RowPart<Row>[] | undefined
  /** An element outside of the rows and of `around` that pages can get alone, such as a count. */
  summary?: ((model: Model) => Patch[number]) | undefined
  html?: ListForm<Model, Row, string>
  wall?: ListForm<Model, Row, string>
  text?: ListForm<Model, Row, string>
  json?: ListForm<Model, Row, unknown>
}

export type LiveList<Model> = {
  panel: LivePanel
  /** Takes the new data and returns what changed; undefined = nothing. */
  show(model: Model): PanelChange | undefined
}

export const liveList = <Row extends object, Model extends { rows: readonly Row[] }>(
  options: ListOptions<Row, Model>,
): LiveList<Model> => {
  const { target, key, around, parts, summary, html, wall, text, json } = options
  const ignored = new Set<string>(options.ignored)
  let model: Model | undefined
  let rows = new Map<string, Row>()
  let surroundings: unknown
  const patchRow = html && parts && createRowPatcher(parts, ignored)

  const face = <T>(form: ListForm<Model, Row, T>): Face<T> => ({
    whole: () => form.whole(model!),
    rows(ids) {
      const found = new Map<string, T>()
      for (const id of ids) {
        const row = rows.get(id)
        if (row) found.set(id, form.row(row, model!))
      }
      return found
    },
  })

  return {
    panel: {
      target,
      ...(html && { html: face(html) }),
      ...(wall && { wall: face(wall) }),
      ...(text && { text: face(text) }),
      ...(json && { json: face(json) }),
    },
    show(next) {
      const before = { model, rows, surroundings }
      surroundings = around?.(next)
      model = next
      rows = new Map(next.rows.map((row) => [key(row), row]))
      if (!before.model || !isSame(before.surroundings, surroundings)) return { whole: true }
      const ofRows = changeBetween(before.rows, rows, (a, b) => isSame(a, b, ignored))
      const head = summary && !isSame(summary(before.model), summary(next)) ? [summary(next)] : []
      const change = head.length > 0 ? { whole: true } : ofRows
      if (!change || !patchRow || hasOtherRows(ofRows)) return change
      const patch = () => {
        const elements = [...head]
        for (const id of ofRows?.rows ?? []) {
          const [target, row] = [checkedId(id), rows.get(id)!]
          const changed = patchRow(target, before.rows.get(id)!, row)
          elements.push(...(changed ?? [{ target, html: html.row(row, next) }]))
        }
        return elements
      }
      return { patch, ...change }
    },
  }
}

const hasOtherRows = ({ whole, added, removed }: PanelChange = {}) =>
  Boolean(whole || added?.length || removed?.length)

/** Returns a function that gives the changed parts of a row; undefined = more than parts changed. */
const createRowPatcher = <Row>(parts: readonly RowPart<Row>[], ignored: ReadonlySet<string>) => {
  const inParts = new Set([...ignored, ...parts.flatMap(({ fields }) => fields)])
  return (id: string, before: Row, now: Row): Patch | undefined => {
    if (!isSame(before, now, inParts)) return undefined
    const differs = (field: string) => !isSame(before[field as keyof Row], now[field as keyof Row])
    return parts
      .filter(({ fields }) => fields.some(differs))
      .map(({ selector, html }) => ({ target: `${id} ${selector}`, html: html(now).toString() }))
  }
}

/** A block without rows, which is sent as a whole when its model changes. */
export const liveBlock = <Model>(options: {
  target: string
  wallTarget?: string
  html?(model: Model): string
  wall?(model: Model): string
  text?(model: Model): string
  json?(model: Model): unknown
  /** The data that is compared; the whole model by default. */
  shown?(model: Model): unknown
}): LiveList<Model> => {
  const { target, wallTarget, html, wall, text, json, shown = (m: Model): unknown => m } = options
  let model: { now: Model } | undefined
  const face = <T>(draw: (model: Model) => T): Face<T> => ({
    whole: () => draw(model!.now),
    rows: () => new Map(),
  })
  return {
    panel: {
      target,
      ...(wallTarget && { wallTarget }),
      ...(html && { html: face(html) }),
      ...(wall && { wall: face(wall) }),
      ...(text && { text: face(text) }),
      ...(json && { json: face(json) }),
    },
    show(next) {
      const before = model
      model = { now: next }
      return before && isSame(shown(before.now), shown(next)) ? undefined : { whole: true }
    },
  }
}

/**
 * New rows are sent with the row before them. If there is a new first row, or the order of rows
 * changed, the whole list is sent.
 */
const changeBetween = <Row>(
  before: ReadonlyMap<string, Row>,
  now: ReadonlyMap<string, Row>,
  same: (a: Row, b: Row) => boolean,
): PanelChange | undefined => {
  const rows: string[] = []
  const added: { id: string; after: string }[] = []
  const removed: string[] = []
  const old = before.keys()
  let last: string | undefined
  for (const [id, row] of now) {
    const known = before.get(id)
    if (known === undefined) {
      if (last === undefined) return { whole: true }
      added.push({ id, after: last })
    } else {
      let next = old.next().value
      while (next !== undefined && next !== id && !now.has(next)) {
        removed.push(next)
        next = old.next().value
      }
      if (next !== id) return { whole: true }
      if (!same(known, row)) rows.push(id)
    }
    last = id
  }
  for (const id of old) removed.push(id)
  if (rows.length + added.length + removed.length === 0) return undefined
  return { rows, added, removed }
}

const NONE: ReadonlySet<string> = new Set()

/** Whether two plain values are equal; `ignored` are fields of the outermost objects. */
export const isSame = (a: unknown, b: unknown, ignored = NONE): boolean => {
  if (a === b || Object.is(a, b)) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  // Rendered HTML is a String object.
  if (a instanceof String || b instanceof String) return String(a) === String(b)
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false
    for (let i = 0; i < a.length; i++) if (!isSame(a[i], b[i])) return false
    return true
  }
  const [one, other] = [a as Record<string, unknown>, b as Record<string, unknown>]
  for (const key in other)
    if (one[key] !== other[key] && !ignored.has(key) && !isSame(one[key], other[key])) return false
  // Fields that only the old value has count as a change unless they were undefined.
  for (const key in one)
    if (one[key] !== undefined && !(key in other) && !ignored.has(key)) return false
  return true
}
