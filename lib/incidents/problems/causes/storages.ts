/**
 * A full or missing storage shows in several readings, which arrive at different times. The problem
 * that is reported first lists the others, and these have no incident of their own. Pure.
 */
import { keyOf } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import type { StorageState } from '../../../cluster/state/types.ts'
import type { Problem } from '../problems.ts'
import { kindInfo, type ProblemKind } from '../registry.ts'
import { isOnRootDisk } from '../root-disk.ts'
import { datastoreOf, storageConfigOf, storageKey } from '../scene.ts'
import type { Evidence, ProblemSeverity, Scene } from '../types.ts'

type Member = { id: string; kind: ProblemKind }
type Layout = Pick<Scene, 'snapshot' | 'probes' | 'backupServers'>
type Leader = Member & Pick<Problem, 'severity'>

const member = (kind: ProblemKind, ...rest: string[]): Member => ({
  id: [kind, ...rest].join(' '),
  kind,
})

const SEVERITIES: readonly ProblemSeverity[] = ['info', 'warn', 'crit']
const UNREAD_BACKUPS = member('cluster.hidden', 'cluster', 'backups')

/** The deepest cause first. */
const whenFull = (storage: StorageState, scene: Layout): Member[] => {
  const node = keyOf('node', storage.nodes[0] ?? '')
  const datastore = datastoreOf(storage, scene)
  const pool = storageConfigOf(storage, scene)?.thinPool
  const chain: Member[] = []
  if (datastore) chain.push(member('pbs.datastore-full', datastore.key))
  if (pool) chain.push(member('pool.full', node, nameOf(pool)))
  if (isOnRootDisk(storage, scene)) chain.push(member('node.disk', node))
  const key = storageKey(storage)
  return [...chain, member('storage.full', key), member('storage.filling', key)]
}

/** The storages that are full or filling up if the problem with this id is there. */
export const storagesBehind = (problem: string, scene: Layout): StorageState[] =>
  scene.snapshot.storages.filter((one) => whenFull(one, scene).some(({ id }) => id === problem))

const whenAway = (storage: StorageState, scene: Scene): Member[] => {
  const datastore = datastoreOf(storage, scene)
  const chain: Member[] = []
  if (datastore)
    chain.push(
      member('pbs.unreachable', keyOf('backup-server', datastore.server)),
      member('pbs.datastore-failing', datastore.key),
    )
  return [...chain, member('storage.away', storageKey(storage))]
}

/** The storages whose backups could not be listed; all of them if the failure names none. */
const unlistedStorages = ({ snapshot: { parts, storages } }: Scene): StorageState[] => {
  const { kind, storages: ids } = parts.backups.failure ?? {}
  if (kind !== 'failed') return []
  return storages.filter(({ id, content, why }) =>
    ids ? ids.includes(id) : content.includes('backup') && why !== 'disabled',
  )
}

/** An incident that is open, also while it clears, or else a problem that opens one in this look. */
const leadersOf = (
  chain: readonly Member[],
  found: ReadonlyMap<string, Problem>,
  scene: Scene,
): Leader[] => {
  const open: Leader[] = []
  const opening: Leader[] = []
  for (const { id, kind } of chain) {
    const [problem, openAs] = [found.get(id), scene.severityOf?.(id)]
    const severity = problem?.severity ?? openAs
    if (!severity || scene.isMuted?.({ kind, object: id.split(' ')[1]! })) continue
    if (openAs) open.push({ id, kind, severity })
    else if (kindInfo(kind).opensAfter === 0) opening.push({ id, kind, severity })
  }
  return [...open, ...opening]
}

/** A cause keeps its own incident if only that has the runbook that removes it. */
const canList = (leader: Leader, problem: Problem, chain: readonly Member[]): boolean => {
  const depth = ({ id }: Member): number => chain.findIndex((one) => one.id === id)
  const { repair } = kindInfo(problem.kind)
  const losesRepair = repair !== undefined && repair !== kindInfo(leader.kind).repair
  const isAsUrgent = SEVERITIES.indexOf(leader.severity) >= SEVERITIES.indexOf(problem.severity)
  return isAsUrgent && (depth(leader) < depth(problem) || !losesRepair)
}

export const withSharedCauses = (problems: Problem[], scene: Scene): Problem[] => {
  if (!problems.some(({ kind }) => /^(?:storage|pbs|pool)\.|^cluster\.hidden/.test(kind)))
    return problems
  const found = new Map(problems.map((problem) => [problem.id, problem]))
  const listed = new Map<string, Evidence[]>()
  const list = (problem: Problem, leader: Leader, isCause: boolean): void => {
    const advice = isCause && problem.nextStep ? ` ${problem.nextStep}` : ''
    const value = `${problem.name} ${problem.says}.${advice}`
    const line = { label: 'Same cause', value, sentence: value }
    listed.set(leader.id, [...(listed.get(leader.id) ?? []), line])
    found.delete(problem.id)
  }
  /** An open incident stays: it would be reported as resolved. */
  const unreported = ({ id }: Member): Problem | undefined =>
    scene.severityOf?.(id) || listed.has(id) ? undefined : found.get(id)

  for (const storage of scene.snapshot.storages)
    for (const chain of [whenFull(storage, scene), whenAway(storage, scene)])
      for (const one of chain.toReversed()) {
        const problem = unreported(one)
        if (!problem) continue
        const leaders = leadersOf(chain, found, scene)
        const leader = leaders.find(
          (other) => other.id === one.id || canList(other, problem, chain),
        )
        if (leader && leader.id !== one.id) list(problem, leader, !one.kind.startsWith('storage.'))
      }

  const unread = unreported(UNREAD_BACKUPS)
  const causes = unlistedStorages(scene).map((s) => leadersOf(whenAway(s, scene), found, scene)[0])
  if (unread && causes[0] && causes.every(Boolean)) list(unread, causes[0], false)

  return problems
    .filter(({ id }) => found.has(id))
    .map((problem) => {
      const lines = listed.get(problem.id)
      return lines ? { ...problem, evidence: [...problem.evidence, ...lines] } : problem
    })
}
