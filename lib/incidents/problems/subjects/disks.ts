/** Disks, and the arrays and thin pools on them. */

import { minutes } from '../../../base/clock.ts'
import { percent } from '../../../base/format.ts'
import { isKeyOf, parseKey } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { defineProbe, matches, plainName, unreadable } from '../../../cluster/probes/command.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import { onNode, type Repair } from '../../repairs/repair.ts'
import { advice, FACT, failure, subject, twice } from '../define.ts'
import { type Fact, partRule } from '../fact-rules.ts'
import { type ManualFor, type Reasoned, sh } from '../manual.ts'
import { nodeKey, storageKey } from '../scene.ts'
import type { Assessment, ProblemRule, Scene } from '../types.ts'
import { pageLine } from '../words.ts'

/** `missing`: the places without a disk, counted from 1. `isDown`: it is broken or inactive. */
export type RaidArray = { name: string; missing: number[]; isDown: boolean }

export const isDegraded = ({ missing, isDown }: RaidArray): boolean => isDown || missing.length > 0

/**
 * All arrays of mdadm; one that lacks a disk shows `[2/1] [U_]` (md_seq_show in drivers/md/md.c).
 * Without the driver there is no file, and no array.
 */
export const degradedArrays = defineProbe<RaidArray[]>({
  name: 'degradedArrays',
  every: minutes(5),
  readsLog: false,
  program: 'mdstat',
  script: '[ ! -e /proc/mdstat ] || cat /proc/mdstat',
  lines: /^(?:Personalities :|md[\w.-]+ : (?:active|inactive|broken)\b|unused devices:|\s)/,
  parse(output) {
    if (output !== '' && !/^Personalities :.*^unused devices:/ms.test(output))
      throw unreadable('mdstat')
    return [...output.matchAll(/^(md[\w.-]+) : (\w+).*\n(.*)/gm)]
      .filter(([, , state, details = '']) => state === 'active' || !CONTAINER.test(details))
      .map(([, name = '', state, details = '']) => {
        const places = [...(/\[([U_]+)\]/.exec(details)?.[1] ?? '')]
        const missing = places.flatMap((place, i) => (place === '_' ? i + 1 : []))
        return { name, missing, isDown: state !== 'active' }
      })
  },
})

/** The container of a firmware RAID is always inactive; the arrays in it are listed by themselves. */
const CONTAINER = /super external:(?:imsm|ddf)\b/

/**
 * The USB disks that are plugged in: interfaces of class 08 (mass storage). A hidden one has no block
 * device below it. Those that are passed through to a guest belong to the driver usbfs.
 */
