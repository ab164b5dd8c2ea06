/** File systems in guests that are out of space or inodes. */
import { minutes } from '../../../base/clock.ts'
import { percent } from '../../../base/format.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { isCutShortByPool } from '../../../cluster/guest-inventory.ts'
import { buildWindowsCommand, LINUX_COMMANDS } from '../../../cluster/inside/partition-commands.ts'
import { type FileSystem, FULL } from '../../../cluster/inside/types.ts'
import { guestKey } from '../../../cluster/state/find-guest.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import { shareOf } from '../../diagnosis/scene.ts'
import { nodeOf, type Repair, vmidOf } from '../../repairs/repair.ts'
import { advice, lasting, subject } from '../define.ts'
import { enter, type Judge, limitedRule, type Repeated } from '../inside-rules.ts'
import { type Manual, type ProblemTarget, type Reasoned, sh } from '../manual.ts'
import { usage } from '../scene.ts'
import type { Assessment, Scene } from '../types.ts'
import { describeFill, nameDisk, pageLine, usedLine } from '../words.ts'

/** A container can only have a volume enlarged, and only while its pool has room. */
const remedyFor = (
  { mount, bytes }: FileSystem,
  { vmid, kind }: GuestState,
  { hardwareOf, snapshot }: Scene,
): Pick<Assessment, 'cause' | 'nextStep'> => {
  const nextStep = 'See what takes the space and free it, or make its disk larger.'
  if (kind === 'qemu') return { cause: 'volume', nextStep }
  const volume = hardwareOf?.(vmid)?.disks?.find(
    (one) => (one.disk === 'rootfs' ? '/' : one.mount) === mount,
  )
  if (!volume) return { cause: 'space', nextStep }
  const isZfs = snapshot.storages.some(
    (s) => s.storage === volume.storage && s.plugin === 'zfspool',
  )
  if (!isZfs || !isCutShortByPool(bytes.total, volume.size)) return { cause: 'volume', nextStep }
  return {
    cause: 'pool-full',
    nextStep: `Make room in the ZFS pool of ${nameOf(volume.storage)}. A larger disk would not help.`,
  }
}

const judgeFileSystem = (
  { mount, bytes, inodes }: FileSystem,
  guest: GuestState,
  scene: Scene,
  isFromAgent = false,
): Assessment[] => {
  const [space = 0, files = 0] = [shareOf(bytes), shareOf(inodes)]
  // A full ZFS dataset reports no free inodes either.
  const isInodes = inodes !== undefined && files > space && space < FULL
  const share = isInodes ? files : space
  const isGuestDisk = !isInodes && mount === '/' && guest.kind === 'lxc'
  if (share < scene.thresholds(guestKey(guest)).diskWarn || isGuestDisk) return []
  const common = { detail: mount, severity: share >= FULL ? ('crit' as const) : ('warn' as const) }
  const evidence = [pageLine('Mount point', mount), usedLine(usage('Space', bytes))]
  const { cause, nextStep } = remedyFor({ mount, bytes }, guest, scene)
  const canGrow = cause === 'volume' && !isFromAgent
  return [
    isInodes
      ? {
          ...common,
          cause: 'inodes',
          canGrow,
          says: `has too many files on ${mount}: ${percent(share)} of its inodes are used`,
          evidence: [...evidence, { label: 'Inodes', value: `${inodes.used} of ${inodes.total}` }],
          nextStep: `Delete the files that you no longer need${canGrow ? ', or enlarge the disk, which adds inodes' : ''}.`,
        }
      : {
          ...common,
          cause: isFromAgent ? 'space-by-agent' : cause,
          says: `has a file system that is ${percent(share)} full (${mount})`,
          words: { headline: describeFill(nameDisk(mount), share >= FULL) },
          evidence,
          nextStep,
        },
  ]
}

const judgeFileSystems: Judge = ({ fileSystems = [], isFromAgent }, guest, scene) =>
  guest.kind === 'node'
    ? []
    : fileSystems.flatMap((fileSystem) => judgeFileSystem(fileSystem, guest, scene, isFromAgent))

