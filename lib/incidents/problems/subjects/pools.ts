/** ZFS pools, whether or not Proxmox has a storage on them. */
import { minutes } from '../../../base/clock.ts'
import { bytes, list, percent } from '../../../base/format.ts'
import { parseKey } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import type { ZfsDisk, ZfsPool } from '../../../cluster/proxmox/zfs/pools.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import { shareOf } from '../../diagnosis/scene.ts'
import { onNode, type Repair } from '../../repairs/repair.ts'
import { listGuestsOnPool } from '../causes/pools.ts'
import { advice, FACT, failure, lasting, RECHECKED, subject } from '../define.ts'
import { partRule } from '../fact-rules.ts'
import { type Reasoned, sh } from '../manual.ts'
import { nodeKey, storageKey } from '../scene.ts'
import type { Assessment, ProblemRule, Scene } from '../types.ts'
import { pageLine } from '../words.ts'
import { freeOf, MAKE_ROOM, makeRoomInPool, poolName, spaceOf, storagesOnPool } from '../zfs.ts'
import { counted } from './disk-counters.ts'

type Judge = (pool: ZfsPool, node: NodeState, scene: Scene) => Assessment[]

/** `proves`: whether the reading of a pool without a finding shows that it is well. */
const poolRule = (
  judge: Judge,
  proves: (pool: ZfsPool, disk: string | undefined) => boolean,
): ProblemRule =>
  partRule(
    'zfsPools',
    (pools, node, scene) => pools.flatMap((pool) => judge(pool, node, scene)),
    (pools, detail) => {
      const [name, disk] = detail.split('/')
      return pools.some((pool) => poolName(pool.name) === name && proves(pool, disk))
    },
  )

const openAbout = (kind: string, detail: string, node: NodeState, { openOn }: Scene) =>
  openOn?.(kind, nodeKey(node)).find(({ id }) => id.split(' ').slice(2).join(' ') === detail)

const diskName = ({ name }: ZfsDisk): string => nameOf(name, 128)

const isWorking = ({ health }: ZfsPool): boolean => health === 'ONLINE' || health === 'DEGRADED'

/** Without SSH, only the first word of a name with spaces is known. */
const mayBe = ({ name, health }: ZfsPool, known: string): boolean =>
  name === known || (health === 'UNKNOWN' && known.startsWith(`${name} `))

const missing = partRule(
  'zfsPools',
  (pools, node, scene) =>
    (scene.poolsOf?.(node.name) ?? [])
      .filter((known) => !pools.some((pool) => mayBe(pool, known)))
      .map((known) => ({
        says: `is missing ZFS pool ${poolName(known)}`,
        severity: 'crit',
        evidence: [pageLine('State', 'not imported')],
        nextStep:
          'Check that its disks are connected, and import it. If you have exported or destroyed it, choose "Removed on purpose".',
        detail: poolName(known),
      })),
  (pools, detail) => pools.some((pool) => poolName(pool.name) === detail && isWorking(pool)),
)

const STOPPED = ['SUSPENDED', 'FAULTED', 'UNAVAIL']

const suspended = poolRule(({ name, health }, node, scene) => {
  if (!STOPPED.includes(health)) return []
  return [
    {
      says: `has a ${health === 'SUSPENDED' ? 'suspended' : 'faulted'} ZFS pool (${poolName(name)})`,
      severity: 'crit',
      evidence: [pageLine('State', health), { label: 'Data errors', value: 'unknown' }],
      nextStep:
        'Nothing can read from it or write to it. Reconnect its disks and run zpool clear. If that hangs, reboot the node.',
      detail: poolName(name),
      cause: health.toLowerCase(),
      guests: listGuestsOnPool(node, name, scene).map(({ vmid }) => vmid),
    },
  ]
}, isWorking)

/** An earlier reading stays known while the next one fails, as it does on a pool that hangs again. */
const resumed: ProblemRule = {
  ...suspended,
  sees: (scene, object) =>
    suspended.sees(scene, object) && !scene.probes.node('zfsPools', parseKey(object).ref).failure,
}

