/** Edits cores, memory, start at boot and tags of a guest, and enlarges a disk. */

import * as z from 'zod'
import { bytes, capitalised, count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { keysNotSet } from '../../cluster/changes/settings.ts'
import type { SettingChange } from '../../cluster/changes/types.ts'
import { isWindows } from '../../cluster/guest-inventory.ts'
import { buildWindowsCommand, LINUX_COMMANDS } from '../../cluster/inside/partition-commands.ts'
import type { GuestConfig } from '../../cluster/proxmox/guest-decode.ts'
import { diskIn, GiB, growableDisks, MiB, memoryIn } from '../../cluster/proxmox/guest-sizes.ts'
import { hasTag } from '../../jobs/updates/schedule/bounds.ts'
import { PROTECTING_TAG } from '../../safety/dependencies.ts'
import type { TierRule } from '../../safety/tiers.ts'
import { OWN_TAG } from '../../workspaces/environments/build/ownership.ts'
import { whyFileSystemIsSmall } from '../cures/guest-size.ts'
import {
  defineActionTool,
  type Listing,
  type PreparedAction,
  type ReadBack,
  type ToolContext,
} from '../define-tool.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import {
  configOf,
  configWriter,
  differenceOf,
  keysPending,
  lossBy,
  type Privilege,
  privilegesFor,
  runInTurn,
  whyUnchangeable,
} from './config-writer.ts'
import { nameDisk, roomToGrow } from './disk-room.ts'
import { type GuestTarget, guestTarget, vmidInput } from './target.ts'

/** `$PVE_TAG_RE` of PVE/JSONSchema.pm. */
export const TAG = /^[a-z0-9_][a-z0-9_+.-]{0,63}$/i

const input = () =>
  z.strictObject({
    vmid: vmidInput,
    cores: z
      .int()
      .min(1)
      .max(8192)
      .nullable()
      .optional()
      .meta({ description: 'null: the default' }),
    memoryMiB: z.int().min(16).optional(),
    onboot: z.boolean().optional(),
    tags: z.array(z.string().regex(TAG, 'not a tag')).max(50).optional(),
    grow: z
      .strictObject({ disk: z.string().regex(/^[a-z]+\d*$/), toGiB: z.int().min(1) })
      .optional(),
    digest: z
      .string()
      .regex(/^[0-9a-f]{40}$/)
      .optional()
      .meta({ description: 'Refuses if the configuration has another digest.' }),
  })
type Edit = z.infer<ReturnType<typeof input>>

/** Only an admin approves updates, and so also a change that puts a guest on their schedule. */
const guardScheduleTag = (
  { clusterJobs, site }: ToolContext,
  changes: readonly SettingChange[],
  action: PreparedAction,
): PreparedAction => {
  const tag = clusterJobs?.schedules.of(site)?.tag
  const { before, after } = changes.find(({ key }) => key === 'tags') ?? {}
  if (tag === undefined || hasTag(before, tag) || !hasTag(after, tag)) return action
  const reason = `the tag ${harmless(tag)} puts the guest on the schedule of updates`
  const warning =
    'The schedule of updates then updates the guest, and may roll it back, without asking'
  return {
    ...action,
    minimum: action.minimum ?? { tier: 'RED', reason },
    fingerprint: `${action.fingerprint}|scheduled`,
    plan: {
      ...action.plan,
      needsAdmin: true,
      isHarmless: false,
      warnings: [warning, ...(action.plan.warnings ?? [])],
    },
  }
}

