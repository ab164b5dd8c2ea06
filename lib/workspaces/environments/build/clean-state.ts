/** The snapshot after a build, to which an environment can return. */
import { minutes } from '../../../base/clock.ts'
import { toAppError } from '../../../base/errors.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { findOwnTask, requireSuccess } from '../../../cluster/proxmox/tasks/own-tasks.ts'
import type { Upid } from '../../../cluster/proxmox/types.ts'
import { canSnapshot } from '../../../jobs/steps/way-back.ts'
import type { JobStep, StepContext } from '../../../jobs/types.ts'
import { CLEAN_STATE, findContainer, lookUpUnlocked } from './find-container.ts'
import type { BuildServices } from './services.ts'
import { shutDown } from './shut-down.ts'
import type { BuildInput } from './steps.ts'

export const SAVE_CLEAN_STATE = 'Save the clean state'

/** Stored before the request, so that its task is found after a restart. */
type Snapshot = { since: number; upid?: Upid | undefined }

type Context = StepContext<BuildInput>

/**
 * The container is stopped for the snapshot: an ext4 that was saved while mounted waits some 40 s for its
 * multi-mount protection after each reset. `bringUp` starts it again. Directories cannot take snapshots;
 * the environment works without one.
 */
export const snapshotStep = (
  services: BuildServices,
  bringUp: (context: Context) => Promise<void>,
): JobStep<BuildInput> => {
  const { proxmox, store, clock } = services
  const exists = async (ref: GuestRef) =>
    (await proxmox.guests.snapshots(ref)).some((s) => s.name === CLEAN_STATE)
  const refOf = async ({ id }: BuildInput) => (await findContainer(services, store.find(id))).ref
  const take = async ({ input, save, signal, attempt }: Context): Promise<string | undefined> => {
    if (attempt > 1) await lookUpUnlocked(services, input.id, signal)
    const ref = await refOf(input)
    const role = 'environments'
    if (await exists(ref)) {
      const removal = await proxmox.guests.deleteSnapshot(ref, CLEAN_STATE, { role })
      requireSuccess(await removal.outcome)
    }
    const isPossible = await canSnapshot(services, ref)
    // It restarts on every storage, so that the same file always gives the same running services.
    await shutDown(services, ref, signal)
    signal.throwIfAborted()
    if (!isPossible) return 'none, because its storage takes no snapshots, so it cannot be reset'
    const since = clock.now()
    save({ since })
    const what = { name: CLEAN_STATE, description: 'The state after its build, for a reset' }
    try {
      const { upid, outcome } = await proxmox.guests.snapshot(ref, what, { role })
      save({ since, upid })
      requireSuccess(await outcome)
    } catch (thrown) {
      const { message } = toAppError(thrown)
      // There was none a moment ago, so the request of a cancelled attempt has just taken it.
      if (attempt === 1 || !/snapshot name .* already used/.test(message)) throw thrown
    }
    store.change(input.id, { hasSnapshot: true })
    return undefined
  }
  return {
    name: SAVE_CLEAN_STATE,
    canSkip: true,
    timeoutMs: minutes(15),
    async isDone(context) {
      const { input, saved, signal } = context
      const snapshot = saved as Snapshot | undefined
      // Nothing is saved if a person repeats steps before this one: the old state is outdated.
      if (!snapshot) return false
      const ref = await refOf(input)
      const starters = [proxmox.tokenId('environments')]
      const sought = { types: ['vzsnapshot'], id: `${ref.vmid}`, starters, after: snapshot.since }
      const upid = snapshot.upid ?? findOwnTask(await proxmox.cluster.tasks(), sought)
      if (upid) await proxmox.tasks.follow(upid, { role: 'environments', signal })
      const hasSnapshot = await exists(ref)
      store.change(input.id, { hasSnapshot })
      if (hasSnapshot) await bringUp(context)
      return hasSnapshot
    },
    async run(context) {
      const text = await take(context).catch(async (thrown) => {
        // The step can be skipped, and later ones need a running container.
        if (!context.signal.aborted) await bringUp(context).catch(() => undefined)
        throw thrown
      })
      await bringUp(context)
      return text
    },
  }
}
