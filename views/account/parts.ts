/** The pages of the settings, and the parts that each consists of. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { type PageBody, subject } from '../cluster/page-header.ts'
import { glyph } from '../components/icons.ts'
import { tabRow } from '../components/navigation.ts'
import type { Html } from '../layout.ts'

export type PartName =
  | 'profile'
  | 'tokens'
  | 'wall-keys'
  | 'appearance'
  | 'login'
  | 'users'
  | 'sites'
  | 'ssh'
  | 'machines'
  | 'protection'
  | 'alerts'
  | 'extras'
  | 'models'
  | 'secrets'
  | 'https'
  | 'hosts'

/** `keywords`: words that people try for the part in the search. */
export const parts: Record<PartName, { text: string; href: string; keywords?: string }> = {
  profile: { text: 'Profile', href: paths.settings() },
  login: { text: 'Login', href: paths.loginSettings(), keywords: 'passkeys 2fa totp' },
  users: { text: 'Users', href: paths.users() },
  machines: {
    text: 'Automation',
    href: paths.machines(),
    keywords: 'automation level repairs runbooks',
  },
  protection: { text: 'Protection', href: paths.protection() },
  sites: { text: 'Sites', href: paths.sites() },
  ssh: { text: 'SSH', href: paths.sshSettings() },
  models: { text: 'Models', href: paths.modelSettings() },
  alerts: {
    text: 'Alerts',
    href: paths.alerts(),
    keywords: 'notifications mail ntfy telegram gotify pushover apprise discord slack webhook push',
  },
  extras: { text: 'Extras', href: paths.extras() },
  tokens: { text: 'Tokens', href: paths.tokens() },
  'wall-keys': { text: 'Wall keys', href: paths.wallKeys(), keywords: 'tablet kiosk qr' },
  secrets: { text: 'Secrets', href: paths.secrets() },
  https: { text: 'HTTPS', href: paths.https(), keywords: 'ssl certificate tls' },
  hosts: { text: 'Names and proxies', href: paths.hosts(), keywords: 'reverse-proxy' },
  appearance: { text: 'Appearance', href: paths.appearance(), keywords: 'theme dark light mode' },
}

/** A page has the address of its first part. */
const PAGES: { title: string; names: readonly PartName[] }[] = [
  { title: 'Account', names: ['profile', 'login', 'appearance'] },
  { title: 'Alerts', names: ['alerts'] },
  { title: 'Automation', names: ['machines', 'protection'] },
  { title: 'Models', names: ['models'] },
  { title: 'Cluster', names: ['sites', 'ssh'] },
  { title: 'Access', names: ['users', 'tokens', 'wall-keys'] },
  { title: 'Server', names: ['https', 'hosts', 'secrets', 'extras'] },
]

const pageOf = (name: PartName) => PAGES.find(({ names }) => names.includes(name))!
export const addressOf = (name: PartName): string => parts[pageOf(name).names[0]!].href

/** For `movedTo`. */
export const toPart = (name: PartName) => (): string => `${addressOf(name)}#part-${name}`

/** By itself it is the page that answers one of its forms. */
export type SettingsPart = PageBody & { top: Html; content: Html }

/** `done` is the result of a form that restarts Jarvis, which no redirect would outlive. Only admins have other pages than Account. */
type PartOptions = { done?: string | undefined; isAdmin?: boolean; assets?: readonly string[] }

export const settingsPart = (
  name: PartName,
  { done, isAdmin = true, assets = [] }: PartOptions,
  body: Html,
): SettingsPart => {
  const page = pageOf(name)
  const tabs = PAGES.map(({ title, names }) => ({
    text: title,
    href: addressOf(names[0]!),
    here: title === page.title,
  }))
  const top = html`${subject({ title: page.title, facts: ['Settings'] })}
${isAdmin ? tabRow('Settings', 'settings-list', tabs) : ''}`
  const content = html`${name === page.names[0] ? '' : html`<h2 class="part" id="part-${name}">${parts[name].text}</h2>`}
${done ? html`<p class="done" role="status">${glyph('proven')} ${done}</p>` : ''}${body}`
  return {
    title: `Settings: ${page.title}`,
    assets: ['settings.css', ...assets],
    top,
    content,
    body: html`${top}${content}`,
  }
}

export const joinParts = (all: readonly SettingsPart[]): PageBody => ({
  title: all[0]!.title,
  assets: [...new Set(all.flatMap(({ assets = [] }) => assets))],
  body: html`${all[0]!.top}${all.map(({ content }) => content)}`,
})
