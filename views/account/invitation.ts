/** The page behind an invitation: a name and a password make the account. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import { newAccountFields } from './first-account.ts'
import { faultLine, type LoginBody, type LoginClock, loginCard } from './login.ts'

export type InvitationPage = LoginClock & {
  code: string
  /** Undefined if the link is not valid any more. */
  invitation: { role: string; by: string } | undefined
  name?: string | undefined
  fault?: string | undefined
  /** The shortest password that is accepted, in characters. */
  minLength: number
}

export const invitationPage = (m: InvitationPage): LoginBody => ({
  title: 'Invitation',
  isLogin: true,
  body: loginCard(
    m,
    m.invitation
      ? {
          greeting: 'Create your account',
          form: html`<form class="credentials" method="post" action="${paths.invitation()}">
${faultLine(m.fault)}
<input type="hidden" name="code" value="${m.code}">
${newAccountFields(m)}
${button({ text: 'Create account', kind: 'primary' })}
</form>`,
          note: `${shown(m.invitation.by)} invited you with the role ${m.invitation.role}. The link works once.`,
        }
      : {
          greeting: 'This link is no longer valid.',
          form: html``,
          note: 'An invitation works once, for three days. Ask the person who sent it for a new one.',
        },
  ),
})
