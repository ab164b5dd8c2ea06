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
import type { Scene } from '../types.ts'
import { byUrgency } from '../urgency.ts'
import { sameCauseLine } from '../words.ts'
import type { CauseLink, CauseRef, FindLinks } from './graph.ts'

type Member = CauseRef
type Layout = Pick<Scene, 'snapshot' | 'probes' | 'backupServers'>
type Leader = Member & Pick<Problem, 'severity'>

const member = (kind: ProblemKind, object: string, ...rest: string[]): Member => ({
  id: [kind, object, ...rest].join(' '),
  kind,
  object,
})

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
  for (const { id, kind, object } of chain) {
    const [problem, openAs] = [found.get(id), scene.severityOf?.(id)]
    const severity = problem?.severity ?? openAs
    if (!severity || scene.isMuted?.({ kind, object })) continue
    if (openAs) open.push({ id, kind, object, severity })
    else if (kindInfo(kind).opensAfter === 0) opening.push({ id, kind, object, severity })
  }
  return [...open, ...opening]
}

/** A cause keeps its own incident if only that has the runbook that removes it. */
const canList = (leader: Leader, problem: Problem, chain: readonly Member[]): boolean => {
  const depth = ({ id }: Member): number => chain.findIndex((one) => one.id === id)
  const { repair } = kindInfo(problem.kind)
  const losesRepair = repair !== undefined && repair !== kindInfo(leader.kind).repair
  const isAsUrgent = byUrgency(leader, problem) <= 0
  return isAsUrgent && (depth(leader) < depth(problem) || !losesRepair)
}

/** A reading of the disk below a storage brings its own advice. */
const listReadings: CauseLink['tell'] = (root, effects) => ({
  ...root,
  evidence: [
    ...root.evidence,
    ...effects.map(({ kind, name, says, nextStep }) => {
      const advice = nextStep && !/^(?:storage|cluster)\./.test(kind) ? ` ${nextStep}` : ''
      return sameCauseLine(`${name} ${says}.${advice}`)
    }),
  ],
})

export const linkStorages: FindLinks = (problems, scene) => {
  if (!problems.some(({ kind }) => /^(?:storage|pbs|pool)\.|^cluster\.hidden/.test(kind))) return []
  const found = new Map(problems.map((problem) => [problem.id, problem]))
  const link = (
    { id }: Member,
    findLeader: (problem: Problem) => Leader | undefined,
  ): CauseLink[] => {
    // An open incident stays: it would be reported as resolved.
    const problem = scene.severityOf?.(id) ? undefined : found.get(id)
    const leader = problem && findLeader(problem)
    return leader ? [{ causes: [leader], effects: [problem], tell: listReadings }] : []
  }
  const linkChain = (chain: Member[]): CauseLink[] =>
    chain
      .toReversed()
      .flatMap((one) =>
        link(one, (problem) =>
          leadersOf(chain, found, scene).find(
            (other) => other.id === one.id || canList(other, problem, chain),
          ),
        ),
      )
  return [
    ...scene.snapshot.storages
      .flatMap((storage) => [whenFull(storage, scene), whenAway(storage, scene)])
      .flatMap(linkChain),
    ...link(UNREAD_BACKUPS, () => {
      const all = unlistedStorages(scene).map((s) => leadersOf(whenAway(s, scene), found, scene)[0])
      return all.every(Boolean) ? all[0] : undefined
    }),
  ]
}
