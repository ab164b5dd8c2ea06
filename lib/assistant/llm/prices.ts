/**
 * Prices of models, from a dated table. A model that is not in the table has an unknown price, not
 * zero.
 */
import { readFileSync } from 'node:fs'
import { parse } from 'yaml'
import * as z from 'zod'
import type { Pricing, TokenUsage } from '../../base/model-usage.ts'

const price = z.number().min(0)
const table = z.strictObject({
  asOf: z.string(),
  source: z.string(),
  models: z.record(
    z.string(),
    z.strictObject({
      in: price,
      out: price,
      cacheRead: price,
      cacheWrite: price,
      long: z.strictObject({ over: z.number().int().min(1), in: price, out: price }).optional(),
      window: z.number().int().min(1).optional(),
      thinking: z.enum(['disabled', 'between_tools']).optional(),
    }),
  ),
})

export type ModelFacts = z.infer<typeof table>['models'][string]
export type Prices = Pricing & {
  /** `2026-11-20` */
  asOf: string
  source: string
  models: string[]
  /** Undefined if the model is not in the table. */
  facts(model: string): ModelFacts | undefined
}

/** Reads `prices.yaml` next to this file or the bundle. Throws if it is invalid. */
export const readPrices = (): Prices => {
  const text = readFileSync(new URL('./prices.yaml', import.meta.url), 'utf8')
  // The core schema keeps an unquoted date as a string.
  const { asOf, source, models } = table.parse(parse(text, { schema: 'core' }))
  const byName = new Map(Object.entries(models))
  const facts = (model: string) => byName.get(model) ?? byName.get(model.replace(/-\d{8}$/, ''))
  return {
    asOf,
    source,
    models: [...byName.keys()],
    facts,
    costOf: (provider, model, usage) => (provider === 'local' ? 0 : costBy(facts(model), usage)),
  }
}

/** US dollars. Null if the price is unknown. */
export const costBy = (known: ModelFacts | undefined, usage: TokenUsage): number | null => {
  if (!known) return null
  const prompt = usage.in + usage.cacheRead + usage.cacheWrite
  const rate = known.long && prompt > known.long.over ? known.long : known
  const input = usage.in + usage.cacheRead * known.cacheRead + usage.cacheWrite * known.cacheWrite
  return (input * rate.in + usage.out * rate.out) / 1_000_000
}
