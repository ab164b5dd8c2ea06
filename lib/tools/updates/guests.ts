/** The tool that updates the packages, images or application of guests. */

import * as z from 'zod'
import { toAppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { MOST_UPDATED } from '../../base/tools/limits.ts'
import { fingerprintOf } from '../../jobs/steps/guest-mark.ts'
import { zfsFingerprint } from '../../jobs/steps/zfs-losses.ts'
import { type GuestsInput, kindIn, labelFor } from '../../jobs/updates/guest-input.ts'
import { listEdits } from '../../jobs/updates/images/tag-file.ts'
import { describePackage } from '../../jobs/updates/packages.ts'
import { USUAL_HOURS } from '../../jobs/updates/probation/store.ts'
import { lastResults } from '../../jobs/updates/results.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { storageInput } from '../guests/backup.ts'
import { requireOperateRole, vmidInput } from '../guests/target.ts'
import { DESTROYS_GUEST } from '../presets.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import {
  cardOf,
  foreignIn,
  KINDS,
  labelOf,
  lossesIn,
  type PlannedGuestUpdate,
} from './guest-card.ts'
import { describeImage, findNewTag } from './guest-images.ts'
import { inBatches, planWayBack, updateOf } from './guest-plan.ts'
import { probationInput } from './probation-card.ts'
import { planStateBackup } from './state-backup.ts'

export const vmidsInput = z
  .array(vmidInput.meta({ description: undefined }))
  .min(1)
  .max(MOST_UPDATED)
export const saveToInput = storageInput.optional().meta({ description: 'Backup storage.' })

/** With `leaveOut`, a guest that cannot be updated does not hold up the others. Throws if none can. */
const planEach = async (
  vmids: number[],
  leaveOut: boolean,
  plan: (vmid: number) => Promise<PlannedGuestUpdate>,
) => {
  const all = await inBatches(vmids, (vmid) => plan(vmid).catch(toAppError))
  const planned = all.filter((one): one is PlannedGuestUpdate => !(one instanceof Error))
  const errors = all.filter((one) => one instanceof Error)
  const fatal =
    errors.find(({ kind }) => !leaveOut || kind !== 'conflict') ??
    (planned.length === 0 && errors[0])
  if (fatal) throw fatal
  return { planned, omitted: errors.map(({ message }) => `Left out: ${message}`) }
}

export const guestUpdate = defineActionTool({
  name: 'guest_update',
  title: 'Update the packages or images of guests',
  description:
    'Updates running guests with apt or apk, or their Compose images, in turn: snapshot or backup, update, rollback if services fail. Needs approval. Returns a job.',
  topic: 'guests',
  proof: 'the job runs; it ends when all that worked before works again',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'services restart, and a rollback loses what was written since the snapshot',
    },
    taint: 'if suspicious',
    ...DESTROYS_GUEST,
  },
  words: {
    action: 'Update {label}',
    button: 'Update',
    event: 'update of',
    tag: 'updating',
    noun: 'Update',
    doing: 'being updated',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmids: vmidsInput,
      images: z.boolean().optional().meta({ description: 'Docker images instead of packages.' }),
      newTag: z
        .strictObject({ image: z.string().max(400), tag: z.string().max(128) })
        .optional()
        .meta({ description: 'With images and one guest: {"image":"app:1.0","tag":"1.1"}.' }),
      application: z.boolean().optional().meta({ description: 'Its community script instead.' }),
      release: z.boolean().optional().meta({ description: 'One container from Debian 12 to 13.' }),
      leaveOut: z.boolean().optional().meta({ description: 'Skip guests that cannot be updated.' }),
      keepSnapshot: z.boolean().optional(),
      probationHours: probationInput(),
      saveTo: saveToInput,
    }),
  key: ({ vmids }) => keyOf('guest', vmids[0]!),
  async prepare(
    context,
    {
      vmids,
      images = false,
      newTag,
      application = false,
      release = false,
      leaveOut = images,
      keepSnapshot = false,
      saveTo,
      probationHours: asked,
    },
    onBehalfOf,
  ) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    if (images && application)
      throw refusal('arguments', 'invalid', 'Choose either images or application.')
    if (newTag && (!images || vmids.length > 1))
      throw refusal('arguments', 'invalid', 'newTag needs images, and a single guest.')
    if (release && (images || application || vmids.length > 1))
      throw refusal('arguments', 'invalid', 'A release is upgraded alone, and in a single guest.')
    const kind = release ? 'release' : kindIn({ images, application })
    const probationHours = asked ?? clusterJobs.schedules.of(site.id)?.probationHours ?? USUAL_HOURS
    const results = lastResults(clusterJobs.jobs, site.id)
    const { planned, omitted } = await planEach(vmids, leaveOut, async (vmid) => {
      const found = newTag
        ? await findNewTag(context, vmid, newTag)
        : await KINDS[kind].find(context, vmid, results.get(vmid))
      const way = await planWayBack(context, found, saveTo)
      return { ...found, ...way, stateBackup: await planStateBackup(context, found, way) }
    })
    const label = labelFor(kindIn({ images, application }), labelOf(planned))
    const named = { coversZfs: true, coversOthers: true, coversBackups: true }
    const guests = planned.map((guest) => updateOf(guest, guest.wanted, named))
    const broke = planned.find(({ rehearsal }) => rehearsal?.outcome === 'broke')
    const input: GuestsInput = { label, guests, keepSnapshot, images, application, probationHours }
    if (release) Object.assign(input, { release, mayReboot: true })
    return {
      ...startsJob(context, 'guestUpdate', input, onBehalfOf),
      label,
      targets: planned.flatMap(({ targets, hasJarvis }) =>
        hasJarvis ? targets.map((target) => ({ ...target, keepsRunning: true })) : targets,
      ),
      fingerprint: [
        lossesIn(planned),
        probationHours,
        ...planned.map((g) => [
          g.fingerprint,
          fingerprintOf(g),
          g.saveTo,
          g.saveTo && zfsFingerprint(g.zfs, foreignIn(g)),
          g.rehearsal?.job,
          g.wanted?.map(describePackage),
          images && g.wanted?.map(describeImage),
          ...(g.wanted ?? []).flatMap(listEdits).flatMap(({ sums }) => sums),
          ...(g.advisories ?? []),
        ]),
      ].join('|'),
      notForMachines: broke?.rehearsal?.text,
      plan: cardOf(context, planned, { kind, label, omitted, keepSnapshot, probationHours }),
    }
  },
})
