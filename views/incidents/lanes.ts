/** The incident and each step of its repair as bars on one time axis. */
import { html } from 'hono/html'
import { duration } from '../../lib/base/format.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { Job } from '../../lib/jobs/types.ts'
import { shown } from '../components/safe-text.ts'
import { short } from '../components/svg-arc.ts'
import type { Html } from '../layout.ts'

/** Percent of the axis, so that a short step stays visible. */
const LEAST_WIDTH = 0.5

export const repairLanes = (incident: Incident, { steps }: Job, now: number): Html => {
  const { seenSince, endedAt = now } = incident
  const lanes = [
    { title: 'Incident open', from: seenSince, to: endedAt, isBad: true },
    ...steps.flatMap((step) =>
      step.startedAt === undefined || step.state === 'waiting'
        ? []
        : [
            {
              title: step.name,
              from: step.startedAt,
              to: step.endedAt ?? now,
              isBad: step.state === 'failed',
            },
          ],
    ),
  ]
  const start = Math.min(...lanes.map(({ from }) => from))
  const span = Math.max(1, ...lanes.map(({ to }) => to - start))
  const percent = (ms: number) => (ms / span) * (100 - LEAST_WIDTH)
  return html`<ol class="lanes">${lanes.map(
    ({
      title,
      from,
      to,
      isBad,
    }) => html`<li><strong>${shown(title)}</strong><svg class="meter${isBad ? ' crit' : ''}" aria-hidden="true"><rect class="value"
  x="${short(percent(from - start))}%" width="${short(percent(to - from) + LEAST_WIDTH)}%" height="100%" rx="2"/></svg><span class="fig">${duration((to - from) / 1000)}</span></li>`,
  )}</ol>`
}
