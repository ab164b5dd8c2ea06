/** "What has changed?", with the list of the page of a guest. */

import { guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import type { Lookup } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { asTable } from '../../../lib/assistant/chat/lookups/saying.ts'
import { keyOf } from '../../../lib/base/keys.ts'
import { paths } from '../../../lib/base/urls.ts'
import { changeLines } from '../../../views/incidents/changes.ts'
import type { BeforeChat } from '../../context.ts'

export const changeLookups = ({ sites, clock, config }: BeforeChat): Lookup[] => [
  {
    title: 'Recent changes',
    words: 'recent_change',
    claims: /\b(what('?s| has| was| got)?|(any|some)(thing|one|body)) (changed?|different)\b/,
    beside: 'changed change setting config',
    page: paths.guests(),
    covers: ['change_list'],
    tainted: true,
    all: () => undefined,
    guest(_, guest) {
      const changes = sites.of(guest.site).changes.of(keyOf('guest', guest.vmid))
      const lines = changeLines({ changes }, { now: clock.now(), timeZone: config.timeZone })
      return lines.length > 0
        ? asTable(lines.join('\n'))
        : `I have recorded no change of the settings, packages or files of ${guestLabel(guest)}.`
    },
  },
]
