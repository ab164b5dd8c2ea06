/** Storages: full, filling up, not available. */

import { minutes, seconds } from '../../../base/clock.ts'
import { type FailureReason, isLasting } from '../../../base/failures/reasons.ts'
import { bytes, list, percent } from '../../../base/format.ts'
import { keyOf, parseKey } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { refIn } from '../../../base/sites.ts'
import type { StorageConfig } from '../../../cluster/proxmox/storage.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import { guestName } from '../../../cluster/state/find-guest.ts'
import type { GuestState, StorageState } from '../../../cluster/state/types.ts'
import { isBooting } from '../../diagnosis/evidence/excuses.ts'
import { shareOf } from '../../diagnosis/scene.ts'
import { revertNodeChange } from '../../repairs/node.ts'
import { buildGuestButton, type Repair } from '../../repairs/repair.ts'
import { advice, FACT, failure, lasting, subject } from '../define.ts'
import { clusterFactRule } from '../fact-rules.ts'
import { logEvidence, withReason } from '../log-evidence.ts'
import { type ManualFor, type Reasoned, sh } from '../manual.ts'
import { lagsBehindRootDisk } from '../root-disk.ts'
import { onlineNodes, realGuestsOn, seesStorage, storageConfigOf, storageKey } from '../scene.ts'
import { findServerOf } from '../storage-servers.ts'
import type { Finding, ProblemRule, Scene } from '../types.ts'
import { pageLine, usedLine } from '../words.ts'
import { MAKE_ROOM, makeRoomInPool } from '../zfs.ts'
import { trimPools } from './disks.ts'

const titleOf = (storage: StorageState) => ({
  object: storageKey(storage),
  name: `Storage ${nameOf(storage.id)}`,
})

const ROOM_IN_POOL: Record<string, string> = {
  zfspool: MAKE_ROOM,
  lvmthin: 'If a trim frees too little, extend the pool or move a disk to another storage.',
}

const full: ProblemRule = {
  reads: 'poll',
  find: (scene) =>
    available(scene.snapshot.storages).flatMap((storage) => {
      const { storageWarn, storageCrit } = scene.thresholds(storageKey(storage))
      const share = shareOf(storage.use) ?? 0
      if (share < storageWarn || lagsBehindRootDisk(storage, scene)) return []
      return {
        ...titleOf(storage),
        says: `is ${percent(share)} full`,
        severity: share >= storageCrit ? ('crit' as const) : ('warn' as const),
        evidence: [useOf(storage)],
        nextStep:
          ROOM_IN_POOL[storage.plugin] ??
          'See what takes the space, and free what is no longer needed.',
      }
    }),
  sees: seesStorage,
}

/** By the trend of the last days; a storage that is full already is reported as such. */
const filling: ProblemRule<'fullInDays'> = {
  reads: 'poll',
  find: ({ snapshot, thresholds }) =>
    available(snapshot.storages).flatMap((storage) => {
      const { storageWarn, fullInDays } = thresholds(storageKey(storage))
      const days = storage.fullInDays
      if (days === undefined || days > fullInDays || (shareOf(storage.use) ?? 0) >= storageWarn)
        return []
      return {
        ...titleOf(storage),
        says:
          days < 1 ? 'is full within a day' : `is full in ${days} ${days === 1 ? 'day' : 'days'}`,
        severity: days <= 2 ? ('warn' as const) : ('info' as const),
        evidence: [useOf(storage)],
        nextStep: 'Make room, or move disks to another storage.',
      }
    }),
  sees: seesStorage,
}

const isAway = ({ condition, why }: StorageState): boolean =>
  condition === 'inactive' && why !== 'disabled'

const SHARES: readonly (string | undefined)[] = ['nfs', 'cifs', 'cephfs', 'glusterfs']

const whyAway = (storage: StorageState, scene: Scene): FailureReason | undefined => {
  const node = onlineNodes(scene).find(({ name }) => storage.nodes.includes(name))?.name
  if (!node) return undefined
  const shares = scene.snapshot.storages.filter((one) => isAway(one) && SHARES.includes(one.plugin))
  return scene.storageReasonOf?.(node, {
    storage: storage.storage,
    thinPool: storageConfigOf(storage, scene)?.thinPool,
    isOnlyShare: shares.length === 1 && shares[0] === storage,
  })
}

/** Enabled storages that their online nodes cannot use. */
const away: ProblemRule = {
  reads: 'storageStates',
  find: (scene) =>
    scene.snapshot.storages
      .filter((storage) => isAway(storage) && !lacksPool(scene, storage))
      .map((storage): Finding => {
        const reason = whyAway(storage, scene)
        // The other reasons are worded for tasks, or only repeat that it is away.
        const named = reason && isLasting(reason) ? reason : undefined
        const nodes = storage.nodes.map((n) => nameOf(n)).join(', ')
        const finding: Finding = {
          ...titleOf(storage),
          says: withReason('is not available', named),
          severity: 'crit',
          evidence: [pageLine('On', nodes), ...logEvidence(reason)],
          nextStep: named?.nextStep ?? 'Check whether its disk or its server is there.',
          mayRepair: named ? false : undefined,
          guests: guestsOn(storage, scene),
        }
        const server = findServerOf(storage, scene)
        return server ? { ...finding, ...blameServer(server, finding, scene) } : finding
      }),
  sees: seesStorage,
}

