/** What text and JSON tell about a secret, on the page and on the command line. Never its value. */
import { age } from '../../base/format.ts'
import { clean } from '../../base/log.ts'
import type { SecretInfo } from './secrets.ts'

const iso = (at: number | undefined) => (at === undefined ? null : new Date(at).toISOString())

export const secretJson = ({ name, stored, source, isNeeded, lastUse }: SecretInfo) => ({
  name,
  set: iso(stored?.setAt),
  setBy: stored?.setBy ?? null,
  source: source ?? null,
  needed: isNeeded,
  used: iso(lastUse?.at),
  usedFor: lastUse?.usedFor ?? null,
})

/** One line a secret. */
export const secretsText = (secrets: readonly SecretInfo[], now: number): string =>
  secrets.length === 0 ? 'There are no secrets.' : secrets.map((s) => lineOf(s, now)).join('\n')

const lineOf = ({ name, stored, source, lastUse }: SecretInfo, now: number) => {
  const origin = source
    ? `from ${source}${stored ? ', which wins over the stored one' : ''}`
    : stored
      ? `set ${age(stored.setAt, now)} ago by ${clean(stored.setBy)}`
      : 'missing; the configuration needs it'
  const use = lastUse
    ? `last used ${age(lastUse.at, now)} ago, ${clean(lastUse.usedFor)}`
    : 'never used'
  return `${name}  (${origin}; ${use})`
}
