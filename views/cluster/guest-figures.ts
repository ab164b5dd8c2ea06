/** The load of one guest in a narrow panel: beside the list of guests, and beside its console. */

import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import type { Thresholds } from '../../lib/incidents/thresholds.ts'
import { sparkline } from '../components/sparkline.ts'
import type { Html } from '../layout.ts'
import type { GuestRow } from '../panels/guest-row.ts'
import type { LoadCurve } from '../panels/types.ts'
import { type HeaderFact, pairs } from './page-header.ts'

export type GuestFigures = {
  row: GuestRow
  thresholds: Thresholds
  /** The last hour, 0 to 1. */
  hour: { cpu: LoadCurve; memory: LoadCurve }
}

export const guestFigures = (
  { row, hour, thresholds }: GuestFigures,
  more: readonly HeaderFact[] = [],
): Html => {
  const { cores } = row.source
  const cpu = cores && row.is === 'running' ? `${row.cpu} of ${count(cores, 'core')}` : row.cpu
  return html`<div>${pairs([['CPU', cpu]])}${sparkline({ points: hour.cpu })}
${pairs([['Memory', row.memory]])}${sparkline({ points: hour.memory, limit: thresholds.memory })}
${pairs([['State', row.brief], ['IP address', row.address], ...more])}</div>`
}
