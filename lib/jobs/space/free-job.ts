/** Frees the items of a card one after the other, and measures what that has gained. */
import { minutes, seconds, sleep } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { bytes, percent, someOf } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { keyIn, textIn } from '../../base/sites.ts'
import { machineKey } from '../../cluster/machine.ts'
import type { Use } from '../../cluster/state/types.ts'
import { deleteListed } from '../backups/prune-job.ts'
import { guard, requireApproval } from '../steps/guard.ts'
import type { ApprovedGuest } from '../steps/guest-mark.ts'
import { holdsIn } from '../steps/holds.ts'
import { defineRecord } from '../steps/record.ts'
import { repeatable } from '../steps/step.ts'
import type { InSite, JobSite, Step } from '../steps/types.ts'
import { deleteSnapshots } from '../steps/way-back.ts'
import { defineJob, type JobKind, type JobStep } from '../types.ts'
import type { UpdateServices } from '../updates/services.ts'
import { purgeKernel, trimGuest } from './commands.ts'
import { readUse, runAt, sshOf } from './disk.ts'
import { EMPTY_LOG } from './growing-logs.ts'
import { offerFiles, offerKernels } from './offer-files.ts'
import { isExpired } from './offer-volumes.ts'
import { sizeOf } from './parts.ts'
import { FREE } from './scripts.ts'
import type { Disk, SpaceItem } from './types.ts'

/** `guest`: the one whose file system it is. `before`: at the approval. */
export type FreeInput = InSite & {
  disk: Disk
  guest?: ApprovedGuest | undefined
  items: SpaceItem[]
  before: Use
}

const record = defineRecord<{ failure: string; spared: string[] }>()

const COMMAND_MS = minutes(15)
/** ZFS and btrfs count freed blocks only with a later transaction. */
const SETTLES_MS = seconds(45)
const ENOUGH = 0.8

export const guestsOf = ({ guest, items }: FreeInput): ApprovedGuest[] =>
  guest ? [guest] : items.flatMap((item) => ('guest' in item ? item.guest : []))

const requireSame = (site: JobSite, step: Step, guest: ApprovedGuest): Promise<void> =>
  guard(site, step, {
    guest,
    notSince: { mark: guest.mark, events: [] },
    wayBack: { backups: [] },
    room: [],
  })

/** STOP does not end it: that would leave half a package, or the lock of `pct fstrim`. */
const runToItsEnd = async (site: JobSite, node: string, words: string[]): Promise<void> => {
  const { code, stderr } = await sshOf(site).exec(node, words, { timeoutMs: COMMAND_MS })
  if (code === 0) return
  const said = harmless(stderr.trim().split('\n').at(-1)) || 'no answer'
  throw new AppError('failed', `${words[0]} has failed (${said}).`)
}

/** Returns those of its ids that are still offered in this item, or in one that is ticked. */
const stillOffered = async (
  site: JobSite,
  disk: Disk,
  item: SpaceItem & { ids: string[] },
): Promise<string[]> => {
  const { items, notes } = await (item.kind === 'kernels' ? offerKernels : offerFiles)(site, disk)
  if (notes[0]) throw new AppError('failed', notes[0])
  const offered = items
    .filter(({ id, caution }) => id === item.id || !caution)
    .flatMap((now) => ('ids' in now ? now.ids : []))
  return item.ids.filter((id) => offered.includes(id))
}

const remove = async (
  services: UpdateServices,
  step: Step,
  input: FreeInput,
  item: SpaceItem,
): Promise<void> => {
  const site = services.siteOf(input.site)
  const { disk, guest } = input
  requireApproval(step)
  if (item.kind === 'trim') {
    await requireSame(site, step, item.guest)
    return runToItsEnd(site, item.guest.ref.node, trimGuest(item.guest.ref))
  }
  if (item.kind === 'snapshot') {
    const { ref, label } = item.guest
    const probation = services.probations
      .of(site.id, ref.vmid)
      .find(({ snapshot }) => snapshot === item.name)
    if (!probation) return
    if (!step.saved && !isExpired(services, site, probation))
      throw new AppError('conflict', `${label} is no longer seen to work.`)
    const [staying] = await deleteSnapshots(site, step, ref, [item.name])
    if (staying) throw new AppError('failed', staying)
    return services.probations.change(probation.run, { snapshot: undefined })
  }
  if (item.kind === 'kernels') {
    for (const name of await stillOffered(site, disk, item)) {
      step.signal.throwIfAborted()
      await runToItsEnd(site, disk.node, purgeKernel(name))
    }
    return
  }
  let ids = 'ids' in item ? item.ids : []
  if (item.kind === 'images') {
    ids = await stillOffered(site, disk, item)
    // A repeated step no longer finds the images that its first attempt has removed.
    const spared = item.names.filter((_, i) => !ids.includes(item.ids[i] ?? ''))
    await record.once(step, 'spared', async () => spared)
  }
  if (guest) await requireSame(site, step, guest)
  const limits = { timeoutMs: COMMAND_MS, signal: step.signal }
  const { mount = '/' } = disk
  if (item.kind === 'growing-log') await runAt(site, disk, EMPTY_LOG, [mount, ...ids], limits)
  else await runAt(site, disk, FREE, [mount, item.kind, ...ids], limits)
}

