/** The screen that asks for the address and the login of a node. */
import { html } from 'hono/html'
import type { TokenRole } from '../../lib/base/config/connections.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Defaults } from '../../lib/startup/setup/wizard/proposal.ts'
import type { PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { checkBox, faultBox, type SetupScreen, textField } from './parts.ts'
import { ROLE_WORDS } from './roles.ts'
import { lines } from './status.ts'

type AddressPage = SetupScreen & {
  typed: Record<string, string>
  defaults: Defaults
  isFirst: boolean
  offersDemo: boolean
  wasInterrupted: boolean
}

export const addressPage = (m: AddressPage): PageBody => ({
  title: 'Set-up: Connect',
  assets: ['setup.css'],
  body: html`<section class="setup">
${m.isFirst ? html`<p class="note">Step 2 of 3</p>` : ''}
<h1>Connect to Proxmox</h1>
${faultBox(m.fault)}
${m.wasInterrupted ? html`<p role="status">The last set-up did not finish. Connect the same cluster again: Jarvis completes what it has begun, and replaces the tokens that it has made.</p>` : ''}
${existingFile(m)}
<form method="post" action="${paths.setup('address')}">${siteFields(m.typed)}
${textField('address', 'Address of any node', m.typed.address, '192.168.1.10 or pve.lan:8006')}
${textField('user', 'User', m.typed.user ?? 'root@pam')}
<p><label for="password">Proxmox password</label> <input id="password" name="password" type="password" autocomplete="off"
  aria-describedby="password-hint"></p>
<p class="hint" id="password-hint">Jarvis sends the password to the node only after you have accepted the plan, and does not store it.</p>
<p>${button({ text: 'Show the plan', kind: 'primary', name: 'way', value: 'password' })}</p>
${moreOptions(m)}
</form>
${m.isFirst ? otherStarts(m) : ''}
</section>`,
})

const existingFile = ({ file, before }: AddressPage): Html | '' => {
  if (before === undefined) return ''
  return before === ''
    ? html`<p class="note">There is already a configuration, <code>${file}</code>. It does not change until you accept the plan.</p>`
    : html`<p class="note">There is a configuration, but it is invalid, so it was not used: ${lines(before)}</p>`
}

const siteFields = ({ site, name, renew }: AddressPage['typed']): Html | '' => {
  if (site !== undefined)
    return html`${textField('site', 'Site ID', site)}${textField('name', 'Name (optional)', name)}`
  return renew && renew !== DEFAULT_SITE
    ? html`<input type="hidden" name="renew" value="${renew}"><p>This renews the site <strong>${shown(renew)}</strong>.</p>`
    : ''
}

const roleBox = (role: TokenRole, { typed, defaults }: AddressPage): Html =>
  checkBox(
    `role.${role}`,
    html`<strong>${role}</strong>: ${ROLE_WORDS[role]}`,
    typed.address === undefined ? defaults.roles.includes(role) : typed[`role.${role}`] === 'yes',
  )

const OPTIONAL_ROLES = (Object.keys(ROLE_WORDS) as TokenRole[]).filter((role) => role !== 'audit')

const moreOptions = (m: AddressPage): Html => html`<details><summary>More options</summary>
<fieldset>
<legend>Roles besides reading</legend>
${OPTIONAL_ROLES.map((role) => roleBox(role, m))}
${textField('pool', 'Pool for environments', m.typed.pool, 'jarvis')}
${textField('storages', 'Storages for environments', m.typed.storages, 'all for containers')}
</fieldset>
<fieldset>
<legend>SSH and network</legend>
${textField('sshUser', 'SSH user', m.typed.sshUser ?? m.defaults.user)}
${textField('sshPort', 'SSH port', m.typed.sshPort ?? String(m.defaults.port))}
${textField('keyFile', 'File of an existing private key', m.typed.keyFile, 'secrets/id_ed25519')}
${textField('addresses', 'Addresses of other nodes, if Jarvis cannot reach the cluster network', m.typed.addresses, 'pve2=192.168.1.11, pve3=192.168.1.12')}
</fieldset>
<fieldset>
<legend>Without a password</legend>
<p>You can enter existing tokens, or run the commands that create them yourself.</p>
<p>${button({ text: 'Use API tokens', name: 'way', value: 'hand' })}</p>
</fieldset>
</details>`

const otherStarts = ({ offersDemo }: AddressPage): Html => html`<h2>Other ways to start</h2>
${offersDemo ? html`<p>The demo is a simulated cluster that you can break. You can connect your own afterwards.</p>` : ''}
<form method="post" action="${paths.setup('demo')}">
<p class="choices">${offersDemo ? button({ text: 'Try the demo', name: 'demo', value: 'enter' }) : ''}
${linkButton({ text: 'Restore a backup', href: paths.setup('restore') })}</p>
</form>`
