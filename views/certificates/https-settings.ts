/** The settings of https: the state of the certificate, and the way to trust it. */
import { html } from 'hono/html'
import { dateTime } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { CertificateKind, HttpsState } from '../../lib/safety/certificates/certificates.ts'
import { block } from '../account/block.ts'
import { type SettingsPart, settingsPart } from '../account/parts.ts'
import { pairLines, pairs } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import { check } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import type { Html } from '../layout.ts'

export type HttpsPage = HttpsState & {
  timeZone: string
  /** Where people open the page that trusts the authority: `http://192.168.1.5:4000/trust`. */
  trustUrl: string
}

const kinds: Record<CertificateKind, string> = {
  own: 'signed by Jarvis’ own authority',
  files: 'from your files (server.tls)',
  acme: 'by ACME (server.acme)',
}

export const httpsPage = (m: HttpsPage): SettingsPart =>
  settingsPart(
    'https',
    {},
    html`<div class="columns aside">
<div>${block('https', 'HTTPS', html`${state(m)}${problems(m)}${facts(m)}`)}</div>
<div>${m.authority ? block('devices', 'Your devices', devices(m)) : ''}</div>
</div>`,
  )

const state = ({ isOn }: HttpsPage): Html =>
  html`<p>${glyph(isOn ? 'well' : 'off')} ${
    isOn
      ? 'HTTPS is on. For other machines, plain HTTP on the same port serves only the wall, the status page, push checks and tokens that only read.'
      : 'HTTPS is off, so you can log in only on this machine or through an accepted proxy.'
  }</p>`

const problems = ({ problems, kind }: HttpsPage): Html | string =>
  problems.length === 0
    ? ''
    : html`${problems.map((problem) => html`<p class="mistake">${glyph('attention')} ${problem}</p>`)}
${
  kind === 'acme'
    ? html`<form method="post" action="${paths.httpsAction('renew')}">${button({ text: 'Try again now' })}</form>`
    : ''
}`

const facts = ({ certificate, authority, kind, timeZone }: HttpsPage): Html | string =>
  certificate === undefined
    ? ''
    : pairs([
        ['Certificate', kinds[authority ? 'own' : kind]],
        ['Names', certificate.names.join(', ')],
        [
          'Valid until',
          `${dateTime(certificate.validTo, timeZone)}${kind === 'files' ? '' : '; Jarvis renews it before'}`,
        ],
      ])

const devices = (
  m: HttpsPage,
) => html`<p>Open this page once on each phone, tablet and computer:</p>
<p class="secret"><a href="${m.trustUrl}">${m.trustUrl}</a></p>
${
  m.outside.length > 0
    ? html`<p class="mistake">${glyph('attention')} The authority may not sign for ${m.outside.join(', ')}. Start over with a new one to add it.</p>`
    : ''
}<details><summary>Replace the certificate authority (CA)</summary>
<form class="fields" method="post" action="${paths.httpsAction('authority')}"><p>Use it if somebody may have read the files of Jarvis. Every
device then warns until it trusts the new one.</p>
${check({ id: 'sure', name: 'sure', label: 'I will reinstall it on all devices', value: 'yes' })}
<div class="steps">${button({ text: 'Create a new CA', kind: 'danger' })}</div></form></details>`

export const httpsText = (m: HttpsPage): string =>
  [
    `HTTPS is ${m.isOn ? 'on' : 'off'}.`,
    ...pairLines([
      ['certificate', kinds[m.kind]],
      ['names', m.certificate?.names.join(' ') ?? 'none'],
      ['valid until', m.certificate ? new Date(m.certificate.validTo).toISOString() : 'none'],
      ['authority', m.authority?.fingerprint ?? 'none'],
    ]),
    ...m.problems,
  ].join('\n')
