/** The way back from the update of a node. */
import { minutes } from '../../base/clock.ts'
import { isKeyOf, parseKey } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { Repair, RepairScene } from '../repair.ts'

const findFormerKernel = (scene: RepairScene): { node: string; kernel: string } | undefined => {
  const boot = scene.toRevert?.find((one) => isKeyOf('node', one.machine) && one.kind === 'version')
  return boot?.before ? { node: parseKey(boot.machine).ref, kernel: boot.before } : undefined
}

export const bootFormerKernel: Repair = {
  name: 'boot-former-kernel',
  title: 'Boot the former kernel once',
  when: 'A guest does not start, freezes or has lost its service, or a network card hangs, since its node booted a newer kernel.',
  tools: ['node_reboot'],
  steps(_, scene) {
    const args = findFormerKernel(scene)
    return args && [{ tool: 'node_reboot', args }]
  },
  words(_, scene) {
    const { node, kernel } = findFormerKernel(scene)!
    const what = `${nameOf(node)} once with kernel ${nameOf(kernel)}`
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
