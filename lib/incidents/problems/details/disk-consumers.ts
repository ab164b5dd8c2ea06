/** A full disk names what takes most of it. Pure. */
import { posix } from 'node:path'
import { bytes } from '../../../base/format.ts'
import { keyOf, parseKey } from '../../../base/keys.ts'
import { findGuest } from '../../../cluster/state/find-guest.ts'
import type { Problem } from '../problems.ts'
import { storageKey } from '../scene.ts'
import type { Consumer, ConsumerQuery, Scene } from '../types.ts'
import { essentialLine } from '../words.ts'

/** A log is blamed for a full disk from this share of the used space. */
const FLOOD = 0.2

type Search = { query: ConsumerQuery; least?: number }

const planSearch = (problem: Problem, { snapshot, inside }: Scene): Search | undefined => {
  const { kind, object, detail, cause, severity } = problem
  if (kind === 'guest.disk' || kind === 'guest.filesystem') {
    const state = findGuest(snapshot, Number(parseKey(object).ref))
    const seen = state && inside?.(keyOf('guest', state.vmid))
    if (!state || !seen || seen.isFromAgent) return undefined
    const guest = { node: state.node, vmid: state.vmid, kind: state.kind }
    const mount = detail ?? '/'
    if (cause === 'inodes') return { query: { of: 'files', guest, mount } }
    const use = detail ? seen.fileSystems?.find((one) => one.mount === mount)?.bytes : state.disk
    return use && { query: { of: 'logs', guest, mount }, least: use.used * FLOOD }
  }
  if (kind === 'node.disk' ? severity !== 'info' : kind === 'node.sick' && cause === 'disk') {
    const node = parseKey(object).ref
    const { used = 0 } = snapshot.nodes.find(({ name }) => name === node)?.root ?? {}
    return { query: { of: 'node-logs', node }, least: used * FLOOD }
  }
  // A count wakes sleeping disks, which a mere warning is not worth.
  if (severity !== 'crit') return undefined
  if (kind === 'pool.space')
    return { query: { of: 'parts', node: parseKey(object).ref, pool: detail } }
  if (kind !== 'storage.full') return undefined
  const { storage, nodes } = snapshot.storages.find((one) => storageKey(one) === object) ?? {}
  const node = snapshot.nodes.find(({ name, reach }) => reach === 'online' && nodes?.includes(name))
  return node && { query: { of: 'parts', node: node.name, storage } }
}

const describe = ({ of }: ConsumerQuery, { name, amount, log }: Consumer): string => {
  if (log) return `The log ${name} takes ${bytes(amount)}, and ${log.unit} keeps writing to it.`
  return of === 'files'
    ? `The folder ${name} holds ${amount.toLocaleString('en')} files.`
    : `Its largest part is "${name}", with ${bytes(amount)}.`
}

export const withDiskConsumer = (problem: Problem, scene: Scene): Problem => {
  const search = problem.partOf ? undefined : planSearch(problem, scene)
  const largest = search && scene.consumerOf?.(search.query)
  if (largest === 'counting') return { ...problem, isWaiting: true }
  if (!search || !largest || largest.amount < (search.least ?? 0)) return problem
  const sentence = describe(search.query, largest).replaceAll('\u2009', ' ')
  const line = { ...essentialLine('Largest consumer', sentence), key: 'consumer' }
  const floodingLog = largest.log && { ...largest.log, file: posix.basename(largest.name) }
  return { ...problem, evidence: [...problem.evidence, line], floodingLog }
}
