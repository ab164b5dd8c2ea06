/** Metrics of the server and the cluster in the text format of Prometheus. */

import type { MiddlewareHandler } from 'hono'
import { matchedRoutes } from 'hono/route'
import { isFresh } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Checks } from '../../lib/cluster/checks/checks.ts'
import type { CheckState } from '../../lib/cluster/checks/types.ts'
import { eachSite } from '../../lib/cluster/sites/rows.ts'
import type { ClusterSnapshot, NodeState } from '../../lib/cluster/state/types.ts'
import { backupServerMetrics } from '../backup-servers/metrics.ts'
import { backupMetrics } from '../backups/metrics.ts'
import type { AppContext, HttpEnv } from '../context.ts'
import { type Ctx, sendFile } from '../http/respond.ts'
import { route } from '../http/route.ts'
import {
  type MetricLabels,
  type MetricSample,
  metric,
  type PrometheusMetric,
  tally,
  written,
} from './prometheus-format.ts'

export type Metrics = {
  /** Counts requests by route, not by path, because clients could invent any number of paths. */
  count: MiddlewareHandler<HttpEnv>
  /** `GET /metrics` */
  show(c: Ctx): Response
}

const kept = new WeakMap<AppContext, Metrics>()

/** The request counter of a site, shared by its middleware and its route. */
export const metricsOf = (app: AppContext): Metrics => {
  const metrics = kept.get(app) ?? createMetrics(app)
  kept.set(app, metrics)
  return metrics
}

export const showMetrics = route(
  {
    method: 'get',
    path: paths.metrics(),
    scope: 'view',
    taints: 'names',
    summary: 'Metrics in the text format of Prometheus.',
    types: ['text/plain'],
  },
  ({ c }, app) => metricsOf(app).show(c),
)

