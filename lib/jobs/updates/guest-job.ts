/** Updates guests one after the other. Each update is a trial, whose kind is in lib/jobs/trials/update/. */

import { textIn } from '../../base/sites.ts'
import { holdsIn } from '../steps/holds.ts'
import { runTrials } from '../trials/job.ts'
import type { TrialInput } from '../trials/types.ts'
import type { UpdatePart } from '../trials/update/record.ts'
import { defineJob, type JobKind } from '../types.ts'
import type { GuestsInput } from './guest-input.ts'
import { isToldBySchedule, updatesTarget, whyNotResumed } from './results.ts'
import type { UpdateServices } from './services.ts'

const listTrials = (input: GuestsInput): TrialInput[] =>
  input.guests.map((guest, index) => {
    const part: UpdatePart = { ...input, ...guest, rest: input.guests.slice(index + 1) }
    const trial = { site: input.site, guest, title: guest.label, at: 0, hasIncident: false }
    return { ...trial, parts: [{ kind: 'update', part }], starts: [] }
  })

export const guestUpdateJob = (services: UpdateServices): JobKind<GuestsInput> =>
  defineJob<GuestsInput>({
    ...runTrials(services, listTrials),
    kind: 'guest-update',
    target: updatesTarget,
    title: ({ site, label }) => textIn(site, `Update of ${label}`),
    holds: ({ site, guests }) =>
      holdsIn(site, {
        guests: guests.map(({ ref }) => ref),
        backupsOf: guests.filter(({ saveTo }) => saveTo).map(({ ref }) => ref.vmid),
      }),
    isPatient: true,
    continuesAfterAbsence: true,
    onlyResumes: true,
    whyNotContinued: whyNotResumed(services),
    reportsItself: isToldBySchedule,
    onEnd({ input, state }) {
      const { site, guests } = input as GuestsInput
      // An installation may have ended without its result.
      if (state !== 'done')
        for (const { ref } of guests) services.siteOf(site).forgetUpdates(ref.vmid)
    },
  })
