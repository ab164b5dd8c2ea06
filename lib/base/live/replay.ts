/**
 * Remembers which rows the last updates changed, so that a viewer who reconnects gets only these
 * rows. Stores ids, not content.
 */
import type { Patch } from './messages.ts'

/** Pending changes of one panel: the whole panel, or single rows. */
export type PanelMark = {
  whole: boolean
  rows: Map<string, RowMark>
  /** Of a log: the offset of the first new character. */
  from?: number | undefined
  patch?: (() => Patch) | undefined
}
/** `after` is the id of the row before an added one. */
export type RowMark = 'changed' | 'removed' | { after: string }
export type Marks = Map<string, PanelMark>

export const newMark = (): PanelMark => ({ whole: false, rows: new Map() })

export type Recent = {
  push(seq: number, marks: Marks): void
  /** All changes after update `seq`; undefined = too old, so the complete panels are needed. */
  since(seq: number, names: readonly string[]): Marks | undefined
}

export const createRecent = ({
  updates = 256,
  ids = 20_000,
}: {
  updates?: number
  ids?: number
} = {}): Recent => {
  const kept: { seq: number; marks: Marks; size: number }[] = []
  let held = 0
  let last = 0

  const sizeOf = (marks: Marks) => {
    let size = 1
    for (const { rows } of marks.values()) size += rows.size
    return size
  }

  return {
    push(seq, marks) {
      const size = sizeOf(marks)
      kept.push({ seq, marks, size })
      held += size
      last = seq
      while (kept.length > updates || held > ids) held -= kept.shift()?.size ?? held
    },
    since(seq, names) {
      if (seq === last) return new Map()
      if (seq > last || kept.length === 0 || kept[0]!.seq > seq + 1) return undefined
      const all: Marks = new Map()
      for (const { marks } of kept.slice(seq + 1 - kept[0]!.seq)) merge(all, marks, names)
      return all
    },
  }
}

/** If a row was added, removed or moved, the whole panel is sent. */
const merge = (all: Marks, marks: Marks, names: readonly string[]) => {
  for (const name of names) {
    const mark = marks.get(name)
    if (!mark) continue
    const sum = all.get(name) ?? newMark()
    all.set(name, sum)
    sum.whole ||= mark.whole
    sum.from ??= mark.from
    for (const [id, what] of mark.rows) {
      if (typeof what === 'object') sum.whole = true
      else sum.rows.set(id, what)
    }
  }
}
