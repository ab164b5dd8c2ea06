/** What Jarvis may do and keeps quiet about: STOP, its level, protected objects, mutes. */

import { guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import type { Asked, Lookup } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { asLines, plainText, sentence } from '../../../lib/assistant/chat/lookups/saying.ts'
import { age, dateTime } from '../../../lib/base/format.ts'
import { keyOf } from '../../../lib/base/keys.ts'
import { guestRef, refIn } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import { levels } from '../../../lib/safety/levels.ts'
import type { RouteServices } from '../../context.ts'
import { protectedObjectOf } from '../../http/find-or-404.ts'
import { nameObject } from './by-key.ts'

type App = Pick<RouteServices, 'stop' | 'safety' | 'incidents' | 'applications' | 'cluster'>

export const safetyLookups = (app: App): Lookup[] => {
  const protection = (kind: 'guest' | 'node', id: string, label: string): string => {
    const found = protectedObjectOf(app, { kind, id })
    if (found === 'unknown') return `Whether ${label} is protected is not known.`
    return found
      ? `${label} is protected. ${sentence(found.why[0] ?? '')}`
      : `${label} is not protected.`
  }
  const mutes = ({ timeZone }: Asked, ...keys: string[]): string => {
    const lines = app.incidents.mutes
      .list()
      .filter(({ object }) => keys.length === 0 || keys.includes(object))
      .map(({ object, until, repeats, madeBy }) => {
        const end =
          until === undefined ? 'until somebody ends it' : `until ${dateTime(until, timeZone)}`
        return `${nameObject(app, object)}: ${repeats ? 'in its maintenance window' : end}, by ${plainText(madeBy)}`
      })
    const none = keys.length > 0 ? 'It is not muted.' : 'Nothing is muted.'
    return lines.length > 0 ? asLines('Muted', lines) : none
  }
  return [
    {
      title: 'STOP',
      words:
        'stop_button who_pressed_stop stop_pressed stop_active stop_engaged stop_up emergency_stop kill_switch you_paused you_stopped you_halted',
      beside: 'pressed engaged active up who status',
      page: paths.hud(),
      all({ snapshot }) {
        const state = app.stop.state()
        return state.pressed
          ? `STOP is pressed: by ${plainText(state.by)}, ${age(state.at, snapshot.now)} ago.`
          : 'STOP is not pressed.'
      },
    },
    {
      title: 'Automation level',
      words: 'autonomy autonomous automation_level you_allowed autopilot',
      weak: 'level mode',
      beside: 'you fix restart change asking own allowed',
      page: paths.machines(),
      all() {
        const level = app.safety.level()
        return `Level ${level} of 5. ${levels[level].meaning}`
      },
    },
    {
      title: 'Protection',
      words: 'protected protection',
      page: paths.protection(),
      node: (_, { name }) => protection('node', name, plainText(name)),
      guest: (_, guest) => protection('guest', guestRef(guest), guestLabel(guest)),
    },
    {
      title: 'Restart policy',
      words: 'restart_policy',
      page: paths.guests(),
      guest: (_, g) => `${guestLabel(g)}: ${app.incidents.restartPolicies.of(g.vmid, g.site)}.`,
    },
    {
      title: 'Mutes',
      words: 'mute muted silenced snoozed maintenance left_alone',
      beside: 'alert alarm warning incident end expire until window',
      page: paths.incidents(),
      tainted: true,
      all: (asked) => mutes(asked),
      service: (asked, { checks, guest, node, applicationId }) =>
        mutes(
          asked,
          ...checks.map((name) => keyOf('check', name)),
          keyOf('application', applicationId ?? ''),
          keyOf('guest', guest ? guestRef(guest) : ''),
          keyOf('node', guest?.node ?? (node ? refIn(node.site, node.node) : '')),
        ),
      node: (asked, { name }) => mutes(asked, keyOf('node', name)),
      guest: (asked, g) => mutes(asked, keyOf('guest', guestRef(g)), keyOf('node', g.node)),
    },
  ]
}
