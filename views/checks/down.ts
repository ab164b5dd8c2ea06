/** Names the checks that are down, from their own state: no incident, mute or excuse stands in between. */
import { someOf } from '../../lib/base/format.ts'
import type { CheckState } from '../../lib/cluster/checks/types.ts'
import { shown } from '../components/safe-text.ts'

const MOST_NAMED = 30

/** An environment is for trying things, so its services may come and go. */
export const selectDown = (checks: readonly CheckState[]): CheckState[] =>
  checks.filter(({ status, check }) => status === 'down' && check.origin !== 'environment')

/** Returns `DNS and photos are down.`, or nothing. */
export const describeDown = (down: readonly CheckState[] = []): string => {
  const names = down.map(({ check }) => shown(check.name))
  if (names.length === 0) return ''
  return `${someOf(names, MOST_NAMED)} ${names.length === 1 ? 'is' : 'are'} down.`
}
