import * as z from 'zod'
import { days, minutes } from '../../base/clock.ts'
import { bytes, DASH, duration, percent, rate } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import { type Metric, metricsOf } from '../../cluster/history/samples.ts'
import type { ClusterSnapshot } from '../../cluster/state/types.ts'
import { defineReadOnlyTool, refusal } from '../define-tool.ts'
import { findNode, nodeInput, sinceInput, sinceMs, unknownName } from '../find-target.ts'
import { vmidInput } from '../guests/target.ts'
import { renderTable } from '../text-table.ts'

/** Enough to see when something began, for about 300 tokens. */
const STEPS = 12
const LONGEST_MS = days(30)

const columns: Record<Metric, [title: string, format: (value: number) => string]> = {
  cpu: ['CPU#', percent],
  memory: ['MEMORY#', bytes],
  netin: ['IN#', rate],
  netout: ['OUT#', rate],
  used: ['USED#', bytes],
  temperature: ['TEMP#', (celsius) => `${Math.round(celsius)} °C`],
}

export const loadHistory = defineReadOnlyTool({
  name: 'load_history',
  title: 'Load in the past',
  description:
    'CPU, memory, network traffic and temperature of a node or a guest over time, to see since when it is slow or hot. Default: 2h; at most 30d.',
  topic: 'nodes',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads past figures' },
    taint: 'if suspicious',
  },
  input: () =>
    z.strictObject({
      node: nodeInput.optional(),
      vmid: vmidInput.optional(),
      since: sinceInput.optional(),
    }),
  read: async ({ snapshot, history, clock }, { node, vmid, since = '2h' }) => {
    const { key, label } = findSubject(snapshot(), node, vmid)
    const to = clock.now()
    const length = Math.min(sinceMs(since), LONGEST_MS)
    const span = { from: to - length, to, step: Math.ceil(length / STEPS / minutes(1)) * 60 }
    await history.load(key, span.from)
    const curves = metricsOf(key).map((metric) => ({
      metric,
      ...history.series(key, metric, span),
    }))
    const { times } = curves[0]!
    const title = `${label}: averages of ${duration(span.step)} each. ${DASH} means not measured.`
    const { text } = renderTable([title], {
      titles: ['AGO#', ...curves.map(({ metric }) => columns[metric][0])],
      rows: [...times.entries()],
      cells: ([i, at]) => [
        formatAgo(to - at, span.step),
        ...curves.map(({ metric, values }) => formatValue(metric, values[i])),
      ],
    })
    const values = Object.fromEntries(curves.map((curve) => [curve.metric, curve.values]))
    return { text, data: { subject: key, stepS: span.step, times, ...values } }
  },
})

/** In a unit that tells neighbouring rows apart. */
const formatAgo = (ms: number, stepS: number) =>
  stepS < 3600 ? `${Math.floor(ms / minutes(1))} min` : `${Math.floor(ms / minutes(60))} h`

const formatValue = (metric: Metric, value: number | null | undefined) =>
  typeof value === 'number' ? columns[metric][1](value) : DASH

const findSubject = (snapshot: ClusterSnapshot, node?: string, vmid?: number) => {
  if ((node === undefined) === (vmid === undefined))
    throw refusal('arguments', 'invalid', 'Give either a node or a guest.', 'Use node or vmid.')
  if (node !== undefined) {
    const { name } = findNode(snapshot, node)
    return { key: keyOf('node', name), label: nameOf(name) }
  }
  const guest = snapshot.guests.find((g) => g.vmid === vmid)
  if (!guest) throw unknownName('guest', String(vmid), [], 'See guest_list.')
  return { key: keyOf('guest', guest.vmid), label: `${guest.vmid} ${nameOf(guest.name)}` }
}
