/** The log of a guest or of one of its Docker containers: as a panel, and as a page. */
import { html } from 'hono/html'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import { linkButton } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { type Got, nothing } from './loaded.ts'
import { head, type PageBody } from './page-header.ts'

export type GuestLog = {
  guest: GuestState
  /** Undefined: the log of the guest itself. */
  container?: string | undefined
  lines: Got<string[]>
  now: number
}

const PANEL_LINES = 30

const frame = (now: number, body: Html, action?: Html): Html =>
  panel({
    id: 'log',
    title: 'Log',
    state: 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    action,
    body,
  })

/** The browser fetches the lines once they are in view: a reading can take seconds, and is audited. */
export const logPanel = (guest: GuestState, now: number): Html => {
  if (guest.condition !== 'running')
    return frame(now, nothing('The log can be read only while the guest is running.'))
  const ref = guestRef(guest)
  return frame(
    now,
    html`<div hx-get="${paths.guestLog(ref, { lines: String(PANEL_LINES) })}" hx-trigger="intersect once" hx-select="#log > .body > *" hx-swap="innerHTML" hx-status:4xx="swap:none" hx-status:5xx="swap:none">${nothing('The log has not been read yet.')}</div>`,
    html`<a href="${paths.guestLog(ref)}">Open the log</a>`,
  )
}

const linesOf = ({ value, error }: Got<string[]>): Html => {
  if (error) return nothing(`${shown(error.message)} ${shown(error.next, '')}`)
  if (value.length === 0) return nothing('The log is empty.')
  return html`<section class="log-lines" tabindex="0" aria-label="Lines of the log"><pre>${value.join('\n')}</pre></section>`
}

export const logPage = ({ guest, container, lines, now }: GuestLog): PageBody => {
  const ref = guestRef(guest)
  const name = `${ref} ${shown(guest.name, '')}`
  const title = `Log of ${container ? shown(container) : name}`
  const path = [
    { text: 'Guests', href: paths.guests() },
    { text: name, href: paths.guest(ref) },
    { text: shown(container, 'Log') },
  ]
  const facts = [container ? 'newest last, times in UTC' : 'newest last']
  const href = container ? paths.guestDockerLog(ref, { container }) : paths.guestLog(ref)
  const right = linkButton({ text: 'Refresh', href })
  return {
    // Each reading is audited.
    isStill: true,
    title,
    assets: ['guest.css'],
    body: html`${head(path, { title, facts, right })}${frame(now, linesOf(lines))}`,
  }
}
