/** The load of a node, guest or storage in the past. */

import { lastHours } from '../../../lib/assistant/chat/intents/spans.ts'
import {
  type Asked,
  forEach,
  type Lookup,
  type Said,
} from '../../../lib/assistant/chat/lookups/lookup.ts'
import { storeLabel } from '../../../lib/assistant/chat/lookups/stores.ts'
import { bytes, percent, rate } from '../../../lib/base/format.ts'
import { keyOf } from '../../../lib/base/keys.ts'
import { paths } from '../../../lib/base/urls.ts'
import { type Metric, metricsOf } from '../../../lib/cluster/history/samples.ts'
import { whenOf } from '../../../views/cluster/time-range.ts'
import type { RouteServices } from '../../context.ts'
import { byKey, momentOf } from './by-key.ts'

const curves: Record<Metric, { title: string; words: string; format(value: number): string }> = {
  cpu: { title: 'CPU', words: 'cpu load busy', format: percent },
  memory: { title: 'memory', words: 'memory ram mem', format: bytes },
  netin: { title: 'traffic in', words: 'traffic network bandwidth', format: rate },
  netout: { title: 'traffic out', words: 'traffic network bandwidth', format: rate },
  used: { title: 'used', words: 'storage space full grow grown growth', format: bytes },
  temperature: {
    title: 'temperature',
    words: 'temperature hot warm',
    format: (c) => `${Math.round(c)}\u2009°C`,
  },
}
const CURVE_WORDS = Object.values(curves)
  .map(({ words }) => words)
  .join(' ')
const HISTORY = 'graph chart trend peak spike spiked average avg'
/** A peak is the highest average of such a step. */
const STEPS = 96

export const historyLookups = (app: Pick<RouteServices, 'cluster'>): Lookup[] => {
  const historyOf = (asked: Asked, key: string, label: string): Said => {
    if (!asked.span && !asked.says(`${HISTORY} history`)) return undefined
    const { name, from, to } = asked.span ?? lastHours(24, asked.snapshot.now)
    const step = Math.max(1, Math.ceil((to - from) / STEPS / 60_000)) * 60
    const named = metricsOf(key).filter((metric) => asked.says(curves[metric].words))
    if (named.length === 0 && asked.says(CURVE_WORDS)) return undefined
    const sayCurve = (metric: Metric) => {
      const { title, format } = curves[metric]
      const { times, values } = app.cluster.history.series(key, metric, { from, to, step })
      const known = values.filter((value) => value !== null)
      if (known.length === 0) return `${title} not measured`
      const peak = Math.max(...known)
      const mean = known.reduce((sum, value) => sum + value) / known.length
      const gaps = known.length < values.length / 2 ? ', but mostly not measured' : ''
      const when = whenOf(times[values.indexOf(peak)]!, momentOf(asked))
      return `${title} ${format(mean)} on average, lowest ${format(Math.min(...known))}, peak ${format(peak)} (${when})${gaps}`
    }
    const metrics = named.length > 0 ? named : metricsOf(key)
    const say = () => `${label}. ${name}: ${metrics.map(sayCurve).join('; ')}.`
    const loading = app.cluster.history.load(key, from)
    return loading ? () => loading.then(say) : say()
  }

  return [
    {
      title: 'History',
      covers: ['load_history'],
      words: HISTORY,
      weak: `${CURVE_WORDS} history usage`,
      page: paths.nodes(),
      knowsPast: true,
      ...byKey(historyOf),
      store: (asked, stores) =>
        forEach(stores, (s) => historyOf(asked, keyOf('storage', s.id), storeLabel(s))),
    },
  ]
}
