/** The health of Ceph. */
import { number, row, text } from './decode.ts'
import { needed, unlessMissing } from './decode-strictly.ts'
import type { CallOptions, Calls } from './request.ts'

export type CephHealth = { state: 'ok' | 'warning' | 'error'; osds: number }

/** PVE/Ceph/Tools.pm, check_ceph_inited. */
export const NO_CEPH = /binary not installed|configuration not initialized/

export const cephHealthReader =
  (read: Calls['read']) =>
  (options?: CallOptions): Promise<CephHealth | undefined> =>
    unlessMissing(NO_CEPH, undefined, async () =>
      ceph(await read('/cluster/ceph/status', {}, options)),
    )

const cephStates: Record<string, CephHealth['state']> = {
  HEALTH_OK: 'ok',
  HEALTH_WARN: 'warning',
  HEALTH_ERR: 'error',
}

/** The map of OSDs is nested once more before Ceph 15 (Octopus). */
export const ceph = (data: unknown): CephHealth => {
  const { health, osdmap } = row(data)
  const osds = row(osdmap)
  return {
    state: needed(cephStates[text(row(health).status) ?? ''], 'health'),
    osds: number(osds.num_osds) ?? number(row(osds.osdmap).num_osds) ?? 0,
  }
}
