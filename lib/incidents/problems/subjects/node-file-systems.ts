/** File systems of a node that are full or have turned read-only. */
import { minutes } from '../../../base/clock.ts'
import { percent } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { type FileSystem, FULL } from '../../../cluster/inside/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { isOpen, shareOf } from '../../diagnosis/scene.ts'
import { advice, FACT, failure, lasting, subject } from '../define.ts'
import { nodeFactRule } from '../fact-rules.ts'
import { insideRule, type Judge } from '../inside-rules.ts'
import { type Reasoned, sh } from '../manual.ts'
import { usage } from '../scene.ts'
import type { Scene } from '../types.ts'
import { describeFill, nameDisk, pageLine, usedLine } from '../words.ts'
import { networkMounts } from './network.ts'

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

/** Two readings of one disk differ by less than this share of its size, also with the reserve of ext4. */
const SAME_DISK = 0.06

/** The root disk, ZFS pools and storages have their own problems. Proxmox tells only the size of a storage. */
const hasOtherProblem = ({ mount, bytes }: FileSystem, node: string, scene: Scene): boolean => {
  const pools = scene.probes.node('zfsPools', node)
  if (pools.isKnown && pools.value.some(({ name }) => isBelow(mount, `/${name}`))) return true
  const tolerance = bytes.total * SAME_DISK
  const isStorage = scene.snapshot.storages.some(
    ({ nodes, use }) =>
      nodes.includes(node) &&
      use !== undefined &&
      (shareOf(use) ?? 0) >= scene.thresholds(keyOf('node', node)).diskWarn &&
      Math.abs(use.total - bytes.total) < tolerance &&
      Math.abs(use.used - bytes.used) < tolerance,
  )
  // Another disk of the same size may fill up too, which must not resolve the incident of this one.
  return (
    mount === '/' || (isStorage && !isOpen(scene, 'node.filesystem', keyOf('node', node), mount))
  )
}

const judgeFill: Judge = ({ fileSystems = [] }, machine, scene) =>
  fileSystems
    .filter(({ bytes }) => (shareOf(bytes) ?? 0) >= scene.thresholds(machineKey(machine)).diskWarn)
    .filter((fileSystem) => !hasOtherProblem(fileSystem, machine.node, scene))
    .map(({ mount, bytes }) => {
      const share = shareOf(bytes)!
      return {
        says: `has a file system that is ${percent(share)} full (${mount})`,
        words: { headline: describeFill(nameDisk(mount), share >= FULL) },
        severity: share >= FULL ? 'crit' : 'warn',
        evidence: [pageLine('Mount point', mount), usedLine(usage('Space', bytes))],
        nextStep: 'See what takes the space and free it, or make the disk larger.',
        detail: mount,
      }
    })

const findLarge: Reasoned = ({ detail }) => ({
  why: 'Only you know which files can go.',
  commands: [['See what is large', sh`du -xh -d 3 ${detail} | sort -h | tail`]],
  tab: 'node/jsconsole',
})

export const nodeFileSystemProblems = subject({
  'node.filesystem': advice(
    'File system of a node full',
    insideRule(['fileSystems'], judgeFill).onNodes,
    lasting(0, minutes(1)),
    { recovery: (detail) => `${nameDisk(detail)} has room again`, manual: findLarge },
  ),
  'node.read-only': failure('File system of a node read-only', readOnly, FACT, {
    recovery: (detail) => `${detail} on {name} is no longer read-only`,
    manual: findDiskError,
  }),
})