const degraded = poolRule(
  ({ name, health, status }, node, scene) => {
    const pool = poolName(name)
    const open = openAbout('pool.degraded', pool, node, scene)
    const done = status?.resilvered
    // A disk that has come back is online before it holds all data again.
    if (health !== 'DEGRADED' && !(open && done !== undefined)) return []
    // The incident must keep the disks that it has named, or they would be news again.
    if (!status && open && open.evidence.length > 1) return []
    const failed = status?.disks.filter(({ state }) => state !== 'ONLINE') ?? []
    const faults = failed.map(diskName)
    const disks =
      faults.length > 0 ? `: ${list(faults)} ${faults.length > 1 ? 'are' : 'is'} not online` : ''
    return [
      {
        says:
          done === undefined
            ? `has a degraded disk pool (${pool})${disks}`
            : `is resilvering ZFS pool ${pool} (${percent(done)} done)`,
        severity: 'crit',
        evidence: [
          pageLine('State', nameOf(health)),
          ...failed.map((disk) => ({
            key: diskName(disk),
            label: diskName(disk),
            value: nameOf(disk.state),
            sentence: `ZFS reports ${diskName(disk)} as ${nameOf(disk.state)}.`,
          })),
        ],
        faults,
        nextStep:
          done === undefined
            ? 'Check the cable of the disk. Then bring it online, or replace it.'
            : 'Wait for the resilver to finish, and leave all disks connected until then.',
        cause: done === undefined ? undefined : 'resilvering',
        detail: pool,
      },
    ]
  },
  ({ health, status }) => health === 'ONLINE' && status !== undefined,
)

/** ZFS corrects single checksum errors. Its own daemon gives up a disk at 10 (man 7 vdevprops, checksum_n). */
const FEW_CHECKSUMS = 10

const assessDisk = (pool: string, disk: ZfsDisk): Assessment => {
  const { read, write, checksum } = disk
  return {
    says: `has errors on a disk of ZFS pool ${pool} (${diskName(disk)})`,
    severity: read + write === 0 && checksum < FEW_CHECKSUMS ? 'info' : 'warn',
    evidence: counted({ 'Read errors': read, 'Write errors': write, 'Checksum errors': checksum }),
    nextStep: 'Check its cable and scrub the pool. Replace the disk if the errors return.',
    detail: `${pool}/${diskName(disk)}`,
  }
}

const errors = poolRule(
  ({ name, health, status }, node, scene) => {
    if (!status) return []
    const pool = poolName(name)
    // The incident of a degraded pool names the disks that are not online.
    const isOwnNews = (disk: ZfsDisk): boolean =>
      health === 'ONLINE' ||
      disk.state === 'ONLINE' ||
      openAbout('pool.errors', `${pool}/${diskName(disk)}`, node, scene) !== undefined
    const ofDisks = status.disks
      .filter((disk) => disk.read + disk.write + disk.checksum > 0 && isOwnNews(disk))
      .map((disk) => assessDisk(pool, disk))
    if (!status.dataErrors) return ofDisks
    const damaged: Assessment = {
      says: `has damaged data in ZFS pool ${pool}`,
      severity: 'crit',
      evidence: counted({ 'Data errors': status.dataErrors }).map((line) => ({
        ...line,
        key: 'data-errors',
      })),
      faults: ['data-errors'],
      nextStep:
        'Restore the files that zpool status -v names from a backup, and then scrub the pool.',
      detail: pool,
    }
    return [damaged, ...ofDisks]
  },
  ({ health, status }, disk) => {
    if (!status) return false
    // A resilver empties the list of errors, although the files are still damaged (seen on OpenZFS 2.4.5).
    if (disk === undefined) return status.dataErrors === 0 && status.isScrubbed
    // A pool that is whole without the disk has its replacement.
    return (
      health === 'ONLINE' ||
      status.disks.some((one) => diskName(one) === disk && one.state === 'ONLINE')
    )
  },
)

const full = poolRule(
  (pool, node, scene) => {
    const configs = scene.probes.cluster('storageConfigs')
    const space = spaceOf(node.name, pool, scene)
    const share = shareOf(space) ?? 0
    // The owner may have set other thresholds for its storages.
    const objects = storagesOnPool(node.name, pool.name, scene).map(storageKey)
    const limits = (objects.length > 0 ? objects : [nodeKey(node)]).map((key) =>
      scene.thresholds(key),
    )
    if (!space || limits.every(({ storageWarn }) => share < storageWarn)) return []
    return [
      {
        says: `has a ZFS pool that is ${percent(share)} full (${poolName(pool.name)})`,
        severity: limits.some(({ storageCrit }) => share >= storageCrit) ? 'crit' : 'warn',
        evidence: [{ label: 'Free', value: `${bytes(freeOf(space))} of ${bytes(space.total)}` }],
        nextStep: MAKE_ROOM,
        // After a start of Jarvis, it may not be known yet which storages are on it.
        isWaiting: !configs.isKnown && !configs.failure,
        detail: poolName(pool.name),
      },
    ]
  },
  ({ space }) => space !== undefined && !space.isDoubtful,
)

