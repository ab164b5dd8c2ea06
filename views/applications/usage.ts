/** The CPU and memory of an application. Its page styles the cells. */
import { html } from 'hono/html'
import { bytes, count, DASH, percent, timeOfDay } from '../../lib/base/format.ts'
import type { ServiceOwner } from '../../lib/cluster/inside/types.ts'
import { iso } from '../components/panel-frame.ts'
import { sparkline } from '../components/sparkline.ts'
import type { Html } from '../layout.ts'

/** Undefined stands for no reading. The curve is evenly spaced over at most six hours, and empty before the second look. */
export type Measure = {
  now: number | undefined
  peak: { at: number; value: number } | undefined
  curve: readonly (number | undefined)[]
}

/** CPU is a share of all cores of the machine, from 0 to 1, and memory is in bytes. */
export type AppUsage = {
  cpu: Measure
  memory: Measure
  cores: number | undefined
  memoryTotal: number | undefined
  /** They are in the order of the application's `services`. */
  parts: readonly (ServiceOwner & { cpu: number | undefined; memory: number | undefined })[]
}

export type UsageView = { usage: AppUsage; timeZone: string }

/** The noise of an idle application must not fill the curve. */
const LEAST_CPU_TOP = 0.05
const HEADROOM = 1.15

type Cell = { title: string; figure: string; note: string; curve: Measure['curve']; top: number }

const listCells = ({ usage, timeZone }: UsageView): Cell[] => {
  const { cpu, memory, cores, memoryTotal } = usage
  if (!cpu.peak && !memory.peak) return []
  const ofCores = cores ? `of ${count(cores, 'core')}` : ''
  const hasPeak = cpu.peak && percent(cpu.peak.value) !== percent(cpu.now ?? 0)
  const withoutCpu = memory.now === undefined ? 'no reading' : 'after the next reading'
  const cpuNote = hasPeak
    ? `peak ${percent(cpu.peak!.value)} at ${timeOfDay(cpu.peak!.at, timeZone)}`
    : ofCores
  const ofTotal = memoryTotal ? `of ${bytes(memoryTotal)}` : ''
  return [
    {
      title: 'CPU',
      figure: cpu.now === undefined ? DASH : percent(cpu.now),
      note: cpu.now === undefined ? withoutCpu : cpuNote,
      curve: cpu.curve,
      top: Math.max(LEAST_CPU_TOP, cpu.peak?.value ?? 0),
    },
    {
      title: 'Memory',
      figure: bytes(memory.now),
      note: memory.now === undefined ? 'no reading' : ofTotal,
      curve: memory.curve,
      top: memoryTotal || (memory.peak?.value || 1) * HEADROOM,
    },
  ]
}

/** Returns no cell for an application that has never been measured. */
export const usageFigures = (view: UsageView): Html[] =>
  listCells(view).map(
    ({ title, figure, note, curve, top }) =>
      html`<div class="figure"><h3>${title}</h3><p><b>${figure}</b> <span>${note}</span></p>${sparkline({ points: curve, top })}</div>`,
  )

/** Returns the same as rows for `pairLines`. */
export const usagePairs = (view: UsageView): [string, string][] =>
  listCells(view).map(({ title, figure, note }) => [title, `${figure} (${note})`])

const measureJson = ({ now, peak }: Measure) => ({
  now: now ?? null,
  peak: peak ? { value: peak.value, at: iso(peak.at) } : null,
})

export const usageJson = ({ cpu, memory, parts }: AppUsage) => ({
  cpu: measureJson(cpu),
  memory: measureJson(memory),
  parts: parts.map(({ kind, name, cpu, memory }) => ({
    kind,
    name,
    cpu: cpu ?? null,
    memory: memory ?? null,
  })),
})
