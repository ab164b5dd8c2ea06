/** The page behind the STOP link of a message: one button, and nothing else works without a login. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { type LoginBody, type LoginClock, loginCard } from '../account/login.ts'
import { button } from '../components/button.ts'

export type StopLinkPage = LoginClock & {
  code: string
  state: 'asks' | 'pressed' | 'invalid'
}

const greetings = {
  asks: 'Stop everything that Jarvis does?',
  pressed: 'STOP is pressed. Nothing runs.',
  invalid: 'This link is no longer valid.',
}
const notes = {
  asks: 'Running actions are cancelled and new ones refused. Guests and nodes keep running. Log in to resume.',
  pressed: 'Log in to see what was stopped, and to resume.',
  invalid: 'It works once, for two days. Log in and press STOP there.',
}

export const stopLinkPage = (m: StopLinkPage): LoginBody => ({
  title: 'STOP',
  isLogin: true,
  body: loginCard(m, {
    greeting: greetings[m.state],
    form:
      m.state === 'asks'
        ? html`<form class="credentials" method="post" action="${paths.stopLink()}"><input type="hidden" name="code" value="${m.code}">
${button({ text: 'STOP', kind: 'danger' })}</form>`
        : html`<p><a href="${paths.login()}">Log in</a></p>`,
    note: notes[m.state],
  }),
})
