/** Replication of guests between nodes: one job on each node, unless a test adds its own. */
import { hasAilment } from './ailments.ts'
import type { Guest, Node } from './types.ts'
import type { World } from './world.ts'

/** The replication job of the first container of a node, as listed by the API. */
export const replicationOn = (node: Node, world: World) => {
  const guest = world.guestsOn(node.name).find((g) => g.kind === 'lxc')
  const target = world.nodes.find((n) => n !== node)?.name
  if (!guest || !target) return undefined
  const fails = hasAilment(node, 'replication-fails')
  return {
    id: `${guest.vmid}-0`,
    guest: guest.vmid,
    jobnum: 0,
    type: 'local',
    source: node.name,
    target,
    vmtype: guest.kind,
    last_try: Math.floor(world.now() / 1000) - 1,
    duration: 3.051,
    fail_count: fails ? 3 : 0,
    ...(fails && {
      error: `command '/usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=${target}' root@${target} -- pvesr prepare-local-job ${guest.vmid}-0 --last_sync 0' failed: exit code 255`,
    }),
  }
}

/** `lacksSnapshot`: a rollback has deleted the one of its last run. */
type Job = { target: string; hasSynced: boolean; lacksSnapshot?: boolean; isRunning?: boolean }

const added = new WeakMap<Guest, Job[]>()

export const replicationsOf = (guest: Guest): Job[] => added.get(guest) ?? []

export const replicate = (guest: Guest, target: string): Job => {
  const job = { target, hasSynced: true }
  added.set(guest, [...replicationsOf(guest), job])
  return job
}

/** A running job holds the lock that a migration or a rollback needs, and for which they wait 10 s. */
export const awaitReplication = async (
  guest: Guest,
  take: (ms: number) => Promise<unknown>,
): Promise<void> => {
  const isRunning = (): boolean => replicationsOf(guest).some((job) => job.isRunning)
  if (isRunning()) await take(10_000)
  if (isRunning())
    throw new Error(
      `can't lock file '/var/lock/pve-manager/pve-migrate-${guest.vmid}' - got timeout`,
    )
}

/** A migration to the target of a job turns that job around. */
export const reverseReplication = (guest: Guest, from: Node, to: Node): void => {
  for (const job of replicationsOf(guest)) if (job.target === to.name) job.target = from.name
}

export const replicationJobsOn = (node: Node, world: World): object[] => {
  const usual = replicationOn(node, world)
  if (!world.guests.some((guest) => added.has(guest))) return usual ? [usual] : []
  const lastTry = Math.floor(world.now() / 1000) - 1
  return world.guestsOn(node.name).flatMap((guest) =>
    replicationsOf(guest).map(({ target, hasSynced }, jobnum) => ({
      id: `${guest.vmid}-${jobnum}`,
      guest: guest.vmid,
      jobnum,
      type: 'local',
      source: node.name,
      target,
      vmtype: guest.kind,
      last_try: hasSynced ? lastTry : 0,
      last_sync: hasSynced ? lastTry : 0,
      fail_count: 0,
    })),
  )
}
