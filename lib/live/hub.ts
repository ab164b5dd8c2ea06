/**
 * The live hub: panels report changed rows, which are rendered, framed and compressed once and sent
 * to all viewers. It sends only changes and does not wait for slow readers.
 */
import { type Clock, isWithin } from '../base/clock.ts'
import { AppError } from '../base/errors.ts'
import type { Log } from '../base/log.ts'
import { createGroups, type Group, type Counts as GroupCounts } from './audiences.ts'
import {
  checkedId,
  eventOf,
  type Form,
  forms,
  greetingOf,
  heartbeatOf,
  messageOf,
} from './messages.ts'
import { createDraw, drawnOnce, type LivePanel, wholeMark } from './render.ts'
import { createRecent, type Mark, type Marks, newMark } from './replay.ts'
import { type Parcel, parcel, storedPacket } from './shared-buffer.ts'
import { createViewer, type Sink, type Viewer } from './viewer.ts'

/** A change of a panel. A changed row that no longer exists counts as removed. */
export type Change = {
  rows?: readonly string[]
  /** New rows, each with the row before it. A new first row, or a new order, is `whole`. */
  added?: readonly { id: string; after: string }[]
  removed?: readonly string[]
  whole?: boolean
  /** Of a log: the offset of the first new character. */
  from?: number
}

/** A request for a stream. */
export type Want = {
  panels: readonly string[]
  form: Form
  gzip: boolean
  lastEventId?: string | undefined
  /** The session or token that the stream belongs to, for `dismiss`. */
  owner?: string | undefined
  /** Most streams of the owner. One more closes the oldest. */
  mostOfOwner?: number | undefined
}

/** `updates` and `dropped` (viewers disconnected for not reading) count since the start. */
export type Counts = GroupCounts & { updates: number; dropped: number }

export type Audience = {
  owner?: string
  form?: Form
  /** Whose streams do not get it. */
  except?: (owner: string | undefined) => boolean
}

