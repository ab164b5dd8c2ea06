/** Panels of an incident that need a slow read: the log of its service, or what fills its disk. */
import { html } from 'hono/html'
import { bytes, count } from '../../lib/base/format.ts'
import { headlineOf } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ServiceOwner } from '../../lib/cluster/inside/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { errorBody, type Got, nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type CloserLook = 'log' | 'space'

const WORDS: Record<CloserLook, { title: string; link: string }> = {
  log: { title: 'Last log lines', link: 'Show the last log lines' },
  space: { title: 'Free space', link: 'Show what can be freed' },
}

const panelOf = (look: CloserLook, now: number, body: Html): Html =>
  panel({
    id: 'closer-look',
    title: WORDS[look].title,
    state: 'fresh',
    limit: Number.POSITIVE_INFINITY,
    now,
    body,
  })

export type Host = { incident: Incident; now: number; closerLook?: CloserLook | undefined }

/** It fetches its content once in each `round`. Updates of the page neither repeat the read nor clear the fields. */
export const closerLookSlot = ({ id }: Incident, look: CloserLook, round = 0): Html => {
  const href = paths.incidentLook(id, look)
  return html`<div id="closer-look-slot-${round}" hx-get="${href}" hx-trigger="load" hx-select="#closer-look-content" hx-swap="innerHTML" hx-status:4xx="swap:none" hx-status:5xx="swap:none"><p><a href="${href}">${WORDS[look].link}</a></p></div>`
}

export const lastLinesPanel = ({ incident, now, closerLook }: Host): Html | '' =>
  closerLook === 'log' ? panelOf('log', now, closerLookSlot(incident, 'log')) : ''

export const pageOf = ({ incident, now }: Host, look: CloserLook, content: Html): PageBody => {
  const { title } = WORDS[look]
  const path = [
    { text: 'Incidents', href: paths.incidents() },
    { text: `#${incident.id}`, href: paths.incident(incident.id) },
    { text: title },
  ]
  const facts = [shown(headlineOf(incident))]
  return {
    // Each reading is slow, and most are audited.
    isStill: true,
    title,
    assets: ['incident-pages.css'],
    body: html`${head(path, { title, facts })}${panelOf(look, now, html`<div id="closer-look-content">${content}</div>`)}`,
  }
}

/** `guest`: the ref of the guest in which it runs, unless it is on a container host. */
export type LoggingService = ServiceOwner & { guest?: string | undefined }

export const logPage = (
  host: Host,
  { kind, name, guest }: LoggingService,
  log: Got<string[]>,
): PageBody => {
  if (log.error) return pageOf(host, 'log', errorBody(log.error))
  const lines =
    log.value.length > 0 ? html`<pre>${log.value.join('\n')}</pre>` : nothing('The log is empty.')
  const link =
    guest && kind === 'container'
      ? html` <a href="${paths.guestDockerLog(guest, { container: name })}">Open its log</a>`
      : ''
  return pageOf(
    host,
    'log',
    html`${lines}<p class="note">The newest lines of ${shown(name)} come last${kind === 'container' ? ', with times in UTC' : ''}.${link}</p>`,
  )
}

/** The backups of one guest on one storage. `size` in bytes; `node` only for a local storage. */
export type PruneOffer = {
  guest: string
  name: string
  storage: string
  node?: string | undefined
  count: number
  size: number
}

const holdingsOf = ({ count: number, size, storage }: PruneOffer): string =>
  `has ${count(number, 'backup')} (${bytes(size)}) on ${shown(storage)}.`

const titleOf = ({ guest, name }: PruneOffer): string => `${guest} ${shown(name, '')}`

export const offerLine = (offer: PruneOffer): string => `${titleOf(offer)} ${holdingsOf(offer)}`

export const prunePage = (host: Host, offers: PruneOffer[]): PageBody =>
  pageOf(
    host,
    'space',
    html`${offers.map((offer) => html`<p>${offerLine(offer)}</p>`)}<p><a href="${paths.incidentLook(host.incident.id, 'space')}">Show what can be freed</a></p>`,
  )
