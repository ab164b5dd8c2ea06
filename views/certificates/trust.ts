/** The page that helps a device to trust Jarvis' own authority. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { CertificateFacts } from '../../lib/safety/certificates/inspect.ts'
import { block } from '../account/block.ts'
import { head, type PageBody, pairLines, pairs } from '../cluster/page-header.ts'
import { linkButton } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import type { Html } from '../layout.ts'
import { installSteps } from './install-steps.ts'

export type TrustPage = {
  /** Undefined if https is off, or if it has a certificate that every device trusts. */
  authority?: (CertificateFacts & { domains: string[] }) | undefined
  isOn: boolean
  /** Address with a name that the certificate can have, if this one cannot. */
  elsewhere?: string | undefined
  /** This page came over HTTPS. */
  isSecure: boolean
  /** `https://jarvis.home:4000`. */
  origin: string
  userAgent: string
  /** URL of the script that checks whether the device trusts. */
  script: string
}

export const trustPage = (m: TrustPage): PageBody => ({
  title: 'HTTPS on this device',
  body: html`${head([{ text: 'HTTPS' }], { title: 'HTTPS on this device' })}
${m.authority ? explained(m, m.authority) : html`<p class="note">${withoutAuthority(m)}</p>`}`,
})

const withoutAuthority = ({ isOn, origin }: TrustPage): Html =>
  isOn
    ? html`There is nothing to do: every device trusts the certificate. Open <a href="${origin}${paths.hud()}">${origin}</a>.`
    : html`HTTPS is off. On the server, <code>jarvis doctor</code> says why.`

const explained = (m: TrustPage, authority: NonNullable<TrustPage['authority']>) =>
  html`<div class="columns aside">
<div>${block(
    'install',
    'Trust Jarvis once',
    html`<p>Jarvis has its own certificate authority (CA). Install the CA certificate once, and this device recognises Jarvis from then on.</p>
${installSteps(m.userAgent)}`,
  )}</div>
<div>${block('check', 'This device', check(m))}
${block(
  'compare',
  'Verify the fingerprint',
  html`<p>Somebody in your network could offer a forged certificate. Before you install it, compare the fingerprint with that of the authority in the output of
<code>jarvis doctor</code> on the server.</p>
<p class="secret"><code>${authority.fingerprint}</code></p>
${pairs([
  ['Valid only for', `${authority.domains.join(', ')} and private addresses`],
  ['Valid until', new Date(authority.validTo).toISOString().slice(0, 10)],
])}`,
)}</div>
</div>
<script src="${m.script}" defer></script>`

/** The script asks over HTTPS until the browser accepts the certificate. Without it, the link does. */
const check = ({ isSecure, origin, elsewhere }: TrustPage): Html => {
  if (elsewhere)
    return html`<p>The certificate cannot be valid for the name in the address bar. Continue at <a href="${elsewhere}">${elsewhere}</a>.</p>`
  return isSecure
    ? html`<p class="trusts">${glyph('proven')} This page came over HTTPS. If the browser gave no warning, this device trusts Jarvis.</p>`
    : html`<p class="trusts" id="trusts" role="status" data-check="${origin}${paths.trustCheck()}">${glyph('unknown')}
<span>Not checked yet.</span></p>
<p class="steps">${linkButton({ text: 'Open Jarvis over HTTPS', href: `${origin}${paths.hud()}` })}</p>`
}

export const trustText = (m: TrustPage, address: string): string => {
  if (!m.authority)
    return m.isOn ? `Every device trusts the certificate: ${m.origin}` : 'HTTPS is off.'
  const { issuer, fingerprint, domains } = m.authority
  return [
    ...pairLines([
      ['authority', issuer],
      ['SHA-256', fingerprint],
      ['valid for', `${domains.join(', ')} and private addresses`],
    ]),
    '',
    `curl -o jarvis.crt ${address}${paths.authorityFile('crt')}`,
    `curl --cacert jarvis.crt ${m.origin}${paths.health()}`,
  ].join('\n')
}
