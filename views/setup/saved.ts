/** What the set-up shows while Jarvis restarts, or if something is left to do. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Shortfalls } from '../../lib/startup/setup/wizard/accept.ts'
import type { PageBody } from '../cluster/page-header.ts'
import { linkButton } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export const restartingPage = (headline: string): PageBody => ({
  title: 'Set-up',
  assets: ['restarting.js'],
  body: html`<section class="setup">
<h1>${headline}</h1>
<p role="status">This page goes on by itself in a few seconds.</p>
<p><a class="btn" id="after-restart" href="${paths.hud()}">Continue</a></p>
</section>`,
})

const part = (title: string, items: (Html | string)[], advice: Html | string): Html | '' =>
  items.length > 0
    ? html`<h2>${title}</h2><ul>${items.map((item) => html`<li>${item}</li>`)}</ul><p>${advice}</p>`
    : ''

export const savedPage = ({ nodes, ssh, missing }: Shortfalls, willStart: boolean): PageBody => ({
  title: 'Set-up: done',
  body: html`<section class="setup">
<h1>The configuration is saved.</h1>
${part(
  'Not every node was reached',
  nodes.map((text) => shown(text)),
  'Jarvis watches them through the other nodes. To correct an address, run the set-up again and open More options.',
)}
${part(
  'SSH does not work everywhere',
  ssh.map((text) => shown(text)),
  html`Monitoring works without SSH, but most repairs do not. <a href="${paths.sshSettings()}">Settings, SSH</a> shows the key to add, and tests each node.`,
)}
${part(
  'Permissions are missing',
  missing.map(
    ({ role, privilege, path, mend }) =>
      html`The role ${role} lacks ${privilege} on ${path}.<br><code>${mend}</code>`,
  ),
  'Run these commands in a root shell on a node.',
)}
<p>${willStart ? linkButton({ text: 'Open the dashboard', href: paths.hud() }) : 'Restart Jarvis to connect to your cluster.'}</p>
</section>`,
})
