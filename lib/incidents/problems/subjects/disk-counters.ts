/** Errors that disks count while they call themselves healthy. */
import { days } from '../../../base/clock.ts'
import { count, list } from '../../../base/format.ts'
import type { SmartDisk } from '../../../cluster/probes/commands/smart.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import { advice, FACT, failure, ONE_OFF, subject } from '../define.ts'
import { nodeFactRule } from '../fact-rules.ts'
import type { Reasoned } from '../manual.ts'
import { nodeKey } from '../scene.ts'
import type { Assessment, Evidence, Scene } from '../types.ts'
import { diskRule, replaceDisk } from './disks.ts'

export const counted = (counters: Record<string, number>): Evidence[] =>
  Object.entries(counters)
    .filter(([, value]) => value > 0)
    .map(([label, value]) => ({ label, value: String(value), count: value }))

/** The keys are stored with the incident, which is all that remembers the last reading. */
const COUNTERS = [
  { key: 'pending', label: 'Pending sectors', noun: 'unreadable sector' },
  { key: 'uncorrectable', label: 'Uncorrectable sectors', noun: 'uncorrectable sector' },
  { key: 'readErrors', label: 'Failed reads', noun: 'failed read' },
  { key: 'mediaErrors', label: 'Media errors', noun: 'media error' },
  { key: 'reallocated', label: 'Reallocated sectors', noun: 'reallocated sector' },
] as const

const smartEvidence = (disk: SmartDisk): Evidence[] => [
  { label: 'SMART', value: 'passed' },
  ...(disk.serial ? [{ key: 'serial', label: 'Serial number', value: disk.serial }] : []),
  ...COUNTERS.flatMap(({ key, label }) =>
    counted({ [label]: disk[key] }).map((line) => ({ ...line, key })),
  ),
]

/** A disk as an open incident has it. `day`: of the growth that the incident tells, since 1970. */
type Reported = SmartDisk & { day: number }

const reported = (scene: Scene, kind: string, node: NodeState): Reported[] =>
  (scene.openOn?.(kind, nodeKey(node)) ?? []).map(({ id, evidence }) => {
    const valueAt = (key: string) => evidence.find((one) => one.key === key)?.value
    const [name = '', day] = id.slice(id.lastIndexOf(' ') + 1).split('/')
    const counters = COUNTERS.map(({ key }) => [key, Number(valueAt(key) ?? 0)])
    const disk = { name, serial: valueAt('serial'), state: 'ok', isAsleep: false, day: Number(day) }
    return { ...disk, ...Object.fromEntries(counters) }
  })

/** A disk that sleeps or cannot be read keeps its last values. */
const withLastValues = (disks: SmartDisk[], last: SmartDisk[]): SmartDisk[] =>
  disks
    .map(
      (disk) => (disk.state === 'unknown' && last.find(({ name }) => name === disk.name)) || disk,
    )
    .filter(({ state }) => state === 'ok')

/** A boot can swap the names of disks. */
const isSameDisk = (a: SmartDisk, b: SmartDisk): boolean =>
  a.serial === b.serial && (a.serial !== undefined || a.name === b.name)

const PLAN_REPLACEMENT = 'Check that its data is backed up, and plan to replace the disk.'

/** Under its name, which may be that of its replacement now, or under its serial number. */
const isRead = (disks: SmartDisk[], name: string, node: NodeState, scene: Scene): boolean => {
  const before = reported(scene, 'disk.counters', node).find((one) => one.name === name)
  return disks.some(
    (disk) =>
      disk.state === 'ok' &&
      (disk.name === name || (before !== undefined && isSameDisk(before, disk))),
  )
}

const smartErrors = diskRule(
  'disk.counters',
  'smart',
  (disks, node, scene) =>
    withLastValues(disks, reported(scene, 'disk.counters', node)).flatMap(
      (disk): Assessment | [] => {
        const errors = COUNTERS.filter(({ key }) => disk[key] > 0)
        if (errors.length === 0) return []
        return {
          // It names every counter, because evidence is stored anew only when these words change.
          says: `has a disk with ${list(errors.map(({ key, noun }) => count(disk[key], noun)))} (${disk.name})`,
          evidence: smartEvidence(disk).map((line) =>
            line.count ? { ...line, sentence: '' } : line,
          ),
          nextStep:
            disk.pending + disk.uncorrectable > 0
              ? PLAN_REPLACEMENT
              : 'Check that its data is backed up, then dismiss this. Jarvis warns again if the errors grow.',
          detail: disk.name,
        }
      },
    ),
  isRead,
)

/** A total that has stood still for so long is history. */
const GROWING_DAYS = 7

const smartGrowth = nodeFactRule('smart', (disks, node, scene) => {
  const last = reported(scene, 'disk.counters', node)
  const growing = reported(scene, 'disk.counters-grew', node)
  const today = Math.floor(scene.now / days(1))
  return withLastValues(disks, last).flatMap((disk): Assessment | [] => {
    const before = last.find((one) => isSameDisk(one, disk))
    const hasGrown = before && COUNTERS.some(({ key }) => disk[key] > before[key])
    const day = hasGrown ? today : growing.find((one) => isSameDisk(one, disk))?.day
    if (day === undefined || today - day > GROWING_DAYS) return []
    return {
      says: `has a disk with a growing number of errors (${disk.name})`,
      evidence: smartEvidence(disk),
      nextStep: PLAN_REPLACEMENT,
      // Each day with new errors is a new incident, so that an acknowledgement hides no later ones.
      detail: `${disk.name}/${day}`,
    }
  })
})

const replaceGrowing: Reasoned = (target) =>
  replaceDisk({ ...target, detail: target.detail.replace(/\/.*/, '') })

export const diskCounterProblems = subject({
  'disk.counters-grew': failure('SMART errors grew', smartGrowth, ONE_OFF, {
    manual: replaceGrowing,
  }),
  'disk.counters': advice('SMART errors', smartErrors, FACT, {
    manual: replaceDisk,
    worsensTo: ['disk.failing'],
  }),
})
