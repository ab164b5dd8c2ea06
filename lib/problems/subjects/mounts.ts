/** File systems of a node that failed to mount, or that have turned read-only. */

import { conjugate, type Phrase } from '../../base/action-names.ts'
import { minutes, seconds } from '../../base/clock.ts'
import { capitalised, list } from '../../base/format.ts'
import { parseKey } from '../../base/keys.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { isStartTask } from '../../base/task-types.ts'
import type { Keeper } from '../../cluster/probes/commands/bare-folders.ts'
import { mountPathOf } from '../../cluster/probes/commands/failed-units.ts'
import { type FstabMount, isMissing } from '../../cluster/probes/commands/fstab-mounts.ts'
import { guestName } from '../../cluster/state/find-guest.ts'
import type { MachineState } from '../../cluster/state/machines.ts'
import type { NodeState } from '../../cluster/state/types.ts'
import { guestOf } from '../../outages/evidence/failing-checks.ts'
import { isOpen } from '../../outages/scene.ts'
import type { Vmid } from '../../proxmox/types.ts'
import { FACT, failure, subject } from '../define.ts'
import { about, isKnownOn, nodeFactRule } from '../fact-rules.ts'
import { type ManualFor, type Reasoned, sh } from '../manual.ts'
import { listGuestsOn, listStoragesOn, needsMount } from '../of-nodes/mount-users.ts'
import { nodeOf, type Repair, type Step } from '../repair.ts'
import { nodeKey, onlineNodes, seesNode } from '../scene.ts'
import { revertNodeChange } from '../steps/node.ts'
import type { Finding, Rule, Scene } from '../types.ts'
import { essentialLine, pageLine, reasonLine } from '../words.ts'
import { unwantedEnd } from './guests-down.ts'
import { networkMounts } from './network.ts'

/** A `bare` one is mounted, but something that has started without it does not see it. */
type Cause = 'failed' | 'bare' | FstabMount['state']

/** systemd calls a mount failed only if it has tried it, and not after `umount` or without its disk. */
const listMissing = (node: string, { probes }: Scene): Map<string, Cause> => {
  const missing = new Map<string, Cause>()
  const [mounts, units] = [probes.node('fstabMounts', node), probes.node('failedUnits', node)]
  for (const mount of mounts.isKnown ? mounts.value : [])
    if (isMissing(mount)) missing.set(mount.path, mount.state)
    else if (mount.keepers) missing.set(mount.path, 'bare')
  for (const path of units.isKnown ? units.value.map(mountPathOf) : [])
    if (path) missing.set(path, 'failed')
  return missing
}

const findMount = (path: string, node: string, { probes }: Scene): FstabMount | undefined => {
  const mounts = probes.node('fstabMounts', node)
  return mounts.isKnown ? mounts.value.find((one) => one.path === path) : undefined
}

const listKeepers = (path: string, node: string, scene: Scene): Keeper[] =>
  findMount(path, node, scene)?.keepers ?? []

const isApplication = ({ kind }: Keeper): boolean => kind !== 'guest'
const nameKeeper = ({ name }: Keeper): string => nameOf(name)

/** It only continues an incident, because a namespace may also hide a disk on purpose. */
const judgeBare = (path: string, node: NodeState, scene: Scene): Finding | [] => {
  if (!isOpen(scene, 'mount.failed', nodeKey(node), path)) return []
  const all = listKeepers(path, node.name, scene)
  const keepers = all.filter(isApplication)
  const guests = listGuestsOn(path, node.name, scene).filter(
    ({ vmid, condition }) =>
      condition === 'running' &&
      all.some(({ kind, name }) => kind === 'guest' && name === String(vmid)),
  )
  const names = [...guests.map(guestName), ...keepers.map(nameKeeper)]
  if (names.length === 0) return []
  return about(node, {
    says: `has mounted ${harmless(path)}, but ${list(names)} ${names.length > 1 ? 'do' : 'does'} not see it yet`,
    severity: 'crit',
    evidence: [pageLine('Mount point', harmless(path))],
    nextStep: `Restart ${list(names)}. What has started without the disk sees it only after a restart.`,
    detail: path,
    cause: 'bare',
    guests: guests.map(({ vmid }) => vmid),
    keepers,
    mayRepair: false,
  })
}

const judgeMount = (path: string, cause: Cause, node: NodeState, scene: Scene): Finding | [] => {
  if (cause === 'bare') return judgeBare(path, node, scene)
  const keepers = listKeepers(path, node.name, scene).filter(isApplication)
  const storages = listStoragesOn(path, node.name, scene)
  const all = listGuestsOn(path, node.name, scene)
  const waiting = all.filter((guest) => {
    const { shouldRun, failedStart } = unwantedEnd(guest, scene) ?? {}
    return shouldRun && failedStart
  })
  const guests = all.filter((guest) => guest.condition === 'running' || waiting.includes(guest))
  const users = [
    ...guests.map(guestName),
    ...keepers.map(nameKeeper),
    ...storages.map(({ storage }) => `the storage ${nameOf(storage)}`),
  ]
  const isKnown = cause === 'failed' || isOpen(scene, 'mount.failed', nodeKey(node), path)
  if (!isKnown && (users.length === 0 || node.isGoingDown)) return []

  const evidence = [pageLine('Mount point', harmless(path))]
  if (cause === 'absent') evidence.push(reasonLine('its disk is not connected'))
  if (waiting.length > 0)
    evidence.push(
      essentialLine('Waiting', `${list(waiting.map(guestName))} cannot start without it`),
    )
  if (storages.some(({ condition }) => condition === 'available'))
    evidence.push(essentialLine('Risk', 'New backups and files land on the root disk meanwhile'))
  const usedBy = `, which ${list(users)} ${users.length > 1 ? 'use' : 'uses'}`
  const isLeftOff = waiting.some(({ vmid }) => scene.restartPolicy?.(vmid) === 'no')
  return about(node, {
    says: `has not mounted ${harmless(path)}${users.length > 0 ? usedBy : ''}`,
    severity: users.length > 0 ? 'crit' : 'warn',
    evidence,
    nextStep: 'Check that its disk or its server is there, then mount it again.',
    detail: path,
    cause,
    guests: guests.map(({ vmid }) => vmid),
    waitingGuests: waiting.map(({ vmid }) => vmid),
    keepers,
    // Somebody may have unmounted it to check or to change the disk.
    mayRepair: cause === 'failed' && !isLeftOff ? undefined : false,
  })
}

