/**
 * Every call by which a restore, an update or a prune destroys or interrupts something. Each proves its
 * claim right before it writes; the architecture test keeps such calls out of all other files.
 */
import { AppError } from '../base/errors.ts'
import { guestScript } from '../cluster/inside/run.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import { type Params, path } from '../proxmox/path.ts'
import { storageOf } from '../proxmox/storage.ts'
import { requireSuccess } from '../proxmox/tasks/own-tasks.ts'
import type { Write } from '../proxmox/types.ts'
import { type Claim, guard, listBackups, requireApproval, requireBackups } from './guard.ts'
import { awaitIdle } from './guest-mark.ts'
import { isRunning, powerTask, taskType } from './power.ts'
import { isEmptyVm, pathOf, readSettings } from './settings.ts'
import { runTask } from './task.ts'
import type { JobSite, Step } from './types.ts'
import { runOnNode, writerOf } from './writer.ts'

const SHUTDOWN_S = 180

/** A guest that is off passes the guard too. */
export const shutDown = async (site: JobSite, step: Step, claim: Claim): Promise<void> => {
  const { ref } = claim.guest
  const { guests } = site.proxmox
  await runTask(site, step, await powerTask(site, ref, 'shutdown'), {
    prove: () => guard(site, step, claim),
    begin: async () =>
      (await isRunning(site, ref)) ? guests.shutdown(ref, { seconds: SHUTDOWN_S }) : NOTHING_TO_DO,
  })
  site.cluster.reportStatus(await guests.status(ref))
}

/** Proxmox starts a virtual machine again only after the task has ended. */
export const rebootGuest = (site: JobSite, step: Step, claim: Claim): Promise<void> => {
  const { ref } = claim.guest
  const task = { ...ref, name: 'reboot', type: taskType(ref, 'reboot') }
  return runTask(site, step, task, {
    prove: () => guard(site, step, claim),
    begin: () => site.proxmox.guests.reboot(ref, { seconds: SHUTDOWN_S }),
  })
}

const NOTHING_TO_DO: Write = { outcome: Promise.resolve({ result: 'ok' }) }

export const restoreTaskName = ({ vmid }: Pick<GuestRef, 'vmid'>): string => `restore ${vmid}`

/** Proxmox deletes the disks and snapshots of the guest before it reads the archive. */
export const overwrite = (
  site: JobSite,
  step: Step,
  claim: Claim,
  { asRoot, params }: { asRoot: boolean; params: Params },
): Promise<void> => {
  const { ref } = claim.guest
  const { node, kind, vmid } = ref
  const task = { ...ref, name: restoreTaskName(ref), type: taskType(ref, 'restore'), asRoot }
  return runTask(site, step, task, {
    async prove() {
      await site.proxmox.cluster.proveWritable(node)
      await guard(site, step, claim)
    },
    begin: () =>
      writerOf(site, { node, asRoot })('POST', path`/nodes/${node}/${kind}`, {
        ...params,
        vmid,
        force: 1,
      }),
  })
}

export const rollBack = (
  site: JobSite,
  step: Step,
  claim: Claim,
  snapshot: string,
): Promise<void> => {
  const { ref } = claim.guest
  return runTask(
    site,
    step,
    { ...ref, name: 'rollback', type: taskType(ref, 'rollback') },
    {
      prove: () => guard(site, step, claim),
      begin: () => site.proxmox.guests.rollback(ref, snapshot, { signal: step.signal }),
    },
  )
}

/** Its random name proves that an update has made it, of this very guest. */
export const UPDATE_SNAPSHOT = /^jarvis-update-[0-9a-f]{16}$/

export const deleteUpdateSnapshot = (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  name: string,
): Promise<void> => {
  const task = { ...ref, name: `delete ${name}`, type: taskType(ref, 'delsnapshot') }
  return runTask(site, step, task, {
    async prove() {
      if (!UPDATE_SNAPSHOT.test(name)) throw new AppError('conflict', 'No update has made it.')
      await awaitIdle(site, ref)
      requireApproval(step)
    },
    begin: () => site.proxmox.guests.deleteSnapshot(ref, name, { signal: step.signal }),
  })
}

