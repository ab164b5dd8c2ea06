/**
 * Announcements for screen readers: changes of state, never numbers. Only urgent ones interrupt:
 * node lost, quorum lost, STOP, a new approval.
 */
import type { News } from '../../lib/base/event-bus.ts'
import type { EventKind, Events } from '../../lib/base/events/types.ts'
import { hideCommand } from '../../lib/base/hidden-commands.ts'
import { wordsOf } from '../../views/panels/event-sentences.ts'

export type LiveAnnouncement = { loud: boolean; text: string }

const loud: ReadonlySet<EventKind> = new Set<EventKind>([
  'node.lost',
  'quorum.lost',
  'stop.pressed',
  'stop.released',
  'approval.requested',
])

const quiet: ReadonlySet<EventKind> = new Set<EventKind>([
  'cluster.stale',
  'cluster.back',
  'quorum.back',
  'node.back',
  'node.appeared',
  'node.vanished',
  'guest.condition',
  'guest.moved',
  'guest.appeared',
  'guest.vanished',
  'storage.filling',
  'storage.lost',
  'storage.back',
  'task.finished',
  'action.finished',
  'approval.ended',
  'disk.full',
  'disk.back',
])

export const announcement = ({ kind, payload }: News<Events>): LiveAnnouncement | undefined => {
  if ('isQuestion' in payload && payload.isQuestion) return undefined
  const isLoud = loud.has(kind)
  if (!isLoud && !quiet.has(kind)) return undefined
  return { loud: isLoud, text: wordsOf(kind, hideCommand(payload)) }
}
