/** How a person logs in, as text and JSON. */
import { dateTime } from '../../../lib/base/format.ts'
import { shown } from '../../components/safe-text.ts'
import { type LoginSettingsPage, secondWords } from './settings.ts'

export const loginSettingsText = (m: LoginSettingsPage): string => {
  const at = (ms: number | null) => (ms === null ? 'never' : dateTime(ms, m.timeZone))
  const { provider } = m
  return [
    secondWords(m),
    `${m.codesLeft} recovery codes are left.`,
    m.passkeys.length === 0 ? 'No passkeys.' : 'Passkeys:',
    ...m.passkeys.map((p) => `  ${shown(p.name)} at ${p.host}, last used: ${at(p.usedAt)}`),
    ...(provider?.person ? [`Connected with ${shown(provider.person)} at ${provider.name}.`] : []),
  ].join('\n')
}

export const loginSettingsJson = (m: LoginSettingsPage) => {
  const at = (ms: number | null | undefined) =>
    ms === null || ms === undefined ? null : new Date(ms).toISOString()
  return {
    account: m.account,
    secondFactor: { app: at(m.second.app), passkey: at(m.second.passkey) },
    recoveryCodes: m.codesLeft,
    passkeys: m.passkeys.map(({ id, name, host, madeAt, usedAt }) => ({
      id,
      name,
      host,
      made: new Date(madeAt).toISOString(),
      used: at(usedAt),
    })),
    provider: m.provider ? { name: m.provider.name, person: m.provider.person ?? null } : null,
  }
}
