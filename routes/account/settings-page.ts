/** The parts of the settings that belong to the account and its keys. */

import { getCookie } from 'hono/cookie'
import { versionWithCommit } from '../../lib/base/config/build.ts'
import { paths } from '../../lib/base/urls.ts'
import { MIN_LENGTH } from '../../lib/safety/accounts/password.ts'
import {
  type SettingsPage,
  type SettingsTab,
  settingsJson,
  settingsPage,
} from '../../views/account/settings.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext } from '../context.ts'
import { type Ctx, formOf, sendPage, sendUndeclaredJson, varies } from '../http/respond.ts'
import type { Done } from '../http/route.ts'
import { isDense, KEYS_COOKIE, lookOf } from './appearance.ts'

export const pathOf = (tab: string): string =>
  tab === 'tokens'
    ? paths.tokens()
    : tab === 'wall-keys'
      ? paths.wallKeys()
      : tab === 'appearance'
        ? paths.appearance()
        : paths.settings()

/** Redirects to the tab of the form, which shows the result. */
export const redirectBack = (what: string): [next: string, answer: Done<{ done: true }>] => [
  // A new password leads to the keys that still work.
  what === 'password' ? `${paths.settings()}?done=password` : pathOf(what),
  { says: doneMessages[what], json: () => ({ done: true }) },
]

/** The person who looks at the page; undefined for a token. */
export const accountIn = (c: Ctx): string | undefined => {
  const caller = c.get('caller')
  return caller?.kind === 'person' ? caller.name : undefined
}

export const isOwnSession = (c: Ctx, session: string) => c.get('caller')?.session?.id === session

const doneMessages: Record<string, string> = {
  session: 'That session has ended.',
  sessions: 'All other sessions of your account have ended.',
  tokens: 'The token is revoked.',
  'wall-keys': 'The wall key is revoked.',
  'own-keys': 'All these keys are revoked.',
  password:
    'The password is changed; all other sessions have ended, and so has any pairing with Telegram.',
  appearance: 'The appearance is saved.',
}

export const ownPart = (
  c: Ctx,
  app: AppContext,
  tab: SettingsTab,
  leftKeys: SettingsPage['leftKeys'] = [],
) => {
  return settingsPage({ ...settingsOf(c, app), tab, leftKeys })
}

export const showSettings = (
  c: Ctx,
  app: AppContext,
  more: Partial<SettingsPage>,
  status: 200 | 201 = 200,
) => {
  neverCompress(c)
  const model: SettingsPage = { ...settingsOf(c, app), ...more }
  varies(c)
  if (formOf(c) !== 'html') return sendUndeclaredJson(c, settingsJson(model))
  return sendPage(c, app, { ...settingsPage(model), status })
}

/** People who are no admins see their own sessions, and no keys. */
const settingsOf = (c: Ctx, { auth, clock, config, version }: AppContext): SettingsPage => {
  const account = accountIn(c)
  const isAdmin = c.get('caller')?.scope === 'admin'
  const own = account && auth.accounts.find(account)?.id
  const others = auth.accounts.list().filter(({ id }) => id !== own)
  return {
    tab: 'profile',
    now: clock.now(),
    timeZone: config.timeZone,
    account,
    isAdmin,
    sessions: auth.sessions.list(isAdmin ? undefined : own || 0).map((s) => ({
      ...s,
      isThis: isOwnSession(c, s.id),
      owner: others.find(({ id }) => id === s.accountId)?.name,
    })),
    tokens: isAdmin ? auth.tokens.list() : [],
    wallKeys: isAdmin ? auth.wallKeys.list() : [],
    appearance: {
      mode: lookOf(c) ?? 'hud',
      dense: isDense(c),
      keys: getCookie(c, KEYS_COOKIE) !== 'off',
      address: account && auth.accounts.address(account),
    },
    minLength: MIN_LENGTH,
    version: versionWithCommit(version, config.root),
  }
}
