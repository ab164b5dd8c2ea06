/** Makes, starts and deletes copies: guests that exist only while one job tries a backup. */
import { randomBytes } from 'node:crypto'
import { seconds, sleep } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { bytes } from '../../base/format.ts'
import { guestScript } from '../../cluster/inside/run.ts'
import { isRunning, taskType } from '../../job-steps/power.ts'
import { demandSuccess, runTask } from '../../job-steps/task.ts'
import type { JobSite, Step } from '../../job-steps/types.ts'
import { runOnNode, writerOf } from '../../job-steps/writer.ts'
import { blameBackup, type RestorePlan, readSettings } from '../plan.ts'
import { demandIsolated, isEmptyVm, pathOf, removeEmptyVm, restoreNew } from '../restore.ts'
import type { JobServices } from '../services.ts'
import type { Copy } from './store.ts'

/** Far from the numbers that Proxmox suggests, so that the owner's next guest takes none of them. */
const FIRST_VMID = 980_000
/** A container rarely fills its limit, while a virtual machine does. */
const CONTAINER_SHARE = 0.25

/** The copy of a job that may still exist. */
export const copyOf = ({ copies }: JobServices, job: number, slot = ''): Copy | undefined =>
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
  const { guests } = await site.proxmox.cluster.resources()
  let copy = copyOf(services, step.job, slot)
  if (!copy) {
    let vmid = FIRST_VMID
    while (services.copies.has(site.id, vmid) || guests.some((guest) => guest.vmid === vmid)) vmid++
    const { node, kind, asRoot } = plan
    const marker = `jarvis-copy-${randomBytes(8).toString('hex')}`
    copy = { site: site.id, vmid, node, kind, asRoot, job: step.job, slot, marker }
    services.copies.add(copy)
  }
  const description = `Jarvis tries a backup with this copy, and deletes it. ${copy.marker}`
  // It keeps its MAC addresses, by which guests find their network settings.
  await restoreNew(site, step, plan, { vmid: copy.vmid, description, unique: false })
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
  await runTask(site, step, task, () =>
    writerOf(site, copy)('POST', `${pathOf(copy)}/status/start`),
  ).catch(blameBackup)
}

const UNLOCK = guestScript('unlock', '"$1" unlock "$2"')
/** A cancelled restore needs some seconds to remove its disks. */
const TASK_LOOKS = 60

const awaitTasks = async ({ proxmox, clock }: JobSite, { node, vmid }: Copy): Promise<void> => {
  for (let looks = 0; looks < TASK_LOOKS; looks++) {
    const tasks = await proxmox.nodes.tasks(node, { source: 'active', vmid })
    if (tasks.every(({ endtime, type }) => endtime !== undefined || /proxy/.test(type))) return
    await sleep(clock, seconds(1))
  }
  throw new AppError('busy', `A task still works on the copy ${vmid}.`)
}

/** Can be repeated. Throws if the copy may still exist. */
export const removeCopy = async (services: JobServices, copy: Copy): Promise<void> => {
  const site = services.siteOf(copy.site)
  const { proxmox } = site
  await awaitTasks(site, copy)
  const row = (await proxmox.cluster.resources()).guests.find(({ vmid }) => vmid === copy.vmid)
  const ref = row && { ...copy, node: row.node, kind: row.type }
  const {
    digest: _,
    lock,
    ...settings
  } = ref ? await readSettings(site, ref) : ({} as Record<string, string>)
  // A restore that was killed leaves nothing but its lock.
  const isRemnant = lock === 'create' && Object.keys(settings).length === 0
  if (ref && !lock && isEmptyVm(ref, settings)) await removeEmptyVm(site, ref)
  else if (ref && (isRemnant || settings.description?.includes(copy.marker))) {
    const write = writerOf(site, { node: ref.node, asRoot: copy.asRoot || lock !== undefined })
    const cli = ref.kind === 'lxc' ? 'pct' : 'qm'
    if (lock) demandSuccess(await runOnNode(site, ref.node, UNLOCK, [cli, `${ref.vmid}`]))
    if (ref.kind === 'qemu' && (await isRunning(site, ref)))
      demandSuccess(await (await write('POST', `${pathOf(ref)}/status/stop`)).outcome)
    await proxmox.cluster.proveWritable(ref.node)
    const options = { purge: 1, ...(ref.kind === 'lxc' && { force: 1 }) }
    demandSuccess(await (await write('DELETE', pathOf(ref), options)).outcome)
  }
  services.copies.setRemoved(copy, services.clock.now())
}