/** `staying`: the backups that the card says are kept. */
export const deleteBackup = async (
  site: JobSite,
  ref: GuestRef,
  volid: string,
  { staying, signal }: { staying: readonly string[]; signal: AbortSignal },
): Promise<Write> => {
  await requireBackups(site, ref, staying)
  return site.proxmox.nodes.deleteVolume(ref.node, storageOf(volid), volid, { signal })
}

/** Deletes a backup that this job has made. False if it stays because the owner has protected it. Can be repeated. */
export const deleteOwnBackup = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  { volid, isProtectedByJob }: { volid: string; isProtectedByJob: boolean },
): Promise<boolean> => {
  const { nodes } = site.proxmox
  const storage = storageOf(volid)
  const own = (await listBackups(site, ref, storage)).find((row) => row.volid === volid)
  if (!own) return true
  if (own.protected && !isProtectedByJob) return false
  requireApproval(step)
  if (own.protected) await nodes.describeVolume(ref.node, storage, volid, { protected: false })
  const write = await nodes.deleteVolume(ref.node, storage, volid, { signal: step.signal })
  requireSuccess(await write.outcome)
  return true
}

/** `asking` is called last, because Jarvis may go down with the node. */
export const rebootNode = async (
  { proxmox, cluster }: JobSite,
  step: Step,
  node: string,
  asking: () => void,
): Promise<void> => {
  requireApproval(step)
  step.signal.throwIfAborted()
  asking()
  cluster.expectDown(node, 'reboot')
  await proxmox.nodes.power(node, 'reboot')
}

const UNLOCK = guestScript('unlock', '"$1" unlock "$2"')

/**
 * Deletes a guest that a job has made: one with `marker` in its notes, or what a failed restore has left
 * without any data. Any other guest stays.
 */
export const deleteOwnGuest = async (
  site: JobSite,
  own: GuestRef & { asRoot: boolean; marker?: string },
): Promise<void> => {
  const { cluster } = site.proxmox
  await awaitIdle(site, own)
  const row = (await cluster.resources()).guests.find(({ vmid }) => vmid === own.vmid)
  if (!row) return
  const ref = { node: row.node, kind: row.type, vmid: own.vmid }
  const { digest: _, lock, ...settings } = await readSettings(site, ref)
  // A restore that was killed leaves nothing but its lock.
  const isRemnant = lock === 'create' && Object.keys(settings).length === 0
  const isEmpty = !lock && isEmptyVm(ref, settings)
  const isMarked = own.marker !== undefined && settings.description?.includes(own.marker)
  if (!isRemnant && !isEmpty && !isMarked) return
  // An empty VM has not joined the pool, so the token cannot delete it.
  if (isEmpty && !site.ssh)
    throw new AppError('conflict', `The failed restore has left the empty VM ${ref.vmid}.`, {
      next: 'Delete it in Proxmox, or connect SSH at /settings/ssh.',
    })
  const asRoot = own.asRoot || isEmpty || lock !== undefined
  const write = writerOf(site, { node: ref.node, asRoot })
  const cli = ref.kind === 'lxc' ? 'pct' : 'qm'
  if (lock) requireSuccess(await runOnNode(site, ref.node, UNLOCK, [cli, `${ref.vmid}`]))
  if (ref.kind === 'qemu' && (await isRunning(site, ref)))
    requireSuccess(await (await write('POST', `${pathOf(ref)}/status/stop`)).outcome)
  await cluster.proveWritable(ref.node)
  const options = { purge: 1, force: ref.kind === 'lxc' ? 1 : undefined }
  requireSuccess(await (await write('DELETE', pathOf(ref), options)).outcome)
}
