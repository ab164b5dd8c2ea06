/** Disks and the pools on them. */
import { percent } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import { nodeFactRule } from '../fact-rules.ts'
import { nodeKey } from '../scene.ts'
import type { Assessment, Rule, Scene } from '../types.ts'

const COPY_AND_REPLACE = 'Check that its data is backed up, then replace the disk.'

const failing = nodeFactRule('disk.failing', 'disks', (disks) =>
  disks
    .filter((disk) => disk.state === 'failing')
    .map(({ name }) => ({
      says: `has a disk that is about to fail (${nameOf(name)})`,
      severity: 'crit',
      evidence: [{ label: 'SMART', value: 'failed' }],
      nextStep: COPY_AND_REPLACE,
      detail: nameOf(name),
    })),
)

/** Fraction of life from which on a new disk should be ordered. */
const WORN = 0.1

const worn = nodeFactRule('disk.worn', 'disks', (disks) =>
  disks
    .filter(({ state, lifeLeft = 1 }) => state !== 'failing' && lifeLeft <= WORN)
    .map(({ name, lifeLeft }) => ({
      says: `has an SSD that is nearly worn out (${nameOf(name)})`,
      evidence: [{ label: 'Life left', value: percent(lifeLeft) }],
      nextStep: 'Plan to replace it.',
      detail: nameOf(name),
    })),
)

const broken = nodeFactRule('disk.errors', 'journal', ({ brokenDisks }) =>
  brokenDisks.map((name) => ({
    says: `could not read or write a disk in the last hour (${name})`,
    severity: 'crit',
    evidence: [{ label: 'Log of the kernel', value: `Read or write error on ${name}` }],
    nextStep: `Check its cable. ${COPY_AND_REPLACE}`,
    detail: name,
  })),
)

const hiddenUsb = nodeFactRule('disk.hidden', 'hiddenUsbDisks', (ports) =>
  ports.map((port) => ({
    says: `does not recognise a USB disk (port ${port})`,
    evidence: [{ label: 'Plugged in at', value: port }],
    nextStep: 'Plug it into another port, best with its own power supply.',
    detail: port,
  })),
)

const degraded = (name: string, state: string, command: string): Assessment => ({
  says: `has a disk pool that is not complete (${name})`,
  severity: 'crit',
  evidence: [{ label: 'State', value: state }],
  nextStep: `See which disk is missing, and replace it: ${command}`,
  detail: name,
})

const zfs = nodeFactRule('pool.degraded', 'zfsPools', (pools) =>
  pools
    .filter(({ health }) => health !== 'ONLINE')
    .map(({ name, health }) =>
      degraded(nameOf(name), nameOf(health), `zpool status ${nameOf(name)}`),
    ),
)

const raid = nodeFactRule('raid.degraded', 'degradedArrays', (arrays) =>
  arrays.map((name) => degraded(name, 'degraded', `mdadm --detail /dev/${name}`)),
)

/** Data is judged with its storage; a full pool of metadata stops every guest, and no storage shows it. */
const thinPoolFull = nodeFactRule('pool.full', 'thinPools', (pools, node, scene) =>
  pools.flatMap(({ name, data, metadata }) => {
    const { storageWarn, storageCrit } = scene.thresholds(nodeKey(node))
    const share = Math.max(metadata, isStorage(scene, name) ? 0 : data)
    if (share < storageWarn) return []
    return {
      says: `has a thin pool that is ${percent(share)} full (${nameOf(name)})`,
      severity: share >= storageCrit ? 'crit' : 'warn',
      evidence: [
        { label: 'Data', value: percent(data) },
        { label: 'Metadata', value: percent(metadata) },
      ],
      nextStep:
        metadata === share
          ? `Make its metadata larger: lvextend --poolmetadatasize +1G ${nameOf(name)}`
          : 'Delete disks that are no longer needed.',
      detail: nameOf(name),
    } as const
  }),
)

const isStorage = ({ probes }: Scene, pool: string): boolean => {
  const configs = probes.cluster('storageConfigs')
  return configs.isKnown && configs.value.some((s) => s.thinPool === pool && !s.disabled)
}

export const diskRules: readonly Rule[] = [
  failing,
  broken,
  zfs,
  raid,
  thinPoolFull,
  worn,
  hiddenUsb,
]
