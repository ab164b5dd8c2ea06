/** Makes, starts and deletes copies: guests that exist only while one job tries a backup. */

import { randomBytes } from 'node:crypto'
import { AppError } from '../../../base/errors.ts'
import { bytes } from '../../../base/format.ts'
import { deleteOwnGuest } from '../../steps/destroy.ts'
import { taskType } from '../../steps/power.ts'
import { pathOf } from '../../steps/settings.ts'
import { runTask } from '../../steps/task.ts'
import type { JobSite, Step } from '../../steps/types.ts'
import { writerOf } from '../../steps/writer.ts'
import type { RestorePlan } from '../plan.ts'
import { demandIsolated, restoreNew } from '../restore.ts'
import type { JobServices } from '../services.ts'
import { prepareCopyVmid } from '../vmids.ts'
import type { Copy } from './store.ts'

/** A container rarely fills its limit, while a virtual machine does. */
const CONTAINER_SHARE = 0.25

/** The copy of a job that may still exist. */
const copyOf = ({ copies }: JobServices, job: number, slot = ''): Copy | undefined =>
  copies.open().find((copy) => copy.job === job && copy.slot === slot)

/** Throws `conflict` if it was deleted, as after a failure of the job. */
export const requireCopy = (services: JobServices, job: number, slot = ''): Copy => {
  const copy = copyOf(services, job, slot)
  if (copy) return copy
  throw new AppError('conflict', 'The copy no longer exists.')
}

/** Can be repeated. Call `isolate` next. An error with the code `bad-backup` is the backup's fault. */
export const makeCopy = async (
  services: JobServices,
  site: JobSite,
  step: Step,
  plan: RestorePlan,
  slot = '',
): Promise<Copy> => {
  let copy = copyOf(services, step.job, slot)
  if (!copy) {
    const chooseVmid = await prepareCopyVmid(site, services.copies)
    const vmid = chooseVmid()
    const { node, kind, asRoot } = plan
    const marker = `jarvis-copy-${randomBytes(8).toString('hex')}`
    copy = { site: site.id, vmid, node, kind, asRoot, job: step.job, slot, marker }
    services.copies.add(copy)
  }
  const description = `Jarvis tries a backup with this copy, and deletes it. ${copy.marker}`
  // Where it can, it keeps its MAC addresses, by which guests find their network settings.
  const unique = plan.hasLease === true
  await restoreNew(site, step, plan, { vmid: copy.vmid, description, unique })
  return copy
}

/** Throws `conflict` unless the node has memory for it. */
export const demandMemory = async (
  { proxmox }: JobSite,
  { node, kind, memoryMiB }: RestorePlan,
): Promise<void> => {
  const { mem = 0, maxmem } = (await proxmox.nodes.list()).find((row) => row.node === node) ?? {}
  const needed = memoryMiB * 2 ** 20 * (kind === 'lxc' ? CONTAINER_SHARE : 1)
  if (maxmem && maxmem - mem < needed)
    throw new AppError(
      'conflict',
      `${node} has ${bytes(maxmem - mem)} of memory free, and the copy needs ${bytes(needed)}.`,
      { next: 'Choose another node, or a time when this one has more.' },
    )
}

export const startCopy = async (site: JobSite, step: Step, copy: Copy): Promise<void> => {
  await demandIsolated(site, copy)
  const task = { ...copy, name: `start ${copy.vmid}`, type: taskType(copy, 'start') }
  await runTask(site, step, task, {
    begin: () => writerOf(site, copy)('POST', `${pathOf(copy)}/status/start`),
  })
}

/** Can be repeated. Throws if the copy may still exist. */
export const removeCopy = async (services: JobServices, copy: Copy): Promise<void> => {
  await deleteOwnGuest(services.siteOf(copy.site), copy)
  services.copies.setRemoved(copy, services.clock.now())
}

/** Does nothing if the job has none. */
export const removeCopyOf = async (
  services: JobServices,
  job: number,
  slot = '',
): Promise<void> => {
  const copy = copyOf(services, job, slot)
  if (copy) await removeCopy(services, copy)
}
