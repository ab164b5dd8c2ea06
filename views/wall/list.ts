/** One panel as a list for the wall; when not all rows fit, problems come first. */

import { timeOfDay } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import type { WallPanelName } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { Frame } from '../components/panel-state.ts'
import { columns, type TextColumn } from '../components/text-table.ts'
import { letterOf, type WallList, type WallRow } from '../components/wall-screen.ts'
import type { PanelData } from '../panels/types.ts'
import { wallPanels } from '../panels/wall.ts'
import { byNeed, headOf } from './wall.ts'

/** Rows of 58 px below the band and the title. */
const MOST_ROWS = 9
const NOTE_COLUMNS = 70

export const wallListOf = (
  name: WallPanelName,
  snapshot: ClusterSnapshot,
  extra: PanelData,
): WallList => {
  const { frame, rows: all } = wallPanels[name](snapshot, extra)
  const isNow = frame.state === 'fresh'
  // The state in a stale reading may no longer be true.
  const rows: WallRow[] = isNow ? all : all.map((r) => ({ ...r, sign: 'unknown' }))
  const note = noteOf(frame, extra)
  const room = note ? MOST_ROWS - 1 : MOST_ROWS
  const fits = rows.length <= room
  // Events and tasks have an order of their own: the newest.
  const sorted = fits || name === 'events' || name === 'tasks' ? rows : byNeed(rows)
  const left = fits ? [] : sorted.slice(room - 1)
  return {
    ...headOf(snapshot, extra),
    title: frame.title,
    count: cut(frame.count, 52),
    note,
    rows: fits ? sorted : sorted.slice(0, room - 1),
    more: left.length > 0 ? { count: left.length, sign: byNeed(left)[0]!.sign } : undefined,
  }
}

/** Why there are no rows, or what is wrong with them. */
const noteOf = (f: Frame, { timeZone }: PanelData): string | undefined => {
  const since = f.at === undefined ? 'Not read yet.' : `Updated at ${timeOfDay(f.at, timeZone)}.`
  const words = f.state === 'fresh' ? [f.empty ?? f.notes[0]] : [since, f.notes[0], f.empty]
  return cut(words.filter(Boolean).join(' '), NOTE_COLUMNS) || undefined
}

const listColumns: TextColumn<WallRow>[] = [
  { head: '', text: (r) => letterOf(r.sign) },
  { head: '', text: (r) => r.name, most: 40 },
  { head: '', text: (r) => r.words, most: 80 },
  { head: '', text: (r) => r.figures.join('  ') },
]

/** The same for a terminal; ends with a newline. */
export const wallListText = (w: WallList): string =>
  [
    [w.sentence, w.rest].filter(Boolean).join('\n'),
    `${w.title}  ${w.count}`.trimEnd(),
    w.note,
    w.rows.length > 0 ? columns(listColumns, w.rows).slice(1).join('\n') : undefined,
    w.more && `${letterOf(w.more.sign)}  ${w.more.count} more`,
  ]
    .filter(Boolean)
    .join('\n')
    .concat('\n')
