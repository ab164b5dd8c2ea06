/** The tool that tries the update of containers in copies. */

import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { newRunName } from '../../jobs/steps/detached.ts'
import { placeInput, skipInput } from '../backups/find-backups.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { requireOperateRole } from '../guests/target.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { startsJob } from '../start-job.ts'
import { labelOf, waitingIn } from './guest-card.ts'
import { readPackages } from './guest-packages.ts'
import { inBatches, planBackupAndCopy } from './guest-plan.ts'
import { saveToInput, vmidsInput } from './guests.ts'

export const guestUpdateRehearse = defineActionTool({
  name: 'guest_update_rehearse',
  title: 'Rehearse the update of containers',
  description:
    'Tries the apt update of containers in copies without network. guest_update then installs the same versions. Returns a job.',
  topic: 'guests',
  proof: 'the job runs; it starts the copy only after reading back that no card is connected',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'the container only downloads packages; they are installed in a copy',
    },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
  },
  words: {
    action: 'Rehearse the update of {label}',
    button: 'Rehearse',
    event: 'rehearsal of the update of',
    noun: 'Rehearsal',
    doing: 'being rehearsed',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmids: vmidsInput,
      saveTo: saveToInput,
      storage: placeInput.storage,
      skip: skipInput,
    }),
  key: ({ vmids }) => keyOf('backup', vmids[0]!),
  async prepare(context, { vmids, saveTo, storage, skip = [] }, onBehalfOf) {
    requireOperateRole(context)
    const planned = await inBatches(vmids, async (vmid) => {
      const guest = await readPackages(context, vmid)
      if (guest.ref.kind !== 'lxc' || guest.manager !== 'apt')
        throw refusal(
          'state',
          'conflict',
          `${guest.label} is no container with apt, so its update cannot be rehearsed.`,
          'An update without a rehearsal is rolled back if it fails.',
        )
      const places = { saveTo, storage, isWayBack: false }
      return { ...guest, ...(await planBackupAndCopy(context, guest, places)) }
    })
    const label = labelOf(planned)
    const guests = planned.map(({ label, ref, saveTo }) => ({
      label,
      ref,
      saveTo,
      run: newRunName(),
    }))
    const stores = [...new Set(guests.map((guest) => guest.saveTo))].join(', ')
    return {
      ...startsJob(context, 'updateRehearsal', { label, guests, storage, skip }, onBehalfOf),
      label,
      targets: planned.flatMap(({ targets }) => targets),
      fingerprint: planned.map((g) => [g.fingerprint, g.saveTo]).join('|'),
      plan: {
        before: waitingIn(planned),
        calls: [
          'refresh the package lists of the container, and download its updates',
          `back it up to ${stores}, and restore a copy without network`,
          'check the copy, install the packages in it, check it, reboot it and check it again',
          'delete the copy',
        ],
        expected: `It is known whether the update breaks ${label}.`,
        undo: 'nothing to undo',
        goes: 'Nothing',
        listings: planned
          .filter(({ leftAlone }) => leftAlone.length > 0)
          .map((guest) => ({
            title: `${guest.label}: left alone`,
            lines: guest.leftAlone,
            isDetail: true,
          })),
        stays: `The installed packages of ${label}; the new backup on ${stores}`,
      },
    }
  },
})
