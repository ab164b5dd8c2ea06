/** Mounts a file system of a node again, and starts or restarts what needs it. */

import { conjugate, type Phrase } from '../../base/action-names.ts'
import { capitalised, list } from '../../base/format.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import type { FolderKeeper } from '../../cluster/probes/commands/bare-folders.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { guestName } from '../../cluster/state/find-guest.ts'
import { type ManualFor, sh } from '../problems/manual.ts'
import type { Finding } from '../problems/types.ts'
import { revertNodeChange } from './node.ts'
import { nodeOf, type Repair, type RepairStep } from './repair.ts'

export const nameKeeper = ({ name }: FolderKeeper): string => nameOf(name)

const listRunning = ({
  guests = [],
  waitingGuests = [],
}: Pick<Finding, 'guests' | 'waitingGuests'>): Vmid[] =>
  guests.filter((vmid) => !waitingGuests.includes(vmid))

const listRestarted = ({ keepers = [] }: Pick<Finding, 'keepers'>): FolderKeeper[] =>
  keepers.filter(({ kind }) => kind === 'container' || kind === 'unit')

const planRestart = ({ kind, name }: FolderKeeper, node: string | undefined): RepairStep =>
  kind === 'unit'
    ? { tool: 'guest_unit_restart', args: { node, unit: name } }
    : { tool: 'guest_docker_restart', args: { node, container: name } }

const interrupts = (problem: Finding): boolean =>
  listRunning(problem).length + listRestarted(problem).length > 0

/** Mounting alone would end the incident, while the containers still see the empty folder. */
export const mountAgain: Repair = {
  name: 'mount-again',
  title: 'Mount again',
  when: 'A mount of a node is missing. It moves stray files aside, and starts the guests that wait. It waits for a click if the mount has not failed, or if containers or applications see its bare folder, which it reboots or restarts.',
  tools: [
    'mount_start',
    'guest_reboot',
    'guest_start',
    'guest_docker_restart',
    'guest_unit_restart',
  ],
  steps(problem) {
    const node = nodeOf(problem)
    const after = [
      ...(problem.waitingGuests ?? []).map(
        (vmid): RepairStep => ({ tool: 'guest_start', args: { vmid } }),
      ),
      ...listRunning(problem).map((vmid): RepairStep => ({ tool: 'guest_reboot', args: { vmid } })),
      ...listRestarted(problem).map((keeper) => planRestart(keeper, node)),
    ]
    if (problem.cause === 'bare') return after.length > 0 ? after : undefined
    return [{ tool: 'mount_start', args: { node, path: problem.detail } }, ...after]
  },
  words(problem, { snapshot }) {
    const name = (vmids: readonly Vmid[] = []): string =>
      list(snapshot.guests.filter(({ vmid }) => vmids.includes(vmid)).map(guestName))
    const [waiting, running] = [name(problem.waitingGuests), name(listRunning(problem))]
    const restarted = list(listRestarted(problem).map(nameKeeper))
    const isMounted = problem.cause === 'bare'
    const phrase: Phrase[number][] = isMounted ? [] : [['mount', harmless(problem.detail)]]
    if (waiting) phrase.push(['start', waiting])
    if (running) phrase.push(['reboot', running])
    if (restarted) phrase.push(['restart', restarted])
    const why = isMounted ? [] : ['Check that the disk or server behind this mount is there.']
    if (running) why.push('A container sees the files only after a reboot.')
    else if (restarted) why.push('An application sees the files only after a restart.')
    return {
      action: capitalised(conjugate(phrase, 'plain')),
      phrase,
      why: why.join(' '),
    }
  },
  does(problem) {
    if (listRunning(problem).length > 0) return 'reboot'
    return interrupts(problem) ? 'choice' : 'routine'
  },
  tries: (problem) => ({ losesNothing: !interrupts(problem) }),
  onRealNode: 'yes',
}

export const revertAndMount: Repair = {
  ...revertNodeChange,
  name: 'revert-and-mount',
  title: 'Revert fstab and mount again',
  when: 'A mount of a node has failed since /etc/fstab was edited.',
  tools: ['change_revert', ...mountAgain.tools],
  steps: (problem, scene) =>
    problem.cause === 'bare'
      ? undefined
      : revertNodeChange.steps(problem, scene)?.concat(mountAgain.steps(problem, scene) ?? []),
  words(problem, scene) {
    const revert = revertNodeChange.words!(problem, scene)!
    const { phrase } = mountAgain.words!(problem, scene)!
    const action = `${revert.action}, then ${conjugate(phrase, 'plain')}`
    return { ...revert, action, phrase: [...revert.phrase, ...phrase] }
  },
  onRealNode: 'in part: with real systemd, without Proxmox',
}

export const mountByHand: ManualFor = ({ detail, problem }) => ({
  commands: [
    ['See why it failed', sh`systemctl status -- ${detail}`],
    ['Mount it', sh`systemctl start -- ${detail}`],
    ...listRunning(problem).map((vmid) => [`Let ${vmid} see it`, sh`pct reboot ${vmid}`] as const),
    ...listRestarted(problem).map(
      ({ kind, name }) =>
        [
          `Let ${nameOf(name)} see it`,
          kind === 'unit' ? sh`systemctl restart -- ${name}` : sh`docker restart ${name}`,
        ] as const,
    ),
  ],
  tab: 'node/jsconsole',
})
