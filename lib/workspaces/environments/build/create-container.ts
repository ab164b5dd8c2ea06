/**
 * Creates the container of an environment. Proxmox tells the next free VMID to everybody, so another
 * creation can take it first; then the next one is tried.
 */
import { minutes, sleep } from '../../../base/clock.ts'
import { toAppError } from '../../../base/errors.ts'
import { finishOrCancel, requireSuccess } from '../../../cluster/proxmox/tasks/own-tasks.ts'
import type { Upid, Write, WriteOptions } from '../../../cluster/proxmox/types.ts'
import type { StepContext } from '../../../jobs/types.ts'
import { containerOf } from './container-settings.ts'
import { copyContainer } from './copy-container.ts'
import { lookUpUnlocked } from './find-container.ts'
import { idInNotes } from './ownership.ts'
import type { Placement } from './placement.ts'
import type { BuildServices } from './services.ts'
import type { BuildInput } from './steps.ts'

type Context = StepContext<BuildInput>

const TRIES = 8
/** A container is locked while it is cloned, so clones of one source wait for each other. */
const SOURCE_WAIT_MS = minutes(5)
const SOURCE_EVERY_MS = 500

/** Returns what was made, in words. */
export const createContainer = async (
  services: BuildServices,
  placement: Placement,
  context: Context,
): Promise<string> => {
  const { input, signal } = context
  const { node, source } = placement
  const { vmid, write } = await requestUntilAccepted(services, placement, context)
  context.save({ upid: write.upid })
  services.store.claim(input.id, vmid)
  requireSuccess(await finishOrCancel(services.proxmox.tasks, write, signal, 'environments'))
  const origin = source && `, ${source.isLinked ? 'a linked clone' : 'a copy'} of ${source.name}`
  return `container ${vmid} on ${node}${origin ?? ''}`
}

const requestUntilAccepted = async (
  services: BuildServices,
  placement: Placement,
  context: Context,
) => {
  const { clock, store, creations } = services
  const { input, signal, log } = context
  const until = clock.monotonic() + SOURCE_WAIT_MS
  let triesLeft = input.settings.platform.vmid === undefined ? TRIES : 1
  for (;;) {
    const release = await creations.take(signal)
    try {
      return await request(services, placement, context).finally(release)
    } catch (thrown) {
      const { message } = toAppError(thrown)
      const isTaken = /already exists/.test(message)
      // After other errors the container may exist, so its VMID stays on record.
      if (!isTaken && !/is locked/.test(message)) throw thrown
      store.change(input.id, { vmid: undefined, node: undefined })
      if (isTaken ? --triesLeft === 0 : clock.monotonic() >= until) throw thrown
      if (isTaken) log('The VMID was taken in the meantime.')
      else await sleep(clock, SOURCE_EVERY_MS, signal)
    }
  }
}

/** The request is never aborted: without its answer, its task could not be cancelled. */
const request = async (
  { proxmox, publicKeys, reserve }: BuildServices,
  placement: Placement,
  { input: { id, settings }, signal, log }: Context,
): Promise<{ vmid: number; write: Write }> => {
  const { node, source } = placement
  const keys = [...(await publicKeys()), ...settings.access.ssh_keys]
  const vmid = settings.platform.vmid ?? (await proxmox.cluster.nextid())
  const container = containerOf({ id, vmid, settings, placement, keys })
  const options: WriteOptions = { onLine: ({ t }) => log(t) }
  signal.throwIfAborted()
  reserve(id, { vmid, node })
  const write = await (source
    ? copyContainer(proxmox, source, container, options)
    : proxmox.guests.createContainer(node, container, options))
  return { vmid, write }
}

/**
 * Whether the request of an earlier attempt made the container; only its notes prove that. Waits for
 * its task if that still runs.
 */
export const wasCreated = async (
  services: BuildServices,
  { input, saved, signal }: Context,
): Promise<boolean> => {
  const upid = (saved as { upid?: Upid } | undefined)?.upid
  if (upid) await services.proxmox.tasks.follow(upid, { role: 'environments', signal })
  const found = await lookUpUnlocked(services, input.id, signal)
  if (!found || idInNotes(found.config) !== input.id) return false
  services.store.claim(input.id, found.ref.vmid)
  return true
}
