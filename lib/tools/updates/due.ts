/** The tools that the schedule of updates calls. Each does only what that schedule allows at the moment. */

import * as z from 'zod'
import { count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import type { ActionRules } from '../../base/tools/types.ts'
import { newRunName } from '../../jobs/steps/detached.ts'
import { foreignOf } from '../../jobs/steps/zfs-losses.ts'
import { flagsOf, kindIn, labelFor } from '../../jobs/updates/guest-input.ts'
import type { UpdateKind } from '../../jobs/updates/looks.ts'
import { describePackage } from '../../jobs/updates/packages.ts'
import { hasTag } from '../../jobs/updates/schedule/bounds.ts'
import { listsDue, refreshLists } from '../../jobs/updates/schedule/look.ts'
import { progressOf } from '../../jobs/updates/schedule/progress.ts'
import { whyNoWayBack } from '../../jobs/updates/schedule/standing.ts'
import { defineActionTool, refusal, type ToolContext } from '../define-tool.ts'
import { requireOperateRole, vmidInput } from '../guests/target.ts'
import { ADMIN_CHANGE } from '../presets.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import { findApplication } from './guest-application.ts'
import {
  type GuestToUpdate,
  planBackupAndCopy,
  planWayBack,
  readGuest,
  requireNoMajor,
  updateOf,
} from './guest-plan.ts'
import { planStateBackup } from './state-backup.ts'

export const LISTS_KEY = keyOf('updates', 'lists')

const RULES: ActionRules = {
  tier: { lowest: 'RED', highest: 'RED', reason: 'only the schedule of updates runs it by itself' },
  taint: 'if suspicious',
  ...ADMIN_CHANGE,
  exemptions: ['as scheduled'],
}

const refuse = (text: string) => refusal('state', 'conflict', text)

/** Throws unless the open run of the schedule has this update to do now. */
const requireDue = (context: ToolContext, vmid: number, kind: UpdateKind) => {
  const { clusterJobs, site } = clusterJobsOf(context)
  const run = clusterJobs.schedules.runOf(site.id)
  const progress = run && !run.report ? progressOf(clusterJobs, site, run) : undefined
  const item = progress?.items.find((one) => one.guest.vmid === vmid && one.kind === kind)
  if (!run || !progress || progress.whyOver || item?.is !== 'ready')
    throw refuse(progress?.whyOver ?? `No scheduled update of ${vmid} is due.`)
  return { run, item }
}

/** Undefined if it cannot be rehearsed, as without room for its backup and its copy. */
const planRehearsal = async (
  context: ToolContext,
  guest: GuestToUpdate,
): Promise<string | undefined> => {
  const { clusterJobs, site } = clusterJobsOf(context)
  const look = clusterJobs.looks.of({ site: site.id, vmid: guest.ref.vmid }, 'packages')
  if (guest.ref.kind !== 'lxc' || look?.found?.manager !== 'apt') return undefined
  const places = { saveTo: undefined, isWayBack: false }
  return planBackupAndCopy(context, guest, places).then(
    ({ saveTo }) => saveTo,
    () => undefined,
  )
}

export const guestUpdateDue = defineActionTool({
  name: 'guest_update_due',
  title: 'Run a scheduled update',
  description:
    'Rehearses or runs the update of a guest if the approved schedule says that it is due.',
  topic: 'guests',
  hidden: true,
  proof: 'the job runs; it ends when all that worked before works again',
  rules: { ...RULES, destroysGuest: true },
  words: {
    action: 'Update {label}',
    button: 'Update',
    event: 'scheduled update of',
    tag: 'updating',
    noun: 'Update',
    doing: 'being updated',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      images: z.boolean().optional(),
      application: z.boolean().optional(),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, images = false, application = false }, onBehalfOf) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    const kind = kindIn({ images, application })
    const { run, item } = requireDue(context, vmid, kind)
    const guest = await (application ? findApplication : readGuest)(context, vmid)
    // That look is newer than the run's, and may have found an advisory.
    if (application) requireDue(context, vmid, kind)
    const { ref, settings } = guest
    const label = labelFor(kind, guest.label)
    const { tag } = run.bounds
    // The run goes by the last poll.
    if (tag !== undefined && !hasTag(settings.tags, tag))
      throw refuse(`${guest.label} no longer has the tag ${harmless(tag)}.`)
    const lack = await whyNoWayBack(site, ref, settings)
    if (lack) throw refuse(`${guest.label} cannot be rolled back completely: ${lack}.`)
    const way = await planWayBack(context, guest)
    if (way.leftOut.length > 0)
      throw refuse(
        `${guest.label} cannot be rolled back completely: its backup leaves out ${way.leftOut.join(', ')}.`,
      )
    const { coversZfs, probationHours } = run.bounds
    if (!coversZfs && foreignOf(way.zfs, Object.keys(guest.mark.snapshots)).length > 0)
      throw refuse(
        `Another tool takes ZFS snapshots of ${guest.label}, and a rollback would have to delete the newest. Save and approve the schedule again to allow that.`,
      )
    if (kind === 'packages') requireNoMajor(guest, item.due)

    const window = { from: run.from, until: run.until }
    const saveTo = kind === 'packages' && !item.rehearsal && (await planRehearsal(context, guest))
    const skip = clusterJobs.tests.planOf(site.id)?.skip ?? []
    const copy = saveTo && { label, ref, saveTo, run: newRunName(), wanted: item.due }
    const wanted = item.rehearsed ?? item.due
    const stateBackup = await planStateBackup(context, guest, way)
    const update = {
      ...updateOf({ ...guest, ...way, stateBackup }, wanted, run.bounds),
      isSubset: !item.rehearsed,
    }
    const options = {
      keepSnapshot: false,
      probationHours,
      ...flagsOf(kind),
      window,
      mayReboot: run.bounds.reboot,
    }
    const job = copy
      ? startsJob(context, 'updateRehearsal', { label, guests: [copy], skip, window }, onBehalfOf)
      : startsJob(context, 'guestUpdate', { label, guests: [update], ...options }, onBehalfOf)
    const lines = wanted.map((one) => harmless(describePackage(one), 400))
    return {
      ...job,
      label,
      targets: guest.targets,
      fingerprint: [guest.fingerprint, saveTo, ...lines].join('|'),
      plan: {
        before: `The schedule has ${count(wanted.length, 'update')} for ${guest.label}.`,
        calls: [copy ? 'rehearse the update in a copy' : 'update the guest'],
        expected: copy
          ? `It is known whether the update breaks ${label}.`
          : `${label}: updated and working, or rolled back.`,
        undo: 'none',
        goes: 'A rollback takes back what the guest has written since the snapshot or backup, after Jarvis has saved that in a backup',
        listings: [{ title: label, lines, isDetail: true }],
      },
    }
  },
})

