import { seconds } from '../base/clock.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'

/**
 * Options for the reads before an action. A busy node misses the usual 5 s just when it needs a repair
 * (seen on PVE 9.2.11). In a cluster, the short limit lets another node answer.
 */
export const patienceOn = ({ cluster }: Pick<ClusterSnapshot, 'cluster'>): { timeout?: number } =>
  cluster.standalone ? { timeout: seconds(20) } : {}
