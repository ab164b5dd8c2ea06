/** What a call of a model has used and cost. The chat and the coding agents count it alike. */

/** Tokens of one call. `in` excludes tokens read from or written to the cache. */
export type TokenUsage = {
  in: number
  out: number
  cacheRead: number
  cacheWrite: number
  /** False if the stream broke before the count arrived; `out` is then an estimate. */
  exact: boolean
}

export type Pricing = {
  /** US dollars. Null if unknown. Local models cost 0. */
  costOf(provider: string, model: string, usage: TokenUsage): number | null
}
