/** Finds the container of an environment, and refuses every other one. */

import { sleep } from '../../../base/clock.ts'
import { AppError, toAppError } from '../../../base/errors.ts'
import type { GuestConfig } from '../../../cluster/proxmox/guest-decode.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { isConsoleTask } from '../../../cluster/proxmox/tasks/task-types.ts'
import { idInNotes, requireOwn } from './ownership.ts'
import type { BuildServices } from './services.ts'
import type { Environment } from './store.ts'

/** The name of the snapshot after a build. */
export const CLEAN_STATE = 'jarvis-provisioned'

export type FoundContainer = { ref: GuestRef; config: GuestConfig }

type Sought = Pick<Environment, 'id' | 'vmid' | 'node' | 'markedAt'>

/** Where it is now; undefined if no guest has its VMID. Does not check whose guest it is. */
export const lookUp = async (
  { proxmox }: Pick<BuildServices, 'proxmox'>,
  { vmid, node }: Pick<Sought, 'vmid' | 'node'>,
): Promise<FoundContainer | undefined> => {
  if (vmid === undefined) return undefined
  const row = (await proxmox.cluster.resources()).guests.find((g) => g.vmid === vmid)
  // The list of the cluster lags up to 10 s behind a creation.
  const place = row?.node || node
  if (!place) return undefined
  const ref: GuestRef = { node: place, kind: row?.type ?? 'lxc', vmid }
  try {
    return { ref, config: await proxmox.guests.config(ref) }
  } catch (thrown) {
    if (toAppError(thrown).kind === 'not-found') return undefined
    throw thrown
  }
}

const LOCK_EVERY_MS = 500
/** A lock is set a moment before its task is listed. */
const LOOKS_WITHOUT_TASK = 6

/**
 * Like `lookUp`, but after the requests and tasks that are under way: a container has no notes while it
 * is made. Throws `conflict` for a lock without a task, which no call of the API can remove.
 */
export const lookUpUnlocked = async (
  services: BuildServices,
  id: string,
  signal: AbortSignal,
): Promise<FoundContainer | undefined> => {
  const { proxmox, store, clock, creations } = services
  await creations.take(signal).then((release) => release())
  for (let looks = 0; ; looks++) {
    const environment = store.find(id)
    const found = environment && (await lookUp(services, environment))
    if (!found?.config.lock) return found
    const { node, vmid } = found.ref
    const tasks = (await proxmox.nodes.tasks(node, { source: 'active' })).filter(
      (t) => !isConsoleTask(t),
    )
    // The task of a clone names its source, and that of a backup job names no guest.
    if (tasks.some((t) => t.id === String(vmid) || /^vz(clone|dump)$/.test(t.type))) looks = 0
    if (looks === LOOKS_WITHOUT_TASK)
      throw new AppError('conflict', `Guest ${vmid} is locked, but no task works on it.`, {
        next: `On ${node}: pct unlock ${vmid}. If it was never complete, also: pct destroy ${vmid}`,
      })
    await sleep(clock, LOCK_EVERY_MS, signal)
  }
}

/** Whether its VMID now belongs to another environment, or went to another guest before the build. */
export const isOthers = ({ config }: FoundContainer, { id, markedAt }: Sought): boolean => {
  const owner = idInNotes(config)
  return owner !== id && (owner !== undefined || markedAt === undefined)
}

/**
 * The container with both marks of ownership; the tag may be missing until Jarvis has set it. Throws
 * `not-found` if it is gone, and `conflict` if it is not ours.
 */
export const findContainer = async (
  services: Pick<BuildServices, 'proxmox'>,
  environment: Sought | undefined,
): Promise<FoundContainer> => {
  const found = environment && (await lookUp(services, environment))
  if (!found || isOthers(found, environment))
    throw new AppError('not-found', 'The container of this environment no longer exists.', {
      next: 'Build it again from the step "Create the container", or forget the environment.',
    })
  const { id, vmid, markedAt } = environment
  if (found.ref.kind === 'lxc' && markedAt === undefined && idInNotes(found.config) === id)
    return found
  requireOwn(found.config, id, vmid!)
  return found
}

/** A restore can bring back the notes of an environment, so its tasks tell. */
export const wasReplaced = async (
  { proxmox }: Pick<BuildServices, 'proxmox'>,
  { vmid, node, markedAt = 0 }: Pick<Environment, 'vmid' | 'node' | 'markedAt'>,
): Promise<boolean> => {
  const found = await lookUp({ proxmox }, { vmid, node })
  if (vmid === undefined || node === undefined || !found) return true
  const since = Math.floor(markedAt / 1000)
  const tasks = await Promise.all(
    [...new Set([node, found.ref.node])].map((name) =>
      proxmox.nodes.tasks(name, { vmid, since, source: 'all', limit: 5000 }),
    ),
  )
  return tasks.flat().some((t) => /^(vz|qm)(create|restore)$/.test(t.type) && t.starttime > since)
}
