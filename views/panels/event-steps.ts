/** One line per action in the feed. The event log keeps every step. */

import { keyOf } from '../../lib/base/keys.ts'
import { guestRef, refIn } from '../../lib/base/sites.ts'
import type { Events } from '../../lib/events/types.ts'
import type { EventLine } from './types.ts'

/** By tool: its task in Proxmox, and the state that the guest reaches. */
const effects: Record<string, { task: RegExp; state?: string }> = {
  guest_start: { task: /^(qm|vz)start$/, state: 'running' },
  guest_reboot: { task: /^(qm|vz)reboot$/ },
  guest_shutdown: { task: /^(qm|vz)shutdown$/, state: 'stopped' },
  guest_stop: { task: /^(qm|vz)stop$/, state: 'stopped' },
  guest_snapshot: { task: /^(qm|vz)snapshot$/ },
  guest_backup: { task: /^vzdump$/ },
}

/** A poll may see the effect of an action only after the action has ended. */
const POLL_LAG_MS = 15_000

type Line<K extends keyof Events> = EventLine & { payload: Events[K] }
const is = <K extends keyof Events>(event: EventLine, kind: K): event is Line<K> =>
  event.kind === kind

/** Leaves out the steps of actions whose result is among the events. Warnings and failures always stay. */
export const withoutSteps = (events: readonly EventLine[]): EventLine[] => {
  const results = events.filter((event) => is(event, 'action.finished'))
  return events.filter(
    (event) =>
      event.severity === 'warn' ||
      event.severity === 'crit' ||
      !results.some((result) => isStepOf(result, event)),
  )
}

const isStepOf = ({ at, payload: action }: Line<'action.finished'>, event: EventLine): boolean => {
  if (is(event, 'action.started')) return event.payload.id === action.id
  const effect = effects[action.tool]
  if (!effect || action.state !== 'done') return false
  if (event.at < at - Math.ceil(action.tookS) * 1000 || event.at > at + POLL_LAG_MS) return false
  if (is(event, 'guest.condition'))
    return (
      keyOf('guest', guestRef(event.payload)) === action.target && event.payload.to === effect.state
    )
  if (!is(event, 'task.started') && !is(event, 'task.finished')) return false
  if (is(event, 'task.finished') && event.payload.outcome !== 'ok') return false
  const { site, object, type, upid } = event.payload
  // Jarvis acts with a token (`user@realm!name` in the UPID), so a person's task is never a step.
  return (
    keyOf('guest', refIn(site, object)) === action.target &&
    effect.task.test(type) &&
    upid.includes('!')
  )
}
