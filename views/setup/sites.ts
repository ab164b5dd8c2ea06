/** The sites in the settings: their list, and the forms that add and remove one. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { block } from '../account/block.ts'
import { type SettingsPart, settingsPart } from '../account/parts.ts'
import { button, linkButton } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type SiteRow = {
  /** `default` for the site without an id. */
  id: string
  name?: string | undefined
  nodes: { name: string; address: string }[]
  state?: { sign: StateSign; text: string } | undefined
}

export type SitesPage = {
  sites: SiteRow[]
  /** Why sites cannot be changed here. */
  locked?: string | undefined
}

export const sitesPage = (m: SitesPage): SettingsPart =>
  settingsPart(
    'sites',
    {},
    html`<div class="columns aside">
<div>${m.sites.map((site) => siteBlock(site, m))}${m.sites.length > 0 ? links : ''}</div>
<div>${block('add-site', 'Add a site', m.locked ? html`<p class="note">${m.locked}</p>` : addForm)}</div>
</div>`,
  )

const links = html`<p>${linkButton({ text: 'Run all checks', href: paths.setup('checks') })} ${linkButton({ text: 'Restore a backup', href: paths.setup('restore') })}</p>`

const siteBlock = (site: SiteRow, { sites, locked }: SitesPage): Html =>
  block(
    `site-${site.id}`,
    site.name ? `${shown(site.name)} (${site.id})` : site.id,
    html`${site.state ? html`<p>${glyph(site.state.sign)} ${shown(site.state.text)}</p>` : ''}
<p>${site.nodes.map(({ name, address }) => `${shown(name)} (${shown(address)})`).join(', ')}</p>
${
  locked
    ? ''
    : html`<div class="steps">${linkButton({ text: 'Renew nodes and tokens', href: paths.renewSite(site.id) })}</div>
${sites.length > 1 ? removeForm(site) : html`<p class="note">The last site cannot be removed.</p>`}`
}`,
  )

const removeForm = ({ id }: SiteRow): Html => html`<details><summary>Remove ${id}</summary>
<form class="fields" method="post" action="${paths.removeSite(id)}">
<p>Jarvis stops watching this site, deletes its secrets and host keys, and restarts. Nothing changes in Proxmox, and the audit log keeps its entries.</p>
${field({ id: `confirm-${id}`, name: 'confirm', label: `Type ${id} to confirm`, mono: true, required: true, autocomplete: 'off' })}
<div class="steps">${button({ text: 'Remove the site', kind: 'danger' })}</div>
</form></details>`

const addForm = html`<form class="fields" method="get" action="${paths.setup('address')}">
<p>A site is a cluster or a standalone host.</p>
${field({ id: 'new-site', name: 'site', label: 'ID', mono: true, required: true, autocomplete: 'off', hint: 'Lowercase letters, digits and hyphens. Guest 303 of the site berlin is berlin:303.' })}
${field({ id: 'new-site-name', name: 'name', label: 'Name (optional)', autocomplete: 'off' })}
<div class="steps">${button({ text: 'Continue', kind: 'primary' })}</div>
</form>`

export type SiteRemoved = { id: string; notes: string[]; willRestart: boolean }

export const siteRemovedPage = ({ id, notes, willRestart }: SiteRemoved): SettingsPart =>
  settingsPart(
    'sites',
    {
      done: `The site ${id} is removed. ${willRestart ? 'Jarvis restarts, which takes a few seconds.' : 'Restart Jarvis to stop watching it.'}`,
    },
    html`${block('remains', 'Manual cleanup', html`${notes.map((note) => html`<p>${note}</p>`)}`)}
<p>${linkButton({ text: 'Back to the sites', href: paths.sites() })}</p>`,
  )
