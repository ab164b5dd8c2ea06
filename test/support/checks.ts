import { checkOf } from '../../lib/cluster/checks/define.ts'
import type { ShownCheck } from '../../views/checks/state.ts'
import { NOON } from './clock.ts'

/** A check that is down, with this text wherever one can stand. */
export const checkStateOf = (name: string): ShownCheck => ({
  check: checkOf({ name, dns: name, everySeconds: 60, timeoutSeconds: 10 }, 'added'),
  status: 'down',
  since: NOON - 60_000,
  last: { code: 'refused', text: name, at: NOON },
  isFlapping: false,
  day: [{ at: NOON, up: 540, down: 60, answers: 9, ms: 90 }],
})
