/** The last day of each node, side by side on one scale. */
import { html } from 'hono/html'
import type { NodeState } from '../../lib/cluster/state/types.ts'
import type { Moment } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { curvePanel, type Past } from './graphs.ts'

/** More nodes fill the page by themselves. */
const MOST_NODES = 8

/** `pastOf` gives CPU as a fraction and memory in bytes. */
export const nodeGraphs = (
  nodes: readonly NodeState[],
  pastOf: (node: NodeState) => Past,
  m: Moment,
): Html | '' =>
  nodes.length > MOST_NODES
    ? ''
    : html`<div class="node-graphs">${nodes.map((node, i) => graphOf(node, `load-${i}`, pastOf(node), m))}</div>`

const graphOf = ({ name, memory }: NodeState, id: string, past: Past, m: Moment): Html => {
  const shares = past.series.memory?.map((used) =>
    used === null || !memory?.total ? null : used / memory.total,
  )
  return curvePanel(
    { ...past, series: { ...past.series, memory: shares ?? [] } },
    {
      id,
      title: `${shown(name)}, last day`,
      kind: 'percent',
      series: [
        { key: 'cpu', words: 'CPU' },
        { key: 'memory', words: 'memory' },
      ],
    },
    [],
    m,
  )
}
