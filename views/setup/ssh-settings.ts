/** The form that tests and connects SSH. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { SshCheck } from '../../lib/startup/setup/check-ssh.ts'
import { block, ownPasswordField } from '../account/block.ts'
import { faultLine } from '../account/login.ts'
import { type SettingsPart, settingsPart } from '../account/parts.ts'
import { button, linkButton } from '../components/button.ts'
import { check, field } from '../components/field.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'

export type SshPage = {
  account: string
  /** The configuration names a key or an agent. */
  hasKey: boolean
  login: { user: string; port: number | string }
  /** For `authorized_keys`; known after a test. */
  line?: string
  checks?: readonly SshCheck[]
  fault?: string | undefined
}

export const sshPage = (m: SshPage): SettingsPart =>
  settingsPart(
    'ssh',
    { assets: ['copy.js'] },
    html`<div class="columns aside">
<div>${block('connect-ssh', m.hasKey ? 'Test SSH' : 'Connect SSH', form(m))}</div>
<div>${block('about-ssh', 'About SSH', about)}</div>
</div>`,
  )

const about = html`<p>Jarvis needs SSH to find out why a service is down, for most repairs, and for updates, temperatures and terminals.</p>
<p class="note">Jarvis logs in with a key and stores no password of a node. It trusts only host keys that you have confirmed, or that a confirmed node has on record for its cluster.</p>`

const form = (
  m: SshPage,
) => html`<form class="fields" method="post" action="${paths.sshSettings()}">
${faultLine(m.fault)}
${m.hasKey ? html`<p>Jarvis has an SSH key. A test shows which nodes accept it.</p>` : loginFields(m)}
${m.checks ? results(m, m.checks) : html`<div class="steps">${testButton(m.hasKey ? 'Test' : 'Create a key and test')}</div>`}
</form>`

const testButton = (text: string) =>
  html`<button class="btn" formaction="${paths.sshTest()}">${text}</button>`

const loginFields = ({ login }: SshPage) => [
  field({
    id: 'ssh-user',
    name: 'user',
    label: 'SSH user',
    value: login.user,
    mono: true,
  }),
  field({ id: 'ssh-port', name: 'port', label: 'SSH port', value: `${login.port}`, mono: true }),
]

const results = (
  m: SshPage,
  checks: readonly SshCheck[],
) => html`<div><h3>1. Give Jarvis access</h3>
<p>Add this line to <code>~/.ssh/authorized_keys</code> on each node. The nodes of a cluster share root’s file.</p>
<p class="secret"><code id="public-key">${m.line}</code></p>
<p hidden><button class="btn" type="button" data-copy="#public-key">Copy</button> <span role="status"></span></p></div>
<div><h3>2. Confirm the host keys</h3>
<p>Compare each with what the node’s own shell prints for <code>ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub</code></p></div>
${checks.map(nodeResult)}
${ownPasswordField('ssh-password', m.account)}
<div class="steps">${button({ text: 'Connect', kind: 'primary' })}${testButton('Test')}
<span class="reason">A test needs no password.${m.hasKey ? '' : ' Connect writes to the configuration file and restarts Jarvis.'}</span></div>`

const outcomeOf = ({ state, node, failure }: SshCheck): [StateSign, string] => {
  if (state === 'works') return ['proven', 'The login works.']
  if (state === 'unconfirmed') return ['unknown', 'Confirm its host key, then test again.']
  if (state !== 'changed') return ['attention', shown(failure)]
  const command = `jarvis doctor --accept-host-key ${shown(node)}`
  return ['failed', `Its host key has changed. If you reinstalled the node, run ${command}`]
}

const nodeResult = (result: SshCheck) => {
  const [sign, text] = outcomeOf(result)
  return html`<div><p>${glyph(sign)} <strong>${shown(result.node)}</strong>: ${text}</p>
${result.key ? html`<p class="secret">${result.key.fingerprint}</p>` : ''}${confirmation(result)}</div>`
}

const confirmation = ({ node, key, state, isPinned }: SshCheck) =>
  key && !isPinned && state !== 'changed'
    ? check({
        id: `agree-${node}`,
        name: `agree.${node}`,
        value: key.fingerprint,
        label: `This is the key of ${shown(node)}`,
        checked: state !== 'unconfirmed',
      })
    : ''

const savedMessages = {
  pinned: 'The confirmed host keys are saved.',
  restarting: 'SSH is connected. Jarvis restarts, and the dashboard opens in a few seconds.',
  needsRestart: 'The configuration is saved. Restart Jarvis to use SSH.',
}

export const sshSavedPage = (outcome: keyof typeof savedMessages): SettingsPart =>
  settingsPart(
    'ssh',
    { done: savedMessages[outcome] },
    html`<p>${linkButton({ text: 'Open the dashboard', href: paths.hud() })}</p>`,
  )
