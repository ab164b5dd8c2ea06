/** The pages of the set-up wizard, one form per step. They never contain secrets. */
import { html } from 'hono/html'
import type { AppError } from '../../lib/base/errors.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Stage, WizardValues } from '../../lib/setup/wizard/state.ts'
import { button, linkButton } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { accessForm, checkForm, nodesForm, planForm } from './forms.ts'
import { enteredList, sshForm } from './ssh.ts'
import { lines } from './status.ts'

export type SetupPage = {
  stage: Stage
  /** The pages that can be shown now. */
  reached: Stage[]
  agreed: Readonly<WizardValues>
  /** What will be written. */
  file: string
  /** A file is there already: undefined = none, '' = it is right, else what is wrong with it. */
  before?: string | undefined
  /** Other sites use an SSH key, which this one gets too. */
  hasSharedKey?: boolean
  fault?: AppError | undefined
  /** What was typed when it went wrong; passwords and secrets are not put back. */
  typed: Record<string, string>
}

const titles: Record<Stage, string> = {
  address: 'Cluster address',
  certificate: 'Verify the certificate',
  access: 'Grant access to Proxmox',
  plan: 'Commands for Proxmox',
  check: 'Token permissions',
  nodes: 'Your nodes',
  ssh: 'SSH access',
  write: 'Save the configuration',
}

const short: Record<Stage, string> = {
  address: 'Address',
  certificate: 'Certificate',
  access: 'Access',
  plan: 'Commands',
  check: 'Permissions',
  nodes: 'Nodes',
  ssh: 'SSH',
  write: 'File',
}

export const setupPage = (m: SetupPage): { title: string; body: Html } => ({
  title: `Set-up: ${short[m.stage]}`,
  body: html`<section class="setup">
${stepList(m)}${m.stage === 'address' ? '' : siteLine(m)}
<h1>${titles[m.stage]}</h1>
${m.fault ? fault(m.fault) : ''}
${forms[m.stage](m)}
${back(m)}
</section>`,
})

const siteLine = ({ agreed: { site } }: SetupPage) =>
  site
    ? html`<p class="note">${site.isNew ? 'Adding' : 'Renewing'} the site <strong>${site.id ?? DEFAULT_SITE}</strong></p>`
    : ''

/** The site of the address form: as typed or linked, else the one that the wizard is at. */
const siteFields = ({ typed, agreed: { site } }: SetupPage) => {
  const isTyped = Object.keys(typed).length > 0
  const id = site && (site.id ?? DEFAULT_SITE)
  const given = isTyped ? typed : site?.isNew ? { site: id, name: site.name } : { renew: id }
  if (given.site !== undefined)
    return html`<p><label for="site">Site ID</label> <input id="site" name="site" value="${given.site}"
  autocapitalize="none" autocomplete="off" spellcheck="false" required></p>
<p><label for="site-name">Name (optional)</label> <input id="site-name" name="name" value="${given.name ?? ''}" autocomplete="off"></p>`
  return given.renew && given.renew !== DEFAULT_SITE
    ? html`<input type="hidden" name="renew" value="${given.renew}"><p>This renews the site <strong>${shown(given.renew)}</strong>.</p>`
    : ''
}

const order = Object.keys(titles) as Stage[]

const stepList = ({
  stage,
  reached,
}: SetupPage) => html`<p class="note">Step ${order.indexOf(stage) + 1} of ${order.length}</p>
<ol class="steps" aria-label="Steps">
${order.map(
  (s) =>
    html`<li>${
      s === stage
        ? html`<strong aria-current="step">${short[s]}</strong>`
        : reached.includes(s)
          ? html`<a href="${paths.setup(s)}">${short[s]}</a>`
          : short[s]
    }</li>`,
)}
</ol>`

const fault = ({ message, next }: AppError) => html`<div class="fault" id="fault" role="alert">
<p>${lines(message)}</p>
${next ? html`<p>${lines(next)}</p>` : ''}
</div>`

const back = ({ stage }: SetupPage) => {
  const before = order[order.indexOf(stage) - 1]
  return before
    ? html`<p>${linkButton({ text: `Back to ${before === 'ssh' ? short[before] : short[before].toLowerCase()}`, href: paths.setup(before) })}</p>`
    : ''
}

