/**
 * Leads to the provider. A page of its own, because browsers do not let a form end on another site
 * (`form-action` of the content policy).
 */
import { linkButton } from '../../components/button.ts'
import { type LoginBody, type LoginClock, loginCard } from '../login.ts'

export type ToProviderPage = LoginClock & { name: string; url: string }

export const toProviderPage = (m: ToProviderPage): LoginBody => ({
  title: m.name,
  isLogin: true,
  body: loginCard(m, {
    greeting: `You log in at ${m.name}.`,
    form: linkButton({ text: `Continue to ${m.name}`, kind: 'primary', href: m.url }),
    note: 'You are redirected automatically.',
  }),
})
