/** "Can I get it back?", with the answer of `/backups`. */

import { callForChat } from '../../../lib/assistant/chat/in-telegram.ts'
import { siteArgument } from '../../../lib/assistant/chat/intents/site-names.ts'
import { guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import type { Asked, Lookup } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { asLines, plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { bytes, count } from '../../../lib/base/format.ts'
import { guestRef } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import type { guestBackupsJson } from '../../../views/backups/guest.ts'
import { testWords } from '../../../views/backups/model.ts'
import { planWords } from '../../../views/backups/overview.ts'
import { whenOf } from '../../../views/cluster/time-range.ts'
import { createJudge, type JudgeContext } from '../../backups/judge.ts'
import type { RouteServices } from '../../context.ts'
import { momentOf } from './by-key.ts'

const MOST = 24

export const backupLookups = (app: JudgeContext & Pick<RouteServices, 'tools'>): Lookup[] => {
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
  const describeBackups = async (asked: Asked, guest: GuestState): Promise<string> => {
    const args = { vmid: guest.vmid, ...siteArgument(asked.snapshot, guest.site) }
    const { state, text, data } = await callForChat(app.tools, {
      ...asked.reader!,
      tool: 'backup_list',
      args,
    })
    if (state !== 'done') return plainText(text)
    const { backups, unread, error } = data as ReturnType<typeof guestBackupsJson>
    if (error) return `The backups of ${guestLabel(guest)} cannot be read. ${plainText(error)}`
    const own = backups.filter(({ foreign }) => !foreign).sort((a, b) => b.at.localeCompare(a.at))
    const lines = own.map(
      ({ at, size, storage, state: is }) =>
        `${whenOf(Date.parse(at), momentOf(asked))}, ${bytes(size ?? undefined)} on ${plainText(storage)}, ${is}`,
    )
    const but = unread.length > 0 ? ` I cannot read ${plainText(unread.join(', '))}.` : ''
    if (lines.length === 0) return `I find no backup of ${guestLabel(guest)}.${but}`
    const summary = `${guestLabel(guest)} has ${count(lines.length, 'backup')}.${but} The oldest: ${lines.at(-1)}.`
    return `${summary}\n\n${asLines('The newest first', lines)}`
  }
  return [
    {
      title: 'Backup list',
      covers: ['backup_list'],
      words: 'oldest_backup first_backup list_backup',
      claims:
        /\b(oldest|earliest|first|how many|how far back|list|all( the| of)?|which|what) (\S+ )?backups?\b(?! (jobs?|storages?|servers?))|\bbackups?\b.*\bgo back\b|\bhow far back\b|\b(oldest|earliest) one\b/,
      page: paths.backups(),
      tainted: true,
      guest: (asked, guest) => () => describeBackups(asked, guest),
      all: () => undefined,
    },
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
