/** Keeps the size of an update of the dashboard's guests independent of the number of its rows. */
import { isSame } from '../../lib/base/live/list.ts'
import type { GuestRow } from '../../views/panels/guest-row.ts'
import type { Model, Panel } from '../../views/panels/types.ts'

/** Rows that get new figures in one update. */
export const ROWS_PER_UPDATE = 7

const figuresOf = ({ cpu, load, memory, usage, hour }: GuestRow) => ({
  cpu,
  load,
  memory,
  usage,
  hour,
})

/**
 * The same panel, in which only the rows that have waited longest get new CPU and memory figures.
 * A row whose state changes gets them at once.
 */
export const withFiguresInTurn = <M extends Model<GuestRow>>(panel: Panel<M>): Panel<M> => {
  let sent = new Map<string, { row: GuestRow; turn: number }>()
  let turn = 0
  return {
    ...panel,
    model(snapshot, extra) {
      const model = panel.model(snapshot, extra)
      const changed = model.rows.flatMap((row) => {
        const last = sent.get(row.id)
        return last?.row.is === row.is && !isSame(figuresOf(last.row), figuresOf(row)) ? last : []
      })
      const waiting = new Set(changed.sort((a, b) => a.turn - b.turn).slice(ROWS_PER_UPDATE))
      turn += 1
      sent = new Map(
        model.rows.map((row) => {
          const last = sent.get(row.id)
          return last && waiting.has(last)
            ? [row.id, { row: { ...row, ...figuresOf(last.row) }, turn: last.turn }]
            : [row.id, { row, turn }]
        }),
      )
      return { ...model, rows: [...sent.values()].map(({ row }) => row) }
    },
  }
}
