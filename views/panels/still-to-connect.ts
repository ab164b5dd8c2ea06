/** What a new installation lacks, each as one line with one button. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { linkButton } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import type { Html } from '../layout.ts'

const parts = {
  alerts: { lack: 'No alerts configured.', text: 'Set up alerts', href: paths.alerts() },
  ssh: {
    lack: 'No SSH key for terminals and logs.',
    text: 'Connect SSH',
    href: paths.sshSettings(),
  },
}

export type MissingPart = keyof typeof parts

export const stillToConnect = (missing: readonly MissingPart[], now: number): Html =>
  panel({
    id: 'to-connect',
    title: 'Finish setup',
    count: 'shown on your first day',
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
