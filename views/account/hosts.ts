/** The settings of host names and reverse proxies. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { AcceptedHost, HostEntry, SeenHost } from '../../lib/safety/accounts/accepted-hosts.ts'
import { button } from '../components/button.ts'
import { check, field } from '../components/field.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { block, moment } from './block.ts'
import { type SettingsPart, settingsPart } from './parts.ts'

type Kind = HostEntry['kind']

export type HostsPage = {
  now: number
  timeZone: string
  accepted: readonly AcceptedHost[]
  seen: readonly SeenHost[]
  configured: Record<Kind, string[]>
}

/** A name is never shortened, because its end tells whose it is. */
const row = ({ kind, value }: HostEntry, note: Html | string, verb: 'Accept' | 'Remove'): Html =>
  html`<form class="host-row" method="post" action="${verb === 'Accept' ? paths.hosts() : paths.hostRemoval()}">
<input type="hidden" name="kind" value="${kind}"><input type="hidden" name="value" value="${value}">
<p><strong>${value}</strong><br>${note}</p>${button({ text: verb, label: `${verb} ${value}` })}</form>`

const describeAccepted = ({ kind, tellsVisitors }: AcceptedHost): string => {
  if (kind === 'name') return 'Jarvis answers to this name.'
  return tellsVisitors
    ? 'Jarvis trusts this proxy, also about the addresses of visitors.'
    : 'Jarvis trusts this proxy, but not about the addresses of visitors.'
}

const describeSeen = ({ kind, from, at }: SeenHost, m: HostsPage): Html =>
  kind === 'name'
    ? html`Jarvis refused a request for this name from ${shown(from)}, ${moment(at, m)}.`
    : html`This address claimed to be a proxy ${moment(at, m)}.`

const entries = (m: HostsPage, kind: Kind, fields: Html): Html => {
  const seen = m.seen.filter((one) => one.kind === kind)
  const accepted = m.accepted.filter((one) => one.kind === kind)
  const configured = m.configured[kind].join(', ')
  return html`${configured ? html`<p>The configuration lists ${configured}.</p>` : ''}
${accepted.map((one) => row(one, describeAccepted(one), 'Remove'))}
${seen.map((one) => row(one, describeSeen(one, m), 'Accept'))}
<form class="fields" id="add-${kind}" method="post" action="${paths.hosts()}"><input type="hidden" name="kind" value="${kind}">
${fields}<div class="steps">${button({ text: `Add ${kind}` })}</div></form>`
}

const names = (m: HostsPage): Html =>
  html`<p>Jarvis refuses browsers that call it by an unknown name. Anybody can make a name appear here, so accept only your own:
the owner of a name can reach the login page through your browser.</p>
${entries(m, 'name', field({ id: 'host-name', name: 'value', label: 'Host name', mono: true, required: true }))}`

const proxyFields = (): Html =>
  html`${field({ id: 'proxy-address', name: 'value', label: 'Address or network', mono: true, required: true })}
${check({ id: 'tells-visitors', name: 'tellsVisitors', value: 'yes', label: 'Trust it about the addresses of visitors' })}
<p class="note">Tick this only if nobody else comes from that address. Under Docker, the gateway of the network, such as 172.18.0.1,
can stand for many clients. Without it, all visitors share the address of the proxy in the audit log and in the limit on wrong passwords.</p>`

const proxies = (m: HostsPage): Html =>
  html`<p>Accept your reverse proxy, so that people can log in through it. People who come through it
then have to log in again.</p>
${entries(m, 'proxy', proxyFields())}`

export const hostsPage = (m: HostsPage): SettingsPart =>
  settingsPart(
    'hosts',
    {},
    html`<div class="columns stacked">
<div>${block('host-names', 'Names', names(m))}</div>
<div>${block('proxies', 'Proxies', proxies(m))}</div>
</div>`,
  )

export const hostsText = ({ accepted, configured }: HostsPage): string =>
  [
    `Configured names: ${configured.name.join(', ') || 'none'}`,
    `Configured proxies: ${configured.proxy.join(', ') || 'none'}`,
    ...accepted.map((one) => `${one.value}: ${describeAccepted(one)}`),
  ].join('\n')

export const hostsJson = ({ accepted, configured }: HostsPage) => ({
  accepted: [...accepted],
  configured: { names: configured.name, proxies: configured.proxy },
})
