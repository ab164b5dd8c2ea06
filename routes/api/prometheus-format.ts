/** The text format of Prometheus, version 0.0.4: https://prometheus.io/docs/instrumenting/exposition_formats/ */
import { clean } from '../../lib/base/log.ts'

export type MetricLabels = Record<string, string | number>
export type MetricSample = [labels: MetricLabels, value: number | undefined]
export type PrometheusMetric = {
  name: string
  type: 'gauge' | 'counter'
  help: string
  samples: MetricSample[]
}

/** Counts by labels. */
export const tally = () => {
  const counts = new Map<string, { labels: MetricLabels; n: number }>()
  return {
    add(labels: MetricLabels) {
      const key = JSON.stringify(labels)
      const row = counts.get(key) ?? { labels, n: 0 }
      row.n += 1
      counts.set(key, row)
    },
    all: (): MetricSample[] => [...counts.values()].map(({ labels, n }) => [labels, n]),
  }
}

/** One metric; a bare number is a sample without labels. */
export const metric = (
  name: string,
  type: PrometheusMetric['type'],
  help: string,
  samples: MetricSample[] | number | undefined,
): PrometheusMetric => ({
  name,
  type,
  help,
  samples: Array.isArray(samples) ? samples : [[{}, samples]],
})

/** Unknown values have no line, so that Prometheus shows a gap. */
export const written = ({ name, type, help, samples }: PrometheusMetric) => {
  const lines = samples
    .filter(([, value]) => value !== undefined && Number.isFinite(value))
    .map(([labels, value]) => `${name}${labelled(labels)} ${value}\n`)
  return lines.length === 0
    ? ''
    : `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`
}

const labelled = (labels: MetricLabels) => {
  const all = Object.entries(labels).map(([key, value]) => `${key}="${escaped(String(value))}"`)
  return all.length === 0 ? '' : `{${all.join(',')}}`
}

// The format has three escapes. `clean` removes other control characters.
const escaped = (text: string) =>
  clean(text.replace(/\\/g, '\\\\').replace(/"/g, '\\"').replace(/\n/g, '\\n')).replace(
    /\p{Cs}/gu,
    '\ufffd',
  )
