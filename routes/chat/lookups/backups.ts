/** "Can I get it back?", with the answer of `/backups`. */

import { guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import type { Lookup } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { guestRef } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import { testWords } from '../../../views/backups/model.ts'
import { planWords } from '../../../views/backups/overview.ts'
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
      words:
        'restore restorable restored recover recoverable recovery restore_test tested untested backup_test',
      claims:
        /\b(can|could|would|will) (i|we) (\w+ )*?(get .*\bback\b|restore|recover|rebuild)(?<!\bhow .*)|\b(get|bring) it back\b.*\?|\bdo(es)? .*\bbackups? (actually |even |really )?(work|boot)\b|^(when|did|have|has)\b.*\btest\w* .*backup|\b(screwed|trust .*backups?|backups? .*(any good|usable))\b/,
      beside:
        'backup test last failed pass passed result work ok schedule scheduled often automatically next_backup',
      knowsPast: true,
      isByKind: true,
      page: paths.backups(),
      all({ snapshot, says }) {
        if (says('next schedule scheduled often automatically'))
          return app.sites.all
            .map(
              ({ id }) =>
                `Restore tests${id ? ` in ${id}` : ''}: ${planWords(app.records.tests.planOf(id))}`,
            )
            .join('\n\n')
        const guests = snapshot.guests.filter(({ template }) => !template)
        const lines = answersFor(guests.slice(0, MOST)).map((line) => `- ${line}`)
        if (guests.length > MOST) lines.push(`- ${guests.length - MOST} more are on the page.`)
        return lines.join('\n') || 'I see no guest to restore.'
      },
      guest: (_, guest) => answersFor([guest]).join(),
    },
  ]
}