const stepsOf = (
  services: UpdateServices,
  input: FreeInput,
  item: SpaceItem,
): JobStep<FreeInput>[] => {
  // One item that cannot go must not keep the disk full.
  const stepOf = (name: string, title: string, work: (step: Step) => Promise<unknown>) =>
    repeatable<FreeInput>(
      name,
      (step) =>
        work(step).catch((thrown) => {
          const { kind, code, message } = toAppError(thrown)
          if (step.signal.aborted || code === 'lapsed' || !['failed', 'conflict'].includes(kind))
            throw thrown
          record.set(step, 'failure', `${title}: ${message}`)
          step.report(`not freed: ${message}`, { hasFailed: true })
          return `not freed: ${message}`
        }),
      { title },
    )
  if (item.kind !== 'backups')
    return [stepOf(item.id, item.title, (step) => remove(services, step, input, item))]
  return item.prune.going.map((one, i) =>
    stepOf(`${item.id} ${i + 1}`, item.title, (step) =>
      deleteListed(services.siteOf(input.site), step, item.prune, one),
    ),
  )
}

const describeGain = ({ disk, before }: FreeInput, after: Use): string => {
  const gain = before.used - after.used
  const change = `${percent(before.used / before.total)} → ${percent(after.used / after.total)}`
  return gain > 0
    ? `Jarvis has freed ${bytes(gain)} on ${disk.label} (${change}).`
    : `No space has become free on ${disk.label} so far (${change}).`
}

const verify = async (
  site: JobSite,
  step: Step,
  input: FreeInput,
  { failures, spared }: { failures: string[]; spared: string[] },
): Promise<string> => {
  const { disk, before, items } = input
  const promised = sizeOf(items)
  const isShort = ({ used }: Use): boolean => promised > 0 && before.used - used < promised * ENOUGH
  const until = site.clock.monotonic() + SETTLES_MS
  let after = await readUse(site, disk)
  while (
    isShort(after) &&
    failures.length + spared.length === 0 &&
    site.clock.monotonic() < until
  ) {
    await sleep(site.clock, seconds(3), step.signal)
    after = await readUse(site, disk)
  }
  if (disk.guest) await site.lookAgain(machineKey(disk.guest))
  if (failures.length > 0)
    throw new AppError('failed', `Not everything could be freed. ${failures.slice(0, 3).join(' ')}`)
  if (spared.length > 0)
    return `${describeGain(input, after)} It has left ${someOf(spared)} alone, because that has come into use or is gone.`
  if (!isShort(after)) return describeGain(input, after)
  const shortfall = `The confirmation expected ${bytes(promised)}. A snapshot may hold the rest, or something keeps writing.`
  if (after.used >= before.used) throw new AppError('failed', shortfall)
  return `${describeGain(input, after)} ${shortfall}`
}

export const freeJob = (services: UpdateServices): JobKind<FreeInput> =>
  defineJob<FreeInput>({
    kind: 'space-free',
    target: ({ site, disk }) => keyIn(site, disk.key),
    title: ({ site, disk }) => textIn(site, `Freeing space on ${disk.label}`),
    holds: (input) =>
      holdsIn(input.site, {
        guests: guestsOf(input).map(({ ref }) => ref),
        backupsOf: input.items.flatMap((item) =>
          item.kind === 'backups' ? item.prune.ref.vmid : [],
        ),
        onNodes: [input.disk.node],
      }),
    isPatient: true,
    whyNotContinued: () =>
      'Other things may have to stay by now. Choose them anew in the incident.',
    windUp: async ({ input }) => ({
      text: describeGain(input, await readUse(services.siteOf(input.site), input.disk)),
    }),
    steps(input) {
      const steps = input.items.flatMap((item) => stepsOf(services, input, item))
      const measure = repeatable<FreeInput>('Measure the space', (step) => {
        const failures = steps.flatMap(({ name }) => record.of(step, name).failure ?? [])
        const spared = steps.flatMap(({ name }) => record.of(step, name).spared ?? [])
        return verify(services.siteOf(input.site), step, input, { failures, spared })
      })
      return [...steps, measure]
    },
  })
