/**
 * Formats updates. html: one unnamed message with `<hx-partial>` elements for htmx 4; wall and
 * json: one JSON object per panel; text: one line per change, for `curl -N`. All but text are
 * server-sent events.
 */

import { AppError } from '../errors.ts'
import { withoutInvisible } from '../invisible.ts'
import { clean } from '../log.ts'

export const forms = ['html', 'wall', 'json', 'text'] as const
export type StreamFormat = (typeof forms)[number]
export const isForm = (word: string): word is StreamFormat =>
  (forms as readonly string[]).includes(word)

/** A panel in one format. `rows` leaves out rows that no longer exist. */
export type Face<T> = {
  whole(): T
  rows(ids: readonly string[]): ReadonlyMap<string, T>
  /** Of a log: the text from an offset on. */
  since?(from: number): T
}

/** The changes of one panel in one update. */
export type Delta<T> =
  | { whole: T }
  | { added: T }
  | {
      rows: { id: string; value: T; after?: string | undefined }[]
      removed: string[]
    }

/** Elements to replace. `target` is an id, which a selector may follow: `guest-303 .cpu`. */
export type Patch = { target: string; html: string }[]

const ID = /^[A-Za-z][\w-]*$/

/** Throws for ids that are not safe in selectors and event lines. */
export const checkedId = (id: string): string => {
  if (!ID.test(id)) throw new AppError('broken', `${JSON.stringify(id)} cannot be an element's id.`)
  return id
}

const partial = (target: string, swap: string, html: string) =>
  `<hx-partial hx-target="#${target}" hx-swap="${swap}">${html}</hx-partial>`

/** White space around the element would be added to the page with each update, and never removed. */
const morph = (target: string, html: string) => partial(target, 'outerMorph', html.trim())

export const patchPiece = (patch: Patch): string =>
  patch.map(({ target, html }) => morph(target, html)).join('')

const htmlPiece = (target: string, delta: Delta<string>): string => {
  if ('whole' in delta) return morph(target, delta.whole)
  if ('added' in delta) return partial(target, 'beforeend', delta.added)
  let html = ''
  for (const { id, value, after } of delta.rows)
    html += after ? partial(after, 'afterend', value) : morph(id, value)
  for (const id of delta.removed) html += partial(id, 'delete', '')
  return html
}

const wallPiece = (target: string, delta: Delta<string>): string => {
  if ('whole' in delta) return JSON.stringify({ id: target, html: delta.whole })
  if ('added' in delta) return JSON.stringify({ id: target, added: delta.added })
  const rows = delta.rows.map(({ id, value, after }) => ({ id, html: value, after }))
  return JSON.stringify({ rows, removed: delta.removed })
}

const asObject = (value: unknown): object =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? value : { value }

const jsonPiece = (panel: string, delta: Delta<unknown>): string => {
  if ('whole' in delta) return JSON.stringify({ ...asObject(delta.whole), panel, whole: true })
  if ('added' in delta) return JSON.stringify({ ...asObject(delta.added), panel })
  const rows = delta.rows.map(({ id, value }) => ({ ...asObject(value), key: id }))
  return JSON.stringify({ panel, rows, removed: delta.removed })
}

const textPiece = (panel: string, delta: Delta<string>): string => {
  if ('whole' in delta) return delta.whole.endsWith('\n') ? delta.whole : `${delta.whole}\n`
  if ('added' in delta) return delta.added
  const lines = [
    ...delta.rows.map(({ value }) => `${panel}  ${clean(value).trimEnd()}\n`),
    ...delta.removed.map((id) => `${panel}  ${id} gone\n`),
  ]
  return lines.join('')
}

/** The changes of a panel in one format; the values come from the renderer of that format. */
export const pieceOf = (
  form: StreamFormat,
  { panel, target }: { panel: string; target: string },
  delta: Delta<unknown>,
): string => {
  if (form === 'json') return jsonPiece(panel, delta)
  const strings = delta as Delta<string>
  if (form === 'html') return htmlPiece(target, strings)
  return form === 'wall' ? wallPiece(target, strings) : textPiece(panel, strings)
}

/** Every line of the data gets its own `data:` prefix, so that data cannot forge events. */
const dataLines = (data: string): string =>
  `data: ${(data.includes('\r') ? data.replace(/\r\n?/g, '\n') : data).replaceAll('\n', '\ndata: ')}\n`

/**
 * The pieces of an update as one text; empty if there are none. Only the last event has the id, so
 * that a stream that breaks off before it repeats the whole update.
 */
export const messageOf = (form: StreamFormat, pieces: readonly string[], id: string): string => {
  const full = pieces.filter((piece) => piece !== '').map(withoutInvisible)
  if (full.length === 0) return ''
  if (form === 'text') return full.join('')
  if (form === 'html') return `id: ${id}\n${dataLines(full.join(''))}\n`
  return full
    .map((piece, i) => `${i === full.length - 1 ? `id: ${id}\n` : ''}${dataLines(piece)}\n`)
    .join('')
}

const NAME = /^[a-z][a-z.-]*$/

/** A named event, which htmx only dispatches as a DOM event. */
export const eventOf = (form: StreamFormat, name: string, data: string): string => {
  if (!NAME.test(name))
    throw new AppError('broken', `${JSON.stringify(name)} cannot name an event.`)
  return form === 'text'
    ? `# ${name} ${clean(data)}`.trimEnd().concat('\n')
    : `event: ${name}\n${dataLines(data)}\n`
}

/** Keeps a quiet stream open and detects dead connections, which only a write reveals. */
export const heartbeatOf = (form: StreamFormat, words?: string): string => {
  if (form === 'text') return '# quiet\n'
  // A comment, which scripts do not see.
  return words === undefined ? ': quiet\n\n' : eventOf(form, 'beat', words)
}

/**
 * First line of a stream: reconnect after 1 s. EventSource waits 3 s by default, htmx 0.5 s and
 * then longer each time.
 */
export const greetingOf = (form: StreamFormat): string => (form === 'text' ? '' : 'retry: 1000\n\n')