export const guestConfigure = defineActionTool({
  name: 'guest_configure',
  title: 'Edit a guest',
  description:
    'Sets cores, memory, start at boot and tags of a guest, and enlarges a disk. Needs approval.',
  topic: 'guests',
  proof: 'the configuration has the new values; those that wait for a restart are named',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if it takes memory from a running guest, enlarges a disk, or adds the tag of the update schedule',
      reason: 'the settings can be changed back',
    },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
    asksMachines: true,
  },
  words: {
    action: 'Edit {label}',
    button: 'Apply',
    event: 'edit of',
    tag: 'editing',
    noun: 'Edit',
    doing: 'being edited',
    afterFailure: 'Check its settings: a part may have been applied.',
  },
  tasks: ['resize'],
  input,
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, edit) {
    const { vmid, grow } = edit
    const target = await guestTarget(context, vmid)
    const { label, ref, state } = target
    const config = await configOf(context, target)
    const settings = settingsOf(edit, config)
    const disk = growableDisks(config).find(({ disk }) => disk === grow?.disk)
    const forDisk: Privilege[] = disk
      ? [
          [`/vms/${vmid}`, 'VM.Config.Disk'],
          [`/storage/${disk.storage}`, 'Datastore.AllocateSpace'],
        ]
      : []
    const needed = [...privilegesFor(vmid, settings), ...forDisk]
    const writer = needed.length > 0 ? await configWriter(context, target, needed) : undefined
    const set = settings.length > 0 ? writer?.set(settings, config.digest) : undefined
    // The first call changes the digest. The size is absolute, so it cannot be added twice.
    const resize =
      grow && writer?.resize(grow.disk, `${grow.toGiB}G`, set ? undefined : config.digest)
    const calls = [set, resize].filter((call) => call !== undefined)
    const sizes =
      grow && disk
        ? [
            {
              key: disk.disk,
              before: `${+(disk.size / GiB).toFixed(2)} GiB`,
              after: `${grow.toGiB} GiB`,
            },
          ]
        : []
    const labelledSizes = sizes.map((size) => ({ ...size, key: capitalised(nameDisk(disk!)) }))
    const room =
      grow && disk && (await roomToGrow(context, target, disk, grow.toGiB * GiB - disk.size))
    const waits =
      ref.kind === 'qemu' && state !== 'stopped' && settings.some((s) => SIZES.includes(s.key))
    const minimum = minimumFor(edit, target, config)
    const growsVm = grow !== undefined && ref.kind === 'qemu'
    return guardScheduleTag(context, settings, {
      label,
      minimum,
      interruptsNothing: minimum === undefined,
      targets: target.targets,
      fingerprint: `${target.fingerprint}|${JSON.stringify([settings, sizes])}`,
      plan: {
        before: `${label} is ${state} on ${ref.node}.`,
        calls: calls.map(({ text }) => text),
        expected: `${label} has the new settings.${waits ? ' Cores and memory may wait for its next restart.' : ''}`,
        undo: grow ? 'edit it again; a disk cannot be made smaller' : 'edit it again',
        title:
          disk && settings.length === 0 ? `Enlarge the ${nameDisk(disk)} of ${label}` : undefined,
        permanent: disk && `The ${nameDisk(disk)} cannot be made smaller again`,
        goes: lossBy(target, settings),
        stays: 'Its data. It is not restarted',
        checked: room?.checked,
        warnings: growsVm ? [PARTITIONS_STAY, ...(room?.warnings ?? [])] : room?.warnings,
        keepsData: true,
        isHarmless: !room?.warnings && !minimumFor({ ...edit, grow: undefined }, target, config),
        listings: [
          differenceOf([...settings.map(toLabelled), ...labelledSizes]),
          ...(growsVm ? [listRest(config)] : []),
        ],
      },
      whyNot:
        whyUnchangeable(target) ??
        whyStale(edit, config, label) ??
        whyNotTags(edit, config) ??
        whyTooLarge(context, target, config, settings) ??
        whyNotGrown(edit, disk?.size) ??
        room?.whyNot ??
        (calls.length === 0 ? `${label} has these settings already.` : undefined),
      run: (signals) => runInTurn(calls, signals),
      readBack: (_since, retry) =>
        readUntilExpected({ clock: context.clock, label, retry }, () =>
          readEdit(context, target, edit, settings),
        ),
    })
  },
})

const SIZES = ['cores', 'memory']

const FIELDS: Record<string, { label: string; show(value: string): string }> = {
  cores: { label: 'Cores', show: (value) => value },
  memory: { label: 'Memory', show: (value) => (/^\d+$/.test(value) ? `${value} MiB` : value) },
  onboot: { label: 'Start at boot', show: (value) => (value === '1' ? 'yes' : 'no') },
  tags: { label: 'Tags', show: (value) => value.replaceAll(';', ', ') },
}

/** The confirmation uses the words of the form. Its calls still have the keys of Proxmox. */
const toLabelled = ({ key, before, after }: SettingChange): SettingChange => {
  const { label, show } = FIELDS[key]!
  return { key: label, before: before && show(before), after: after && show(after) }
}

const PARTITIONS_STAY =
  'The partitions and file systems in the VM stay as they are. Only Home Assistant OS enlarges its data partition by itself, at its next boot'

const listRest = ({ all }: GuestConfig): Listing => ({
  title: 'To use the new room, run these in the VM afterwards',
  lines: isWindows(all)
    ? ['# In PowerShell as an administrator, for drive C', buildWindowsCommand('C')]
    : LINUX_COMMANDS.flatMap(([does, command]) => [`# ${does}`, command]),
})

