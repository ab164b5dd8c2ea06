/** The ways back from a change of a node itself. */

import { basename } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { conjugate, type Phrase } from '../../base/action-names.ts'
import { minutes } from '../../base/clock.ts'
import { capitalised } from '../../base/format.ts'
import { isKeyOf, parseKey } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import { API_URLS } from '../../cluster/probes/checkup/script.ts'
import { isInside, isStrong, listSuspects, type Suspect } from '../diagnosis/record.ts'
import { lacksStorage } from '../diagnosis/suspects/node.ts'
import { describePastCause, nameWayBack } from '../diagnosis/suspects/words.ts'
import type { Finding } from '../problems/types.ts'
import { nodeOf, type Repair, type RepairScene, type RepairStep, vmidOf } from './repair.ts'

const findFormerKernel = (scene: RepairScene): { node: string; kernel: string } | undefined => {
  const boot = scene.toRevert?.find(
    (one) => isKeyOf('node', one.machine) && one.kind === 'version' && !isInside(one),
  )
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

/** A suspect with only its time against it, or behind a likelier one, waits until another repair has failed. */
const findNodeChange = (
  problem: Finding,
  { tried = [], spentSteps = [], snapshot }: RepairScene,
): Suspect | undefined => {
  const isReachable = (name: string): boolean =>
    snapshot.nodes.some((one) => one.name === name && (one.reach === 'online' || one.answersSsh))
  const left = listSuspects(problem)
    .filter(({ onNode }) => !onNode || isReachable(onNode.node))
    .filter(({ canRevert, settings, onNode }) => canRevert || (settings && onNode))
    .filter(
      ({ onNode }) =>
        !spentSteps.some(({ args: { cluster: _, ...args } }) => isDeepStrictEqual(args, onNode)),
    )
  // Packages change every week, so a changed setting or an error that names a device says more.
  const hasOtherClue =
    (problem.failedStart?.subject && !lacksStorage(problem)) || listSuspects(problem)[0]?.settings
  const isLikeliest = (one: Suspect): boolean =>
    isStrong(one) && one === left[0] && !(one.kind === 'packages' && hasOtherClue)
  const mayGuess = tried.length > 0 && (problem.failedStart || isKeyOf('node', problem.object))
  return left.find((one) => one.onNode && (isLikeliest(one) || mayGuess))
}

/** A guest gets its raw lines, and the programs that run it, only when it starts. */
const choosePower = (
  { object, failedStart }: Finding,
  { kind }: Suspect,
): 'start' | 'reboot' | undefined => {
  if (!isKeyOf('guest', object)) return undefined
  if (failedStart) return 'start'
  return kind === 'files' ? undefined : 'reboot'
}

const nameRevert = (suspect: Suspect): Phrase => {
  const { settings, onNode } = suspect
  const isOfDevices = settings?.every(({ key }) => key.startsWith('dev'))
  if (settings) return [['revert', isOfDevices ? 'the change of its devices' : 'its raw lxc lines']]
  if (onNode?.lines)
    return [['revert', `the faulty passage of ${basename(onNode.path!)} on ${nameOf(onNode.node)}`]]
  const [verb, what] = nameWayBack({
    ...suspect,
    subject: onNode!.path ?? (onNode!.differences ?? onNode!.packages)![0]!,
  })[0]!
  return [[verb, `${what} on ${nameOf(onNode!.node)}`]]
}

export const revertNodeChange: Repair = {
  name: 'revert-node-change',
  title: 'Revert a change on a node',
  when: 'A fault follows a change of a file or package of its node, or of the raw lines of its container.',
  tools: ['change_revert', 'guest_start', 'guest_reboot'],
  tier: 'RED',
  steps(problem, scene) {
    const suspect = findNodeChange(problem, scene)
    if (!suspect) return undefined
    const steps: RepairStep[] = [{ tool: 'change_revert', args: suspect.onNode! }]
    const power = choosePower(problem, suspect)
    if (power) steps.push({ tool: `guest_${power}`, args: { vmid: vmidOf(problem) } })
    return steps
  },
  words(problem, scene) {
    const suspect = findNodeChange(problem, scene)!
    const power = choosePower(problem, suspect)
    const phrase: Phrase = power
      ? [...nameRevert(suspect), [power, 'the guest']]
      : nameRevert(suspect)
    const hasFailed = problem.kind !== 'node.next-boot'
    const past = hasFailed ? describePastCause(suspect, problem.words?.isPlural) : undefined
    return { action: capitalised(conjugate(phrase, 'plain')), phrase, past }
  },
  // The services of Proxmox that have ended with a faulty file or package need a start of their own.
  outcome({ proxmoxFaults, files, cause }, [step]) {
    if (cause === 'guests') return 'other-cause'
    const hasApi = !proxmoxFaults?.some(({ subject }) => subject in API_URLS)
    return proxmoxFaults && !files && (step?.args.path || hasApi) ? 'other-cause' : undefined
  },
  needsClick: true,
  leads: true,
  isTriedOnce: true,
  overWithinMs: minutes(3),
  onRealNode: 'yes',
}

/** Only the next run of a failed task shows whether it has helped, which may take a day. */
export const revertResolver: Repair = {
  ...revertNodeChange,
  name: 'revert-resolver',
  title: 'Revert the DNS settings of a node',
  when: 'A task cannot resolve names since /etc/resolv.conf of its node was changed.',
  tools: ['change_revert'],
  overWithinMs: undefined,
}

export const finishInstallation: Repair = {
  name: 'finish-installation',
  title: 'Finish the installation',
  phrase: [['continue', 'the interrupted installation']],
  when: 'dpkg was interrupted on a node, and has left packages unconfigured.',
  tools: ['change_revert'],
  tier: 'RED',
  steps: (problem) =>
    problem.cause === 'dpkg'
      ? [{ tool: 'change_revert', args: { node: nodeOf(problem), reinstall: true } }]
      : undefined,
  needsClick: true,
  overWithinMs: minutes(3),
  onRealNode: 'yes',
}
