/**
 * The live hub: panels report changed rows, which are rendered, framed and compressed once and sent
 * to all viewers. It sends only changes and does not wait for slow readers.
 */
import type { Clock } from '../clock.ts'
import { AppError } from '../errors.ts'
import type { Log } from '../log.ts'
import { createGroups, type GroupCounts, type Groups, type ViewerGroup } from './audiences.ts'
import {
  checkedId,
  eventOf,
  forms,
  greetingOf,
  heartbeatOf,
  type Patch,
  type StreamFormat,
} from './messages.ts'
import type { LivePanel } from './render.ts'
import { parcel, storedPacket } from './shared-buffer.ts'
import { createUpdates } from './updates.ts'
import { createViewer, type Sink, sendAll, type Viewer } from './viewer.ts'

/** A change of a panel. A changed row that no longer exists counts as removed. */
export type PanelChange = {
  rows?: readonly string[]
  /** New rows, each with the row before it. A new first row, or a new order, is `whole`. */
  added?: readonly { id: string; after: string }[]
  removed?: readonly string[]
  whole?: boolean
  /** Of a log: the offset of the first new character. */
  from?: number
  /** Renders the same change in fewer bytes, for pages that show the state just before it. */
  patch?: (() => Patch) | undefined
}

/** A request for a stream. */
export type Want = {
  panels: readonly string[]
  form: StreamFormat
  gzip: boolean
  lastEventId?: string | undefined
  /** The session or token that the stream belongs to, for `dismiss`. */
  owner?: string | undefined
  /** Most streams of the owner. One more closes the oldest. */
  mostOfOwner?: number | undefined
}

/** `updates` and `dropped` (viewers disconnected for not reading) count since the start. */
export type HubCounts = GroupCounts & { updates: number; dropped: number }

export type Audience = {
  owner?: string
  form?: StreamFormat
  /** Whose streams do not get it. */
  except?: (owner: string | undefined) => boolean
}

export type Hub = {
  panel(name: string, panel: LivePanel): void
  /** Sent to all viewers after `beatMs`. */
  changed(name: string, change: PanelChange): void
  /** Sends pending changes now, so that the row of an action is updated before its response. */
  flush(): void
  /** Sends a named event to all viewers or to some. Viewers who do not read miss it. */
  tell(event: string, data: string, to?: Audience): void
  /** Sends `event` to the streams of an owner and ends them. Returns their number. */
  dismiss(owner: string, event: string, data?: string): number
  /** Opens a stream; calls `open` only if the request is valid. Throws `not-found`, `busy`. */
  join(want: Want, open: () => Sink): void
  /**
   * Sends `event` to all viewers of a panel, ends their streams and removes the panel. Text streams
   * end without an event.
   */
  drop(name: string, event: string): void
  counts(): HubCounts
  /** Whether this panel, or any panel, has viewers. */
  isWatched(name?: string): boolean
  /** The id of the last update, as used in `lastEventId`. */
  lastId(): string
  /** The owners of open streams. */
  owners(): string[]
  /** Ends every stream; resolves when all are closed, at most `graceMs` later. */
  close(): Promise<void>
}

export type HubOptions = {
  clock: Clock
  log: Log
  heartbeatMs?: number
  /**
   * Returns the data of the heartbeat event `beat`, also sent to new viewers. Without it, the
   * heartbeat has no data.
   */
  beat?: (() => string) | undefined
  /** Most unread bytes of a viewer before updates are skipped. */
  capBytes?: number
  dropAfterMs?: number
  /** How long changes are collected before they are sent, milliseconds. */
  beatMs?: number
  /** Most open streams. */
  most?: number | undefined
  graceMs?: number
}