const checkMetrics = (checks: Checks): PrometheusMetric[] => {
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

const createMetrics = (app: AppContext): Metrics => {
  const startedAt = app.clock.now()
  const requests = tally()
  const events = tally()
  const polls = tally()
  app.bus.onAny(({ kind, payload }) => {
    events.add({ kind })
    if (kind !== 'cluster.polled') return
    const { site } = payload
    const failure = app.sites.find(site)?.cluster.snapshot().parts.resources.failure
    polls.add({ result: failure ? 'failed' : 'good', ...(site && { site }) })
  })
  return {
    async count(c, next) {
      await next()
      const route = matchedRoutes(c).findLast((r) => r.method !== 'ALL')?.path ?? 'none'
      requests.add({ route, method: methodOf(c.req.method), status: c.res.status })
    },
    show(c) {
      const snapshot = app.cluster.snapshot()
      const all = [
        ...jarvis(app, startedAt),
        metric('jarvis_http_requests_total', 'counter', 'Requests answered.', requests.all()),
        metric('jarvis_events_total', 'counter', 'Events published since the start.', events.all()),
        metric('jarvis_polls_total', 'counter', 'Polls of the cluster.', polls.all()),
        ...streams(app),
        ...siteMetrics(snapshot, app.clock.now()),
        problemMetric(app),
        ...checkMetrics(app.checks),
        ...backupMetrics(app),
        ...backupServerMetrics(app.backupServers.list()),
      ]
      return sendFile(c, all.map(written).join(''), 'text/plain; version=0.0.4')
    },
  }
}

const problemMetric = ({ incidents }: AppContext): PrometheusMetric => {
  const severities = ['info', 'warn', 'crit'] as const
  const problems = incidents.problems()
  return metric(
    'jarvis_problems',
    'gauge',
    'Problems that Jarvis sees now, by severity.',
    severities.map(
      (severity): MetricSample => [
        { severity },
        problems.filter((p) => p.severity === severity).length,
      ],
    ),
  )
}

/** Unknown methods share one label, because clients could invent any number of them. */
const methodOf = (method: string) =>
  ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'].includes(method) ? method : 'other'

const jarvis = (app: AppContext, startedAt: number): PrometheusMetric[] => {
  const { rss, heapUsed } = process.memoryUsage()
  const { user, system } = process.cpuUsage()
  const info = { version: app.version, mode: app.config.mode }
  return [
    metric('jarvis_info', 'gauge', 'The program.', [[info, 1]]),
    metric('jarvis_start_time_seconds', 'gauge', 'Start time of the process.', startedAt / 1000),
    metric('process_resident_memory_bytes', 'gauge', 'Memory in use.', rss),
    metric('process_heap_bytes', 'gauge', 'JavaScript heap in use.', heapUsed),
    metric('process_cpu_seconds_total', 'counter', 'CPU time used.', (user + system) / 1e6),
    metric('jarvis_storing', 'gauge', '1 if the database can be written.', app.failure() ? 0 : 1),
  ]
}

const streams = ({ live }: AppContext): PrometheusMetric[] => {
  const { byForm, stalled, updates, dropped } = live.counts()
  const forms = Object.entries(byForm).map(([form, n]): MetricSample => [{ form }, n])
  return [
    metric('jarvis_live_viewers', 'gauge', 'Open streams.', forms),
    metric('jarvis_live_stalled', 'gauge', 'Streams whose client does not read.', stalled),
    metric('jarvis_live_updates_total', 'counter', 'Updates told.', updates),
    metric(
      'jarvis_live_dropped_total',
      'counter',
      'Streams closed because their client did not read.',
      dropped,
    ),
  ]
}

/** Series of the site without an id have no label `site`, so they stay the same when another is added. */
const siteMetrics = (snapshot: ClusterSnapshot, now: number): PrometheusMetric[] => {
  const [first = [], ...others] = eachSite(snapshot).map((one) => {
    const site = one.sites?.[0]?.id
    return clusterMetrics(one, now).map((gauge) => ({
      ...gauge,
      samples: gauge.samples.map(
        ([labels, value]): MetricSample => [{ ...labels, ...(site && { site }) }, value],
      ),
    }))
  })
  return first.map((gauge, i) => ({
    ...gauge,
    samples: [gauge, ...others.map((gauges) => gauges[i]!)].flatMap(({ samples }) => samples),
  }))
}

const clusterMetrics = (snapshot: ClusterSnapshot, now: number): PrometheusMetric[] => {
  const { nodes, guests, storages, cluster } = snapshot
  const parts = Object.entries(snapshot.parts)
  const gauge = (name: string, help: string, samples: MetricSample[] | number | undefined) =>
    metric(`jarvis_${name}`, 'gauge', help, samples)
  const node = (n: NodeState): MetricLabels => ({ node: n.name })
  const guest = (g: ClusterSnapshot['guests'][number]): MetricLabels => ({
    vmid: g.vmid,
    name: g.name,
    node: g.node,
  })
  const store = (s: ClusterSnapshot['storages'][number]): MetricLabels => ({ storage: s.id })
  const { resources, status } = snapshot.parts
  const fresh = isFresh(resources, now)
  // Without a fresh reading there is no sample, so that Prometheus shows a gap instead of an old
  // value.
  const ofEach = <T>(
    rows: T[],
    labels: (row: T) => MetricLabels,
    value: (row: T) => number | undefined,
  ) => (fresh ? rows.map((row): MetricSample => [labels(row), value(row)]) : [])
  const quorate =
    cluster.quorate === undefined || !isFresh(status, now) ? undefined : Number(cluster.quorate)
  return [
    gauge(
      'part_age_seconds',
      'Age of the last successful reading of a part of the cluster snapshot.',
      parts.map(([part, { at }]) => [{ part }, at === undefined ? undefined : (now - at) / 1000]),
    ),
    gauge(
      'part_ok',
      '1 if the last reading of the part succeeded.',
      parts.map(([part, p]) => [{ part }, p.at !== undefined && !p.failure ? 1 : 0]),
    ),
    gauge('quorate', '1 with quorum; absent when not known.', quorate),
    gauge('nodes', 'Nodes by reach.', counted(['online', 'offline', 'unknown'], 'reach', nodes)),
    gauge(
      'guests',
      'Guests by condition.',
      counted(['running', 'stopped', 'paused', 'unknown', 'other'], 'condition', guests),
    ),
    gauge('node_up', '1 when online; absent when not known.', ofEach(nodes, node, upOf)),
    gauge(
      'node_cpu_ratio',
      'CPU in use, 0-1.',
      ofEach(nodes, node, (n) => n.cpu),
    ),
    gauge(
      'node_memory_used_bytes',
      'Memory in use.',
      ofEach(nodes, node, (n) => n.memory?.used),
    ),
    gauge(
      'node_memory_total_bytes',
      'Memory.',
      ofEach(nodes, node, (n) => n.memory?.total),
    ),
    gauge(
      'guest_up',
      '1 when running; absent when not known.',
      ofEach(guests, guest, (g) =>
        g.condition === 'unknown' ? undefined : Number(g.condition === 'running'),
      ),
    ),
    gauge(
      'guest_uptime_seconds',
      'Time since the guest was started.',
      ofEach(guests, guest, (g) => g.uptime),
    ),
    gauge(
      'guest_cpu_ratio',
      'CPU in use, 0-1.',
      ofEach(guests, guest, (g) => g.cpu),
    ),
    gauge(
      'guest_memory_used_bytes',
      'Memory in use.',
      ofEach(guests, guest, (g) => g.memory?.used),
    ),
    gauge(
      'guest_memory_total_bytes',
      'Memory.',
      ofEach(guests, guest, (g) => g.memory?.total),
    ),
    gauge(
      'storage_used_bytes',
      'Storage in use.',
      ofEach(storages, store, (s) => s.use?.used),
    ),
    gauge(
      'storage_total_bytes',
      'Storage.',
      ofEach(storages, store, (s) => s.use?.total),
    ),
  ]
}

const upOf = ({ reach }: NodeState) =>
  reach === 'unknown' ? undefined : Number(reach === 'online')

const counted = <K extends string>(
  values: string[],
  key: K,
  rows: Record<K, string>[],
): MetricSample[] =>
  values.map((value) => [{ [key]: value }, rows.filter((r) => r[key] === value).length])
