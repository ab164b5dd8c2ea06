/** The tools that show what takes the space of a disk, and that free it. */
import * as z from 'zod'
import { messageOf } from '../../base/errors.ts'
import { bytes, count, dayName, freeing, percent, someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { keyIn } from '../../base/sites.ts'
import { diskInGuest, diskOnNode, readUse } from '../../jobs/space/disk.ts'
import { type FreeInput, guestsOf } from '../../jobs/space/free-job.ts'
import { MOST_ITEMS, readOffer } from '../../jobs/space/offer.ts'
import { labelOf, readParts, type SpaceBreakdown, sizeOf } from '../../jobs/space/parts.ts'
import type { Disk, DiskArgs, ShownItem, SpaceItem, SpaceLook } from '../../jobs/space/types.ts'
import { fingerprintOf, seeGuest } from '../../jobs/steps/guest-mark.ts'
import type { Target } from '../../safety/tiers.ts'
import { defineActionTool, defineReadOnlyTool, refusal, type ToolContext } from '../define-tool.ts'
import { findAnsweringNode, nodeInput } from '../find-target.ts'
import { storageInput } from '../guests/backup.ts'
import { requireOperateRole, vmidInput } from '../guests/target.ts'
import { reachGuest } from '../inside/reach.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'

const MOST_PARTS = 10

const placeInput = () => ({
  vmid: vmidInput.optional(),
  mount: z
    .string()
    .max(1024)
    .regex(/^\/[^\0\n]*$/)
    .optional()
    .meta({ description: 'With vmid. Default: /' }),
  node: nodeInput.optional().meta({ description: 'Alone, it means its root disk.' }),
  storage: storageInput.optional(),
  pool: z
    .string()
    .max(255)
    .regex(/^\w[\w.: +-]*(?:\/\w[\w.+-]*)?$/)
    .optional()
    .meta({ description: 'With node: rpool, or the thin pool pve/data.' }),
  keepLast: z
    .int()
    .min(1)
    .max(1000)
    .optional()
    .meta({ description: 'Backups of each guest. Default: the retention of the storage.' }),
})

const findDisk = async (context: ToolContext, place: DiskArgs): Promise<Disk> => {
  const { vmid, mount, node, storage, pool } = place
  if (vmid !== undefined && !node && !storage && !pool) {
    const { ref, label } = await reachGuest(context, vmid)
    return diskInGuest(ref, label, mount)
  }
  if (!node || vmid !== undefined || mount || (storage && pool))
    throw refusal(
      'arguments',
      'invalid',
      'Name either a guest, or a node with at most one storage or pool.',
    )
  const { name } = findAnsweringNode(context.snapshot(), node, context.clock.now())
  return diskOnNode(clusterJobsOf(context).site, name, place)
}

export const withSize = ({ title, size }: ShownItem): string =>
  `${title} (${size === undefined ? 'size unknown' : bytes(size)})`

/** The backups of several guests are summed up, and the details name each. */
const lossesOf = (items: readonly SpaceItem[], timeZone: string): string[] => {
  const backups = items.filter((item) => item.kind === 'backups')
  if (backups.length < 2) return items.map(withSize)
  const total = count(backups.flatMap(({ names }) => names).length, 'backup')
  const guests = someOf(backups.map(({ prune }) => prune.label))
  const newest = dayName(Math.max(...backups.map(({ newestAt }) => newestAt)), timeZone)
  const others = items.filter(({ kind }) => kind !== 'backups')
  return [`${total} of ${guests}, none newer than ${newest}`, ...others.map(withSize)]
}

/** These hold nothing that cannot be fetched or built again. */
const CACHES: readonly SpaceItem['kind'][] = ['packages', 'build-cache', 'trim']

const callsOf = (item: SpaceItem): string[] => {
  if (item.kind !== 'backups') return [`free ${item.id}`]
  const { ref, storage } = item.prune
  return item.names.map((volid) => `DELETE /nodes/${ref.node}/storage/${storage}/content/${volid}`)
}

const linesOf = (item: ShownItem): string[] => [
  `  ${item.id}  ${withSize(item)}. ${item.caution ?? ''}`.trimEnd(),
  ...item.names.map((name) => `    ${name}`),
]

const textOf = ({ label, use, parts, items, notes }: SpaceLook): string =>
  [
    `${bytes(use.used)} of ${bytes(use.total)} are in use on ${label}.`,
    ...parts.map(({ name, size }) => `${bytes(size).padStart(10)}  ${name}`),
    items.length > 0 ? 'Jarvis can free:' : 'Jarvis has found nothing that it can safely free.',
    ...items.flatMap(linesOf),
    ...notes,
  ].join('\n')

export const spaceUsage = defineReadOnlyTool({
  name: 'space_usage',
  title: 'What takes the space',
  description:
    'Lists the largest parts of a file system, pool or storage, and the items that space_free can free there.',
  topic: 'storage',
  // Names of files can be private.
  scope: 'operate',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads names and sizes' },
    taint: 'always',
  },
  input: () => z.strictObject(placeInput()),
  async read(context, args) {
    const { clusterJobs, site } = clusterJobsOf(context)
    const disk = await findDisk(context, args)
    const use = await readUse(site, disk)
    const unread = (thrown: unknown): SpaceBreakdown => ({
      parts: [],
      notes: [`Its content could not be counted. ${harmless(messageOf(thrown))}`],
      isCutOff: true,
    })
    const key = `${keyIn(site.id, disk.key)} ${disk.mount ?? ''}`
    const [{ parts, notes, comparedAt }, offer] = await Promise.all([
      clusterJobs.spaceLooks.take(key, () => readParts(site, disk, use).catch(unread)),
      readOffer(clusterJobs, site, disk, args),
    ])
    const look: SpaceLook = {
      label: disk.label,
      use,
      parts: parts.slice(0, MOST_PARTS),
      comparedAt,
      items: offer.items.map(({ id, kind, title, size, names, caution }) => ({
        id,
        kind,
        title,
        size,
        names,
        caution,
      })),
      hasBackups: disk.storages.some(({ content }) => content.includes('backup')),
      notes: [...notes, ...offer.notes],
    }
    return { text: textOf(look), data: look }
  },
})

