import { totalsOf } from '../../lib/cluster/backups/words.ts'
import type { BackupServerState, Datastore, PbsJob } from '../../lib/cluster/pbs/types.ts'
import { type MetricSample, metric, type PrometheusMetric } from '../api/prometheus-format.ts'

const gauge = (name: string, help: string, samples: MetricSample[]): PrometheusMetric =>
  metric(`jarvis_pbs_${name}`, 'gauge', help, samples)

const inSeconds = (ms: number | undefined) => (ms === undefined ? undefined : ms / 1000)

/** A server that does not answer has only `up` and `asleep`. */
export const backupServerMetrics = (servers: readonly BackupServerState[]): PrometheusMetric[] => {
  const known = servers.filter(({ condition }) => condition !== 'unread')
  const online = known.filter(({ condition }) => condition === 'online')
  const being = (wanted: BackupServerState['condition']) =>
    known.map(
      ({ name, condition }): MetricSample => [{ server: name }, Number(condition === wanted)],
    )
  const ofStores = (read: (store: Datastore) => number | undefined) =>
    online.flatMap(({ name: server, reading }) =>
      reading!.datastores.map(
        (store): MetricSample => [{ server, datastore: store.name }, read(store)],
      ),
    )
  const counted = (what: 'snapshots' | 'verified' | 'failed') =>
    ofStores(({ contents }) => contents && totalsOf(contents.groups)[what])
  const ofJobs = (read: (job: PbsJob) => number | undefined) =>
    online.flatMap(({ name: server, reading }) =>
      reading!.jobs.map((job): MetricSample => [{ server, kind: job.kind, id: job.id }, read(job)]),
    )
  return [
    gauge('up', '1 if the last poll of the backup server worked.', being('online')),
    gauge('asleep', '1 if it is off and configured to sleep.', being('asleep')),
    gauge(
      'datastore_used_bytes',
      'Used space.',
      ofStores(({ use }) => use?.used),
    ),
    gauge(
      'datastore_size_bytes',
      'Used and free space.',
      ofStores(({ use }) => use?.total),
    ),
    gauge('snapshots', 'Snapshots in the datastore.', counted('snapshots')),
    gauge('snapshots_verified', 'Those that passed verification.', counted('verified')),
    gauge('snapshots_failed', 'Those that failed verification.', counted('failed')),
    gauge(
      'job_ok',
      '1 if its last run ended with OK.',
      ofJobs(({ last }) => last && Number(last.result === 'ok')),
    ),
    gauge(
      'job_last_run_seconds',
      'When its last run ended.',
      ofJobs(({ last }) => inSeconds(last?.at)),
    ),
  ]
}
