/** Services that a boot has left out, and that the next boot would leave out again. */

import { minutes, seconds } from '../../../base/clock.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { choosePreposition, findMachine } from '../../../cluster/state/machines.ts'
import { type Repair, toMachineArgs } from '../../repairs/repair.ts'
import { SETTLES_MS } from '../../repairs/service.ts'
import { advice, FACT, subject } from '../define.ts'
import { enter, insideRule, type Judge, MAX_PER_GUEST } from '../inside-rules.ts'
import { type ManualFor, sh } from '../manual.ts'
import type { ProblemRule } from '../types.ts'
import { pageLine } from '../words.ts'

const listNotEnabled: Judge = ({ notEnabled = [] }, machine) =>
  notEnabled.slice(0, MAX_PER_GUEST).map((unit) => {
    const name = nameOf(unit)
    return {
      says: `has a service that does not start at boot (${name})`,
      words: {
        headline: `${name} ${choosePreposition(machine)} {name} does not start at boot`,
        why: ['It is not enabled, so it was off after a boot.'],
      },
      evidence: [pageLine('Service', name)],
      nextStep: 'Enable it, so that systemd starts it at each boot.',
      detail: unit,
    }
  })

/** After the next boot, the service is off again until Jarvis has started it. */
const canJudge: NonNullable<ProblemRule['seesPart']> = ({ inside, snapshot }, object, name) =>
  inside?.(object)?.units?.some((unit) => unit.name === name) ||
  seconds(findMachine(snapshot, object)?.uptime ?? Number.POSITIVE_INFINITY) >= SETTLES_MS

const enableUnit: Repair = {
  name: 'enable-unit',
  title: 'Start it at each boot',
  phrase: [['start', 'it at each boot']],
  when: 'A service was off after a boot because it is not enabled, and it runs again.',
  tools: ['guest_unit_enable'],
  steps: ({ object, detail }) => [
    { tool: 'guest_unit_enable', args: { ...toMachineArgs(object), unit: detail! } },
  ],
  needsClick: true,
  isTriedOnce: true,
  overWithinMs: minutes(2),
  onRealNode: 'in part: with systemd, without Proxmox',
}

const enableByHand: ManualFor = (target) => ({
  commands: [['Enable it', `${enter(target)} ${sh`systemctl enable ${target.detail}`}`]],
  tab: 'guest/console',
})

export const notEnabledProblems = subject({
  'guest.unit-not-enabled': advice(
    'Service does not start at boot',
    insideRule(['units'], listNotEnabled, { outlastsStop: true, seesPart: canJudge }),
    FACT,
    {
      recovery: (detail) => `{name} no longer runs ${nameOf(detail)} without starting it at boot`,
      repair: enableUnit,
      manual: enableByHand,
    },
  ),
})
