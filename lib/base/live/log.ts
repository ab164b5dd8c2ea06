/**
 * Live logs: text that only grows. Readers get what was added since the offset that they have.
 *
 *   const log = liveLog({
 *     target: 'job-12-log',                                  // id of the element that holds the text
 *     read: (from, to) => jobs.log(12, from, to),            // characters of the stored log
 *     html: (text) => String(html`${text}`),
 *   })
 *   hub.panel('job-12-log', log.panel)
 *   const change = log.grow(jobs.logSize(12))                // how long the log is now
 *   if (change) hub.changed('job-12-log', change)
 *
 * A client that reconnects with its `Last-Event-ID` gets what was added since. New clients, and clients
 * that return too late, get the end of the log. In JSON, `from` is the offset of `text`.
 */
import type { PanelChange } from './hub.ts'
import type { LivePanel } from './render.ts'

export type LogOptions = {
  target: string
  /** The text between two offsets, which count in characters. */
  read(from: number, to: number): string
  /** Most characters of the log that a new reader gets. */
  most?: number
  /** Renders a piece of the log as HTML. Without it, the log is not available as HTML. */
  html?(text: string): string
  /** Renders the element around the log. */
  frame?(inside: string): string
  /** If false, the log is not available as text. */
  text?: boolean
  json?: boolean
}

export type LiveLog = {
  panel: LivePanel
  /** Takes the new length of the log, characters; undefined = it did not grow. */
  grow(size: number): PanelChange | undefined
}

/** Most characters that a new reader gets by default. */
const MOST = 64_000

export const liveLog = (options: LogOptions): LiveLog => {
  const { target, read, most = MOST, html, text = true, json = true } = options
  const frame = options.frame ?? ((inside: string) => `<pre id="${target}">${inside}</pre>`)
  // Only the announced length is sent. Otherwise a new reader would get the newest text twice.
  let size = 0
  const start = () => Math.max(0, size - most)
  const rows = () => new Map<string, never>()

  return {
    panel: {
      target,
      ...(html && {
        html: {
          whole: () => frame(html(read(start(), size))),
          rows,
          since: (from: number) => html(read(from, size)),
        },
      }),
      ...(text && {
        text: {
          whole: () => read(start(), size),
          rows,
          since: (from: number) => read(from, size),
        },
      }),
      ...(json && {
        json: {
          whole: () => ({ from: start(), text: read(start(), size) }),
          rows,
          since: (from: number) => ({ from, text: read(from, size) }),
        },
      }),
    },
    grow(next) {
      if (next <= size) return undefined
      const from = size
      size = next
      return { from }
    },
  }
}
