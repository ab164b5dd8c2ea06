/** Prepares `guest_disk_grow` for a VM: its disk in Proxmox, then its partition and its file system. */
import { hours, minutes } from '../../base/clock.ts'
import { bytes, percent } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { isWindows } from '../../cluster/guest-inventory.ts'
import { runOn } from '../../cluster/machine.ts'
import type { GuestConfig } from '../../cluster/proxmox/guest-decode.ts'
import { diskIn, GiB, type GrowableDisk } from '../../cluster/proxmox/guest-sizes.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import { listCommands } from '../../jobs/space/grow/commands.ts'
import {
  type DiskLayout,
  diskOf,
  type LayoutFault,
  readLayout,
} from '../../jobs/space/grow/layout.ts'
import { matchDisk } from '../../jobs/space/grow/match.ts'
import { type DeadEnd, findDeadEnd, type GrowPlan, planGrowth } from '../../jobs/space/grow/plan.ts'
import { GROW, SIZE_NOT_SEEN } from '../../jobs/space/grow/scripts.ts'
import type { Plan, PreparedAction, ReadBack, Signals, ToolContext } from '../define-tool.ts'
import { configOf, whyUnchangeable } from '../guests/config-writer.ts'
import { NEVER_SHRINKS, nameDisk, roomToGrow } from '../guests/disk-room.ts'
import type { GuestTarget } from '../guests/target.ts'
import { readUntilExpected } from '../verify.ts'
import { nothingToMend, requireSsh, runAll } from './node-cure.ts'

/** `name` is that of the file system, for the start of a sentence. */
type Growth = {
  target: GuestTarget
  name: string
  layout: DiskLayout
  disk: GrowableDisk
  plan: GrowPlan
}

const GROW_MS = minutes(10)
/** One step leaves a full file system at about 81 %. */
const FULL_AFTER_STEP = 0.85
/** A file system leaves out a last group of blocks that is too small. */
const LEAST_OF_GAIN = 0.8

const UNDO = 'none; a disk cannot be made smaller'
const BY_EDIT = 'Edit on its page enlarges a disk, and shows the commands for the rest.'
const AGAIN = 'Request it again, and Jarvis finishes the work without enlarging the disk once more.'

const FAULTS: Record<LayoutFault, string> = {
  'no-answer': `Its guest agent does not run commands. ${BY_EDIT}`,
  busy: 'An earlier request is still at work in the VM. Try again in a few minutes.',
  'no-programs': `The VM lacks lsblk or findmnt. ${BY_EDIT}`,
  'no-disk': 'No disk of the VM is mounted there.',
}

const describeDeadEnd = ({ why, commands }: DeadEnd): string =>
  commands.length === 0
    ? why
    : `${why} Enlarge the disk under Edit, then run as root in the VM: ${commands.join(' && ')}`

/** Returns the reason if Jarvis must not enlarge any disk. */
const findDisk = async (
  context: ToolContext,
  target: GuestTarget,
  config: GuestConfig,
  mount: string,
): Promise<Pick<Growth, 'layout' | 'disk'> | string> => {
  if (isWindows(config.all)) return `The VM runs Windows. ${BY_EDIT}`
  if (target.state !== 'running') return `The VM is not running. ${BY_EDIT}`
  if (!/^\/[^\p{Cc}]*$/u.test(mount)) return 'A mount point is a path that begins with a slash.'
  const layout = await readLayout(requireSsh(context), target.ref, mount)
  if (typeof layout === 'string') return FAULTS[layout]
  const deadEnd = findDeadEnd(layout)
  if (deadEnd) return describeDeadEnd(deadEnd)
  const { path } = diskOf(layout)
  const disk = matchDisk(config, layout.disks, path)
  if (disk) return { layout, disk }
  const why = `Jarvis cannot prove which disk in Proxmox is ${path}.`
  return describeDeadEnd({ why, commands: listCommands(layout) })
}

