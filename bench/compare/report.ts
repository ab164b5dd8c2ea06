/** Turns runs into Markdown: the medians of all figures, and the targets that Jarvis has to meet. */
import { median } from '../frame.ts'
import type { Cluster } from './cluster.ts'

const HEADINGS = {
  rss: 'RSS after the warm-up, MB',
  rssMean: 'mean RSS in the next two minutes, MB',
  peak: 'peak RSS before the faults, MB',
  cpuIdle: 'CPU without a viewer, s/min',
  cpuViewer: 'CPU with a viewer, s/min',
  requestsIdle: 'Proxmox requests without a viewer, per min',
  requestsViewer: 'Proxmox requests with a viewer, per min',
  unknownCalls: 'of these, calls that the simulator lacks',
  trafficIdle: 'from Proxmox without a viewer, MB/min',
  trafficViewer: 'from Proxmox with a viewer, MB/min',
  trafficWarmUp: 'from Proxmox during the warm-up, MB',
  disk: 'disk writes, MB/h',
  firstPage: 'first page, kB',
  updates: 'updates to the viewer, kB/min',
  browserCpu: 'browser CPU, s/min',
  crash: 'crash of a guest to webhook, s',
  lostNode: 'lost node to webhook, s',
  falseBefore: 'false alarms before the faults',
  falseAfter: 'false alarms after the faults',
}

type Key = keyof typeof HEADINGS
/** Infinity (null in JSON): no alert within the limit. */
export type Figures = Record<Key, number>
/** A claim that something is down. Usage and old backups are true readings, and left out. */
export type Alert = { guest?: number; node?: string }
/** `seconds` count from the faults, and are negative before them. */
export type Message = { seconds: number; alerts: Alert[] }
export type Run = {
  guests: number
  /** How many seconds an alert may take. */
  limit: number
  products: { name: string; version: string; figures: Figures }[]
}

type Faults = Pick<Cluster, 'lostNode' | 'lostGuests'> & { crashed: { vmid: number } }

/** A false alarm is a guest that was reported and had no fault; each guest counts once. */
export const judgeAlerts = (messages: Message[], faults: Faults, limit: number) => {
  const alerts = messages.flatMap(({ seconds, alerts }) => alerts.map((a) => ({ ...a, seconds })))
  const before = alerts.filter(({ seconds }) => seconds < 0)
  const after = alerts.filter(({ seconds }) => seconds >= 0)
  const first = (isAbout: (alert: Alert) => boolean) =>
    Math.min(...after.filter((a) => isAbout(a) && a.seconds <= limit).map((a) => a.seconds))
  const others = (list: Alert[], failed: number[]) =>
    new Set(list.flatMap(({ guest }) => (guest && !failed.includes(guest) ? [guest] : []))).size
  return {
    crash: first(({ guest }) => guest === faults.crashed.vmid),
    lostNode: first(({ node }) => node === faults.lostNode),
    falseBefore: others(before, []),
    falseAfter: others(after, [faults.crashed.vmid, ...faults.lostGuests]),
  }
}

/** Jarvis may reach `factor` times the lowest figure among `peers`. */
type Target = { key: Key; factor: number; peers: string[]; guests?: number }

const BOTH = ['Pulse', 'PegaProx']
const TARGETS: Target[] = [
  { key: 'trafficViewer', factor: 0.5, peers: ['PegaProx'] },
  { key: 'cpuViewer', factor: 0.3, peers: BOTH },
  { key: 'cpuIdle', factor: 0.25, peers: ['Pulse'] },
  { key: 'crash', factor: 0.5, peers: BOTH },
  { key: 'lostNode', factor: 0.5, peers: BOTH },
  { key: 'disk', factor: 2, peers: ['PegaProx'] },
  { key: 'rss', factor: 1.5, peers: ['Pulse'], guests: 30 },
  { key: 'rss', factor: 0.8, peers: BOTH, guests: 800 },
  { key: 'rss', factor: 1.05, peers: ['former Jarvis'] },
  { key: 'firstPage', factor: 0.15, peers: BOTH },
  { key: 'updates', factor: 0.15, peers: BOTH },
  { key: 'browserCpu', factor: 0.15, peers: BOTH },
]

