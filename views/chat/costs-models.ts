/** What each model has cost this month. */

import type { Costs } from '../../lib/assistant/llm/costs.ts'
import { dollars, dollarsParts, percent } from '../../lib/base/format.ts'
import { figure } from '../components/number-with-unit.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { tokens } from './token-count.ts'

type ModelCosts = Costs['models'][number]

const readBy = (m: ModelCosts) => m.in + m.cacheRead + m.cacheWrite

/** Fraction of the input tokens that came from the cache. */
const cachedShare = (m: ModelCosts): number | undefined =>
  readBy(m) > 0 ? m.cacheRead / readBy(m) : undefined

const costWords = (m: ModelCosts): string =>
  m.provider === 'local' ? 'local' : m.unpriced === m.calls ? 'unknown' : dollars(m.usd)

/** `+ ?` = the price of some calls is not known. */
const costOf = (m: ModelCosts): Html | string => {
  if (m.provider === 'local' || m.unpriced === m.calls) return costWords(m)
  return m.unpriced > 0 ? `${dollars(m.usd)} + ?` : figure(dollarsParts(m.usd))
}

export const modelsTable = createTable<ModelCosts>({
  columns: [
    { key: 'model', head: 'Model', isRowHead: true, text: (m) => shown(m.model) },
    { key: 'calls', head: 'Calls', text: (m) => String(m.calls), align: 'right' },
    { key: 'in', head: 'In', text: (m) => tokens(readBy(m)), align: 'right' },
    { key: 'cached', head: 'Cached', html: (m) => percent(cachedShare(m)), align: 'right' },
    { key: 'out', head: 'Out', text: (m) => tokens(m.out), align: 'right' },
    { key: 'cost', head: 'Cost', text: costWords, html: costOf, align: 'right' },
  ],
})
