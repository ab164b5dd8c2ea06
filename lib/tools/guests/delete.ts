import * as z from 'zod'
import { toAppError } from '../../base/errors.ts'
import { capitalised } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { whyNot } from '../../cluster/proxmox/guest-actions.ts'
import { readZfs } from '../../jobs/steps/zfs.ts'
import {
  foreignOf,
  lossesOfVolumes,
  whyNoDeletion,
  zfsFingerprint,
} from '../../jobs/steps/zfs-losses.ts'
import {
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  refusal,
  type ToolContext,
} from '../define-tool.ts'
import { DESTROYS_GUEST } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import {
  type Backups,
  backupsOf,
  describeBackups,
  describeRestore,
  describeSnapshots,
  describeVolumes,
  disksOf,
  type Volume,
} from './impact.ts'
import { type GuestTarget, guestTarget, vmidInput } from './target.ts'
import { checkVolumes, describeRest, type VolumeCheck } from './volumes.ts'

export const guestDelete = defineActionTool({
  name: 'guest_delete',
  title: 'Delete a guest',
  description:
    'Deletes a stopped guest with its disks and snapshots. Only a backup can restore it. Requires approval by a person, who must type the VMID.',
  topic: 'guests',
  proof: 'the node no longer has the guest, and its storages no longer list its disks',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'the guest and its disks are deleted permanently',
    },
    taint: 'if suspicious',
    ...DESTROYS_GUEST,
  },
  words: {
    action: 'Delete {label}',
    button: 'Delete permanently',
    event: 'deletion of',
    tag: 'being deleted',
    noun: 'Deletion',
    doing: 'being deleted',
  },
  tasks: ['vzdestroy', 'qmdestroy'],
  input: () => z.strictObject({ vmid: vmidInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid }): Promise<PreparedAction> {
    requireDestroyRole(context)
    const { proxmox, clock } = context
    const target = await guestTarget(context, vmid)
    const { ref, label, state, guest } = target
    const [config, snapshots, backups] = await Promise.all([
      proxmox.guests.config(ref),
      proxmox.guests.snapshots(ref),
      backupsOf(context, ref),
    ])
    const { volumes, passedThrough } = disksOf(config)
    const disks = await checkVolumes(context, ref.node, volumes)
    const names = snapshots.map((s) => s.name)
    const zfs = await readZfs(context, ref.node, config.all)
    const onZfs = lossesOfVolumes(zfs, names, 'UTC').map((sentence) => `. ${sentence}`)
    const backup = describeBackups(backups, clock.now())
    /** The request did not reach Proxmox. */
    let unsent = false
    return {
      label,
      targets: target.targets,
      typed: String(vmid),
      fingerprint: [
        target.fingerprint,
        // Also tells another guest with the same VMID, name and volume names from this one.
        config.digest,
        volumes.map((v) => v.volid),
        snapshots.map((s) => [s.name, s.at]),
        backups.found.map((b) => b.volid),
        zfsFingerprint(zfs, foreignOf(zfs, names)),
      ].join('|'),
      plan: {
        before: `${label} is ${state} on ${ref.node}.`,
        calls: [`DELETE /nodes/${ref.node}/${ref.kind}/${vmid} purge=1`],
        expected: `Guest ${vmid} no longer exists.`,
        summary: `It is deleted. ${capitalised(backup)}.`,
        undo: describeRestore(backups),
        goes: `It loses ${describeVolumes(volumes, disks.missing)}; ${describeSnapshots(names)}; its configuration and its entries in backup jobs${onZfs.join('')}`,
        stays: whatStays(backups, passedThrough),
        namesBackups: true,
        checked: [capitalised(backup), capitalised(describeSnapshots(names))],
      },
      whyNot:
        whyNot('destroy', guest) ??
        whyNoDeletion(zfs)?.message ??
        (config.protection
          ? `${label} has the protection flag set in its configuration.`
          : undefined),
      run: ({ closing }) =>
        proxmox.guests.destroy(ref, { purge: true }, { signal: closing }).catch((thrown) => {
          unsent = toAppError(thrown).details?.sent === 'no'
          throw thrown
        }),
      readBack: (_since, retry) => readBack(context, { target, volumes, disks, unsent }, retry),
    }
  },
})

/** The role `destroy` is absent by default, so that no token of Jarvis can delete guests. */
const requireDestroyRole = ({ hasRole }: ToolContext): void => {
  if (hasRole('destroy')) return
  throw refusal(
    'role',
    'forbidden',
    'Jarvis has no API token that may delete guests. This is the default.',
    'Delete the guest in Proxmox, or add a token for the role destroy: jarvis setup',
  )
}

const whatStays = ({ found }: Backups, passedThrough: string[]): string => {
  const backups = found.length > 0 ? `its backups (${found.length})` : 'nothing'
  return passedThrough.length > 0 ? `${backups}; ${passedThrough.join(', ')} of the node` : backups
}

type Deleted = {
  target: GuestTarget
  volumes: readonly Volume[]
  /** What the storages listed before. */
  disks: VolumeCheck
  unsent: boolean
}

const readBack = (
  context: ToolContext,
  { target: { ref, label }, volumes, disks, unsent }: Deleted,
  retry: boolean,
): Promise<ReadBack> => {
  const { proxmox, clock, refresh } = context
  return readUntilExpected({ clock, label, retry }, async () => {
    const status = await proxmox.guests.status(ref).catch((thrown) => {
      if (toAppError(thrown).kind === 'not-found') return undefined
      throw thrown
    })
    const now = unsent ? disks : await checkVolumes(context, ref.node, volumes, disks)
    if (status) {
      const text = `${label} still exists and is ${status.status}.`
      return { asExpected: false, text: unsent ? text : text + describeRest(now, volumes) }
    }
    const left = now.present
    await refresh?.().catch(() => undefined)
    const data = { vmid: ref.vmid, gone: true }
    if (left.length > 0) {
      const text = `${label} is deleted, but these volumes remain: ${left.map(clean).join(', ')}.`
      return { asExpected: false, text, data: { ...data, left } }
    }
    const checked =
      now.missing.length === volumes.length
        ? 'and its disks too'
        : 'and its disks too, according to Proxmox (the API token cannot list them)'
    return { asExpected: true, text: `${label} is deleted, ${checked}.`, data }
  })
}
