/** The first start: creates the owner's account, with the one-time code from the console. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { faultLine, type LoginBody, type LoginClock, loginCard } from './login.ts'

export type WelcomePage = LoginClock & {
  code: string
  name?: string | undefined
  fault?: string | undefined
  /** The shortest password that is accepted, in characters. */
  minLength: number
}

export const welcomePage = (m: WelcomePage): LoginBody => ({
  title: 'Welcome',
  isLogin: true,
  body: loginCard(m, {
    greeting: 'Create your admin account',
    form: html`<form class="credentials" method="post" action="${paths.welcome()}">
${faultLine(m.fault)}
${codeField(m.code)}
${newAccountFields(m)}
${button({ text: 'Create account', kind: 'primary' })}
</form>`,
    note: 'This page works once. It creates the owner’s account.',
  }),
})

/** Name and password of a new account. */
export const newAccountFields = ({ name, minLength }: Pick<WelcomePage, 'name' | 'minLength'>) =>
  html`<div class="field"><label for="name">Name</label><input id="name" name="name" value="${name ?? ''}" autofocus autocomplete="username"
  autocapitalize="none" spellcheck="false" maxlength="40" required></div>
<div class="field mono"><label for="password">Password</label><input id="password" name="password" type="password"
  autocomplete="new-password" minlength="${minLength}" required aria-describedby="password-hint"><p class="hint"
  id="password-hint">At least ${minLength} characters. A few unrelated words work best.</p></div>
<div class="field mono"><label for="again">Repeat password</label><input id="again" name="again" type="password"
  autocomplete="new-password" minlength="${minLength}" required></div>`

/** The code comes with the link from the console, or is typed. */
const codeField = (code: string) =>
  code
    ? html`<input type="hidden" name="code" value="${code}">`
    : html`<div class="field mono"><label for="code">Setup code from the console</label><input id="code" name="code"
  autocomplete="off" spellcheck="false" required aria-describedby="code-hint"><p class="hint" id="code-hint">The code proves that this server is yours.
  It is in the link that Jarvis prints at each start: see <code>docker compose logs</code> or <code>journalctl -u jarvis</code>.</p></div>`
