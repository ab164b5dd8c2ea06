/**
 * Stores samples in blocks: one row per subject and hour (60 minutes) or day (96 quarters of an
 * hour), with all metrics as 32-bit floats (NaN = gap). 800 guests with 24 h of minutes and 30 d of
 * quarters are 43,200 rows and at most 55 MB; one row per sample would be 4.6 million rows a day.
 */
import type { Db } from '../../base/db/db.ts'

/** Length of a slot in seconds. */
export type SlotLength = 60 | 900
export const MINUTE: SlotLength = 60
export const QUARTER: SlotLength = 900

const SLOTS: Record<SlotLength, number> = { 60: 60, 900: 96 }

/** Length of a block in ms: an hour or a day. */
export const spanOf = (step: SlotLength): number => SLOTS[step] * step * 1000
export const startOf = (step: SlotLength, at: number): number => at - (at % spanOf(step))
export const slotOf = (step: SlotLength, at: number): number =>
  Math.floor((at % spanOf(step)) / (step * 1000))

export type Block = {
  subject: string
  step: SlotLength
  start: number
  data: Float32Array
  dirty: boolean
}

/** Index of a metric's slot in a block. */
export const indexOf = (step: SlotLength, metric: number, slot: number): number =>
  metric * SLOTS[step] + slot

export const metricsIn = ({ step, data }: Block): number => data.length / SLOTS[step]

export const emptyBlock = (
  subject: string,
  step: SlotLength,
  start: number,
  metrics: number,
): Block => ({
  subject,
  step,
  start,
  data: new Float32Array(metrics * SLOTS[step]).fill(Number.NaN),
  dirty: false,
})

/** Reads a stored block; undefined if there is none or its size is wrong. */
export const loadBlock = (
  db: Db,
  subject: string,
  step: SlotLength,
  start: number,
  metrics: number,
): Block | undefined => {
  const row = db.first<{ data: ArrayBuffer | Uint8Array }>(
    'select data from samples where subject = ? and step = ? and start = ?',
    [subject, step, start],
  )
  const perMetric = SLOTS[step] * 4
  if (!row || row.data.byteLength % perMetric || row.data.byteLength > metrics * perMetric)
    return undefined
  // Copy, because the driver's buffer may not be aligned to 4 bytes.
  const bytes = new Uint8Array(row.data).slice()
  const block = emptyBlock(subject, step, start, metrics)
  // Blocks written before a metric was added are shorter; that metric stays a gap.
  block.data.set(new Float32Array(bytes.buffer))
  return block
}

/** Writes the blocks in one transaction. */
export const storeBlocks = (db: Db, blocks: Block[]): void => {
  if (blocks.length === 0) return
  db.tx(() => {
    for (const { subject, step, start, data } of blocks)
      db.run(
        `insert into samples (subject, step, start, data) values (?, ?, ?, ?)
         on conflict (subject, step, start) do update set data = excluded.data`,
        [subject, step, start, data],
      )
  })
  for (const block of blocks) block.dirty = false
}

/** Deletes blocks that ended before `before` (ms); returns their number. */
export const dropBlocks = (db: Db, step: SlotLength, before: number): number =>
  db.run('delete from samples where step = ? and start < ?', [step, before - spanOf(step)]).changes

/**
 * Writes the averages of an hour's minutes into the quarters of the day; keeps quarters without
 * samples.
 */
export const addHourToDay = (hour: Block, day: Block): void => {
  const first = slotOf(QUARTER, hour.start)
  for (let metric = 0; metric < metricsIn(hour); metric++)
    for (let quarter = 0; quarter < 4; quarter++) {
      const at = indexOf(MINUTE, metric, quarter * 15)
      const mean = meanOf(hour.data.subarray(at, at + 15))
      const i = indexOf(QUARTER, metric, first + quarter)
      if (mean === undefined || day.data[i] === Math.fround(mean)) continue
      day.data[i] = mean
      day.dirty = true
    }
}

/** Average without gaps; undefined if there are only gaps. */
const meanOf = (values: Iterable<number>): number | undefined => {
  let sum = 0
  let count = 0
  for (const value of values) {
    if (Number.isNaN(value)) continue
    sum += value
    count += 1
  }
  return count > 0 ? sum / count : undefined
}