/** A node mounts a storage again by itself, so a rescan cannot help before its server is up. */
const blameServer = (server: GuestState, finding: Finding, scene: Scene): Partial<Finding> => {
  const name = guestName(server)
  if (server.condition === 'stopped')
    return {
      says: `is not available, because its server ${name} is stopped`,
      nextStep: `Start ${name}.`,
      mayRepair: false,
      button: buildGuestButton(`Start ${name}`, 'start', refIn(scene.site, server.vmid)),
    }
  if (server.condition === 'running' && isBooting(server))
    return {
      says: `is not available, because its server ${name} is still starting`,
      nextStep: 'The node mounts it as soon as the server answers.',
      mayRepair: false,
      isWaiting: true,
    }
  return {
    evidence: [...finding.evidence, { label: 'Served by', value: name }],
    nextStep: finding.mayRepair === false ? finding.nextStep : `Check the file server in ${name}.`,
  }
}

/** The guests that are not stopped, and have a disk on it. */
const guestsOn = ({ storage, nodes }: StorageState, scene: Scene): Vmid[] =>
  nodes
    .flatMap((node) => realGuestsOn(scene, node))
    .filter(
      ({ vmid, condition }) =>
        condition !== 'stopped' && scene.storagesOf?.(vmid)?.includes(storage),
    )
    .map(({ vmid }) => vmid)

/**
 * The nodes on which an enabled storage has no thin pool below it. Pools and configuration are minutes
 * old, so the storage must be inactive too.
 */
const withoutPool = (
  scene: Scene,
  { storage, nodes, thinPool, disabled }: StorageConfig,
): string[] =>
  onlineNodes(scene).flatMap(({ name }) => {
    if (!thinPool || disabled || (nodes.length > 0 && !nodes.includes(name))) return []
    const state = scene.snapshot.storages.find((s) => s.id === `${name}/${storage}`)
    if (state?.condition !== 'inactive') return []
    const pools = scene.probes.node('thinPools', name)
    return pools.isKnown && !pools.value.some((pool) => pool.name === thinPool) ? [name] : []
  })

const lacksPool = (scene: Scene, storage: StorageState): boolean => {
  const config = storageConfigOf(storage, scene)
  return config !== undefined && withoutPool(scene, config).includes(storage.nodes[0] ?? '')
}

/** A storage of the whole cluster, whose pool was made on some nodes only. */
const poolMissing = clusterFactRule('storageConfigs', (configs, scene) =>
  configs.flatMap((config) => {
    const without = withoutPool(scene, config)
    if (without.length === 0) return []
    const all = scene.snapshot.nodes.map((n) => n.name)
    const having = (config.nodes.length > 0 ? config.nodes : all).filter(
      (name) => !without.includes(name),
    )
    return {
      object: keyOf('storage', config.storage),
      name: `Storage ${nameOf(config.storage)}`,
      says: `has no thin pool on ${list(without.map((name) => nameOf(name)))}`,
      severity: 'warn' as const,
      nodes: having,
      evidence: [{ label: 'Thin pool', value: nameOf(config.thinPool) }],
      nextStep:
        having.length > 0
          ? `Limit it to the nodes that have one: pvesm set ${nameOf(config.storage)} --nodes ${having.map((n) => nameOf(n)).join(',')}`
          : 'Create the pool, or remove the storage.',
    }
  }),
)

/** A node whose pools cannot be read may still lack one. */
const seesThinPools: ProblemRule['seesPart'] = (scene, object) => {
  const configs = scene.probes.cluster('storageConfigs')
  const config =
    configs.isKnown && configs.value.find(({ storage }) => keyOf('storage', storage) === object)
  if (!config) return false
  return scene.snapshot.nodes
    .filter(({ name }) => config.nodes.length === 0 || config.nodes.includes(name))
    .every(({ name, reach }) => reach === 'online' && scene.probes.node('thinPools', name).isKnown)
}

const switchedOff = clusterFactRule('storageConfigs', (configs, scene) =>
  configs.flatMap(({ storage, thinPool, disabled }) => {
    const owners = onlineNodes(scene).filter(({ name }) => {
      const pools = scene.probes.node('thinPools', name)
      return pools.isKnown && pools.value.some((pool) => pool.name === thinPool)
    })
    if (!disabled || owners.length === 0) return []
    return {
      object: keyOf('storage', storage),
      name: `Storage ${nameOf(storage)}`,
      says: `is disabled, so the thin pool on ${list(owners.map((n) => nameOf(n.name)))} is not used`,
      severity: 'info' as const,
      evidence: [{ label: 'Thin pool', value: nameOf(thinPool) }],
      nextStep: `Enable it: pvesm set ${nameOf(storage)} --disable 0`,
    }
  }),
)