/** A container loses its memory at once, and so does a virtual machine with memory hotplug. */
const minimumFor = (
  { grow, memoryMiB }: Edit,
  { state }: GuestTarget,
  config: GuestConfig,
): TierRule | undefined => {
  if (grow) return { tier: 'RED', reason: 'a disk cannot be shrunk again' }
  const isShrunk = memoryMiB !== undefined && memoryMiB * MiB < memoryIn(config)
  return isShrunk && state !== 'stopped'
    ? { tier: 'RED', reason: 'the processes of the guest may not fit into less memory' }
    : undefined
}

/** Only what differs from the configuration. */
const settingsOf = (edit: Edit, config: GuestConfig): SettingChange[] => {
  const { cores, memoryMiB, onboot, tags } = edit
  const set = (key: string, after?: string) => [{ key, before: config.all[key], after }]
  const wanted = [
    ...(cores === undefined ? [] : set('cores', cores?.toString())),
    ...(memoryMiB && memoryMiB * MiB !== memoryIn(config) ? set('memory', `${memoryMiB}`) : []),
    ...(onboot === !config.onboot ? set('onboot', onboot ? '1' : '0') : []),
    ...(tags ? set('tags', [...new Set(tags)].join(';') || undefined) : []),
  ]
  const differing = keysNotSet(wanted, config)
  return wanted.filter(({ key }) => differing.includes(key))
}

const whyStale = ({ digest }: Edit, config: GuestConfig, label: string) =>
  digest && digest !== config.digest
    ? `The configuration of ${label} has changed since you opened it.`
    : undefined

/** Proxmox may put tags in lower case, so `Jarvis` counts as `jarvis`. */
const whyNotTags = ({ tags }: Edit, config: GuestConfig): string | undefined => {
  if (!tags) return undefined
  const removed = config.tags.filter((tag) => !tags.includes(tag))
  const added = tags.filter((tag) => !config.tags.includes(tag))
  if ([...removed, ...added].some((tag) => tag.toLowerCase() === OWN_TAG))
    return `The tag ${OWN_TAG} marks environments, so it cannot be added or removed here.`
  const protecting = removed.find((tag) => PROTECTING_TAG.test(tag))
  return protecting && `The tag ${protecting} protects this guest. Remove it in Proxmox.`
}

/** Proxmox accepts any size, and a virtual machine then fails at its next start. */
const whyTooLarge = (
  { snapshot }: ToolContext,
  { ref }: GuestTarget,
  { all }: GuestConfig,
  settings: readonly SettingChange[],
): string | undefined => {
  const { cores, memory } = snapshot().nodes.find(({ name }) => name === ref.node) ?? {}
  const wanted = (key: string) => Number(settings.find((s) => s.key === key)?.after ?? 0)
  if (cores && wanted('cores') * Number(all.sockets ?? 1) > cores)
    return `${ref.node} has only ${count(cores, 'core')}.`
  return memory && wanted('memory') * MiB > memory.total
    ? `${ref.node} has only ${bytes(memory.total)} of memory.`
    : undefined
}

const whyNotGrown = ({ grow }: Edit, size: number | undefined): string | undefined => {
  if (!grow) return undefined
  if (size === undefined) return `There is no disk ${grow.disk} that can be enlarged.`
  return grow.toGiB * GiB <= size
    ? `${grow.disk} has ${bytes(size)}, and a disk can only grow.`
    : undefined
}

const readEdit = async (
  context: ToolContext,
  target: GuestTarget,
  edit: Edit,
  settings: readonly SettingChange[],
): Promise<ReadBack> => {
  const { label, ref } = target
  const { grow } = edit
  const config = await context.proxmox.guests.config(ref)
  const missing = settingsOf(edit, config).map(({ key }) => key)
  if (grow && !(diskIn(config, grow.disk) >= grow.toGiB * GiB)) missing.push(grow.disk)
  if (missing.length > 0)
    return { asExpected: false, text: `Not changed on ${label}: ${missing.join(', ')}.` }
  const small = grow?.disk === 'rootfs' ? await whyFileSystemIsSmall(context, target) : undefined
  const pending = await keysPending(context, target, settings)
  const sentences = [
    small ?? `${label} has the new settings.`,
    pending.length > 0 && `Pending until its next restart: ${pending.join(', ')}.`,
    grow && ref.kind === 'qemu' && `${PARTITIONS_STAY}.`,
  ]
  return { asExpected: !small, text: sentences.filter(Boolean).join(' '), data: { pending } }
}
