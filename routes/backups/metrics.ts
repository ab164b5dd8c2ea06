import { isFresh } from '../../lib/base/clock.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { backupCondition } from '../../lib/cluster/backups/condition.ts'
import { partsOf } from '../../lib/cluster/sites/rows.ts'
import type { BackupState } from '../../lib/cluster/state/types.ts'
import { standardOf } from '../../views/panels/backups.ts'
import {
  type MetricLabels,
  type MetricSample,
  metric,
  type PrometheusMetric,
} from '../api/prometheus-format.ts'
import { extraOf } from '../cluster/panel-data.ts'
import type { AppContext } from '../context.ts'

type Row = BackupState & { isOverdue: boolean | undefined }

/** The guests of the sites whose backups have been read lately. `isOverdue` is undefined if it is not known. */
export const judgeBackupAges = (app: AppContext): Row[] => {
  const snapshot = app.cluster.snapshot()
  const extra = extraOf(app, false)
  const environments = new Set(
    snapshot.guests.filter((g) => extra.isEnvironment?.(g)).map(guestRef),
  )
  return snapshot.backups.flatMap((state) => {
    const standard = standardOf(snapshot, state, extra)
    if (!isFresh(partsOf(snapshot, state.site).backups, extra.now)) return []
    const condition = environments.has(guestRef(state))
      ? 'exempt'
      : backupCondition(state, standard)
    const isOverdue =
      condition === 'unknown' ? undefined : condition !== 'kept' && condition !== 'exempt'
    return { ...state, isOverdue }
  })
}

/** These are the labels of the other series of a guest, so that queries can join them. */
const labelsOf = ({ vmid, name, node, site }: Row): MetricLabels =>
  site ? { vmid, name, node, site } : { vmid, name, node }

/** The series are per guest, because one per backup would add new ones every night. */
export const backupMetrics = (app: AppContext): PrometheusMetric[] => {
  const rows = judgeBackupAges(app)
  const tests = new Map(app.sites.all.map(({ id }) => [id, app.records.tests.latest(id)]))
  const gauge = (name: string, help: string, read: (row: Row) => number | boolean | undefined) =>
    metric(
      `jarvis_guest_${name}`,
      'gauge',
      help,
      rows.map((row): MetricSample => {
        const value = read(row)
        return [labelsOf(row), typeof value === 'boolean' ? Number(value) : value]
      }),
    )
  return [
    gauge('backups', 'Backups of the guest.', (row) => (row.isIncomplete ? undefined : row.count)),
    gauge(
      'backup_timestamp_seconds',
      'When its newest backup was made.',
      ({ last }) => last && last.at / 1000,
    ),
    gauge('backup_size_bytes', 'Size of its newest backup.', ({ last }) => last?.size),
    gauge(
      'backup_overdue',
      '1 if its backup is missing, was missed or is too old.',
      (row) => row.isOverdue,
    ),
    gauge('backup_scheduled', '1 if a backup job includes it.', (row) =>
      row.isJobUnknown ? undefined : !row.uncovered,
    ),
    gauge(
      'restore_test_ok',
      '1 if its last restore test passed, 0 if it failed.',
      ({ site, vmid }) => {
        const outcome = tests.get(site)?.get(vmid)?.outcome
        return outcome === 'passed' || outcome === 'failed' ? outcome === 'passed' : undefined
      },
    ),
  ]
}
