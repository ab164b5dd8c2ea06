/** The way back from the update of a node. */
import { minutes } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { Repair } from '../repair.ts'

export const bootFormerKernel: Repair = {
  name: 'boot-former-kernel',
  title: 'Boot the former kernel once',
  when: 'A guest does not start, freezes or has lost its service, or a network card hangs, since its node booted a newer kernel.',
  tools: ['node_reboot'],
  steps: ({ formerKernel }) => formerKernel && [{ tool: 'node_reboot', args: formerKernel }],
  words({ formerKernel }) {
    const what = `${nameOf(formerKernel?.node)} once with kernel ${nameOf(formerKernel?.kernel)}`
    return {
      action: `Reboot ${what}`,
      phrase: [['reboot', what]],
      why: 'A reboot of the node interrupts all its guests.',
    }
  },
  overWithinMs: minutes(10),
  needsClick: true,
  isAlternative: true,
  isTriedOnce: true,
  onRealNode: 'no',
}
