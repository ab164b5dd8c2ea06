/** The set-up page of a connected cluster, the results of the doctor, and how to leave demo mode. */
import { html } from 'hono/html'
import type { TokenRole } from '../../lib/base/config/connections.ts'
import { count } from '../../lib/base/format.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { DoctorFinding } from '../../lib/startup/setup/doctor/finding.ts'
import { button, linkButton } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type ConnectionView = {
  file?: string | undefined
  name?: string | undefined
  nodes: {
    name: string
    address: string
    aliases: string[]
    mac?: string | undefined
    fingerprint?: string | undefined
  }[]
  ca: boolean
  tokens: { id: string; roles: TokenRole[] }[]
}

type Page = { title: string; body: Html }

export const connectionPage = (m: ConnectionView): Page => ({
  title: 'Set-up',
  body: html`<h1>Set-up</h1>
<p>${m.name ? html`Cluster <strong>${shown(m.name)}</strong>` : 'The cluster'} is connected as configured in <code>${m.file ?? ''}</code>.</p>
<section aria-labelledby="nodes-title">
<h2 id="nodes-title">Nodes</h2>
<table class="long">
<thead><tr><th scope="col">Node</th><th scope="col">Address</th><th scope="col">Aliases</th><th scope="col">MAC</th>
<th scope="col">Identified by</th></tr></thead>
<tbody>
${m.nodes.map(
  (
    n,
  ) => html`<tr><th scope="row">${shown(n.name)}</th><td>${shown(n.address)}</td><td>${shown(n.aliases.join(', '))}</td>
<td>${n.mac ?? '–'}</td><td>${n.fingerprint ? html`the certificate <code>${n.fingerprint}</code>` : m.ca ? 'the cluster’s CA' : 'nothing'}</td></tr>
`,
)}</tbody>
</table>
</section>
<section aria-labelledby="tokens-title">
<h2 id="tokens-title">Tokens</h2>
<ul>
${m.tokens.map(({ id, roles }) => html`<li><code>${shown(id)}</code> for ${roles.join(', ')}</li>`)}
</ul>
</section>
<p>${linkButton({ text: 'Run all checks', href: paths.setup('checks') })}</p>
<p>For new tokens or another node, run the wizard again. Nothing changes until you accept its plan, and the old file is kept.
Add further clusters under <a href="${paths.sites()}">Sites</a>.</p>
<p>${linkButton({ text: 'Run the wizard', href: paths.renewSite(DEFAULT_SITE) })} ${linkButton({ text: 'Restore a backup', href: paths.setup('restore') })}</p>`,
})

const words = { ok: 'ok', warn: 'warning', bad: 'failed' }

export const checksPage = (findings: DoctorFinding[]): Page => {
  const failed = findings.filter((f) => f.state === 'bad').length
  const warnings = findings.filter((f) => f.state === 'warn').length
  return {
    title: 'Checks',
    body: html`<h1>Checks</h1>
<p role="status">${failed || warnings ? `${failed} failed, ${count(warnings, 'warning')}.` : 'All checks passed.'}</p>
<table class="long checks">
<thead><tr><th scope="col">Check</th><th scope="col">Result</th><th scope="col">Details</th><th scope="col">How to fix it</th></tr></thead>
<tbody>
${findings.map(
  (
    f,
  ) => html`<tr data-severity="${severities[f.state]}"><th scope="row">${f.site ? `${f.site}: ` : ''}${shown(f.name)}</th><td>${words[f.state]}</td>
<td>${lines(f.text)}</td><td>${f.mend && f.state !== 'ok' ? html`<code>${lines(f.mend)}</code>` : ''}</td></tr>
`,
)}</tbody>
</table>
<p><a href="${paths.setup()}">Back to the set-up</a></p>`,
  }
}

const severities = { ok: 'good', warn: 'warn', bad: 'crit' }

/** Keeps line breaks; the text may come from the cluster and is made safe. */
export const lines = (text: string): Html[] =>
  text.split('\n').map((line, i) => html`${i > 0 ? html`<br>` : ''}${shown(line, '')}`)

const leaveDemoForm = html`<section class="setup">
<h1>Connect your cluster</h1>
<p>This ends the demo and opens the set-up. You keep your login. The demo’s history, settings and tokens stay apart from those of your cluster.</p>
<form method="post" action="${paths.setup('demo')}">
<p>${button({ text: 'Leave the demo', kind: 'primary', name: 'demo', value: 'leave' })}</p>
</form>
</section>`

export const connectPage = (canLeaveDemo: boolean): Page => ({
  title: 'Set-up',
  body: canLeaveDemo
    ? leaveDemoForm
    : html`<h1>Connect your cluster</h1>
<p>This is demo mode: the cluster on these pages is simulated. Three steps connect your own cluster. Its data is kept apart from the demo.</p>
<ol>
<li>Stop the server and run <code>./jarvis setup</code> in its folder. To use the browser instead, start the server with <code>JARVIS_SETUP=1</code>.</li>
<li>Enter the address of any node, confirm its certificate, and enter the root password, which is used once.
Jarvis shows every command before it runs it in Proxmox.</li>
<li>Start the server again: <code>npm start</code>. It now uses your cluster. <code>JARVIS_LAB=1</code> brings demo mode back.</li>
</ol>`,
})