/** Named events for some viewers, and those that end their streams. */
const createNamedEvents = (groups: Groups) => {
  const owned = (owner: string) => groups.viewers().filter((viewer) => viewer.owner === owner)

  const dismissed = (viewers: Viewer[], event: string, data: string) => {
    for (const viewer of viewers) {
      const isMidLine = [...groups.all()].some((g) => g.isMidLine && g.viewers.has(viewer))
      const start = viewer.form === 'text' && isMidLine ? '\n' : ''
      viewer.send(parcel(`${start}${eventOf(viewer.form, event, data)}`))
      viewer.end()
    }
    return viewers.length
  }

  /** Browsers open six connections per server, and pages need some of them for other requests. */
  const makeRoom = ({ owner, mostOfOwner }: Want) => {
    if (owner === undefined || mostOfOwner === undefined) return
    const theirs = owned(owner).sort((a, b) => a.since - b.since)
    dismissed(theirs.slice(0, Math.max(0, theirs.length - mostOfOwner + 1)), 'crowded', '')
  }

  return {
    makeRoom,
    tell(event: string, data: string, { owner, form: only, except }: Audience = {}) {
      const theirs = groups
        .viewers()
        .filter((v) => (owner === undefined || v.owner === owner) && !except?.(v.owner))
      for (const form of only ? [only] : forms)
        sendAll(
          theirs.filter((v) => v.form === form),
          eventOf(form, event, data),
        )
    },

    dismiss: (owner: string, event: string, data = '') => dismissed(owned(owner), event, data),

    dismissFrom(name: string, event: string) {
      const theirs = [...groups.all()].filter(({ names }) => names.includes(name))
      for (const viewer of theirs.flatMap(({ viewers }) => [...viewers]))
        if (viewer.form === 'text') viewer.end()
        else dismissed([viewer], event, '')
    },
  }
}

export const createHub = (options: HubOptions): Hub => {
  const { clock, log, heartbeatMs = 15_000, beatMs = 100, most = 3000, graceMs = 1000 } = options
  const { capBytes = 1 << 20, dropAfterMs = 60_000, beat } = options
  const panels = new Map<string, LivePanel>()
  const groups = createGroups(panels)
  const updates = createUpdates({ panels, groups, clock, log, beatMs })
  const events = createNamedEvents(groups)
  let cancelHeartbeat: (() => void) | undefined
  let dropped = 0
  let joined = 0
  let isClosing = false
  let closed = () => {}

  const heartbeat = () => {
    cancelHeartbeat = undefined
    const words = beat?.()
    for (const { form, viewers, isMidLine } of groups.all())
      if (form !== 'text' || !isMidLine) sendAll(viewers, heartbeatOf(form, words))
    if (groups.size() > 0 && !isClosing) cancelHeartbeat = clock.after(heartbeatMs, heartbeat)
  }

  const viewerFor = (group: ViewerGroup, want: Want, sink: Sink) =>
    createViewer({
      sink,
      clock,
      capBytes,
      dropAfterMs,
      form: want.form,
      gzip: want.gzip,
      owner: want.owner,
      since: ++joined,
      whole: () => updates.wholeOf(group),
      onDrop() {
        dropped += 1
        log.info('live: disconnected a client that does not read', { form: want.form })
      },
    })

  const gone = (group: ViewerGroup, viewer: Viewer) => {
    groups.leave(group, viewer)
    if (groups.size() > 0) return
    cancelHeartbeat?.()
    cancelHeartbeat = undefined
    closed()
  }

  return {
    panel(name, panel) {
      checkedId(panel.wallTarget ?? panel.target)
      panels.set(name, { ...panel, target: checkedId(panel.target) })
    },

    changed: updates.changed,
    flush: updates.flush,
    lastId: updates.lastId,
    isWatched: groups.isWatched,
    tell: events.tell,
    dismiss: events.dismiss,

    drop(name, event) {
      updates.flush()
      events.dismissFrom(name, event)
      panels.delete(name)
    },

    owners: () => [...new Set(groups.viewers().flatMap(({ owner }) => owner ?? []))],

    join(want, open) {
      if (isClosing) throw new AppError('busy', 'The server is stopping.')
      if (groups.size() >= most)
        throw new AppError('busy', `${most} streams are open already.`, {
          next: 'Close some pages, or poll a panel instead.',
        })
      const group = groups.of(want)
      events.makeRoom(want)
      // Sends pending changes first, because the first frame of the new viewer already includes
      // them.
      updates.flush()
      const sink = open()
      const viewer = viewerFor(group, want, sink)
      groups.enter(group, viewer)
      sink.onClose(() => gone(group, viewer))
      viewer.send(parcel(greetingOf(want.form), storedPacket))
      viewer.send(updates.firstFrame(group, want.lastEventId))
      if (beat && want.form !== 'text')
        viewer.send(parcel(heartbeatOf(want.form, beat()), storedPacket))
      cancelHeartbeat ??= clock.after(heartbeatMs, heartbeat)
    },

    counts: () => ({ ...groups.counts(), updates: updates.count(), dropped }),

    close: () =>
      new Promise((resolve) => {
        isClosing = true
        updates.close()
        if (groups.size() === 0) return resolve()
        const cancelGrace = clock.after(graceMs, () => {
          for (const viewer of groups.viewers()) viewer.destroy()
        })
        closed = () => {
          cancelGrace()
          resolve()
        }
        for (const viewer of groups.viewers()) viewer.end()
      }),
  }
}