export const usbDisks = defineProbe<{ port: string; isHidden: boolean }[]>({
  name: 'usbDisks',
  every: minutes(15),
  readsLog: false,
  program: '/sys/bus/usb',
  lines: /^(?:devices|drivers\/usbfs)\/\S+$/,
  script: `cd /sys/bus/usb || exit 0
grep -lx 08 devices/*/bInterfaceClass
ls -d devices/*/host*/target*/*/block/* drivers/usbfs/*:*
exit 0`,
  parse(output) {
    const seen = new Set([
      ...matches(output, /^devices\/([^/]+)\/host.*\/block\//gm),
      ...matches(output, /^drivers\/usbfs\/(\S+)$/gm),
    ])
    return matches(output, /^devices\/([^/]+)\/bInterfaceClass$/gm).map((name) => ({
      port: plainName(name.split(':')[0]!),
      isHidden: !seen.has(name),
    }))
  },
})

const COPY_AND_REPLACE = 'Check that its data is backed up, then replace the disk.'

const DISKS = 'Disks in the node'

/** After a boot without the disk, the next one has its name. So a node with fewer disks proves nothing. */
export const diskRule = <K extends 'disks' | 'smart'>(
  kind: string,
  topic: K,
  judge: (disks: Fact<K>, node: NodeState, scene: Scene) => Assessment[],
  isJudged: (disks: Fact<K>, name: string, node: NodeState, scene: Scene) => boolean,
): ProblemRule =>
  partRule(
    topic,
    (disks, node, scene) => {
      const number =
        disks.length > 1 ? [{ key: 'disks', label: DISKS, value: String(disks.length) }] : []
      return judge(disks, node, scene).map((found) => ({
        ...found,
        evidence: [...found.evidence, ...number],
      }))
    },
    (disks, name, node, scene) => {
      const open = scene.openOn?.(kind, nodeKey(node)).find(({ id }) => id.endsWith(` ${name}`))
      const before = Number(open?.evidence.find(({ key }) => key === 'disks')?.value ?? 0)
      return disks.length >= before && isJudged(disks, name, node, scene)
    },
  )

const failing = diskRule(
  'disk.failing',
  'disks',
  (disks) =>
    disks
      .filter((disk) => disk.state === 'failing')
      .map(({ name }) => ({
        says: `has a disk that is about to fail (${nameOf(name)})`,
        severity: 'crit',
        evidence: [{ label: 'SMART', value: 'failed' }],
        nextStep: COPY_AND_REPLACE,
        detail: nameOf(name),
      })),
  (disks, detail) => disks.some(({ name, state }) => nameOf(name) === detail && state === 'ok'),
)

/** Fraction of life from which on a new disk should be ordered. */
const WORN = 0.1

const worn = diskRule(
  'disk.worn',
  'disks',
  (disks) =>
    disks
      .filter(({ state, lifeLeft = 1 }) => state !== 'failing' && lifeLeft <= WORN)
      .map(({ name, lifeLeft }) => ({
        says: `has an SSD that is nearly worn out (${nameOf(name)})`,
        evidence: [{ label: 'Life left', value: percent(lifeLeft) }],
        nextStep: 'Plan to replace it.',
        detail: nameOf(name),
      })),
  (disks, detail) =>
    disks.some(({ name, lifeLeft }) => nameOf(name) === detail && lifeLeft !== undefined),
)

/** A disk that has dropped out causes no more errors, so a later list of disks must still have it. */
const isStillThere = (device: string, node: NodeState, { probes, sinceOf }: Scene): boolean => {
  const disk = /^(?:sd[a-z]+|nvme\d+n\d+)/.exec(device)?.[0]
  if (!disk) return true
  const since = sinceOf?.(`disk.errors ${nodeKey(node)} ${device}`) ?? 0
  return [probes.node('smart', node.name), probes.node('disks', node.name)].some(
    (read) => read.isKnown && read.at > since && read.value.some(({ name }) => name === disk),
  )
}

const broken = partRule(
  'journal',
  ({ brokenDisks }) =>
    brokenDisks.map((name) => ({
      says: `could not read or write a disk in the last hour (${name})`,
      severity: 'crit',
      evidence: [{ label: 'Kernel log', value: `Read or write error on ${name}` }],
      nextStep: `Check its cable. ${COPY_AND_REPLACE}`,
      detail: name,
    })),
  (_, device, node, scene) => isStillThere(device, node, scene),
)

const hiddenUsb = partRule(
  usbDisks,
  (disks) =>
    disks
      .filter(({ isHidden }) => isHidden)
      .map(({ port }) => ({
        says: `does not recognise a USB disk (port ${port})`,
        evidence: [pageLine('Plugged in at', port)],
        nextStep:
          'Plug it into another port, best with its own power supply. If it works there, choose "Removed on purpose".',
        detail: port,
      })),
  (disks, detail) => disks.some(({ port }) => port === detail),
)

const assessArray = ({ name, missing, isDown }: RaidArray): Assessment => {
  const faults = missing.map((place) => ({
    key: `Disk ${place}`,
    label: `Disk ${place}`,
    value: 'missing',
  }))
  if (isDown) faults.push({ key: 'array', label: 'Array', value: 'not running' })
  return {
    says: isDown
      ? `has a RAID array that has stopped (${name})`
      : `has a degraded disk pool (${name})`,
    severity: 'crit',
    evidence: faults,
    faults: faults.map(({ key }) => key),
    nextStep: `See which disk is missing, and replace it: mdadm --detail /dev/${name}`,
    detail: name,
  }
}

const raid = partRule(
  degradedArrays,
  (arrays) => arrays.filter(isDegraded).map(assessArray),
  (arrays, detail) => arrays.some(({ name }) => name === detail),
)

/** Data is judged with its storage; a full pool of metadata stops every guest, and no storage shows it. */
const thinPoolFull = partRule(
  'thinPools',
  (pools, node, scene) =>
    pools.flatMap(({ name, data, metadata }) => {
      const { storageWarn, storageCrit } = scene.thresholds(nodeKey(node))
      const share = Math.max(metadata, isStorage(scene, name, nodeKey(node)) ? 0 : data)
      if (share < storageWarn) return []
      return {
        says: `has a thin pool that is ${percent(share)} full (${nameOf(name)})`,
        severity: share >= storageCrit ? 'crit' : 'warn',
        evidence: [
          data === share
            ? pageLine('Data', percent(data))
            : { label: 'Data', value: percent(data) },
          metadata === share
            ? pageLine('Metadata', percent(metadata))
            : { label: 'Metadata', value: percent(metadata) },
        ],
        nextStep:
          metadata === share
            ? `Make its metadata larger: lvextend --poolmetadatasize +1G ${nameOf(name)}`
            : 'Delete disks that are no longer needed.',
        detail: nameOf(name),
      } as const
    }),
  (pools, detail) => pools.some(({ name }) => nameOf(name) === detail),
)

const isStorage = ({ probes, sinceOf }: Scene, pool: string, node: string): boolean => {
  const configs = probes.cluster('storageConfigs')
  if (configs.isKnown) return configs.value.some((s) => s.thinPool === pool && !s.disabled)
  // After a start of Jarvis, the pools may be read before the storages.
  return !configs.failure && sinceOf?.(`pool.full ${node} ${nameOf(pool)}`) === undefined
}

export const trimPools: Repair = {
  name: 'trim-thin-pools',
  title: 'Trim guests',
  phrase: [['trim', 'the guests']],
  when: 'An LVM thin pool is full or filling up.',
  tools: ['thin_trim'],
  steps: ({ object }, { snapshot }) => {
    const storage = snapshot.storages.find((one) => storageKey(one) === object)
    const node = storage?.plugin === 'lvmthin' ? storage.nodes[0] : undefined
    const on = isKeyOf('node', object) ? parseKey(object).ref : node
    return on === undefined ? undefined : [{ tool: 'thin_trim', args: { node: on } }]
  },
  needsClick: true,
  onRealNode: 'no; only its dry run, without a thin pool',
}

const resetUsb: Repair = {
  name: 'reset-usb',
  title: 'Reset USB device',
  phrase: [['reset', 'the USB device']],
  when: 'A USB disk has no device.',
  tools: ['usb_reset'],
  steps: onNode('usb_reset', (port) => ({ port })),
  onRealNode: 'no; its commands on an emulated disk',
}

const HARDWARE = 'Somebody has to check its cable or replace the disk.'

export const replaceDisk: Reasoned = ({ detail }) => ({
  why: HARDWARE,
  commands: [
    ['Read its serial number and errors', sh`smartctl -x /dev/${detail}`],
    ['See what is stored on it', sh`lsblk -o NAME,SIZE,FSTYPE,MOUNTPOINT /dev/${detail}`],
  ],
  tab: 'node/storage',
})

const replaceInArray: Reasoned = ({ detail }) => ({
  why: HARDWARE,
  commands: [
    ['See which disk it is', sh`mdadm --detail /dev/${detail}`],
    ['Add the new one', sh`mdadm --manage /dev/${detail} --add NEW_DISK`],
  ],
  tab: 'node/storage',
})

const growPool: ManualFor = ({ detail }) => ({
  commands: [
    ['See the free space', sh`vgs ${detail.split('/')[0]!}`],
    ['Enlarge its metadata', sh`lvextend --poolmetadatasize +1G ${detail}`],
    ['Enlarge its data; it cannot shrink again', sh`lvextend -L +10G ${detail}`],
  ],
  tab: 'node/lvmthin',
})

const replug: ManualFor = ({ detail }) => ({
  commands: [['See what the kernel says', sh`journalctl -k -b --grep ${`usb ${detail}`}`]],
  tab: 'node/storage',
})

export const diskProblems = subject({
  'disk.failing': failure('Disk about to fail', failing, FACT, {
    recovery: '{name} no longer reports a failing disk',
    manual: replaceDisk,
  }),
  'disk.errors': failure('Disk I/O errors', broken, FACT, {
    recovery: '{name} no longer reports disk errors',
    manual: replaceDisk,
  }),
  'raid.degraded': failure('RAID degraded', raid, FACT, {
    recovery: (detail) => `The array ${detail} on {name} is no longer degraded`,
    manual: replaceInArray,
  }),
  'pool.full': advice('Thin pool full', thinPoolFull, FACT, {
    recovery: (detail) => `The thin pool ${detail} on {name} has room again`,
    repair: trimPools,
    manual: growPool,
  }),
  'disk.worn': advice('SSD worn out', worn, FACT, {
    manual: replaceDisk,
    worsensTo: ['disk.failing'],
  }),
  'disk.hidden': failure('USB disk not recognised', hiddenUsb, twice(15), {
    repair: resetUsb,
    manual: replug,
  }),
})
