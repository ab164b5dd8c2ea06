/** Restores a backup as a new guest that is cut off from the network and from its node. */
import { AppError } from '../../base/errors.ts'
import { RESTORE_POOL, RESTORE_POOL_COMMENT } from '../../cluster/backups/restore-pool.ts'
import { guestScript } from '../../cluster/machine.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { type ProxmoxParams, path } from '../../cluster/proxmox/path.ts'
import { requireSuccess } from '../../cluster/proxmox/tasks/own-tasks.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { restoreTaskName } from '../steps/destroy.ts'
import { requireRoom } from '../steps/guard.ts'
import { taskType } from '../steps/power.ts'
import {
  disconnecting,
  foreignDisksIn,
  type GuestSettings,
  HARMLESS_RAW,
  hostKeysIn,
  pathOf,
  rawKeysIn,
  readSettings,
} from '../steps/settings.ts'
import { runTask } from '../steps/task.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { writeOnNode, writerOf } from '../steps/writer.ts'
import { blameBackup } from './blame.ts'
import type { RestorePlan } from './plan.ts'

/** Never starts the guest: `unique` would reconnect the cards of a container. */
export const restoreParams = ({ kind, backup, params }: RestorePlan): ProxmoxParams =>
  kind === 'lxc'
    ? { ostemplate: backup.volid, restore: 1, ...params }
    : { archive: backup.volid, ...params }

const ensurePool = async (site: JobSite, plan: RestorePlan): Promise<void> => {
  const exists = async (): Promise<boolean> =>
    (await site.proxmox.get<{ poolid: string }[]>('/pools')).some(
      ({ poolid }) => poolid === RESTORE_POOL,
    )
  if (await exists()) return
  try {
    const pool = { poolid: RESTORE_POOL, comment: RESTORE_POOL_COMMENT }
    requireSuccess(await (await writerOf(site, plan)('POST', '/pools', pool)).outcome)
  } catch (thrown) {
    // Another job may have created it in the same moment.
    if (!(await exists())) throw thrown
  }
}

/** Otherwise it would inherit the start at boot, the protection and the marks of the original. */
export const restoreNew = async (
  site: JobSite,
  step: Step,
  plan: RestorePlan,
  { vmid, description, unique }: { vmid: Vmid; description: string; unique: boolean },
): Promise<void> => {
  if (plan.asRoot) await ensurePool(site, plan)
  const { node, kind, asRoot, room } = plan
  const own = { vmid, pool: RESTORE_POOL, onboot: 0, protection: 0, description, unique }
  const task = {
    node,
    vmid,
    asRoot,
    name: restoreTaskName({ vmid }),
    type: taskType(plan, 'restore'),
  }
  await runTask(site, step, task, {
    async prove() {
      await Promise.all([site.proxmox.cluster.proveWritable(node), requireRoom(site, node, room)])
    },
    begin: () =>
      writerOf(site, plan)('POST', path`/nodes/${node}/${kind}`, {
        ...restoreParams(plan),
        ...own,
      }),
  }).catch(blameBackup)
}

/** The API cannot change raw lines. `$1`: the VMID. */
const DROP_RAW = guestScript(
  'drop-raw-lines',
  `sed -i -E '/^lxc\\./{/^(${HARMLESS_RAW.join('|')}) *[:=]/!d}' "/etc/pve/lxc/$1.conf"`,
)

const tiesIn = (settings: GuestSettings, vmid: Vmid) => ({
  cards: disconnecting(settings),
  keys: [...hostKeysIn(settings), ...foreignDisksIn(settings, vmid)],
  raw: rawKeysIn(settings).filter((key) => !HARMLESS_RAW.includes(key)),
})

/** Reads the configuration back. Throws `conflict` unless nothing connects the guest to anything. */
export const demandIsolated = async (site: JobSite, ref: GuestRef): Promise<void> => {
  const { cards, keys, raw } = tiesIn(await readSettings(site, ref), ref.vmid)
  const left = [...Object.keys(cards), ...keys, ...raw]
  if (left.length > 0)
    throw new AppError('conflict', `${ref.vmid} is not started: it still has ${left.join(', ')}.`)
}

/** Returns what it has done, in a few words. */
export const isolate = async (
  site: JobSite,
  guest: GuestRef & { asRoot: boolean },
): Promise<string> => {
  const { cards, keys, raw } = tiesIn(await readSettings(site, guest), guest.vmid)
  if (raw.length > 0)
    requireSuccess(await writeOnNode(site, guest.node, DROP_RAW, [`${guest.vmid}`]))
  const changes = { ...cards, ...(keys.length > 0 && { delete: keys.join(',') }) }
  if (Object.keys(changes).length > 0) {
    const write = await writerOf(site, guest)('PUT', `${pathOf(guest)}/config`, changes)
    requireSuccess(await write.outcome)
  }
  await demandIsolated(site, guest)
  const removed = [...keys, ...raw]
  return `no card is connected${removed.length > 0 ? `; removed ${removed.join(', ')}` : ''}`
}
