import { createTerminals, type Terminals } from '../../workspaces/terminals/terminals.ts'
import type { Needs } from './services.ts'

export const openTerminals = (
  needs: Needs<'db' | 'clock' | 'log' | 'schedule' | 'auditLog' | 'ssh' | 'hasSshKey' | 'cluster'>,
): Terminals => {
  const { db, clock, log, schedule, auditLog, ssh, hasSshKey, cluster } = needs
  const clusterState = () => cluster.snapshot()
  const terminals = createTerminals({ ssh, db, clock, log, auditLog, hasSshKey, clusterState })
  schedule.at('terminals: delete ended ones', '57 3 * * *', () => terminals.sweep())
  return terminals
}
