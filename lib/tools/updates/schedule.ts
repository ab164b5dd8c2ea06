/** The tool with which a person approves a schedule of updates, once. */

import * as z from 'zod'
import { count, someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { describePauses, pauseWarnings } from '../../jobs/schedules/approval.ts'
import { dayAndTime, WEEKDAYS, windowsAround } from '../../jobs/schedules/window.ts'
import { USUAL_HOURS } from '../../jobs/updates/probation/store.ts'
import {
  describeBounds,
  describeKinds,
  describeStart,
  kindsOf,
  sentencesOf,
} from '../../jobs/updates/schedule/bounds.ts'
import { coveredBy, labelOf, lackOf, readWayBack } from '../../jobs/updates/schedule/standing.ts'
import type { Bounds } from '../../jobs/updates/schedule/store.ts'
import { defineActionTool, type Plan, refusal, type ToolContext } from '../define-tool.ts'
import { requireOperateRole } from '../guests/target.ts'
import { ADMIN_CHANGE } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'
import { UPDATERS_REACH } from './guest-application.ts'
import { inBatches } from './guest-plan.ts'
import {
  AND_ON_ZFS,
  describeNeeds,
  describeProbation,
  OLD_IMAGES_FIRST,
  probationInput,
  ROLLBACK_LIMITS,
  warnOfOwnGuest,
} from './probation-card.ts'

const listParticipants = async (context: ToolContext, bounds: Bounds) => {
  const { clusterJobs, site } = clusterJobsOf(context)
  const covered = new Map(coveredBy(clusterJobs, site, bounds).map((one) => [one.vmid, one]))
  const [taking, lacking]: [string[], string[]] = [[], []]
  const warnings: string[] = []
  const guardedOnes: string[] = []
  const names: string[] = []
  const lacks = await inBatches([...covered.keys()], async (vmid) => {
    const guest = covered.get(vmid)!
    return lackOf(clusterJobs, site, guest)?.text ?? (await readWayBack(site, guest))
  })
  for (const [i, guest] of [...covered.values()].entries()) {
    const label = labelOf(guest)
    const guarded = context.protection()?.of({ kind: 'guest', id: String(guest.vmid) })
    const needs = !lacks[i] && describeNeeds(site, guest.vmid)
    if (needs) warnings.push(`${label} ${needs}`)
    if (guarded && !lacks[i]) guardedOnes.push(label)
    if (!lacks[i]) names.push(label)
    if (lacks[i]) lacking.push(`${label}: ${lacks[i]}`)
    else taking.push(guarded ? `${label}, although it is protected: ${guarded.why[0]}` : label)
  }
  if (guardedOnes.length > 0) warnings.push(`It includes the protected ${someOf(guardedOnes)}`)
  if (taking.length === 0) warnings.push('No guest takes part today. The details say why')
  return { taking, lacking, warnings, names }
}

const planOf = async (
  context: ToolContext,
  bounds: Bounds,
): Promise<Omit<Plan, 'before' | 'expected'>> => {
  const { timeZone, whyPaused } = clusterJobsOf(context).clusterJobs
  const now = context.clock.now()
  const { last, next } = windowsAround(bounds, timeZone, now)
  const { taking, lacking, warnings, names } = await listParticipants(context, bounds)
  const hasPackages = bounds.packages !== 'none'
  const sentences = sentencesOf(bounds)
  const listings = [
    { title: 'The schedule', lines: sentences },
    { title: 'These take part today', lines: taking },
    { title: 'These are left out while they lack something', lines: lacking },
  ]
  return {
    calls: [
      ...(hasPackages && bounds.waitDays > 0
        ? [
            'refresh the package lists of these guests every day, to learn how long a version has waited',
          ]
        : []),
      ...(hasPackages
        ? [
            'rehearse the update of a container in a copy where possible, and delete the backup that this needs',
          ]
        : []),
      'update one guest at a time without asking again: snapshot, update, restart services, check, and roll back if the update has broken something',
      ...(bounds.images
        ? [
            'with an image, also run the one-shot services and restart the dependants that its Compose project asks for',
          ]
        : []),
      'stop at the first failure, and never try that version again in that guest',
      ...(hasPackages
        ? ['ask for your approval if nodes have updates; the schedule never updates a node']
        : []),
      'send one message with the result',
    ],
    undo: 'end the schedule on the page Updates',
    goes: `${bounds.applications ? `Containers from the community scripts run their updaters, which are scripts from the internet, as root. ${UPDATERS_REACH}. ` : ''}${bounds.reboot ? 'Guests may reboot' : 'Services restart'}. Jarvis takes a snapshot before each update, and goes back to it if something breaks, after it has backed the guest up. A rollback loses what any service of the guest wrote after the snapshot${AND_ON_ZFS}. Jarvis deletes the snapshots and backups that it has made for earlier updates`,
    title: `Update ${names.length > 0 ? someOf(names) : 'guests'} ${describeStart(bounds)}`,
    button: 'Save',
    summary: `The schedule installs ${describeKinds(bounds)}.${lacking.length > 0 && taking.length > 0 ? ` ${count(lacking.length, 'other guest')} cannot take part yet. The details say why.` : ''}`,
    keepsData: true,
    warnings: [
      ...pauseWarnings(whyPaused),
      ...(now < last.until ? ['The first run begins at once'] : []),
      ...warnOfOwnGuest(context),
      ...warnings,
    ],
    stays: `Your backups, and the snapshots that you or other tools took before an update. ${describeProbation(bounds.probationHours)}`,
    checked: [
      now < last.until
        ? 'The window is open, so the first run begins at once'
        : `The first run begins on ${dayAndTime(next.from, timeZone)} (${timeZone})`,
      ROLLBACK_LIMITS,
      ...(bounds.images ? [OLD_IMAGES_FIRST] : []),
      'A guest takes part only if it has a passing check and can be rolled back completely',
      'A guest that meets these bounds later takes part from then on',
      describePauses('admin'),
    ],
    listings: listings
      .filter(({ lines }) => lines.length > 0)
      .map((one) => ({ ...one, isDetail: true })),
  }
}

export const guestUpdateSchedule = defineActionTool({
  name: 'guest_update_schedule',
  title: 'Schedule updates of guests',
  description:
    'Replaces the schedule on which guests are updated. Requires approval by a person once; the updates then run without.',
  topic: 'guests',
  proof: 'the schedule is stored',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'it decides which updates and rollbacks run without a question',
    },
    taint: 'if suspicious',
    ...ADMIN_CHANGE,
  },
  words: {
    action: 'Change {label}',
    variant: { argument: 'day', is: 'off', action: 'End {label}' },
    button: 'Save',
    event: 'change of',
    noun: 'Change',
    doing: 'being changed',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      day: z.enum([...WEEKDAYS, 'daily', 'off']),
      hour: z.int().min(0).max(23).optional().meta({ description: 'Default: 3.' }),
      hours: z.int().min(1).max(12).optional().meta({ description: 'Of the window. Default: 3.' }),
      tag: z
        .string()
        .regex(/^\w[\w+.-]{0,99}$/, 'expected one tag')
        .optional()
        .meta({ description: 'Default: all guests.' }),
      packages: z
        .enum(['all', 'security', 'none'])
        .optional()
        .meta({ description: 'Default: all.' }),
      images: z.boolean().optional(),
      applications: z.boolean().optional(),
      waitDays: z.int().min(0).max(90).optional().meta({ description: 'Default: 3.' }),
      reboot: z.boolean().optional(),
      probationHours: probationInput(),
    }),
  key: () => keyOf('updates', 'schedule'),
  async prepare(context, args, { by }) {
    const { clusterJobs, site } = clusterJobsOf(context)
    const {
      day,
      hour = 3,
      hours = 3,
      tag,
      packages = 'all',
      images = false,
      applications = false,
      waitDays = 3,
      reboot = false,
      probationHours = USUAL_HOURS,
    } = args
    const wanted =
      day === 'off'
        ? undefined
        : {
            day,
            hour,
            hours,
            tag,
            packages,
            images,
            applications,
            waitDays,
            reboot,
            probationHours,
          }
    if (wanted) requireOperateRole(context)
    if (wanted && kindsOf(wanted).length === 0)
      throw refusal('arguments', 'invalid', 'Choose packages, images or applications.')
    if (wanted && tag && coveredBy(clusterJobs, site, wanted).length === 0)
      throw refusal('target', 'not-found', `No guest has the tag ${tag}.`)
    const present = () => describeBounds(clusterJobs.schedules.of(site.id))
    const plan = wanted
      ? await planOf(context, wanted)
      : { calls: [], undo: 'save a schedule again', isHarmless: true }
    return {
      label: 'the schedule of updates',
      targets: [],
      fingerprint: [
        present(),
        wanted && pauseWarnings(clusterJobs.whyPaused),
        plan.checked?.[0],
      ].join('|'),
      plan: { ...plan, before: present(), expected: describeBounds(wanted) },
      whyNot: wanted && !site.ssh ? 'Updates need SSH. Connect it at /settings/ssh.' : undefined,
      async run() {
        const approved = {
          approvedBy: by.name,
          approvedAt: context.clock.now(),
          coversZfs: true,
          coversCompose: true,
          coversOthers: true,
          coversBackups: true,
        }
        clusterJobs.schedules.set(site.id, wanted && { ...wanted, ...approved })
        return { outcome: Promise.resolve({ result: 'ok' }) }
      },
      async readBack(since) {
        const { approvedAt = since } = clusterJobs.schedules.of(site.id) ?? {}
        const asExpected = present() === describeBounds(wanted) && approvedAt >= since
        return { asExpected, text: present() }
      },
    }
  },
})
