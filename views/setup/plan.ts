/** The screen with the one plan that the owner accepts. */
import { html } from 'hono/html'
import type { TokenRole } from '../../lib/base/config/connections.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Learned } from '../../lib/cluster/proxmox/tls.ts'
import type { SetupProposal } from '../../lib/startup/setup/wizard/proposal.ts'
import type { PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { AWAY_CHOICE, AWAY_SCOPE } from '../safety/away.ts'
import { checkBox, faultBox, type SetupScreen, textField } from './parts.ts'
import { ROLE_WORDS } from './roles.ts'

type PlanPage = SetupScreen & {
  proposal: SetupProposal
  certificate: Learned
  /** The form is shown as it was sent, if it has failed. */
  typed: Record<string, string> | undefined
}

export const planPage = (m: PlanPage): PageBody => ({
  title: 'Set-up: Plan',
  assets: ['setup.css', 'setup.js'],
  body: html`<section class="setup">
${position(m.proposal)}
<h1>Accept the plan</h1>
${faultBox(m.fault)}
<form method="post" action="${paths.setup('plan')}">
<input type="hidden" name="plan" value="${m.proposal.id}">
${['site', 'name', 'renew'].map((name) => (name in m.proposal.form ? html`<input type="hidden" name="${name}" value="${m.proposal.form[name]}">` : ''))}
${m.fault?.details?.tfa ? codeField : ''}
${fingerprints(m)}
<h2>API tokens</h2>
${m.proposal.user ? newTokens(m.proposal) : ownTokens(m)}
<h2>SSH</h2>
${sshPart(m)}
${m.before === undefined ? '' : html`<p>Jarvis changes <code>${m.file}</code>, and keeps the old file as <code>${m.file}.before</code>.</p>`}
<p class="choices">${button({ text: 'Accept and connect', kind: 'primary' })} ${linkButton({ text: 'Back', href: paths.setup('address') })}</p>
</form>
</section>`,
})

const position = ({ site, isFirst }: SetupProposal): Html | '' => {
  if (site)
    return html`<p class="note">${site.isNew ? 'Adding' : 'Renewing'} the site <strong>${site.id ?? DEFAULT_SITE}</strong></p>`
  return isFirst ? html`<p class="note">Step 3 of 3</p>` : ''
}

/** A code expires while the owner reads the plan, so it is asked for last. */
const codeField = html`<p><label for="otp">Six-digit code</label> <input id="otp" name="otp" inputmode="numeric" autocomplete="one-time-code" autofocus required></p>`

/** `ssh-ed25519` lies in ssh_host_ed25519_key.pub, and `ecdsa-sha2-nistp256` in ssh_host_ecdsa_key.pub. */
const keyTypeOf = (algorithm: string): string => /ecdsa|rsa/.exec(algorithm)?.[0] ?? 'ed25519'

const fingerprints = ({
  certificate: { place, leaf },
  proposal: {
    hostKey: { key },
  },
}: PlanPage): Html => html`<h2>Is ${shown(place.host)} your node?</h2>
<p>Another machine could answer in its place and get your login, so compare the fingerprints. This node then vouches for the other nodes of its cluster.</p>
<dl class="fingerprints">
<dt>Certificate of ${shown(/CN=([^,]+)/.exec(leaf.subject)?.[1] ?? leaf.subject)}</dt>
<dd><code>${leaf.fingerprint}</code></dd>
<dd class="hint">Proxmox shows it under System, Certificates, and so does <code>pvenode cert info</code>.</dd>
${
  key
    ? html`<dt>SSH host key</dt>
<dd><code>${key.fingerprint}</code></dd>
<dd class="hint">The node’s shell shows it with <code>ssh-keygen -lf /etc/ssh/ssh_host_${keyTypeOf(key.algorithm)}_key.pub</code>.</dd>`
    : ''
}
</dl>`

const commands = ({ steps }: SetupProposal): Html =>
  html`<ol class="commands">${steps.map(({ why, command }) => html`<li>${why}<br><code>${command}</code></li>`)}</ol>`

const newTokens = (
  proposal: SetupProposal,
): Html => html`<p>Jarvis logs in once as ${shown(proposal.user)}, and creates a user with a token for each of these roles.
${proposal.isRenewal ? 'They replace the connection that this site has now, and other programs that use its tokens lose access.' : ''}</p>
<ul>${proposal.roles.map((role) => html`<li><strong>${role}</strong>: ${ROLE_WORDS[role]}</li>`)}</ul>
<details><summary>Show the commands</summary>
<p class="hint">Jarvis skips what exists already, and adapts the commands to your storages and token policy.</p>
${commands(proposal)}</details>`

const ownTokens = ({
  proposal,
  typed,
}: PlanPage): Html => html`<p>Enter existing tokens, or run these commands in a root shell on a node.
Their output shows each secret as “value”. A role without a secret is skipped.</p>
${commands(proposal)}
${proposal.roles.map((role) => tokenFields(role, typed?.[`id.${role}`]))}`

const tokenFields = (role: TokenRole, id = `jarvis-${role}@pve!jarvis`): Html => html`<fieldset>
<legend>${role}</legend>
${textField(`id.${role}`, 'Token', id)}
<p><label for="secret-${role}">Secret</label> <input id="secret-${role}" name="secret.${role}" type="password" autocomplete="off"></p>
</fieldset>`

const SSH_PURPOSE =
  'Jarvis needs SSH to find out why a service is down, for most repairs, and for updates and terminals.'

const sshPart = ({ proposal, typed }: PlanPage): Html => {
  const { hostKey, ssh, key, canInstallKey, isFirst } = proposal
  if (!hostKey.key)
    return html`<p>${shown(hostKey.failure)}</p>
<p>${SSH_PURPOSE} Monitoring and alerts work without it. Go back to enter another port under More options, or connect SSH later in the settings.</p>`
  const consent = (name: string, label: string, hint: string): Html =>
    html`${checkBox(name, label, !typed || typed[name] === 'yes')}<p class="hint consent">${hint}</p>`
  return html`${consent('ssh', `${canInstallKey ? 'Install' : 'Use'} an SSH key for ${ssh.user} on the nodes`, SSH_PURPOSE)}
${
  canInstallKey
    ? ''
    : html`<p>Jarvis cannot install the key with this login. Before you accept, add this line to <code>~/.ssh/authorized_keys</code> of ${shown(ssh.user)}:</p>
<p><code>${key.line}</code></p>`
}
${
  isFirst
    ? [
        consent(
          'crashEvidence',
          'Enable crash evidence',
          'Two small files on each node tell a crash from a shutdown, so that Jarvis can restart crashed guests and leave the others off.',
        ),
        consent(
          'keepCopies',
          'Keep copies of configuration files',
          'Jarvis can then show and revert an edit that broke a service. The copies include the passwords in those files, and only admins see them.',
        ),
        consent(
          'keepVersions',
          'Keep the versions that work',
          'Jarvis can then go back after a bad update without losing data. The copies take space in each guest, and go before its disk gets full.',
        ),
        consent(
          'fixesWhenAway',
          AWAY_CHOICE,
          `${AWAY_SCOPE} For edits and updates, this needs SSH and the copies above.`,
        ),
      ]
    : ''
}`
}