const refuse = ({ label, targets, fingerprint }: GuestTarget, whyNot: string): PreparedAction => ({
  label,
  targets,
  fingerprint,
  whyNot,
  plan: { before: whyNot, calls: [], expected: 'Nothing changes.', undo: UNDO },
  run: async () => ({ outcome: Promise.resolve({ result: 'failed', text: whyNot }) }),
  readBack: async () => ({ asExpected: false, text: whyNot }),
})

/** The script goes on when Jarvis is killed, so a request that seems to have failed may have done it all. */
const hasFinishedUnseen = (
  { actions, clock }: ToolContext,
  { target, layout: { mount, use } }: Growth,
): boolean =>
  use.used / use.total < FULL_AFTER_STEP &&
  actions
    .startedSince(clock.now() - hours(24))
    .some(
      (action) =>
        action.tool === 'guest_disk_grow' &&
        action.args.vmid === target.ref.vmid &&
        (action.args.mount ?? '/') === mount &&
        action.state !== 'done',
    )

/** Returns what is left to do once the disk is larger, unless Jarvis does it. */
const describeRest = ({ plan }: Growth): string | undefined => {
  if (plan.by === 'jarvis') return undefined
  return plan.by === 'boot'
    ? 'Home Assistant OS enlarges its data partition by itself at its next boot.'
    : `To enlarge the file system, run as root in the VM: ${plan.commands.join(' && ')}`
}

const whyNeedless = (
  context: ToolContext,
  growth: Growth,
): Pick<PreparedAction, 'whyNot' | 'code'> | undefined => {
  const { name, layout, disk, plan } = growth
  const rest = describeRest(growth)
  if (plan.to === disk.size)
    return rest ? { whyNot: `The disk ${disk.disk} has unused room already. ${rest}` } : undefined
  if (!hasFinishedUnseen(context, growth)) return undefined
  const share = percent(layout.use.used / layout.use.total)
  return nothingToMend(`${name} is only ${share} full after the last request to enlarge it.`)
}

const describePlan = (growth: Growth): Pick<Plan, 'expected' | 'warnings' | 'listings'> => {
  const { name, layout, disk, plan } = growth
  const ofDisk =
    plan.to > disk.size
      ? `The disk ${disk.disk} grows from ${bytes(disk.size)} to ${bytes(plan.to)}.`
      : `The disk ${disk.disk} has unused room, so it keeps its size.`
  if (plan.by === 'jarvis')
    return { expected: `${ofDisk} ${name} grows to about ${bytes(layout.size + plan.gain)}.` }
  if (plan.by === 'boot') return { expected: `${ofDisk} ${describeRest(growth)}` }
  return {
    expected: ofDisk,
    warnings: [`${name} keeps its size until you run the commands below. ${plan.why.slice(0, -1)}`],
    listings: [{ title: 'Run these afterwards, as root in the VM', lines: plan.commands }],
  }
}

/** STOP does not end the script, because a step that has begun must finish. */
const growInside = async (
  context: ToolContext,
  { ref }: GuestTarget,
  args: string[],
): Promise<WriteOutcome> => {
  const call = { script: GROW, args, timeoutMs: GROW_MS }
  const { code, stderr, agent } = await runOn(requireSsh(context), ref, call)
  if (code === 0) return { result: 'ok' }
  if (code === null || agent)
    return { result: 'failed', unknown: true, text: 'The VM has not told how it ended' }
  if (code === SIZE_NOT_SEEN)
    return { result: 'failed', text: 'The VM sees the new size only after its next restart' }
  const said = harmless(stderr.trim().split('\n').at(-1), 200).replace(/\.$/, '')
  return { result: 'failed', text: `The VM says: ${said}` }
}