/** A service that is still down this long after the start of its guest gets an incident of its own. */
const STARTS_MS = minutes(3)

/** The list of the cluster shows the old state and uptime for some seconds after a start, so the tasks count too. */
const findLastStart = ({ vmid, uptime }: MachineState, { snapshot, now }: Scene): number => {
  const ends = snapshot.tasks
    .filter(({ object, outcome }) => object === String(vmid) && outcome !== 'failed')
    .filter((task) => isStartTask(task) || task.type === 'vzreboot')
    .map(({ end = now }) => end)
  return Math.max(uptime ? now - seconds(uptime) : 0, ...ends)
}

const awaitsService = (path: string, node: string, scene: Scene): boolean =>
  (scene.checks ?? []).some((state) => {
    const { isPaused, check, last } = state
    const guest = guestOf(state, scene)
    if (!guest?.vmid || guest.node !== node || isPaused || check.type === 'push') return false
    if (!needsMount(guest.vmid, path, node, scene)) return false
    const startedAt = findLastStart(guest, scene)
    const hasAnswered = last?.code === 'ok' && last.at > startedAt
    return !hasAnswered && scene.now - startedAt < STARTS_MS
  })

const failed: Rule = {
  reads: 'failedUnits',
  find: (scene) =>
    onlineNodes(scene).flatMap((node) =>
      [...listMissing(node.name, scene)].flatMap(([path, cause]) =>
        judgeMount(path, cause, node, scene),
      ),
    ),
  sees: (scene, object) =>
    seesNode(scene, object) &&
    isKnownOn(scene, 'failedUnits', object) &&
    isKnownOn(scene, 'fstabMounts', object),
  seesPart(scene, object, path) {
    const node = parseKey(object).ref
    if (scene.probes.node('fstabMounts', node).failure) return false
    return findMount(path, node, scene)?.state !== 'unknown' && !awaitsService(path, node, scene)
  },
}

const listRunning = ({
  guests = [],
  waitingGuests = [],
}: Pick<Finding, 'guests' | 'waitingGuests'>): Vmid[] =>
  guests.filter((vmid) => !waitingGuests.includes(vmid))

const listRestarted = ({ keepers = [] }: Pick<Finding, 'keepers'>): Keeper[] =>
  keepers.filter(({ kind }) => kind === 'container' || kind === 'unit')

const planRestart = ({ kind, name }: Keeper, node: string | undefined): Step =>
  kind === 'unit'
    ? { tool: 'guest_unit_restart', args: { node, unit: name } }
    : { tool: 'guest_docker_restart', args: { node, container: name } }

const interrupts = (problem: Finding): boolean =>
  listRunning(problem).length + listRestarted(problem).length > 0

/** Mounting alone would end the incident, while the containers still see the empty folder. */
const mountAgain: Repair = {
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
        (vmid): Step => ({ tool: 'guest_start', args: { vmid } }),
      ),
      ...listRunning(problem).map((vmid): Step => ({ tool: 'guest_reboot', args: { vmid } })),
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

const revertAndMount: Repair = {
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

const mountByHand: ManualFor = ({ detail, problem }) => ({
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

const readOnly = nodeFactRule(networkMounts, ({ readOnly: paths }) =>
  paths.map((path) => ({
    says: `has a file system that has turned read-only (${path})`,
    severity: 'crit',
    evidence: [pageLine('Mount point', path)],
    nextStep:
      'Its disk may be failing, and nothing can be saved there. Read the kernel log and copy what you need before you check the file system or reboot.',
    detail: path,
  })),
)

const findDiskError: Reasoned = ({ detail }) => ({
  why: 'Writing to a damaged file system can lose more data, so find the cause first.',
  commands: [
    // The journal may be on that file system, and then lacks the error.
    ['See what the kernel says', 'dmesg --level=err,crit'],
    ['Find its disk', sh`findmnt ${detail}`],
  ],
  tab: 'node/jsconsole',
})

export const mountProblems = subject({
  'mount.failed': failure('Mount failed', failed, FACT, {
    recovery: (detail) => `${detail} is no longer missing on {name}`,
    repair: mountAgain,
    sequence: [mountAgain, revertAndMount],
    manual: mountByHand,
  }),
  'node.read-only': failure('File system of a node read-only', readOnly, FACT, {
    recovery: (detail) => `${detail} on {name} is no longer read-only`,
    manual: findDiskError,
  }),
})
