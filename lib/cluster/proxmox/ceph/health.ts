/** The health of Ceph. Only a node that has Ceph can tell it. */
import { toAppError } from '../../../base/errors.ts'
import { number, row, text } from '../decode.ts'
import { listOf, needed } from '../decode-strictly.ts'
import type { CallOptions, Calls } from '../request.ts'

export type CephHealth = { state: 'ok' | 'warning' | 'error'; osds: number }

/**
 * `silent`: there is a Ceph, and it does not answer. `unknown`: the nodes that answer have no Ceph, but
 * others cannot be asked. Undefined: every node has said that it has none.
 */
export type CephReading = CephHealth | { state: 'silent' } | { state: 'unknown' } | undefined

/** PVE/Ceph/Tools.pm, check_ceph_inited. */
export const NO_CEPH = /binary not installed|configuration not initialized/
/** A node gets that far only if it has Ceph. */
const NO_MONITORS = /\brados_|\bmon_(?:cmd|command)\b|got timeout/
/** Each of them takes seconds to give up. */
const MOST_SILENT = 3

export const cephHealthReader = (read: Calls['read']) => {
  let hasAnswered = false
  /** Undefined: whichever node Jarvis asks first. */
  let lastNode: string | undefined

  const ask = async (options: CallOptions): Promise<CephReading> => {
    try {
      const health = ceph(await read('/cluster/ceph/status', {}, options))
      hasAnswered = true
      lastNode = options.node
      return health
    } catch (thrown) {
      const { kind, message } = toAppError(thrown)
      if (NO_CEPH.test(message)) return undefined
      if (NO_MONITORS.test(message)) return { state: 'silent' }
      if (kind === 'forbidden' || kind === 'unauthorized') throw thrown
      return { state: 'unknown' }
    }
  }

  return async (options: CallOptions = {}): Promise<CephReading> => {
    const first = await ask({ ...options, node: lastNode })
    if (isCephHealth(first)) return first
    const failures = [first?.state]
    const nodes = listOf(await read('/nodes', {}, options)).map(({ node, status }) => ({
      node: needed(text(node), 'node'),
      status,
    }))
    for (const { node, status } of nodes.length > 1 ? nodes : []) {
      if (failures.filter((state) => state === 'silent').length >= MOST_SILENT) break
      if (status === 'offline') {
        failures.push('unknown')
        continue
      }
      const reading = await ask({ ...options, node })
      if (isCephHealth(reading)) return reading
      failures.push(reading?.state)
    }
    if (failures.includes('silent')) return { state: 'silent' }
    if (failures.includes('unknown')) return { state: hasAnswered ? 'silent' : 'unknown' }
    hasAnswered = false
    lastNode = undefined
    return undefined
  }
}

const isCephHealth = (reading: CephReading): reading is CephHealth =>
  reading !== undefined && 'osds' in reading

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
