/** The tool that takes the projects of an image update back to their old images. */

import * as z from 'zod'
import { age, someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { textIn } from '../../base/sites.ts'
import { describeUnrecorded, inspectData } from '../../cluster/changes/data/inspect.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import { whyNot } from '../../cluster/proxmox/guest-actions.ts'
import { planGoal } from '../../jobs/judge/goal.ts'
import { fingerprintOf, seeGuest } from '../../jobs/steps/guest-mark.ts'
import { refuseLoss } from '../../jobs/trials/versions/data.ts'
import { describeGoingBack, whyNotOldImages } from '../../jobs/updates/images/old-images.ts'
import type { PendingImage } from '../../jobs/updates/images/types.ts'
import { keepsOldImages } from '../../jobs/updates/probation/store.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { guestTarget, requireOperateRole, vmidInput } from '../guests/target.ts'
import { ADMIN_CHANGE } from '../presets.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'

/** `sha256:` and twelve digits, as Docker shortens ids. */
const describeOld = ({ name, from = '', version }: PendingImage): string =>
  harmless(`${name} goes back to ${version ?? from.slice(0, 19)}`, 400)

export const guestUpdateRevert = defineActionTool({
  name: 'guest_update_revert',
  title: 'Revert to the old images',
  description:
    'Gives the Compose projects of an image update on probation their old images. Their data is kept. Needs approval. Returns a job.',
  topic: 'guests',
  isSuperseded: true,
  proof: 'the job runs; it ends when the old images run and the checks pass',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'an old version meets data that the new one may have migrated',
    },
    taint: 'if suspicious',
    ...ADMIN_CHANGE,
  },
  joinsRepair: true,
  words: {
    action: 'Revert to the old images of {label}',
    button: 'Revert',
    event: 'revert to the old images of',
    tag: 'reverting',
    noun: 'Revert to the old images',
    doing: 'being reverted to its old images',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      job: z.int().min(1).optional().meta({ description: 'Of the update. Default: the newest.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, job: wanted }, onBehalfOf) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    const target = await guestTarget(context, vmid)
    const { ref, label } = target
    const probation = clusterJobs.probations
      .of(site.id, vmid)
      .find((one) => keepsOldImages(one) && (wanted ?? one.job) === one.job)
    if (!probation?.oldImages)
      throw refusal(
        'state',
        'conflict',
        `Jarvis keeps no old images of such an update of ${label}.`,
      )
    const { run, packages, oldImages, snapshot, at, hasJarvis } = probation
    const { args, expected, health, projects } = oldImages
    const update = { run, packages, args, expected }
    const seen = await seeGuest(site, ref)
    const guest = { label, ref, mark: seen.mark }
    const services = health.containers.map((name): ServiceOwner => ({ kind: 'container', name }))
    const checks = health.checks.filter((name) =>
      site.checksOf(vmid).some(({ check }) => check.name === name),
    )
    const cure = planGoal(site, ref, { services, failing: [], wasDown: true })
    const going = describeGoingBack({ site, ref }, expected, at)
    const trial = {
      guest,
      title: textIn(site.id, `Revert of ${label} to its old images`),
      at: context.clock.now(),
      parts: [{ kind: 'old-images', part: update }],
      starts: [],
      going,
      expected: { ...cure, checks },
      hasIncident: false,
    }
    const job = startsJob(context, 'updateRevert', trial, onBehalfOf, { goesFirst: true })
    const busy = job.whyNot ?? whyNot('shutdown', target.guest)
    const obstacle = busy ? undefined : await whyNotOldImages({ site, ref, label }, update)
    const { loss, unrecorded = [] } = busy || obstacle ? {} : await inspectData(site, ref, going)
    if (loss) throw refuseLoss(loss)
    const hasSnapshot = snapshot !== undefined && snapshot in seen.mark.snapshots
    const containers = expected.map(({ name }) => name)
    return {
      ...job,
      label,
      targets: target.targets.map((one) => (hasJarvis ? { ...one, keepsRunning: true } : one)),
      fingerprint: [target.fingerprint, fingerprintOf(seen), run].join('|'),
      whyNot: busy ?? (obstacle && `${label} cannot go back to its old images. ${obstacle}`),
      plan: {
        before: `${label} got new images ${age(at, context.clock.now())} ago.`,
        calls: ['give the old images their tags again', 'run docker compose up for these services'],
        expected: `${label} runs the old images in ${someOf(projects)}.`,
        summary: `Jarvis starts ${someOf(projects)} with the old images, and leaves the rest of the guest alone.`,
        undo: 'update the images again',
        keepsData: unrecorded.length === 0,
        goes: [
          `This can restart ${someOf(containers, Infinity)}`,
          'It does not undo what the new version has written',
          ...(unrecorded.length > 0 ? [describeUnrecorded(unrecorded)] : []),
          hasSnapshot
            ? 'The snapshot from before the update stays, so you can still roll back the whole guest'
            : 'There is no snapshot from before the update',
        ].join('. '),
        stays: 'All data. The schedule does not install the new version again',
        listings: [{ title: 'The images', lines: packages.map(describeOld), isDetail: true }],
      },
    }
  },
})