const shown = (value: number): string =>
  Number.isFinite(value)
    ? (value >= 100 ? Math.round(value) : Number(value.toPrecision(3))).toLocaleString('en')
    : 'none'

const table = (head: string[], rows: string[][]): string =>
  [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')

const valuesOf = (runs: Run[], name: string, key: Key): number[] =>
  runs.flatMap(({ products }) => products.filter((p) => p.name === name).map((p) => p.figures[key]))

const medianOf = (runs: Run[], name: string, key: Key): number => {
  const value = median(valuesOf(runs, name, key))
  // Interpolating next to Infinity gives NaN.
  if (!Number.isNaN(value)) return value
  const sorted = valuesOf(runs, name, key).sort((a, b) => a - b)
  return sorted[Math.floor(sorted.length / 2)]!
}

/** Rows of the table of targets for runs of one size. */
const judge = (runs: Run[]): string[][] => {
  const { guests, limit, products } = runs[0]!
  const verdict = (isMet: boolean) => (isMet ? 'met' : 'missed')
  const rows = TARGETS.filter((target) => (target.guests ?? guests) === guests).map(
    ({ key, factor, peers }) => {
      const row = [HEADINGS[key], `${guests}`]
      const [best] = products
        .filter(({ name }) => peers.includes(name))
        .map(({ name }) => ({ name, value: medianOf(runs, name, key) }))
        .sort((a, b) => a.value - b.value)
      if (!best) return [...row, `≤ ${factor} × ${peers.join(' or ')}`, '', 'not measured']
      // A peer that sent nothing took at least as long as the limit.
      const isSilent = !Number.isFinite(best.value)
      const ratio = medianOf(runs, 'Jarvis', key) / (isSilent ? limit : best.value)
      const against = isSilent ? `the limit of ${limit} s` : best.name
      const result = Number.isFinite(ratio) ? `${shown(ratio)} ×` : 'none'
      return [...row, `≤ ${factor} × ${against}`, result, verdict(ratio <= factor)]
    },
  )
  // A median would hide a false alarm in one run of three.
  const falseAlarms = (['falseBefore', 'falseAfter'] as const)
    .flatMap((key) => valuesOf(runs, 'Jarvis', key))
    .reduce((sum, count) => sum + count)
  return [
    ...rows,
    ['false alarms in all runs', `${guests}`, '0', `${falseAlarms}`, verdict(falseAlarms === 0)],
  ]
}

/** Needs at least one run. A target whose peers did not run is neither met nor missed. */
export const report = (runs: Run[]): { text: string; isMet: boolean } => {
  const sizes = [...new Set(runs.map(({ guests }) => guests))].sort((a, b) => a - b)
  const groups = sizes.map((size) => runs.filter(({ guests }) => guests === size))
  const { products, limit } = runs[0]!
  const figures = (Object.keys(HEADINGS) as Key[]).map((key) => [
    HEADINGS[key],
    ...products.map(({ name }) => groups.map((g) => shown(medianOf(g, name, key))).join(' / ')),
  ])
  const targets = groups.flatMap(judge)
  const text = [
    `Each cell: ${sizes.join(' / ')} guests. Median of runs: ${groups.map((g) => g.length).join(' / ')}. "none": no alert within ${limit} s.`,
    table(['figure', ...products.map(({ name, version }) => `${name} ${version}`)], figures),
    table(['figure', 'guests', 'target', 'Jarvis', 'result'], targets),
  ].join('\n\n')
  return { text, isMet: !targets.some((row) => row.at(-1) === 'missed') }
}