export const spaceFree = defineActionTool({
  name: 'space_free',
  title: 'Free space',
  description:
    'Deletes the items that space_usage offers: caches, old logs and kernels, unused images, expired snapshots and old backups. Returns a job. Needs approval.',
  topic: 'storage',
  proof: 'the job runs; it measures the space afterwards',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'what is deleted is gone for good' },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
  },
  joinsRepair: true,
  words: {
    action: 'Free space on {label}',
    button: 'Free the space',
    event: 'freeing of space on',
    noun: 'Freeing of space',
    doing: 'having space freed',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      ...placeInput(),
      items: z
        .array(z.string().max(150))
        .min(1)
        .max(MOST_ITEMS)
        .optional()
        .meta({ description: 'Their ids. Default: all without a caution.' }),
    }),
  key: ({ vmid, node = '', storage, pool }) =>
    vmid ? keyOf('guest', vmid) : keyOf('service', node, 'space', storage ?? pool ?? node),
  async prepare(context, args, onBehalfOf) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    const disk = await findDisk(context, args)
    const { label, node, guest: ref } = disk
    const seen = ref && (await seeGuest(site, ref))
    const guest = ref && { ref, label: labelOf(site, ref.vmid), mark: seen?.mark }
    const offer = await readOffer(clusterJobs, site, disk, {
      ids: args.items,
      keepLast: args.keepLast,
    })
    const items = offer.items.filter(({ caution }) => args.items || !caution)
    const before = await readUse(site, disk)
    const input: FreeInput = { disk, guest, items, before }
    const job = startsJob(context, 'spaceFree', input, onBehalfOf)
    const targets = guestsOf(input).map(
      (one): Target => ({ kind: 'guest', id: String(one.ref.vmid), node }),
    )
    if (!guest) targets.push({ kind: 'service', id: 'space', node })
    const hasBackups = items.some(({ kind }) => kind === 'backups')
    const size = sizeOf(items)
    const expected =
      size > 0
        ? `This frees about ${freeing(size, before)}`
        : 'How much this frees is known only afterwards'
    const nothing = [`Jarvis has found nothing of this to free on ${label}.`, ...offer.notes].join(
      ' ',
    )
    // Logs and caches grow all the time, so their sizes are no part of it.
    const going = items.map((item) => [
      item.id,
      'ids' in item && item.ids,
      'prune' in item && item.prune.going,
    ])
    return {
      ...job,
      label,
      targets,
      fingerprint: JSON.stringify([seen && fingerprintOf(seen), going.sort()]),
      whyNot: job.whyNot ?? (items.length === 0 ? nothing : undefined),
      code: items.length === 0 ? 'nothing-to-mend' : undefined,
      plan: {
        before: `${percent(before.used / before.total)} of ${label} is in use.`,
        calls: items.flatMap(callsOf),
        expected: `${expected}.`,
        undo: 'none',
        goes: `These go for good: ${lossesOf(items, clusterJobs.timeZone).join('; ')}`,
        isHarmless: items.every(({ kind, caution }) => CACHES.includes(kind) && !caution),
        keepsData: items.every(
          ({ kind, caution }) => !['backups', 'snapshot', 'kernels'].includes(kind) && !caution,
        ),
        stays: hasBackups
          ? 'The last good backup of each guest, protected backups, and all other files'
          : 'Docker volumes, backups, and all other files',
        checked: [`${bytes(before.total - before.used)} are free now`],
        warnings: [...new Set(items.flatMap(({ caution }) => caution ?? []))],
        listings: items
          .filter(({ kind }) => kind === 'images' || kind === 'kernels' || kind === 'backups')
          .map(({ kind, title, names }) => ({ title, lines: names, isDetail: kind === 'backups' })),
        needsAdmin: hasBackups || items.some(({ kind }) => kind === 'snapshot'),
      },
    }
  },
})
