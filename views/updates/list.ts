/** The list of what waits on `/updates`. */
import { html } from 'hono/html'
import { nameApplicationOf } from '../../lib/base/display-names.ts'
import { DEFAULT_SITE, refIn, type SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Package } from '../../lib/jobs/updates/packages.ts'
import { clusterField } from '../backups/forms.ts'
import { tag } from '../components/badge.ts'
import { button, linkButton } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { entriesOf, type UpdateEntry } from './entries.ts'
import { lastRunHtml } from './last-run.ts'
import type { SiteUpdates } from './updates.ts'

const ROWS_ON_PAGE = 100
const UNFOLDED = 3
/** The approval names all. */
const MOST_NAMED = 50

const changeHtml = ({ name, from, to }: Package): Html =>
  html`<p>${shown(name, '')} <span class="versions">${shown(from, '')}${to && to !== from ? html` → <b>${shown(to)}</b>` : ''}</span></p>`

const changesHtml = (changes: readonly Package[]): Html => {
  const lines = changes.slice(0, MOST_NAMED).map(changeHtml)
  if (lines.length <= UNFOLDED + 1) return html`${lines}`
  if (changes.length > MOST_NAMED) lines.push(html`<p>and ${changes.length - MOST_NAMED} more</p>`)
  return html`${lines.slice(0, UNFOLDED)}<details><summary>${changes.length - UNFOLDED} more</summary>${lines.slice(UNFOLDED)}</details>`
}

const linkHtml = ({ image, url }: { image: string; url: string }): Html =>
  html`<p><a href="${url}" rel="noreferrer">Release notes of ${shown(nameApplicationOf(image))}</a></p>`

type Options = { site: SiteId; now: number; canStart: boolean; from: number }

const rowHtml = (entry: UpdateEntry, { site, now, canStart }: Options): Html => {
  const { of, title, state, verb, newTag, last } = entry
  const isGuest = 'vmid' in of
  const where = `${isGuest ? of.vmid : 'Node'} ${shown(of.name, '')}`
  const href = isGuest ? paths.guest(refIn(site, of.vmid)) : paths.node(refIn(site, of.name))
  const text = verb === 'reboot' ? 'Reboot…' : 'Update…'
  const press = button({
    text,
    label: `${text} ${shown(title)}, ${where}`,
    name: isGuest ? 'vmid' : 'node',
    value: isGuest ? String(of.vmid) : of.name,
  })
  const fields = newTag
    ? html`<input type="hidden" name="image" value="${shown(newTag.image)}"><input type="hidden" name="tag" value="${shown(newTag.tag)}">`
    : ''
  const action = verb
    ? html`<form method="post" action="${paths.updatesOf(isGuest ? 'guests' : 'nodes')}">${clusterField(site)}<input type="hidden" name="verb" value="${verb}">${fields}${press}</form>`
    : linkButton({ text: 'View guest', href })
  return html`<li data-is="${state}"><div><h3>${shown(title)} ${entry.hasSecurity ? tag({ text: 'security', waits: true }) : ''}</h3><p class="name"><a href="${href}">${where}</a></p></div>
<div class="detail">${changesHtml(entry.changes)}${entry.notes.map((note) => note && html`<p class="note">${shown(note)}</p>`)}${(entry.releaseNotes ?? []).map(linkHtml)}${last ? html`<p>${lastRunHtml(last, now)}</p>` : ''}</div>${canStart ? action : ''}</li>`
}

export const listHtml = (entries: readonly UpdateEntry[], options: Options): Html => {
  if (entries.length === 0) return html`<p>Jarvis knows of no update that waits.</p>`
  const from = options.from < entries.length ? options.from : 0
  const next = from + ROWS_ON_PAGE
  const more = linkButton({
    text: `${entries.length - next} more`,
    href: paths.updatesAt({ site: options.site ?? DEFAULT_SITE, from: next }),
  })
  return html`<ul class="update-list">${entries.slice(from, next).map((entry) => rowHtml(entry, options))}</ul>${next < entries.length ? html`<div class="steps">${more}</div>` : ''}`
}

/** For the page of a guest. Empty if nothing waits. */
export const waitingPanel = (
  site: SiteUpdates | undefined,
  mayAct: boolean,
  now: number,
): Html | '' => {
  const entries = site
    ? entriesOf(site, now).filter(({ state }) => state === 'waits' || state === 'manual')
    : []
  if (!site || entries.length === 0) return ''
  const canStart = mayAct && site.hasSsh && !site.running
  return panel({
    id: 'waiting-updates',
    title: 'Updates',
    state: 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    action: html`<a href="${paths.updates()}">All updates</a>`,
    body: listHtml(entries, { site: site.site, now, canStart, from: 0 }),
  })
}
