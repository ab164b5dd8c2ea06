/** Announces work on a guest. It is an action, so text of others cannot switch repairs off without an approval. */
import * as z from 'zod'
import { hours as inHours } from '../../base/clock.ts'
import { count, dateTime } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import {
  MOST_HOURS,
  type WorkAnnouncement,
} from '../../incidents/diagnosis/presence/announcements.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { guestTarget, vmidInput } from '../guests/target.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { pagesOf } from './pages.ts'

const describe = (label: string, work: WorkAnnouncement | undefined): string =>
  work
    ? `${harmless(work.madeBy)} is working on ${label}, so its automatic repairs and updates wait until ${dateTime(work.until, 'UTC')} UTC.`
    : `No work is announced on ${label}.`

export const guestHold = defineActionTool({
  name: 'guest_hold',
  title: 'Announce work on a guest',
  description:
    'Holds automatic repairs and updates of a guest while you work on it. 0 hours ends that.',
  topic: 'guests',
  proof: 'the hold has its new end',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      reason: 'the hold ends by itself',
      when: 'if somebody else has announced work',
    },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
    exemptions: ['quorum'],
  },
  words: {
    action: 'Change the hold on repairs of {label}',
    button: 'Change the hold',
    noun: 'Hold',
    doing: 'being put on hold',
    afterFailure: 'See the page of the guest.',
  },
  tasks: [],
  input: () => z.strictObject({ vmid: vmidInput, hours: z.int().min(0).max(MOST_HOURS) }),
  // Under the key of the guest, its incidents would take the call for a repair.
  key: ({ vmid }) => keyOf('work', vmid),
  prepare: async (context, { vmid, hours }, { by, askedBy }): Promise<PreparedAction> => {
    const pages = await pagesOf(context)
    const { label, targets } = await guestTarget(context, vmid)
    const worker = askedBy ?? by.name
    const before = pages.readWork(context.site, vmid)
    const isOfOther = before !== undefined && before.madeBy !== worker
    return {
      label,
      // The hourly limit of the guest must not keep anybody from ending their own hold.
      targets: hours === 0 && !isOfOther ? [] : targets,
      fingerprint: [label, before?.madeBy, before?.until].join('|'),
      minimum: isOfOther
        ? { tier: 'RED', reason: 'somebody else is working on the guest' }
        : undefined,
      interruptsNothing: !isOfOther,
      plan: {
        before: describe(label, before),
        calls: [hours > 0 ? `hold ${vmid} for ${count(hours, 'hour')}` : `end the hold of ${vmid}`],
        expected:
          hours > 0
            ? `Automatic repairs and updates of ${label} wait for ${count(hours, 'hour')}. Alerts still go out.`
            : `Jarvis repairs and updates ${label} by itself again.`,
        undo: 'change the hold on the page of the guest',
        keepsData: true,
      },
      whyNot: undefined,
      async run() {
        pages.announceWork(context.site, vmid, inHours(hours), worker)
        return { outcome: Promise.resolve({ result: 'ok' }) }
      },
      async readBack(since) {
        const work = pages.readWork(context.site, vmid)
        const beganAt = (work?.until ?? 0) - inHours(hours)
        return {
          asExpected: hours > 0 ? beganAt >= since && beganAt <= context.clock.now() : !work,
          text: describe(label, work),
          data: { vmid, until: work ? new Date(work.until).toISOString() : null },
        }
      },
    }
  },
})
