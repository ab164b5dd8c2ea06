/** What a new installation lacks, each as one line with one button. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { linkButton } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import type { Html } from '../layout.ts'

const parts = {
  cluster: {
    lack: 'This cluster is simulated.',
    text: 'Connect your cluster',
    href: paths.setup(),
  },
  alerts: { lack: 'No alert reaches you yet.', text: 'Set up alerts', href: paths.alerts() },
  checks: {
    lack: 'No service is checked yet.',
    text: 'See proposed checks',
    href: paths.services(),
  },
  ssh: {
    lack: 'Most repairs, updates and terminals need SSH.',
    text: 'Connect SSH',
    href: paths.sshSettings(),
  },
}

export type MissingPart = keyof typeof parts

export const stillToConnect = (missing: readonly MissingPart[], now: number): Html =>
  panel({
    id: 'to-connect',
    title: 'Finish setup',
    count: missing.includes('cluster') ? '' : 'shown on your first day',
    action: html`<a href="${paths.tour()}">Take the tour</a>`,
    state: 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    body: html`<ul>${missing.map(lineOf)}</ul>`,
  })

const lineOf = (part: MissingPart): Html => {
  const { lack, ...link } = parts[part]
  return html`<li>${lack}${linkButton(link)}</li>`
}
