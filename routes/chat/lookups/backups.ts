/** "Can I get it back?", with the answer of `/backups`. */
import { guestRef } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import { guestLabel } from '../../../lib/chat/lookups/guests.ts'
import type { Lookup } from '../../../lib/chat/lookups/lookup.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import { testWords } from '../../../views/backups/model.ts'
import { createJudge, type JudgeContext } from '../../backups/judge.ts'

const MOST = 24

export const backupLookups = (app: JudgeContext): Lookup[] => {
  const answersFor = (guests: readonly GuestState[]): string[] => {
    const judge = createJudge(app)
    const { backups, now } = app.cluster.snapshot()
    return guests.map((guest) => {
      const state = backups.find((one) => guestRef(one) === guestRef(guest))
      const test = testWords(app.records.tests.latest(guest.site).get(guest.vmid), now)
      const answer = state ? judge(state).text : 'Not known.'
      return `Can ${guestLabel(guest)} be restored? ${answer} Last restore test: ${test}.`
    })
  }
  return [
    {
      title: 'Restore tests',
      words: 'restore restorable restore_test',
      beside: 'backup test tested last',
      page: paths.backups(),
      all({ snapshot }) {
        const guests = snapshot.guests.filter(({ template }) => !template)
        const lines = answersFor(guests.slice(0, MOST)).map((line) => `- ${line}`)
        if (guests.length > MOST) lines.push(`- ${guests.length - MOST} more are on the page.`)
        return lines.join('\n') || 'I see no guest to restore.'
      },
      guest: (_, guest) => answersFor([guest]).join(),
    },
  ]
}
