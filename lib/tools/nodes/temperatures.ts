import * as z from 'zod'
import { sensorLabel } from '../../base/display-names.ts'
import { age } from '../../base/format.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { findNode, nodeInput } from '../find-target.ts'
import { renderTable } from '../text-table.ts'

export const temperatures = defineReadOnlyTool({
  name: 'temperatures',
  title: 'Temperatures',
  description:
    'Sensors of the nodes in °C, hottest first, with their warning levels. All nodes, or one.',
  topic: 'nodes',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads sensors' },
    taint: 'if suspicious',
  },
  input: () => z.strictObject({ node: nodeInput.optional() }),
  read: async (context, { node: wanted }) => {
    const now = context.clock.now()
    const snapshot = context.snapshot()
    const nodes = wanted === undefined ? snapshot.nodes : [findNode(snapshot, wanted)]
    const rows = nodes
      .flatMap((n) =>
        (n.temperatures?.sensors ?? []).map((s) => ({
          node: n.name,
          at: n.temperatures!.at,
          ...s,
        })),
      )
      .sort((a, b) => b.celsius - a.celsius)
    const notAvailable = nodes.flatMap(({ name, reach, temperatures: t }) => {
      if (reach !== 'online')
        return [
          `${name}: not available, the node ${reach === 'offline' ? 'is offline' : 'is not responding'}.`,
        ]
      if (!t)
        return [`${name}: ${context.ssh ? 'not read yet' : 'not available without an SSH key'}.`]
      return t.failure
        ? [`${name}: ${harmless([t.failure.text, t.failure.next].filter(Boolean).join(' '))}`]
        : []
    })
    const { text, shown } = renderTable(
      [
        rows.length > 0 ? 'Hottest first.' : 'No temperatures are known.',
        ...notAvailable.slice(0, 12),
      ],
      {
        titles: ['NODE', 'SENSOR', 'NOW#', 'WARNS AT#', 'READ'],
        rows,
        cells: (s) => [
          s.node,
          sensorLabel(s.name, (rest) => nameOf(rest, 28)),
          `${Math.round(s.celsius)} °C`,
          s.isUnjudged ? 'no limits' : `${s.warn} °C`,
          `${age(s.at, now)} ago`,
        ],
      },
    )
    const sensors = shown.map(({ node, name, celsius, warn, crit, isUnjudged }) => ({
      node,
      sensor: nameOf(name),
      celsius,
      warn: isUnjudged ? null : warn,
      crit: isUnjudged ? null : crit,
    }))
    return { text, data: { total: rows.length, sensors } }
  },
})