const grow = async (
  context: ToolContext,
  { target, plan }: Growth,
  resize: string[] | undefined,
  signals: Signals,
): Promise<WriteOutcome> => {
  const ssh = requireSsh(context)
  const commands = resize ? [{ words: resize }] : []
  const outcome = await runAll(ssh, ssh.host(target.ref.node).name, commands, signals)
  if (outcome.result === 'failed' || plan.by !== 'jarvis') return outcome
  if (signals.stopped.aborted) return { result: 'failed', text: 'STOP was pressed' }
  return growInside(context, target, plan.args)
}

const readGrowth = async (context: ToolContext, growth: Growth): Promise<ReadBack> => {
  const { target, name, layout, disk, plan } = growth
  const size = diskIn(await context.proxmox.guests.config(target.ref), disk.disk)
  const ofDisk = `The disk ${disk.disk} of ${target.label} has ${bytes(size)}.`
  if (size < plan.to) return { asExpected: false, text: ofDisk }
  if (plan.by !== 'jarvis') return { asExpected: true, text: `${ofDisk} ${describeRest(growth)}` }
  const now = await readLayout(requireSsh(context), target.ref, layout.mount)
  if (typeof now === 'string')
    return { asExpected: false, text: `${name} cannot be read now. ${AGAIN}` }
  const text = `${name} has ${bytes(now.size)}, and its disk ${disk.disk} has ${bytes(size)}.`
  const asExpected = now.size >= layout.size + plan.gain * LEAST_OF_GAIN
  return { asExpected, text: asExpected ? text : `${text} ${AGAIN}` }
}

export const prepareVmGrowth = async (
  context: ToolContext,
  target: GuestTarget,
  mount: string,
): Promise<PreparedAction> => {
  const { ref, label } = target
  const name = `The file system ${harmless(mount)} of ${label}`
  const config = await configOf(context, target)
  const found = whyUnchangeable(target) ?? (await findDisk(context, target, config, mount))
  if (typeof found === 'string') return refuse(target, `${name} cannot be enlarged here. ${found}`)
  const { layout, disk } = found
  const plan = planGrowth(layout, disk.size)
  const growth = { target, name, layout, disk, plan }
  const more = plan.to - disk.size
  const room = more > 0 ? await roomToGrow(context, target, disk, more) : undefined
  // The size is absolute, so it cannot be added twice.
  const words = ['qm', 'resize', String(ref.vmid), disk.disk, `${plan.to / GiB}G`]
  const resize =
    more > 0 ? words.concat(config.digest ? ['--digest', config.digest] : []) : undefined
  const { expected, warnings = [], listings } = describePlan(growth)
  const needless = whyNeedless(context, growth)
  const calls = resize ? [`ssh ${ref.node} ${words.join(' ')}`] : []
  if (plan.by === 'jarvis') calls.push(`enlarge ${layout.layers[0].path} through the guest agent`)
  return {
    label,
    targets: target.targets,
    interruptsNothing: true,
    fingerprint: `${target.fingerprint}|${JSON.stringify([disk, plan])}`,
    plan: {
      before: `${name} has ${bytes(layout.size)}.`,
      calls,
      expected,
      undo: UNDO,
      title: `Enlarge the ${nameDisk({ disk: disk.disk, mount })} of ${label}`,
      permanent: more > 0 ? NEVER_SHRINKS : 'Jarvis cannot make the file system smaller again',
      checked: [`${diskOf(layout).path} in the VM is ${disk.disk}`, ...(room?.checked ?? [])],
      warnings: [...warnings, ...(room?.warnings ?? [])],
      listings,
      isHarmless: !room?.warnings,
      stays: 'The VM keeps running, with all of its data',
    },
    whyNot: needless?.whyNot ?? room?.whyNot,
    code: needless?.code,
    run: async (signals) => ({ outcome: grow(context, growth, resize, signals) }),
    readBack: (_since, retry) =>
      readUntilExpected({ clock: context.clock, label, retry, everyMs: 2000 }, () =>
        readGrowth(context, growth),
      ),
  }
}
