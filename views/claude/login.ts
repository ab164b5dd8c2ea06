/** `/claude/login`: logs an environment in with a subscription, by a link and a code. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { LoginStatus } from '../../lib/workspaces/agents/login.ts'
import type { LoginEntry } from '../../lib/workspaces/agents/login-history.ts'
import { block } from '../account/block.ts'
import { head, type PageBody, pairs } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { stored } from './state.ts'

export type ClaudeLoginPage = {
  now: number
  timeZone: string
  environment: string
  status: LoginStatus
  history: readonly LoginEntry[]
  /** The link to open, while the login waits for its code. */
  link?: string | undefined
  isDemo: boolean
}

export const loginPage = (m: ClaudeLoginPage): PageBody => ({
  title: 'Log in',
  body: html`${head([{ text: 'Claude Code', href: paths.claude() }, { text: 'Log in' }], { title: 'Log in to Claude', facts: [shown(m.environment)] })}
<div class="columns"><div>${panel({
    id: 'login',
    title: 'Subscription',
    now: m.now,
    limit: Number.POSITIVE_INFINITY,
    state: 'fresh',
    body: html`<p class="claude-line">${glyph(...signOf(m))} ${loginText(m)}</p>
${m.link ? codeForm(m, m.link) : beginForm(m)}`,
  })}</div><div>${historyPanel(m)}</div></div>`,
})

/** While no environment uses a subscription: how to get one that does. */
export const noLoginPage = (): PageBody => ({
  title: 'Log in',
  body: html`${head([{ text: 'Claude Code', href: paths.claude() }, { text: 'Log in' }], { title: 'Log in to Claude' })}
<div class="columns"><div>${block(
    'subscription',
    'Subscription',
    html`<p>No environment uses a subscription. Those with an API key need no login.</p>
<p class="note">To use yours, write <code>claude: { auth: login }</code> in the file of an environment, build it, and come back here.</p>
<div class="steps">${linkButton({ text: 'Open environments', href: paths.environments() })}</div>`,
  )}</div></div>`,
})

const EVENTS: Record<LoginEntry['event'], string> = {
  begun: 'Link requested',
  cancelled: 'Cancelled',
  failed: 'Failed',
  'logged-in': 'Logged in',
  'logged-out': 'Not logged in',
  warned: 'Expiry warning sent',
}

const historyPanel = (m: ClaudeLoginPage): Html =>
  panel({
    ...stored,
    id: 'history',
    title: 'History',
    now: m.now,
    body: pairs(
      m.history.map(({ at, event, who }) => [whenOf(at, m), `${EVENTS[event]} (${shown(who)})`]),
    ),
  })

const signOf = ({ status }: ClaudeLoginPage): [StateSign, string] =>
  status.isLoggedIn ? ['proven', 'logged in'] : ['off', 'not logged in']

export const loginText = (m: ClaudeLoginPage): string => {
  const { isLoggedIn, expiresAt } = m.status
  if (!isLoggedIn) return `${shown(m.environment)} is not logged in.`
  return `${shown(m.environment)} is logged in${expiresAt === undefined ? '' : ` until ${whenOf(expiresAt, m)}`}.`
}

const step = (m: ClaudeLoginPage, value: 'begin' | 'finish' | 'cancel', inside: Html): Html =>
  html`<form method="post" action="${paths.claudeLogin()}" class="claude-new"><input type="hidden" name="environment" value="${m.environment}"><input type="hidden" name="step" value="${value}">${inside}</form>`

const beginForm = (m: ClaudeLoginPage): Html =>
  m.isDemo
    ? html`<p class="note">The simulated Claude Code needs no login. On your cluster, you get a link to Anthropic here and bring its code back.</p>`
    : step(
        m,
        'begin',
        html`<p class="note">You get a link to Anthropic. Open it on any device, then bring the code back here.</p>${button({ text: 'Get a link', kind: 'primary' })}`,
      )

const codeForm = (m: ClaudeLoginPage, link: string): Html =>
  html`<p><a href="${link}" target="_blank" rel="noopener noreferrer">Open Anthropic’s login page</a>, log in, and copy the code that it shows. The link works for ten minutes.</p>
${step(m, 'finish', html`${field({ id: 'code', name: 'code', label: 'Code', mono: true, required: true, autocomplete: 'off' })}${button({ text: 'Log in', kind: 'primary' })}`)}
${step(m, 'cancel', button({ text: 'Cancel' }))}`

export const loginJson = (m: ClaudeLoginPage) => ({
  environment: m.environment,
  isLoggedIn: m.status.isLoggedIn,
  expires: m.status.expiresAt === undefined ? null : new Date(m.status.expiresAt).toISOString(),
  history: m.history.map(({ at, event, who }) => ({
    at: new Date(at).toISOString(),
    event,
    by: shown(who),
  })),
  link: m.link ?? null,
})
