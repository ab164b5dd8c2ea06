/** A new kernel on which no guest starts is one incident, whose main button boots the former kernel. Pure. */
import { someOf } from '../../../base/format.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { guestKey } from '../../../cluster/state/find-guest.ts'
import type { GuestState, NodeState } from '../../../cluster/state/types.ts'
import { isInside, listSuspects } from '../../diagnosis/record.ts'
import { asPartOf } from '../part-of.ts'
import type { Problem } from '../problems.ts'
import { nodeKey, onlineNodes, realGuestsOn } from '../scene.ts'
import type { Scene } from '../types.ts'
import { essentialLine } from '../words.ts'

const findNewKernel = (problem: Problem, node: NodeState): string | undefined =>
  listSuspects(problem).find(
    (one) => one.machine === nodeKey(node) && one.kind === 'version' && !isInside(one),
  )?.after

const mergeOn = (node: NodeState, problems: Problem[], scene: Scene): Problem[] => {
  const guests = realGuestsOn(scene, node.name)
  // A guest that runs shows that the kernel can run those of its kind.
  const mayBeHit = ({ kind }: GuestState): boolean =>
    !guests.some((other) => other.kind === kind && other.condition === 'running')
  const failed = problems
    .filter((one) => one.failedStart && !one.partOf && findNewKernel(one, node))
    .filter(({ object }) => guests.some((guest) => guestKey(guest) === object && mayBeHit(guest)))
    .filter((one) => !scene.isMuted?.(one) && !scene.hasOwnRunbook?.(one))
  if (failed.length < 2) return problems

  const leader = failed.find(({ id }) => scene.sinceOf?.(id) !== undefined) ?? failed[0]!
  const others = failed.filter((one) => one !== leader)
  const since = `since ${nameOf(node.name)} booted kernel ${nameOf(findNewKernel(leader, node))}`
  const names = someOf(failed.map(({ name }) => name))
  const whole: Problem = {
    ...leader,
    says: `has not started ${since}`,
    words: { ...leader.words, headline: `${failed.length} guests have not started ${since}` },
    evidence: [
      essentialLine('Guests that do not start', names, `They are ${names}.`),
      ...leader.evidence,
      // After a restart, only its label tells that a victim is no news.
      ...others.map(({ name }) => ({ label: name, value: 'does not start', sentence: '' })),
    ],
    victims: others.map(({ name }) => name),
    affected: failed.flatMap(({ affected = [] }) => affected),
    services: failed.reduce((sum, { services = 0 }) => sum + services, 0),
    cause: 'new-kernel',
  }
  return problems.flatMap((problem) => {
    if (problem === leader) return whole
    return others.includes(problem) ? asPartOf(problem, leader, scene) : problem
  })
}

export const withKernelCauses = (problems: Problem[], scene: Scene): Problem[] =>
  problems.some(({ failedStart }) => failedStart)
    ? onlineNodes(scene).reduce((left, node) => mergeOn(node, left, scene), problems)
    : problems
