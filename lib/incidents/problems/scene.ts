/** What rules share: which objects can be judged now, and how they are called. */
import { hostOf } from '../../base/address.ts'
import { isFresh } from '../../base/clock.ts'
import { bytes } from '../../base/format.ts'
import { keyOf, parseKey } from '../../base/keys.ts'
import type { Datastore } from '../../cluster/pbs/types.ts'
import type { StorageConfig } from '../../cluster/proxmox/storage.ts'
import type { Upid } from '../../cluster/proxmox/types.ts'
import { guestKey, guestName } from '../../cluster/state/find-guest.ts'
import { reportOf, type TaskReport } from '../../cluster/state/past.ts'
import type {
  ClusterState,
  GuestState,
  NodeState,
  StorageState,
  Use,
} from '../../cluster/state/types.ts'
import { hasLists, seesGuest } from '../diagnosis/scene.ts'
import type { Assessment, Finding, ProblemRule, Scene } from './types.ts'

export const nodeKey = ({ name }: NodeState) => keyOf('node', name)
export const storageKey = ({ id }: StorageState) => keyOf('storage', id)

/** A rule about single guests; `warn` unless it says otherwise. */
export const guestRule = <Own extends string = never>(
  judge: (guest: GuestState, scene: Scene<Own>) => Assessment | undefined,
): ProblemRule<Own> => ({
  reads: 'poll',
  find(scene) {
    const findings: Finding[] = []
    for (const guest of scene.snapshot.guests) {
      const found = !guest.template && judge(guest, scene)
      if (found)
        findings.push({
          severity: 'warn',
          object: guestKey(guest),
          name: guestName(guest),
          ...found,
        })
    }
    return findings
  },
  sees: seesGuest,
})

export const hasTasks = ({ snapshot: { parts }, now }: Scene): boolean =>
  isFresh(parts.tasks, now) && !parts.tasks.failure

/** Undefined while the log is being read. Without a reader of logs, the status of the task tells. */
export const taskReport = (scene: Scene, upid: Upid, status?: string): TaskReport | undefined => {
  const text = status ?? scene.snapshot.tasks.find((task) => task.upid === upid)?.text
  return scene.reportOf ? scene.reportOf(upid, text) : reportOf([text ?? ''])
}

/** An online node with current figures, or one that left the cluster. */
export const seesNode = (scene: Scene, object: string): boolean => {
  if (!hasLists(scene)) return false
  const node = scene.snapshot.nodes.find((n) => n.name === parseKey(object).ref)
  return !node || (node.reach === 'online' && !node.justBack)
}

/** The same for rules about its load, which the cluster drops when pvestatd is silent. */
export const seesLoad = (scene: Scene, object: string): boolean => {
  const node = scene.snapshot.nodes.find((n) => n.name === parseKey(object).ref)
  return seesNode(scene, object) && (!node || node.memory !== undefined)
}

/** Only a storage that works proves anything: not one that is offline, disabled or removed. */
export const seesStorage = (scene: Scene, object: string): boolean =>
  hasLists(scene) &&
  scene.snapshot.storages.some((one) => storageKey(one) === object && one.condition === 'available')

export const storageConfigOf = (
  { storage }: StorageState,
  { probes }: Pick<Scene, 'probes'>,
): StorageConfig | undefined => {
  const configs = probes.cluster('storageConfigs')
  return configs.isKnown ? configs.value.find((config) => config.storage === storage) : undefined
}

/**
 * The datastore below a storage, if Jarvis reads its backup server. Proxmox may know the server under
 * another name or address; then the name and the size of the datastore must match.
 */
export const datastoreOf = (
  storage: StorageState,
  scene: Pick<Scene, 'probes' | 'backupServers'>,
): { server: string; key: string } | undefined => {
  const config = storage.plugin === 'pbs' ? storageConfigOf(storage, scene) : undefined
  if (!config?.datastore) return undefined
  const { backupServers = [] } = scene
  const host = hostOf(config.server ?? '').toLowerCase()
  const isSame = ({ name, use }: Datastore): boolean =>
    name === config.datastore && use !== undefined && use.total === storage.use?.total
  const alike = backupServers.filter(({ reading }) => reading?.datastores.some(isSame))
  const server =
    backupServers.find(({ address }) => hostOf(address).toLowerCase() === host) ??
    (alike.length === 1 ? alike[0] : undefined)
  return (
    server && { server: server.name, key: keyOf('backup-server', server.name, config.datastore) }
  )
}

export const onlineNodes = ({ snapshot }: Scene) =>
  snapshot.nodes.filter((n) => n.reach === 'online')

/** Guests that are no templates. */
export const realGuests = ({ snapshot }: Scene) => snapshot.guests.filter((g) => !g.template)

/** Evidence such as `14.9 GiB of 31 GiB`. */
export const usage = (label: string, { used, total }: Use) => ({
  label,
  value: `${bytes(used)} of ${bytes(total)}`,
})

const grouped = new WeakMap<readonly GuestState[], Map<string, GuestState[]>>()

/** The guests of a node, without templates. All are grouped once per snapshot. */
export const realGuestsOn = (scene: Scene, node: string): readonly GuestState[] => {
  const { guests } = scene.snapshot
  if (!grouped.has(guests)) grouped.set(guests, byNode(realGuests(scene)))
  return grouped.get(guests)!.get(node) ?? []
}

const byNode = (guests: readonly GuestState[]) => {
  const groups = new Map<string, GuestState[]>()
  for (const guest of guests) {
    if (!groups.has(guest.node)) groups.set(guest.node, [])
    groups.get(guest.node)!.push(guest)
  }
  return groups
}

/** A vote is missing, and the cluster needs all the others. */
export const hasNoSpareVote = ({ quorate, votes }: ClusterState): boolean =>
  quorate === true &&
  votes !== undefined &&
  votes.online < votes.total &&
  votes.online <= votes.needed