export type Hub = {
  panel(name: string, panel: LivePanel): void
  /** Sent to all viewers after `beatMs`. */
  changed(name: string, change: Change): void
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
  counts(): Counts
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

/**
 * How long a complete frame is cached while nothing changes, for many viewers that reconnect at
 * once.
 */
const WHOLE_MS = 1000

export const createHub = (options: HubOptions): Hub => {
  const { clock, log, heartbeatMs = 15_000, beatMs = 100, most = 3000, graceMs = 1000 } = options
  const { capBytes = 1 << 20, dropAfterMs = 60_000, beat } = options
  const panels = new Map<string, LivePanel>()
  const groups = createGroups(panels)
  const recent = createRecent()
  const draw = createDraw(panels, log, (name) => {
    markOf(name).whole = true
  })
  // Makes ids differ from those of the previous run, because `seq` starts at 0 again.
  const epoch = clock.now().toString(36)
  let seq = 0
  let pending: Marks = new Map()
  let cancelBeat: (() => void) | undefined
  let cancelHeartbeat: (() => void) | undefined
  let dropped = 0
  let joined = 0
  let isClosing = false
  let closed = () => {}

  const id = () => `${epoch}-${seq}`

  const markOf = (name: string): Mark => {
    const mark = pending.get(name) ?? newMark()
    pending.set(name, mark)
    return mark
  }

  const flush = () => {
    cancelBeat?.()
    cancelBeat = undefined
    if (pending.size === 0 || isClosing) return
    const marks = pending
    pending = new Map()
    seq += 1
    recent.push(seq, marks)
    const drawn = drawnOnce(draw, marks)
    for (const group of groups.all()) {
      const { form, names, viewers } = group
      const pieces = names.filter((name) => marks.has(name)).map((name) => drawn(name, form))
      const text = messageOf(form, pieces, id())
      if (text) sendAll(viewers, text)
      if (text) group.isMidLine = !text.endsWith('\n')
    }
  }

  const sendAll = (viewers: Iterable<Viewer>, text: string) => {
    const shared = parcel(text)
    for (const viewer of viewers) viewer.send(shared)
  }

  const heartbeat = () => {
    cancelHeartbeat = undefined
    const words = beat?.()
    for (const { form, viewers, isMidLine } of groups.all())
      if (form !== 'text' || !isMidLine) sendAll(viewers, heartbeatOf(form, words))
    if (groups.size() > 0 && !isClosing) cancelHeartbeat = clock.after(heartbeatMs, heartbeat)
  }

  const wholeOf = (group: Group): Parcel => {
    const now = clock.now()
    if (group.whole && isWithin(group.whole.at, WHOLE_MS, now)) return group.whole.parcel
    const pieces = group.names.map((name) => draw(name, group.form, wholeMark))
    const text = messageOf(group.form, pieces, id())
    if (text) group.isMidLine = !text.endsWith('\n')
    group.whole = { at: now, parcel: parcel(text) }
    return group.whole.parcel
  }

  /** The rows since the last update that the viewer received, or the complete frame. */
  const firstFrame = (group: Group, lastEventId = ''): Parcel => {
    const [, theirs, number] = /^(\w+)-(\d{1,15})$/.exec(lastEventId) ?? []
    const marks = theirs === epoch ? recent.since(Number(number), group.names) : undefined
    if (!marks) return wholeOf(group)
    const pieces = [...marks].map(([name, mark]) => draw(name, group.form, mark))
    return parcel(messageOf(group.form, pieces, id()))
  }

  const viewerFor = (group: Group, want: Want, sink: Sink) =>
    createViewer({
      sink,
      clock,
      capBytes,
      dropAfterMs,
      form: want.form,
      gzip: want.gzip,
      owner: want.owner,
      since: ++joined,
      whole: () => wholeOf(group),
      onDrop() {
        dropped += 1
        log.info('live: disconnected a client that does not read', { form: want.form })
      },
    })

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

  const gone = (group: Group, viewer: Viewer) => {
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

    changed(name, { rows = [], added = [], removed = [], whole = false, from }) {
      if (!panels.has(name)) throw new AppError('broken', `The panel ${name} is not registered.`)
      const touched = rows.length + added.length + removed.length
      if (!whole && from === undefined && touched === 0) return
      const mark = markOf(name)
      mark.whole ||= whole
      mark.from ??= from
      for (const id of rows) if (!mark.rows.has(id)) mark.rows.set(checkedId(id), 'changed')
      for (const id of removed) mark.rows.set(checkedId(id), 'removed')
      for (const { id, after } of added) {
        // Removed and added again within one update: the position of its old element is unknown.
        if (mark.rows.has(id)) mark.whole = true
        mark.rows.set(checkedId(id), { after: checkedId(after) })
      }
      for (const group of groups.all()) if (group.names.includes(name)) group.whole = undefined
      if (!isClosing) cancelBeat ??= clock.after(beatMs, flush)
    },

    flush,

    tell(event, data, { owner, form: only, except } = {}) {
      const theirs = groups
        .viewers()
        .filter((v) => (owner === undefined || v.owner === owner) && !except?.(v.owner))
      for (const form of only ? [only] : forms)
        sendAll(
          theirs.filter((v) => v.form === form),
          eventOf(form, event, data),
        )
    },

    dismiss: (owner, event, data = '') => dismissed(owned(owner), event, data),

    drop(name, event) {
      flush()
      const theirs = [...groups.all()].filter(({ names }) => names.includes(name))
      for (const viewer of theirs.flatMap(({ viewers }) => [...viewers]))
        if (viewer.form === 'text') viewer.end()
        else dismissed([viewer], event, '')
      panels.delete(name)
    },

    isWatched: (name) =>
      name === undefined
        ? groups.size() > 0
        : [...groups.all()].some(({ names }) => names.includes(name)),

    lastId: id,

    owners: () => [...new Set(groups.viewers().flatMap(({ owner }) => owner ?? []))],

    join(want, open) {
      if (isClosing) throw new AppError('busy', 'The server is stopping.')
      if (groups.size() >= most)
        throw new AppError('busy', `${most} streams are open already.`, {
          next: 'Close some pages, or poll a panel instead.',
        })
      const group = groups.of(want)
      makeRoom(want)
      // Sends pending changes first, because the first frame of the new viewer already includes
      // them.
      flush()
      const sink = open()
      const viewer = viewerFor(group, want, sink)
      groups.enter(group, viewer)
      sink.onClose(() => gone(group, viewer))
      viewer.send(parcel(greetingOf(want.form), storedPacket))
      viewer.send(firstFrame(group, want.lastEventId))
      if (beat && want.form !== 'text')
        viewer.send(parcel(heartbeatOf(want.form, beat()), storedPacket))
      cancelHeartbeat ??= clock.after(heartbeatMs, heartbeat)
    },

    counts: () => ({ ...groups.counts(), updates: seq, dropped }),

    close: () =>
      new Promise((resolve) => {
        isClosing = true
        cancelBeat?.()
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
