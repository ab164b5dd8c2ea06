/**
 * Every call by which a restore, an update or a prune destroys or interrupts something. Each proves its
 * claim right before it writes; the architecture test keeps such calls out of all other files.
 */
import { minutes } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import { guestScript, nodeMachine, runOn } from '../../cluster/machine.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { GuestRef, ShutdownOptions } from '../../cluster/proxmox/guests.ts'
import { type ProxmoxParams, path } from '../../cluster/proxmox/path.ts'
import { storageOf } from '../../cluster/proxmox/storage.ts'
import { requireSuccess } from '../../cluster/proxmox/tasks/own-tasks.ts'
import type { Write } from '../../cluster/proxmox/types.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import { type Claim, guard, listBackups, requireApproval, requireBackups } from './guard.ts'
import { awaitIdle } from './guest-mark.ts'
import { isRunning, powerTask, taskType } from './power.ts'
import { type GuestSettings, isEmptyVm, lastingKeysIn, pathOf, readSettings } from './settings.ts'
import { memoryOf } from './step.ts'
import { runTask } from './task.ts'
import type { JobSite, Step } from './types.ts'
import { writeOnNode, writerOf } from './writer.ts'
import type { ZfsSnapshot } from './zfs.ts'
import { findInTheWay, requireDeletable, seeZfs } from './zfs-guard.ts'
import { newerThan } from './zfs-losses.ts'

const SHUTDOWN_S = 180

