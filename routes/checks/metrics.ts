import type { Checks } from '../../lib/cluster/checks/checks.ts'
import type { CheckState } from '../../lib/cluster/checks/types.ts'
import { type MetricSample, metric, type PrometheusMetric } from '../api/prometheus-format.ts'

export const checkMetrics = (checks: Checks): PrometheusMetric[] => {
  const states = checks.list()
  const gauge = (name: string, help: string, read: (state: CheckState) => number | undefined) =>
    metric(
      `jarvis_check_${name}`,
      'gauge',
      help,
      states.map((state): MetricSample => {
        const { name: check, type, guest } = state.check
        return [{ check, type, ...(guest && { guest }) }, read(state)]
      }),
    )
  const inSeconds = (ms: number | undefined) => (ms === undefined ? undefined : ms / 1000)
  return [
    gauge('up', '1 if the service check passes.', ({ status }) =>
      status === 'pending' ? undefined : Number(status === 'up'),
    ),
    gauge('paused', '1 if the check is paused.', ({ isPaused }) => (isPaused ? 1 : 0)),
    gauge('response_seconds', 'Response time of the last run.', ({ last }) => inSeconds(last?.ms)),
    gauge('certificate_expiry_seconds', 'When the certificate expires.', ({ last }) =>
      inSeconds(last?.certificate?.until),
    ),
  ]
}
