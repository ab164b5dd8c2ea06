/** `/apps`: the open outages, and a tile for each application. */
import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { glyph } from '../components/icons.ts'
import { says } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { columns } from '../components/text-table.ts'
import { type IncidentLead, incidentLead, LEAD_ASSETS } from '../incidents/lead.ts'
import type { Html } from '../layout.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import { pager, searchForm } from '../panels/guests-search.ts'
import type { GuestQuery } from '../panels/types.ts'
import { type Availability, availabilityBars } from './availability.ts'
import { appIcon } from './icons.ts'
import { countStates, nameHome, SIGNS, type Tile } from './tiles.ts'

export const TILES_ON_PAGE = 100
export const APP_ASSETS = ['apps.css', 'app-icons.css', ...LEAD_ASSETS] as const

export type ListedTile = Tile & {
  address: string | undefined
  availability: Availability
  hasUpdate: boolean
}

export type AppList = {
  /** All tiles that are not hidden, whatever the search. */
  all: readonly Tile[]
  /** The tiles on this page, and the number of all that match the search. */
  tiles: readonly ListedTile[]
  found: number
  hidden: number
  updates: number
  leads: readonly IncidentLead[]
  query: GuestQuery
  hasSsh: boolean
  /** It is 0 for those who may not add checks. */
  proposals: number
}

export const namePlace = ({ application, guest, node }: Tile): string => {
  if (application) return nameHome(application)
  if (guest) return shown(`${guestRef(guest)} ${guest.name}`)
  return node ? `node ${shown(node.name)}` : 'outside'
}

export const openButton = (address: string, name: string, isMain = false): Html =>
  html`<a class="btn${isMain ? ' primary' : ''}" href="${address}" target="_blank" rel="noreferrer" aria-label="Open ${shown(name)}">Open</a>`

const drawTile = (one: ListedTile): Html => {
  const { name, href, state, address, hasUpdate } = one
  const sign = SIGNS[state]
  const told =
    state === 'up' ? html`<span class="unseen">up, </span>` : html`<b>${glyph(sign)}${state}</b> · `
  return html`<li data-is="${sign}">${appIcon(one)}<div><h2><a href="${href}">${shown(name)}</a></h2>
<p>${told}${namePlace(one)}${hasUpdate ? html` · <em>update</em>` : ''}</p></div>${address ? openButton(address, name) : ''}${availabilityBars(one.availability)}</li>`
}

const explainEmpty = ({ all, query, hasSsh }: AppList): Html => {
  if (all.length > 0 || query.only) return html`<p class="empty">No app matches.</p>`
  if (hasSsh)
    return says({
      first: 'Jarvis has not found an app yet.',
      rest: 'He looks into each running guest and node within a few minutes.',
    })
  return says({
    first: 'Jarvis needs SSH to find your apps.',
    rest: 'Without it, he knows only the apps that have a check.',
    step: html`<p><a href="${paths.sshSettings()}">Connect SSH</a>, or <a href="${paths.newCheck()}">add a check</a>.</p>`,
  })
}

const listNotes = ({ hidden, proposals, hasSsh, all, query }: AppList): Html[] => {
  const notes: Html[] = []
  if (query.only) notes.push(html`<a href="${paths.apps()}">Show all apps</a>`)
  else if (hidden > 0)
    notes.push(
      html`<a href="${paths.apps({ only: 'hidden' })}">Show ${count(hidden, 'hidden app')}</a>`,
    )
  if (proposals > 0)
    notes.push(
      html`<a href="${paths.services()}#proposals">Jarvis proposes ${count(proposals, 'check')}</a>`,
    )
  if (!hasSsh && all.length > 0)
    notes.push(
      html`<a href="${paths.sshSettings()}">Connect SSH to find the apps that have no check</a>`,
    )
  return notes
}

const summarise = ({ all, updates }: AppList): string =>
  [countStates(all), updates > 0 && count(updates, 'update')].filter(Boolean).join(', ')

const ORIGIN = html`<p class="note">Jarvis finds apps by itself, once you have installed them in Proxmox or in one of your <a href="${paths.guests()}">guests</a>.</p>`

const drawList = (m: AppList): Html => {
  const list = html`<ul class="app-tiles">${m.tiles.map(drawTile)}</ul>${pager(m.query, m.found, TILES_ON_PAGE)}`
  return html`<div id="panel-apps">${m.leads.map((lead) => incidentLead(lead, { isBrief: true }))}
${m.tiles.length > 0 ? list : explainEmpty(m)}<p class="app-notes">${listNotes(m)}</p>${m.hasSsh ? ORIGIN : ''}</div>`
}

export const appsPage = (m: AppList): PageBody => ({
  title: 'Apps',
  assets: APP_ASSETS,
  reloadS: USUAL_RELOAD_S,
  body: html`${head([], {
    title: m.query.only ? 'Hidden apps' : 'Apps',
    facts: [html`<span id="apps-count">${summarise(m)}</span>`],
    right: searchForm(m.query, 'apps', 'Find an app'),
  })}${drawList(m)}`,
})

export const appsText = (m: AppList): string =>
  [
    `APPS  ${summarise(m) || 'none found yet'}`,
    ...columns<ListedTile>(
      [
        { head: 'name', text: ({ name }) => shown(name) },
        { head: 'state', text: ({ state }) => state },
        { head: 'runs on', text: namePlace },
        { head: 'open', text: ({ address = '' }) => address, most: 200 },
        { head: 'page', text: ({ href }) => href, most: 200 },
      ],
      m.tiles,
    ),
  ].join('\n')