const available = (storages: StorageState[]) => storages.filter((s) => s.condition === 'available')

const useOf = ({ use }: StorageState) =>
  usedLine({
    label: 'Used',
    value: use ? `${bytes(use.used)} of ${bytes(use.total)}` : 'unknown',
  })

const scanStorage: Repair = {
  name: 'scan-storage',
  title: 'Rescan storage',
  phrase: [['rescan', 'the storage']],
  when: 'A storage is not available.',
  tools: ['storage_scan'],
  steps({ object }) {
    // The ref of a storage that is not shared begins with its node.
    const [storage, node] = parseKey(object).ref.split('/').reverse()
    return [{ tool: 'storage_scan', args: node ? { storage, node } : { storage } }]
  },
  overWithinMs: 60_000,
  onRealNode: 'in part: on a storage that was available',
}

const reconnect: ManualFor = ({ storage }) => ({
  commands: [['See why it is not available', sh`pvesm status --storage ${storage}`]],
  tab: 'dc/storage',
})

const relieveThinPool = (storage: string): ReturnType<Reasoned> => ({
  why: 'Only you know whether the pool should grow, or which disk can move.',
  commands: [
    [
      'See the pools, and the free room of their volume groups',
      'lvs -S segtype=thin-pool -o lv_full_name,lv_size,data_percent,vg_free',
    ],
    ['Extend the pool; it cannot shrink again', 'lvextend -L +10G GROUP/POOL'],
    ['See the disks in it', sh`pvesm list ${storage}`],
    ['Move the disk of a VM', 'qm disk move VMID DISK STORAGE --delete 1'],
    ['Move the volume of a stopped container', 'pct move-volume VMID DISK STORAGE --delete 1'],
  ],
  tab: 'storage/summary',
})

const makeRoom: Reasoned = ({ storage, problem, snapshot }) => {
  const { content = [], plugin } =
    snapshot.storages.find((s) => storageKey(s) === problem.object) ?? {}
  // Proxmox lists neither the snapshots of other tools nor other datasets.
  if (plugin === 'zfspool') return makeRoomInPool()
  if (plugin === 'lvmthin') return relieveThinPool(storage)
  const prune = sh`pvesm prune-backups ${storage} --keep-last 3 --dry-run 1`
  return {
    why: 'Only you know which backups, images and disks are no longer needed.',
    commands: [
      ['See what it holds', sh`pvesm list ${storage}`],
      ...(content.includes('backup') ? [['See what pruning would delete', prune] as const] : []),
      ['Delete a volume for good', 'pvesm free VOLUME'],
    ],
    tab: 'storage/summary',
  }
}

const limitNodes: Reasoned = ({ storage, problem: { nodes = [] } }) => ({
  why: 'Only you know whether the pool was lost, or was never meant to be on that node.',
  commands: [
    nodes.length > 0
      ? [
          'Limit it to the nodes that have the pool',
          sh`pvesm set ${storage} --nodes ${nodes.join(',')}`,
        ]
      : ['Disable it', sh`pvesm set ${storage} --disable 1`],
  ],
  tab: 'dc/storage',
})

const enable: Reasoned = ({ storage }) => ({
  why: 'Somebody disabled it, perhaps on purpose.',
  commands: [['Enable it', sh`pvesm set ${storage} --disable 0`]],
  tab: 'dc/storage',
})

export const storageProblems = subject(
  {
    'storage.away': failure('Storage not available', away, lasting(seconds(40), seconds(20)), {
      recovery: '{name} is no longer offline',
      repair: scanStorage,
      sequence: [scanStorage, revertNodeChange],
      manual: reconnect,
    }),
    'storage.full': advice('Storage full', full, lasting(0, minutes(2)), {
      recovery: '{name} has room again',
      repair: trimPools,
      manual: makeRoom,
    }),
    'storage.filling': advice('Storage filling up', filling, lasting(minutes(5), minutes(30)), {
      recovery: '{name} is no longer filling up',
      worsensTo: ['storage.full'],
      repair: trimPools,
      manual: makeRoom,
    }),
    'storage.no-pool': failure(
      'Thin pool missing',
      { ...poolMissing, seesPart: seesThinPools },
      FACT,
      { manual: limitNodes },
    ),
    'storage.disabled': advice('Storage disabled', switchedOff, FACT, {
      recovery: '{name} is no longer disabled',
      manual: enable,
    }),
  },
  { fullInDays: { unit: 'days', usual: 14, labels: { storage: 'Full within' } } },
)
