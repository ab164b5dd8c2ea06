/** The panels of the cluster as live lists. Only rows whose data changed are rendered. */

import type { PanelChange } from '../../lib/base/live/hub.ts'
import { liveBlock, liveList } from '../../lib/base/live/list.ts'
import type { LivePanel } from '../../lib/base/live/render.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { countLine } from '../../views/components/panel.ts'
import type { Html } from '../../views/layout.ts'
import type { Model, Panel, PanelData, PanelRow } from '../../views/panels/types.ts'

export type LiveSource = {
  panel: LivePanel
  /** Takes the new data and returns what changed. */
  look(snapshot: ClusterSnapshot, extra: PanelData): PanelChange | undefined
  /** The element that shows an age, and when its data was read. */
  readAt?(): { id: string; at: number }
}

export const livePanel = <M extends Model<PanelRow>>(panel: Panel<M>): LiveSource => {
  const target = `panel-${panel.name}`
  let at = 0
  const list = liveList<M['rows'][number], M>({
    target,
    key: (row: M['rows'][number]) => row.id,
    ignored: ['source'],
    // Includes the ids of the rows, because headers, groups and cards depend on them.
    around: (model: M) => [
      String(panel.html(withoutRows(panel, model))),
      model.rows.map(({ id }) => id),
    ],
    parts: panel.parts,
    summary:
      panel.parts &&
      (({ frame }) => ({ target: `${target}-title+.count`, html: String(countLine(frame.count)) })),
    html: { whole: (model) => String(panel.html(model)), row: (row) => String(panel.row(row)) },
    text: { whole: panel.text, row: (row, model) => lineOf(panel, { ...model, rows: [row] }) },
    json: {
      whole: panel.json,
      row: (row, model) => (panel.json({ ...model, rows: [row] }) as { rows: unknown[] }).rows[0],
    },
  })
  return {
    panel: list.panel,
    look(snapshot, extra) {
      const model = panel.model(snapshot, extra)
      at = model.frame.at ?? 0
      return list.show(model)
    },
    readAt: () => ({ id: target, at }),
  }
}

/** The sentence above the panels. */
export const liveWords = (
  target: string,
  words: (snapshot: ClusterSnapshot, extra: PanelData) => { html: Html; text: string },
): LiveSource => {
  const block = liveBlock({
    target,
    html: (said: { html: string; text: string }) => said.html,
    text: ({ text }) => text,
    json: ({ text }) => ({ text }),
  })
  return {
    panel: block.panel,
    look(snapshot, extra) {
      const { html, text } = words(snapshot, extra)
      return block.show({ html: String(html), text })
    },
  }
}

/** The panel without its rows and its age, which the browser counts up by itself. */
const withoutRows = <M extends Model<PanelRow>>(panel: Panel<M>, whole: M): M => {
  const model = panel.compared?.(whole) ?? whole
  const { frame } = model
  const count = panel.parts && frame.count ? 'sent alone' : frame.count
  const still = { ...frame, count, heard: '', moment: { ...frame.moment, now: 0 } }
  return { ...model, rows: [], frame: { ...still, at: frame.at === undefined ? undefined : 0 } }
}

/** The last line of a table with one row is the row. */
const lineOf = <M extends Model<PanelRow>>(panel: Panel<M>, model: M): string =>
  panel.text(model).trimEnd().split('\n').at(-1)!