export const FILE_SYSTEMS: Repeated = {
  kind: 'guest.filesystem',
  parts: ['fileSystems'],
  plural: 'full file systems',
  judge: judgeFileSystems,
}

export const emptyLog: Repair = {
  name: 'empty-log',
  title: 'Empty the log',
  when: 'A log that a unit keeps writing takes at least a fifth of the used space on the full disk of a guest or node.',
  tools: ['space_free'],
  needsClick: true,
  isTriedOnce: true,
  steps(problem) {
    const { floodingLog, detail: mount = '/' } = problem
    if (!floodingLog) return undefined
    const node = nodeOf(problem)
    const place = node ? { node } : { vmid: vmidOf(problem), mount }
    return [{ tool: 'space_free', args: { ...place, items: [floodingLog.item] } }]
  },
  words: ({ floodingLog: log }) =>
    log && {
      action: `Empty ${log.file} and restart its service`,
      phrase: [
        ['empty', log.file],
        ['restart', log.unit],
      ],
      why: 'Emptying the log keeps only its last lines.',
    },
  overWithinMs: minutes(3),
  onRealNode: 'no; in a container with real systemd',
}

const growVolume: Repair = {
  name: 'grow-volume',
  title: 'Enlarge the disk',
  phrase: [['enlarge', 'the disk']],
  when: 'A file system of a VM is full. Or a mount point of a container is full, and its ZFS pool is not the cause. Or a volume has run out of inodes.',
  tools: ['guest_disk_grow'],
  needsClick: true,
  steps: (problem) =>
    problem.cause === 'volume' || problem.canGrow
      ? [{ tool: 'guest_disk_grow', args: { vmid: vmidOf(problem), mount: problem.detail } }]
      : undefined,
  overWithinMs: minutes(3),
  onRealNode: 'yes',
}

/** Where Jarvis can run commands in a VM, the card of its repair has those for its own layout. */
const partitionCommands = ({ vmid, detail, problem }: ProblemTarget): Manual['commands'] => {
  if (problem.cause !== 'space-by-agent') return []
  const letter = /^([A-Z]):/.exec(detail)?.[1]
  if (!letter) return LINUX_COMMANDS
  const command = sh`qm guest exec ${vmid} -- powershell -Command ${buildWindowsCommand(letter)}`
  return [['Enlarge its partition, unless a recovery partition lies behind it', command]]
}

const makeRoom: Reasoned = (target) => {
  const { cli, vmid, detail, problem } = target
  if (problem.cause === 'pool-full')
    return {
      why: 'Only you know which snapshots or datasets can go.',
      commands: [['See what fills the pool', 'zfs list -o space']],
      tab: 'node/jsconsole',
    }
  const [what, command] =
    problem.cause === 'inodes'
      ? ['See where the files are', sh`du -x --inodes -d 3 -t 5000 ${detail}`]
      : ['See its file systems', 'df -h']
  return {
    why: 'Only you know which files can go, and which disk of the guest holds this file system.',
    commands: [
      problem.cause === 'space-by-agent'
        ? ['See its file systems', sh`qm guest cmd ${vmid} get-fsinfo`]
        : [what, `${enter(target)} ${command}`],
      ['Find its disk', sh`${cli} config ${vmid}`],
      [
        'Enlarge it',
        cli === 'pct' ? sh`pct resize ${vmid} DISK +4G` : sh`qm disk resize ${vmid} DISK +4G`,
      ],
      ...partitionCommands(target),
    ],
    tab: 'guest/hardware',
  }
}

export const fileSystemProblems = subject({
  'guest.filesystem': advice(
    'File system in a guest full',
    limitedRule(FILE_SYSTEMS),
    lasting(0, minutes(1)),
    {
      recovery: (detail) => `${nameDisk(detail)} has room again`,
      repair: growVolume,
      sequence: [emptyLog, growVolume],
      manual: makeRoom,
    },
  ),
})