export const guestUpdateLists = defineActionTool({
  name: 'guest_update_lists',
  title: 'Refresh the package lists of guests',
  description:
    'Refreshes the package lists of the guests that take part in the schedule of updates, if that is due.',
  topic: 'guests',
  hidden: true,
  proof: 'each guest has answered, or its error is stored',
  rules: RULES,
  words: {
    action: 'Refresh {label}',
    button: 'Refresh',
    event: 'refresh of',
    noun: 'Refresh',
    doing: 'being refreshed',
  },
  tasks: [],
  input: () => z.strictObject({}),
  key: () => LISTS_KEY,
  async prepare(context) {
    const { clusterJobs, site } = clusterJobsOf(context)
    const due = listsDue(clusterJobs, site)
    const label = `the package lists of ${count(due.length, 'guest')}`
    return {
      label,
      targets: [],
      fingerprint: '',
      plan: {
        before: 'The lists are older than the schedule needs them.',
        calls: ['apt-get update, or apk update'],
        expected: 'It is known which updates wait.',
        isHarmless: true,
        undo: 'nothing to undo',
      },
      whyNot: due.length === 0 ? 'No package lists are due.' : undefined,
      async run({ stopped, closing }) {
        const done = refreshLists(clusterJobs, site, due, AbortSignal.any([stopped, closing]))
        const cutShort = { result: 'failed', text: 'STOP was pressed' } as const
        return { outcome: done.then(() => (stopped.aborted ? cutShort : { result: 'ok' })) }
      },
      async readBack(since) {
        const lookOf = (vmid: number) => clusterJobs.looks.of({ site: site.id, vmid }, 'packages')
        const left = due.filter(({ vmid }) => (lookOf(vmid)?.at ?? 0) < since).length
        return left > 0
          ? { asExpected: false, text: `Jarvis has not asked ${count(left, 'guest')}.` }
          : { asExpected: true, text: 'The page Updates shows what waits.' }
      },
    }
  },
})
