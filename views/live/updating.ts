/** For pages that differ by viewer: the stream names what changed, and the page fetches itself again. */
import { html } from 'hono/html'
import type { Html } from '../layout.ts'

/** The events of `routes/live/page-events.ts`. */
export type PageEvent = 'incidents' | 'actions' | 'runs' | 'backups'

/**
 * Updates `part` (a selector) in place after `event`, and after each connection of the stream, which
 * replays no events. Forms with `hx-morph-skip` keep what is being typed.
 */
export const updating = (event: PageEvent, href: string, part = '#main'): Html =>
  html`<p class="unseen" data-follows="${event}" hx-get="${href}" hx-trigger="${event} from:#feed, htmx:sse:after:connection from:#feed" hx-target="${part}" hx-select="${part}" hx-swap="outerMorph" hx-status:4xx="swap:none" hx-status:5xx="swap:none">This page updates itself.</p>`

/** Whether a page contains that element. Text cannot imitate it, because its quotes are escaped. */
export const isUpdating = (body: Html): boolean => String(body).includes(' data-follows="')
