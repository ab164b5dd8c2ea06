/** The SSH step of the set-up wizard: Jarvis' key, and the host keys of the nodes. */
import { html } from 'hono/html'
import { CRASH_EVIDENCE_OFFER } from '../../lib/base/offers.ts'
import { refIn, type SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { HostKeyResult, SshSetup } from '../../lib/setup/ssh-key.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import type { SetupPage } from './setup.ts'

export const sshForm = (m: SetupPage): Html => {
  const { ssh } = m.agreed
  return html`<p>Terminals, commands, environments, temperatures and most repairs of nodes need SSH. Monitoring, alerts and power actions on guests work without it.</p>
${ssh ? agreement(ssh, m.agreed.site?.id) : ''}
${keyForm(m, ssh)}`
}

const keyForm = ({ typed, hasSharedKey }: SetupPage, ssh: SshSetup | undefined): Html => {
  const value = (name: string, otherwise: string) => typed[name] ?? otherwise
  return html`<form method="post" action="${paths.setup('ssh')}">
<fieldset>
<legend>${ssh ? 'Another key or port' : 'SSH key'}</legend>
<p><label for="user">SSH user</label> <input id="user" name="user" value="${value('user', ssh?.user ?? 'root')}"
  autocomplete="off" autocapitalize="none" spellcheck="false" required></p>
<p><label for="port">SSH port</label> <input id="port" name="port" value="${value('port', String(ssh?.port ?? 22))}"
  inputmode="numeric" autocomplete="off" required></p>
<p>${button({ text: ssh ? 'Check the nodes again' : hasSharedKey ? 'Use the existing key' : 'Create a key', kind: ssh ? 'plain' : 'primary', name: 'way', value: ssh ? 'again' : 'make' })}</p>
${
  hasSharedKey
    ? html`<p class="hint">Jarvis uses one key for all sites.</p>
<p>${withoutSsh}</p>`
    : keyFileFields(value('keyFile', ''), ssh)
}
</fieldset>
</form>`
}

const withoutSsh = button({ text: 'Continue without SSH', name: 'way', value: 'none' })

const keyFileFields = (keyFile: string, ssh: SshSetup | undefined): Html =>
  html`${ssh ? '' : html`<p class="hint">The key is stored next to the configuration, in secrets/ssh_key. An existing one is used.</p>`}
<p><label for="keyFile">Or an existing key file</label> <input id="keyFile" name="keyFile" value="${keyFile}"
  placeholder="secrets/id_ed25519" autocomplete="off" autocapitalize="none" spellcheck="false"></p>
<p>${button({ text: 'Use this file', name: 'way', value: 'file' })} ${withoutSsh}</p>`

const agreement = (ssh: SshSetup, site: SiteId): Html => html`<h2>Authorize the key</h2>
<p>The key is <code>${shown(ssh.keyFile ?? 'in the SSH agent')}</code>. Add this line to <code>authorized_keys</code> of ${shown(ssh.user)} on each node.
The nodes of a cluster share root’s file.</p>
<p><code>${ssh.line}</code></p>
<p class="hint">To accept the key from one address only, put from="ADDRESS" and a comma in front of the line.</p>
<h2>Verify the host keys</h2>
<p>Another machine could answer in place of a node. Compare each key with the node’s own: <code>ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub</code></p>
<form method="post" action="${paths.setup('ssh')}">
<ul>
${ssh.hostKeys.map((s) => nodeKey(s, ssh, site))}
</ul>
${
  ssh.isShared
    ? ''
    : html`<p><label><input type="checkbox" name="crashEvidence" value="1" checked> Enable crash evidence</label></p>
<p class="hint">${CRASH_EVIDENCE_OFFER}</p>`
}
<p>${button({ text: 'Accept the selected keys and continue', kind: 'primary', name: 'way', value: 'agree' })}</p>
</form>`

const nodeKey = (
  { node, key, failure }: HostKeyResult,
  { confirmed: agreed }: SshSetup,
  site: SiteId,
): Html =>
  key
    ? html`<li><label><input type="checkbox" name="agree.${shown(node)}"
  value="${key.fingerprint}"${agreed.has(node) ? ' checked' : ''}> <strong>${shown(node)}</strong> shows <code>${
    key.fingerprint
  }</code> (${shown(key.algorithm)})</label></li>
`
    : html`<li><span class="note">${shown(failure)} Its key can be accepted later: <code>jarvis doctor --accept-host-key ${shown(refIn(site, node))}</code></span></li>
`

/** The result of the log-ins, before the file is written. */
export const enteredList = ({
  hostKeys: all,
  loginErrors: entered,
}: SshSetup): Html => html`<p>By SSH:</p>
<ul>
${all.map(
  ({ node }) => html`<li>${outcome(node, entered.get(node))}</li>
`,
)}</ul>`

/** The text of a failure names the node. */
const outcome = (node: string, failure: string | undefined): Html => {
  if (failure) return html`<span class="note">${shown(failure)}</span>`
  const name = html`<strong>${shown(node)}</strong>`
  return failure === ''
    ? html`${name} accepts the key.`
    : html`${name} <span class="note">has no accepted host key yet.</span>`
}
