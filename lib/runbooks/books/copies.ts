/** Runbooks for backups, replication and storages. */
import { isKeyOf, parseKey } from '../../base/keys.ts'
import type { Runbook } from '../types.ts'

export const retryBackup: Runbook = {
  name: 'retry-backup',
  title: 'Back it up again',
  when: 'The last backup of a guest failed. Runs only if a backup storage has room.',
  kinds: ['backup.failed'],
  tools: ['guest_backup'],
  steps: ({ object }) =>
    isKeyOf('guest', object)
      ? [{ tool: 'guest_backup', args: { vmid: Number(parseKey(object).ref) } }]
      : undefined,
}

export const runReplication: Runbook = {
  name: 'run-replication',
  title: 'Run the replication now',
  when: 'A replication job has failed.',
  kinds: ['replication.failed'],
  tools: ['replication_run'],
  steps: ({ object, detail }, { snapshot }) => {
    const guest = snapshot.guests.find((g) => String(g.vmid) === parseKey(object).ref)
    return guest && detail
      ? [{ tool: 'replication_run', args: { node: guest.node, job: detail } }]
      : undefined
  },
}

export const scanStorage: Runbook = {
  name: 'scan-storage',
  title: 'Read it again',
  when: 'A storage is not available.',
  kinds: ['storage.away'],
  tools: ['storage_scan'],
  steps: ({ object }) => [{ tool: 'storage_scan', args: { storage: parseKey(object).ref } }],
  overWithinMs: 60_000,
}
