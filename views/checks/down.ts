/** Names the checks that are down, from their own state: no incident or mute stands in between. */
import { someOf } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import type { CheckState } from '../../lib/cluster/checks/types.ts'
import { shown } from '../components/safe-text.ts'

const MOST_NAMED = 30

/** An environment is for trying things, so its services may come and go. `isTurnedOff` takes the key of a machine. */
export const selectDown = (
  checks: readonly CheckState[],
  isTurnedOff: (machine: string) => boolean,
): CheckState[] =>
  checks.filter(({ status, check: { origin, guest, node } }) => {
    if (status !== 'down' || origin === 'environment') return false
    const machine = guest ? keyOf('guest', guest) : node && keyOf('node', node)
    return !(machine && isTurnedOff(machine))
  })

/** Returns `DNS and photos are down.`, or nothing. */
export const describeDown = (down: readonly CheckState[] = []): string => {
  const names = down.map(({ check }) => shown(check.name))
  if (names.length === 0) return ''
  return `${someOf(names, MOST_NAMED)} ${names.length === 1 ? 'is' : 'are'} down.`
}
