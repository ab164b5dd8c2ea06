/** A new kernel on which no guest starts is one incident, whose main button boots the former kernel. Pure. */
import { someOf } from '../../../base/format.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { guestKey } from '../../../cluster/state/find-guest.ts'
import type { GuestState, NodeState } from '../../../cluster/state/types.ts'
import { findSuspects } from '../../diagnosis/outages.ts'
import { isInside } from '../../diagnosis/record.ts'
import type { Problem } from '../problems.ts'
import { nodeKey, onlineNodes, realGuestsOn } from '../scene.ts'
import type { Scene } from '../types.ts'
import { essentialLine } from '../words.ts'
import type { CauseLink, FindLinks } from './graph.ts'

const findNewKernel = (problem: Problem, node: NodeState, scene: Scene): string | undefined =>
  findSuspects(problem, scene).find(
    (one) => one.machine === nodeKey(node) && one.kind === 'version' && !isInside(one),
  )?.after

const tell = (first: Problem, others: readonly Problem[], since: string): Problem => {
  const names = someOf([first, ...others].map(({ name }) => name))
  return {
    ...first,
    says: `has not started ${since}`,
    words: { ...first.words, headline: `${others.length + 1} guests have not started ${since}` },
    evidence: [
      essentialLine('Guests that do not start', names, `They are ${names}.`),
      ...first.evidence,
      // After a restart, only its label tells that a victim is no news.
      ...others.map(({ name }) => ({ label: name, value: 'does not start', sentence: '' })),
    ],
    victims: others.map(({ name }) => name),
    cause: 'new-kernel',
  }
}

export const linkKernels: FindLinks = (problems, scene) => {
  const unstarted = problems.filter((one) => one.failedStart && !scene.hasOwnRunbook?.(one))
  return (unstarted.length < 2 ? [] : onlineNodes(scene)).flatMap((node): CauseLink | [] => {
    const guests = realGuestsOn(scene, node.name)
    // A guest that runs shows that the kernel can run those of its kind.
    const mayBeHit = ({ kind }: GuestState): boolean =>
      !guests.some((other) => other.kind === kind && other.condition === 'running')
    const causes = unstarted
      .filter(({ object }) => guests.some((guest) => guestKey(guest) === object && mayBeHit(guest)))
      .filter((one) => findNewKernel(one, node, scene))
    if (causes.length < 2) return []
    const since = `since ${nameOf(node.name)} booted kernel ${nameOf(findNewKernel(causes[0]!, node, scene))}`
    return {
      causes,
      effects: [],
      tell: (first, others) => (others.length > 0 ? tell(first, others, since) : first),
    }
  })
}
