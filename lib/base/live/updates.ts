/** Collects the changes of panels, and sends them as numbered updates to each group of viewers. */
import { type Clock, isWithin } from '../clock.ts'
import { AppError } from '../errors.ts'
import type { Log } from '../log.ts'
import type { Groups, ViewerGroup } from './audiences.ts'
import type { PanelChange } from './hub.ts'
import { checkedId, messageOf } from './messages.ts'
import { createDraw, drawnOnce, type LivePanel, wholeMark } from './render.ts'
import { createRecent, type Marks, newMark, type PanelMark } from './replay.ts'
import { type Parcel, parcel } from './shared-buffer.ts'
import { sendAll } from './viewer.ts'

type Options = {
  panels: ReadonlyMap<string, LivePanel>
  groups: Groups
  clock: Clock
  log: Log
  beatMs: number
}

/**
 * How long a complete frame is cached while nothing changes, for many viewers that reconnect at
 * once.
 */
const WHOLE_MS = 1000

export const createUpdates = ({ panels, groups, clock, log, beatMs }: Options) => {
  const recent = createRecent()
  const draw = createDraw(panels, log, (name) => {
    markOf(name).whole = true
  })
  // Makes ids differ from those of the previous run, because `seq` starts at 0 again.
  const epoch = clock.now().toString(36)
  let seq = 0
  let pending: Marks = new Map()
  let cancelBeat: (() => void) | undefined
  let isClosing = false

  const id = () => `${epoch}-${seq}`

  const markOf = (name: string): PanelMark => {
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
    // Patches hold whole models, and a replay sends rows.
    for (const mark of marks.values()) mark.patch = undefined
  }

  const wholeOf = (group: ViewerGroup): Parcel => {
    const now = clock.now()
    if (group.whole && isWithin(group.whole.at, WHOLE_MS, now)) return group.whole.parcel
    const pieces = group.names.map((name) => draw(name, group.form, wholeMark))
    const text = messageOf(group.form, pieces, id())
    if (text) group.isMidLine = !text.endsWith('\n')
    group.whole = { at: now, parcel: parcel(text) }
    return group.whole.parcel
  }

  /** The rows since the last update that the viewer received, or the complete frame. */
  const firstFrame = (group: ViewerGroup, lastEventId = ''): Parcel => {
    const [, theirs, number] = /^(\w+)-(\d{1,15})$/.exec(lastEventId) ?? []
    const marks = theirs === epoch ? recent.since(Number(number), group.names) : undefined
    if (!marks) return wholeOf(group)
    const pieces = [...marks].map(([name, mark]) => draw(name, group.form, mark))
    return parcel(messageOf(group.form, pieces, id()))
  }

  return {
    changed(name: string, change: PanelChange) {
      if (!panels.has(name)) throw new AppError('broken', `The panel ${name} is not registered.`)
      if (isEmpty(change)) return
      // A patch starts from the state before its change, which viewers lack if another is pending.
      const patch = pending.has(name) ? undefined : change.patch
      addChange(markOf(name), { ...change, patch })
      for (const group of groups.all()) if (group.names.includes(name)) group.whole = undefined
      if (!isClosing) cancelBeat ??= clock.after(beatMs, flush)
    },
    flush,
    wholeOf,
    firstFrame,
    lastId: id,
    count: () => seq,
    close() {
      isClosing = true
      cancelBeat?.()
    },
  }
}

const isEmpty = ({ rows, added, removed, whole, from }: PanelChange) =>
  !whole && from === undefined && !rows?.length && !added?.length && !removed?.length

const addChange = (mark: PanelMark, change: PanelChange) => {
  const { rows = [], added = [], removed = [], whole = false, from, patch } = change
  mark.patch = patch
  mark.whole ||= whole
  mark.from ??= from
  for (const id of rows) if (!mark.rows.has(id)) mark.rows.set(checkedId(id), 'changed')
  for (const id of removed) mark.rows.set(checkedId(id), 'removed')
  for (const { id, after } of added) {
    // Removed and added again within one update: the position of its old element is unknown.
    if (mark.rows.has(id)) mark.whole = true
    mark.rows.set(checkedId(id), { after: checkedId(after) })
  }
}