const importPool: Reasoned = ({ detail }) => ({
  why: 'Only you know whether it was exported on purpose, or is in use on another machine.',
  commands: [
    ['See the pools that can be imported', 'zpool import'],
    ['Import it', sh`zpool import ${detail}`],
  ],
  tab: 'node/zfs',
})

const reconnect: Reasoned = ({ detail }) => ({
  why: 'Somebody has to reconnect its disks first.',
  commands: [
    ['See which disks it lacks', sh`zpool status -P ${detail}`],
    ['Resume it once they are back', sh`zpool clear ${detail}`],
  ],
  tab: 'node/zfs',
})

const replace: Reasoned = ({ detail, problem }) =>
  problem.cause === 'resilvering'
    ? {
        why: 'ZFS is already copying the data.',
        commands: [['See how far it is', sh`zpool status -P ${detail}`]],
        tab: 'node/zfs',
      }
    : {
        why: 'Somebody has to check its cable or replace the disk. A boot disk also needs its partitions and proxmox-boot-tool.',
        commands: [
          ['See which disk it is', sh`zpool status -Pv ${detail}`],
          ['Bring it online, if it works', sh`zpool online ${detail} OLD_DISK`],
          ['Replace it', sh`zpool replace ${detail} OLD_DISK NEW_DISK`],
        ],
        tab: 'node/zfs',
      }

const scrub: Reasoned = ({ detail }) => {
  const [pool = '', disk] = detail.split('/')
  return {
    why: 'Somebody has to find the cause: a cable, the memory or the disk. Clearing the counters only hides it.',
    commands: [
      ['See the errors and the damaged files', sh`zpool status -v ${pool}`],
      ['Check all data', sh`zpool scrub ${pool}`],
      ...(disk ? [['Replace the disk', sh`zpool replace ${pool} ${disk} NEW_DISK`] as const] : []),
      ['Reset the counters once the cause is gone', sh`zpool clear ${pool}`],
    ],
    tab: 'node/zfs',
  }
}

const resumePool: Repair = {
  name: 'resume-pool',
  title: 'Resume the pool',
  when: 'ZFS has suspended a pool. Its disks must be connected again first.',
  tools: ['pool_resume'],
  steps: (problem) =>
    problem.cause === 'suspended'
      ? onNode('pool_resume', (pool) => ({ pool }))(problem)
      : undefined,
  words: ({ detail = '' }) => ({
    action: `Resume ${detail}`,
    phrase: [['resume', detail]],
    why: 'Nothing can read from it or write to it. Reconnect its disks first. If it does not resume then, reboot the node.',
  }),
  needsClick: true,
  onRealNode: 'no',
}

export const poolProblems = subject({
  'pool.missing': failure('ZFS pool missing', missing, RECHECKED, {
    recovery: (detail) => `The ZFS pool ${detail} on {name} is no longer missing`,
    manual: importPool,
  }),
  // A pool whose disks still fail is suspended again at one of its next writes.
  'pool.suspended': failure('ZFS pool suspended', resumed, lasting(0, minutes(3)), {
    recovery: (detail) => `The ZFS pool ${detail} on {name} works again`,
    repair: resumePool,
    manual: reconnect,
    worsensTo: ['pool.missing'],
  }),
  'pool.degraded': failure('ZFS pool degraded', degraded, FACT, {
    recovery: (detail) => `The ZFS pool ${detail} on {name} is no longer degraded`,
    manual: replace,
    worsensTo: ['pool.suspended', 'pool.missing'],
  }),
  'pool.errors': failure('ZFS errors', errors, FACT, {
    recovery: 'ZFS on {name} no longer reports these errors',
    manual: scrub,
  }),
  'pool.space': advice('ZFS pool full', full, lasting(0, minutes(2)), {
    recovery: (detail) => `The ZFS pool ${detail} on {name} has room again`,
    manual: ({ detail }) => makeRoomInPool(detail),
  }),
})
