/** The services of an environment: link, who may reach it, health. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { HostedServiceHealth } from '../../lib/workspaces/environments/services/health.ts'
import type { HostedService } from '../../lib/workspaces/environments/services/hosted-services.ts'
import { block } from '../account/block.ts'
import type { PageBody } from '../cluster/page-header.ts'
import { linkButton } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type HostedServiceRow = {
  service: HostedService
  /** Undefined if it is not exposed. */
  url: string | undefined
  health: HostedServiceHealth | undefined
}

const audiences: Record<HostedService['expose'], string> = {
  none: 'not exposed',
  lan: 'local network',
  login: 'login required',
  public: 'public',
}

const signOf = ({ health }: HostedServiceRow): [StateSign, 'unknown' | 'up' | 'down'] => {
  if (!health) return ['unknown', 'unknown']
  return health.isUp ? ['well', 'up'] : ['failed', 'down']
}

/** `mayOpen`: the viewer can log in to services. */
export const servicesBlock = (rows: readonly HostedServiceRow[], mayOpen: boolean): Html =>
  block(
    'services',
    'Services',
    html`<ul class="environment-files">${rows.map((row) => serviceItem(row, mayOpen))}</ul>${
      rows.some(({ url }) => url && new URL(url).hostname.endsWith('.localhost'))
        ? html`<p class="note">These links work only on the machine that runs Jarvis. For other devices, set <code>server.serviceDomain</code>.</p>`
        : ''
    }`,
  )

const serviceItem = (row: HostedServiceRow, mayOpen: boolean): Html => {
  const { name, port, expose, environment } = row.service
  const href = row.url && mayOpen ? paths.environmentService(environment.name, name) : row.url
  const title = html`<strong>${name}</strong>`
  return html`<li>${glyph(...signOf(row))}<div>${
    href ? html`<a href="${href}" target="_blank" rel="noopener">${title}</a>` : title
  } <span>port ${port}</span>
<p>${shown(row.health?.text, 'Checked while the environment runs.')}</p></div><span class="note">${audiences[expose]}</span></li>
`
}

/** Seen for a moment, or by browsers that do not follow a refresh. */
export const openingPage = ({ name, environment }: HostedService, href: string): PageBody => ({
  // Each load makes a ticket, and is audited.
  isStill: true,
  title: `${name} in ${environment.name}`,
  body: html`<div class="narrow"><h1>Opening ${name} in ${environment.name}</h1>
<div class="steps">${linkButton({ text: 'Continue', kind: 'primary', href })}</div></div>`,
})

/** `Service web: up, https://web-blog.env.example (with a login). Port 80 is open.` */
export const serviceLine = (row: HostedServiceRow): string => {
  const { service, url = `port ${service.port}`, health } = row
  const [, state] = signOf(row)
  return `Service ${service.name}: ${state}, ${url} (${audiences[service.expose]}). ${shown(health?.text, '')}`.trimEnd()
}

export const serviceJson = (row: HostedServiceRow) => ({
  name: row.service.name,
  port: row.service.port,
  expose: row.service.expose,
  url: row.url ?? null,
  state: signOf(row)[1],
  health: row.health ? shown(row.health.text) : null,
  checked: isoOr(row.health?.at),
})