/** A guest that is off passes the guard too. `thenStop` switches off one that hangs, as its rollback would. */
export const shutDown = async (
  site: JobSite,
  step: Step,
  claim: Claim,
  { thenStop }: Pick<ShutdownOptions, 'thenStop'> = {},
): Promise<void> => {
  const { ref } = claim.guest
  const { guests } = site.proxmox
  await runTask(site, step, await powerTask(site, ref, 'shutdown'), {
    prove: () => guard(site, step, claim),
    begin: async () =>
      (await isRunning(site, ref))
        ? guests.shutdown(ref, { seconds: SHUTDOWN_S, thenStop })
        : NOTHING_TO_DO,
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
  { asRoot, params }: { asRoot: boolean; params: ProxmoxParams },
): Promise<void> => {
  const { ref } = claim.guest
  const { node, kind, vmid } = ref
  const task = { ...ref, name: restoreTaskName(ref), type: taskType(ref, 'restore'), asRoot }
  return runTask(site, step, task, {
    async prove() {
      await site.proxmox.cluster.proveWritable(node)
      await requireDeletable(site, claim.guest)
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

/** Without `@` or `#`, zfs would destroy a volume. */
const ZFS_DESTROY = guestScript(
  'zfs-destroy',
  'case $1 in *[@#]?*) zfs destroy "$1" ;; *) exit 64 ;; esac',
)
/** Keeps the command line short. */
const NAMES_AT_ONCE = 200

/** Can be repeated. `approve` runs before each call, and throws to end them. */
export const deleteZfsSnapshots = async (
  ssh: Pick<Ssh, 'exec'>,
  node: string,
  snapshots: readonly ZfsSnapshot[],
  approve: () => void,
): Promise<void> => {
  const lists = snapshots.filter((one) => one.isBookmark).map((one) => `${one.dataset}#${one.name}`)
  for (const dataset of new Set(snapshots.map((one) => one.dataset))) {
    const names = snapshots
      .filter((one) => one.dataset === dataset && !one.isBookmark)
      .map(({ name }) => name)
    while (names.length > 0) lists.push(`${dataset}@${names.splice(0, NAMES_AT_ONCE).join(',')}`)
  }
  for (const list of lists) {
    approve()
    const call = { script: ZFS_DESTROY, args: [list], timeoutMs: minutes(10) }
    const { code, stderr } = await runOn(ssh, nodeMachine(node), call)
    // Another tool may just have held or pruned one, which the next reading tells.
    if (code !== 0) throw new AppError('busy', `zfs destroy has failed: ${harmless(stderr, 200)}`)
  }
}

const UNLOCK = guestScript('unlock', '"$1" unlock "$2"')

const unlock = async (site: JobSite, { node, kind, vmid }: GuestRef): Promise<void> =>
  requireSuccess(await writeOnNode(site, node, UNLOCK, [kind === 'lxc' ? 'pct' : 'qm', `${vmid}`]))

/** Proxmox keeps the lock of a task that ZFS has refused. Call it only after such a task of Jarvis. */
const unlockAfter = async (site: JobSite, ref: GuestRef, lock: string, approve: () => void) => {
  await awaitIdle(site, ref)
  if ((await readSettings(site, ref)).lock !== lock) return
  approve()
  await unlock(site, ref)
}

const isOfTask = (thrown: unknown): boolean => Boolean(toAppError(thrown).details?.task)

/** The step keeps this name if its rollback has deleted newer snapshots. */
export const HAD_NEWER = 'had newer snapshots'
/** Another tool can take a snapshot in the seconds in which Proxmox stops the guest. */
const MOST_ROLLBACKS = 3
/** The step keeps under this name how many of its rollbacks ZFS has refused. */
export const REFUSALS = 'blocked rollbacks'

export type RollbackAttempts = {
  /** Deletes what is in the way and runs one task. Throws with `details.task` if that fails. */
  attempt(refusals: number): Promise<void>
  /** Throws if nothing more may be changed. */
  approve(): void
  refusals: { get(): number | undefined; set(count: number): void }
}

/** Repeats a rollback that a newer ZFS snapshot has prevented, and removes the lock that each one leaves. */
export const repeatRollback = async (
  site: JobSite,
  ref: GuestRef,
  snapshot: string,
  { attempt, approve, refusals }: RollbackAttempts,
): Promise<void> => {
  for (;;) {
    const before = refusals.get() ?? 0
    try {
      return await attempt(before)
    } catch (thrown) {
      if (!isOfTask(thrown)) throw thrown
      if (newerThan(await seeZfs(site, ref), snapshot).length === 0) throw thrown
      await unlockAfter(site, ref, 'rollback', approve)
      refusals.set(before + 1)
      if (before + 1 >= MOST_ROLLBACKS) throw thrown
    }
  }
}

/** Proxmox rolls back one disk after the other, so ZFS may have refused only a later one. */
export const whyNotStarted = (settings: GuestSettings): string | undefined =>
  disksIn(settings).filter(({ storage, isCdrom }) => storage && !isCdrom).length > 1
    ? 'Some of its disks may be rolled back, so roll it back again before you start it.'
    : undefined

/** `start`: Proxmox starts the guest, as Jarvis may have gone down with it. */
type Rollback = { snapshot: string; start: boolean }

/** On ZFS, it first deletes the newer snapshots of other tools. They hold only what the rollback discards. */
export const rollBack = async (
  site: JobSite,
  step: Step,
  claim: Claim,
  { snapshot, start }: Rollback,
): Promise<void> => {
  const { ref } = claim.guest
  const approve = (): void => {
    requireApproval(step)
    step.signal.throwIfAborted()
  }
  const prove = async (): Promise<void> => {
    await guard(site, step, claim)
    const { newer, foreign } = await findInTheWay(site, claim.guest, snapshot)
    if (newer.length === 0) return
    memoryOf(step, HAD_NEWER).set(true)
    await deleteZfsSnapshots(site.ssh!, ref.node, foreign, approve)
    for (const name of new Set(foreign.map((one) => one.name)))
      step.log(`The newer ZFS snapshot ${name} is deleted.`)
    await guard(site, step, claim)
  }
  const begin = () => site.proxmox.guests.rollback(ref, snapshot, { start, signal: step.signal })
  const attempt = (refusals: number): Promise<void> => {
    const name = refusals === 0 ? 'rollback' : `rollback ${refusals + 1}`
    return runTask(site, step, { ...ref, name, type: taskType(ref, 'rollback') }, { prove, begin })
  }
  await repeatRollback(site, ref, snapshot, {
    attempt,
    approve,
    refusals: memoryOf(step, REFUSALS),
  })
}

/** Its random name proves that an update has made it, of this very guest. */
export const UPDATE_SNAPSHOT = /^jarvis-update-[0-9a-f]{16}$/

export const deletionOf = (snapshot: string): string => `delete ${snapshot}`

/** If its task fails, the guest is not left locked. */
export const deleteUpdateSnapshot = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  name: string,
): Promise<void> => {
  const task = { ...ref, name: deletionOf(name), type: taskType(ref, 'delsnapshot') }
  try {
    await runTask(site, step, task, {
      async prove() {
        if (!UPDATE_SNAPSHOT.test(name)) throw new AppError('conflict', 'No update has made it.')
        await awaitIdle(site, ref)
        requireApproval(step)
      },
      begin: () => site.proxmox.guests.deleteSnapshot(ref, name, { signal: step.signal }),
    })
  } catch (thrown) {
    if (isOfTask(thrown))
      await unlockAfter(site, ref, 'snapshot-delete', () => requireApproval(step))
    throw thrown
  }
}

/** `staying`: the backups that the card says are kept. */
export const deleteBackup = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  { volid, staying }: { volid: string; staying: readonly string[] },
): Promise<void> => {
  const { signal } = step
  await requireBackups(site, ref, staying)
  requireApproval(step)
  signal.throwIfAborted()
  const write = await site.proxmox.nodes.deleteVolume(ref.node, storageOf(volid), volid, { signal })
  requireSuccess(await write.outcome)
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
  const settings = await readSettings(site, ref)
  const { lock } = settings
  // A restore that was killed leaves nothing but its lock.
  const isRemnant = lock === 'create' && lastingKeysIn(settings).length === 0
  const isEmpty = isEmptyVm(ref, settings)
  const isMarked = own.marker !== undefined && settings.description?.includes(own.marker)
  if (!isRemnant && !isEmpty && !isMarked) return
  // An empty VM has not joined the pool, so the token cannot delete it.
  if (isEmpty && !site.ssh)
    throw new AppError('conflict', `The failed restore has left the empty VM ${ref.vmid}.`, {
      next: 'Delete it in Proxmox, or connect SSH at /settings/ssh.',
    })
  const asRoot = own.asRoot || isEmpty || lock !== undefined
  const write = writerOf(site, { node: ref.node, asRoot })
  if (lock) await unlock(site, ref)
  if (ref.kind === 'qemu' && (await isRunning(site, ref)))
    requireSuccess(await (await write('POST', `${pathOf(ref)}/status/stop`)).outcome)
  await cluster.proveWritable(ref.node)
  const options = { purge: 1, force: ref.kind === 'lxc' ? 1 : undefined }
  requireSuccess(await (await write('DELETE', pathOf(ref), options)).outcome)
}