const addressForm = (m: SetupPage) => html`${already(m.file, m.before)}
<p>The address of any node, as you enter it for the Proxmox web interface. Jarvis only reads its certificate and sends nothing yet.</p>
<form method="post" action="${paths.setup('address')}">${siteFields(m)}
<p><label for="address">Address</label> <input id="address" name="address" value="${m.typed.address ?? m.agreed.address ?? ''}"
  placeholder="192.168.1.10" autocapitalize="none" autocomplete="off" spellcheck="false" required aria-describedby="address-hint"></p>
<p class="hint" id="address-hint">Host or host:port. The default port is 8006.</p>
<p>${button({ text: 'Show its certificate', kind: 'primary' })}</p>
</form>
<p>Moving from another machine? <a href="${paths.setup('restore')}">Restore a backup</a></p>`

const already = (file: string, before: string | undefined) => {
  if (before === undefined) return ''
  return before === ''
    ? html`<p class="note">There is already a configuration, <code>${file}</code>. It does not change before the last step.</p>`
    : html`<p class="note">There is a configuration, but it is invalid, so it was not used: ${lines(before)}</p>`
}

const certificateForm = ({ agreed: { certificate: learned } }: SetupPage) => {
  if (!learned) return html``
  const { leaf } = learned
  const day = (at: number) =>
    Number.isFinite(at) ? new Date(at).toISOString().slice(0, 10) : 'an unknown day'
  return html`<p>At ${shown(learned.place.host)}, port ${learned.place.port}, the server has this certificate:</p>
<dl>
<dt>Issued for</dt><dd>${shown(leaf.subject)}</dd>
<dt>Issued by</dt><dd>${shown(leaf.issuer)}</dd>
<dt>Valid</dt><dd>${day(leaf.validFrom)} to ${day(leaf.validTo)}</dd>
<dt>SHA-256</dt><dd><code>${leaf.fingerprint}</code></dd>
</dl>
<p>Another machine could answer in place of your node. Compare the SHA-256 with the node’s own: on its console, or over SSH,</p>
<p><code>pvenode cert info</code></p>
<p>prints it as “Fingerprint” of pveproxy-ssl.pem if there is one, else of pve-ssl.pem.
The Proxmox web interface shows it under the node, System, Certificates.</p>
<form method="post" action="${paths.setup('certificate')}">
<input type="hidden" name="fingerprint" value="${leaf.fingerprint}">
<p><label><input type="checkbox" name="agree" value="yes" required> The fingerprints match.</label></p>
<p>${button({ text: 'Trust this certificate', kind: 'primary' })}</p>
</form>`
}

const writeForm = ({
  agreed: { cluster, tokens, missing, ssh, site },
  file,
  before,
}: SetupPage) => html`
<p><code>${file}</code> will ${site?.isNew ? 'also ' : ''}contain ${cluster?.nodes.length === 1 ? 'one node' : `${cluster?.nodes.length ?? 0} nodes`} and these tokens,
readable only by Jarvis (mode 0600):</p>
<ul>
${(tokens ?? []).map((t) => html`<li><code>${shown(t.id)}</code> for ${t.roles.join(', ')}</li>`)}
</ul>
${missing?.length ? html`<p class="note">Some permissions are missing. What needs them is refused until you grant them.</p>` : ''}
${ssh ? enteredList(ssh) : html`<p class="note">Without SSH: no temperatures, no commands and no terminals. You can add it later with the same wizard.</p>`}
<form method="post" action="${paths.setup('write')}">
${
  before === undefined || site?.isNew
    ? ''
    : html`<p><label><input type="checkbox" name="overwrite" value="yes"
  required> Replace the existing file. It is kept as <code>${file}.before</code>${before === '' ? '; all its other settings stay' : ''}.</label></p>`
}
<p>Jarvis then restarts with your cluster. It takes a few seconds.</p>
<p>${button({ text: 'Save and start', kind: 'primary' })}</p>
</form>`

const forms: Record<Stage, (m: SetupPage) => Html> = {
  address: addressForm as (m: SetupPage) => Html,
  certificate: certificateForm as (m: SetupPage) => Html,
  access: accessForm,
  plan: planForm,
  check: checkForm,
  nodes: nodesForm,
  ssh: sshForm,
  write: writeForm as (m: SetupPage) => Html,
}

export const writtenPage = ({ file, willStart }: { file: string; willStart: boolean }) => ({
  title: 'Set-up: done',
  body: html`<section class="setup">
<h1>The configuration is saved.</h1>
<p>It is in <code>${file}</code>.</p>
${
  willStart
    ? html`<p role="status">Jarvis is restarting with your cluster. This page opens the dashboard in a few seconds.</p>
<p><a href="${paths.hud()}">Open the dashboard</a></p>`
    : html`<p>Restart Jarvis to connect to your cluster.</p>`
}
</section>`,
})
