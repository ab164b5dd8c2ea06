/** Data that a page requested from the cluster: the value or the error, as HTML, text and JSON. */
import { html } from 'hono/html'
import type { AppError, AppErrorKind } from '../../lib/base/errors.ts'
import type { PanelState } from '../components/freshness-edge.ts'
import { panel, says } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import type { PageBody } from './page-header.ts'

/** `deferredTo`: it was not requested yet; the page at this address has it. */
export type Got<T> =
  | { value: T; error?: undefined; deferredTo?: undefined }
  | { value?: undefined; error: AppError; deferredTo?: string }

/** Age in milliseconds at which the data of a page counts as stale. */
export const PAGE_LIMIT_MS = 300_000

type Shape<T> = {
  id: string
  title: string
  now: number
  count?: (value: T) => string | undefined
  action?: Html | undefined
  body: (value: T) => Html
}

/** A panel with the value, or with the error. */
export const gotPanel = <T>(
  got: Got<T>,
  { id, title, now, count, action, body }: Shape<T>,
): Html =>
  got.error
    ? panel({
        id,
        title,
        now,
        limit: PAGE_LIMIT_MS,
        state: got.deferredTo ? 'loading' : (stateOf[got.error.kind] ?? 'error'),
        body: got.deferredTo
          ? html`<p class="empty">${got.error.message} <a href="${got.deferredTo}">Retry</a></p>`
          : errorBody(got.error),
      })
    : panel({
        id,
        title,
        now,
        at: now,
        limit: PAGE_LIMIT_MS,
        state: 'fresh',
        count: count?.(got.value),
        action,
        body: body(got.value),
      })

/** Makes a page fetch its deferred panels, given by id. Without JavaScript it moves on to the whole page. */
export const withDeferred = (page: PageBody, panels: Record<string, Got<unknown>>): PageBody => {
  const deferred = Object.entries(panels).filter(([, got]) => got.deferredTo)
  const href = deferred[0]?.[1].deferredTo
  if (!href) return page
  const ids = deferred.map(([id]) => `#${id}`).join()
  return {
    ...page,
    onward: { seconds: 0, href },
    body: html`${page.body}<div hidden hx-get="${href}" hx-trigger="load" hx-swap="none" hx-select-oob="${ids}"></div>`,
  }
}

const stateOf: Partial<Record<AppErrorKind, PanelState>> = {
  forbidden: 'forbidden',
  unreachable: 'unknown',
  timeout: 'unknown',
  conflict: 'unknown',
}

const firsts: Partial<Record<PanelState, string>> = {
  forbidden: 'Permission denied.',
  unknown: 'No data.',
}

export const errorBody = (p: AppError): Html =>
  says({
    first: firsts[stateOf[p.kind] ?? 'error'] ?? 'That did not work.',
    rest: shown(p.message),
    step: p.next ? html`<p class="next">${shown(p.next)}</p>` : undefined,
  })

/** Shown in place of an empty list. */
export const nothing = (words: string): Html => html`<p class="empty">${words}</p>`

/** A block of a page for a terminal: a heading, then lines, or the error. */
export const block = <T>(title: string, got: Got<T>, lines: (value: T) => string[]): string => {
  const said = got.error
    ? [shown(got.error.message), ...(got.error.next ? [`  ${shown(got.error.next)}`] : [])]
    : lines(got.value)
  return [title.toUpperCase(), ...said].join('\n')
}

/** The value, or `{error: …}` where it could not be read. */
export const gotJson = <T>(got: Got<T>, json: (value: T) => unknown): unknown =>
  got.error
    ? {
        error: {
          kind: got.error.kind,
          message: got.error.message,
          next: got.error.next ?? null,
        },
      }
    : json(got.value)
