/** Runbooks for guests. */
import { minutes } from '../../base/clock.ts'
import { keyOf, parseKey } from '../../base/keys.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import type { Runbook, RunbookScene } from '../types.ts'

const vmidOf = ({ object }: PresentProblem): number => Number(parseKey(object).ref)

/** The object stops again and again: another start would only hide the reason. */
const isLooping = ({ object }: PresentProblem, { problems }: RunbookScene): boolean =>
  problems.some((p) => p.kind === 'guest.crash-loop' && p.object === object)

export const startGuest: Runbook = {
  name: 'start-guest',
  title: 'Start it again',
  when: 'A guest that should run is down. By default only a known crash is restarted; see its restart policy.',
  kinds: ['guest.crashed', 'guest.stopped'],
  tools: ['guest_start'],
  // `crit`: it should run.
  steps: (problem, scene) =>
    problem.severity === 'crit' && !isLooping(problem, scene)
      ? [{ tool: 'guest_start', args: { vmid: vmidOf(problem) } }]
      : undefined,
  overWithinMs: minutes(1),
}

export const startGuests: Runbook = {
  name: 'start-guests',
  title: 'Start these guests',
  when: 'A node restarted unexpectedly, and guests that ran before stayed off.',
  kinds: ['node.restarted'],
  tools: ['guest_start'],
  steps: ({ object }, { snapshot, problemsOf }) => {
    const down = snapshot.guests.filter(
      ({ node, vmid }) =>
        node === parseKey(object).ref &&
        problemsOf?.(keyOf('guest', vmid)).some(({ cause }) => cause === 'node-restart'),
    )
    return down.length > 0
      ? down.map(({ vmid }) => ({ tool: 'guest_start', args: { vmid } }))
      : undefined
  },
  needsClick: true,
}

export const raiseMemory: Runbook = {
  name: 'raise-memory',
  title: 'Give it more memory',
  when: 'A guest has hardly any memory left, or runs out of it again and again.',
  kinds: ['guest.memory', 'guest.crash-loop'],
  tools: ['guest_memory_raise', 'guest_start'],
  steps: (problem, { problems, snapshot }) => {
    // A virtual machine has no limit to reach: its node kills it, and more memory makes that worse.
    const ranOut =
      snapshot.guests.find((g) => g.vmid === vmidOf(problem))?.kind === 'lxc' &&
      problems.some((p) => p.object === problem.object && p.cause === 'oom-kill')
    if (problem.kind === 'guest.crash-loop' && !ranOut) return undefined
    const args = { vmid: vmidOf(problem) }
    const raise = { tool: 'guest_memory_raise', args }
    return ranOut ? [raise, { tool: 'guest_start', args }] : [raise]
  },
}

export const resumeGuest: Runbook = {
  name: 'resume-guest',
  title: 'Resume it',
  when: 'A virtual machine is frozen because it could not write, and its storage has room again.',
  kinds: ['guest.io-error'],
  tools: ['guest_resume'],
  steps: (problem) => [{ tool: 'guest_resume', args: { vmid: vmidOf(problem) } }],
  overWithinMs: minutes(1),
}

export const resetGuest: Runbook = {
  name: 'reset-guest',
  title: 'Reset it',
  when: 'A virtual machine has a kernel panic.',
  kinds: ['guest.panicked'],
  tools: ['guest_reset'],
  steps: (problem) => [{ tool: 'guest_reset', args: { vmid: vmidOf(problem) } }],
  overWithinMs: minutes(1),
}

export const unlockGuest: Runbook = {
  name: 'unlock-guest',
  title: 'Unlock it',
  when: 'A guest is locked, although no task or process works on it.',
  kinds: ['guest.locked'],
  tools: ['guest_unlock'],
  steps: (problem) => [{ tool: 'guest_unlock', args: { vmid: vmidOf(problem) } }],
  overWithinMs: minutes(2),
}

export const growDisk: Runbook = {
  name: 'grow-disk',
  title: 'Make its disk larger',
  when: 'The disk of a container is full.',
  kinds: ['guest.disk'],
  tools: ['guest_disk_grow'],
  steps: (problem, { snapshot }) => {
    const vmid = vmidOf(problem)
    const isContainer = snapshot.guests.find((g) => g.vmid === vmid)?.kind === 'lxc'
    return isContainer ? [{ tool: 'guest_disk_grow', args: { vmid } }] : undefined
  },
}
