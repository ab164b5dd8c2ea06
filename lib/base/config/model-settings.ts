/** The settings of models, as lib/base/config/llm.ts resolves them. */

/** A key that can be set, changed and removed while the server runs. */
export type StoredKey = { exists(): boolean; read(usedBy: string): string | undefined }

export type ApiKey = string | StoredKey

export type BudgetLimits = {
  /** US dollars. Undefined means no limit. */
  dayUsd?: number | undefined
  monthUsd?: number | undefined
}

export type LocalConfig = {
  /** With or without `/v1`. */
  url: string
  /** Model name on the server. Default: the one that is loaded. */
  model?: string | undefined
  apiKey?: ApiKey | undefined
  /** Overrides the context window that the server reports. */
  contextTokens?: number | undefined
  loadMinutes: number
  firstMinutes: number
  pauseSeconds: number
}

export type CloudConfig = {
  provider: string
  model: string
  apiKey?: ApiKey | undefined
  baseUrl?: string | undefined
  contextTokens?: number | undefined
  /** US dollars per million tokens. */
  price?: { in: number; out: number } | undefined
}

export type ModelsConfig = {
  /** Claude is used while there is a key. */
  claude?:
    | {
        apiKey?: ApiKey | undefined
        baseUrl: string
        models: { routine: string; complex: string }
        /** They count before the price list, by the name of the model. */
        prices?: Record<string, CloudConfig['price']> | undefined
      }
    | undefined
  local?: LocalConfig | undefined
  /** Takes the place of Claude. */
  cloud?: CloudConfig | undefined
}

export type LlmConfig = ModelsConfig & {
  budget: BudgetLimits
  agentBudget: BudgetLimits
  /** Whether private text may be sent to a paid provider. */
  private: 'local' | 'any'
}
