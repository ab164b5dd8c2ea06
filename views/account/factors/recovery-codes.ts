/** Recovery codes, shown once. Made to be printed. */
import { html } from 'hono/html'
import { paths } from '../../../lib/base/urls.ts'
import { head, type PageBody } from '../../cluster/page-header.ts'
import { linkButton } from '../../components/button.ts'
import { shown } from '../../components/safe-text.ts'
import { block } from '../block.ts'

export type RecoveryCodesPage = { account: string; codes: readonly string[] }

export const recoveryCodesPage = ({ account, codes }: RecoveryCodesPage): PageBody => ({
  title: 'Recovery codes',
  body: html`${head(
    [
      { text: 'Settings', href: paths.settings() },
      { text: 'Login', href: paths.loginSettings() },
      { text: 'Recovery codes' },
    ],
    { title: 'Recovery codes', facts: [`for ${shown(account)}`] },
  )}
<div class="narrow">${block(
    'fresh',
    'Print them or write them down',
    html`<p>They are shown only once. If you lose your phone, each of them replaces the second factor for one login.</p>
<ol class="recovery-codes">${codes.map((code) => html`<li><code>${code}</code></li>`)}</ol>
<div class="steps acts">${linkButton({ text: 'I have saved them', href: paths.loginSettings() })}</div>`,
  )}</div>`,
})
