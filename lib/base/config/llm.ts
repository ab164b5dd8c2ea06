/**
 * Reads the model settings, except keys (`secrets.ts`). The address of a local model in the environment
 * is enough, even without a file.
 */

import type { Mistake } from '../yaml/parse-yaml.ts'
import type { LlmConfig } from './model-settings.ts'
import { claudeDefaults, defaults, exampleFor, localAt } from './schema.ts'
import type { FileReading } from './yaml-file.ts'

type Env = Record<string, string | undefined>

/** `reading` is undefined if there is no file. Adds mistakes to the list. */
export const llmOf = (
  reading: FileReading | undefined,
  env: Env,
  mistakes: Mistake[],
): LlmConfig => {
  // If another part of the file is invalid, the defaults are used here: the file is refused anyway.
  const {
    claude,
    local: configured,
    budget,
    agentBudget,
    ...rest
  } = reading?.shape?.llm ?? defaults().llm
  const url = env.JARVIS_LOCAL_URL?.trim()
  const fromEnv = url ? localAt(url) : undefined
  const local = fromEnv ? { ...fromEnv, ...configured, url: fromEnv.url } : configured
  if (url && !fromEnv)
    mistakes.push({
      path: 'JARVIS_LOCAL_URL',
      text: 'not a valid address',
      good: exampleFor(['llm', 'local', 'url']),
    })
  return {
    claude: withoutKey(claude ?? claudeDefaults),
    local: local && withoutKey(local),
    budget: { dayUsd: budgetLimit(budget.dayUsd), monthUsd: budgetLimit(budget.monthUsd) },
    agentBudget: {
      dayUsd: budgetLimit(agentBudget.dayUsd ?? ownOr('dayUsd', budget.dayUsd)),
      monthUsd: budgetLimit(agentBudget.monthUsd ?? ownOr('monthUsd', budget.monthUsd)),
    },
    ...rest,
  }
}

const withoutKey = <T extends { apiKey?: unknown; apiKeyFile?: unknown }>({
  apiKey: _,
  apiKeyFile: __,
  ...rest
}: T) => rest

const budgetLimit = (given: number | 'off') => (given === 'off' ? undefined : given)

const AGENT_DEFAULTS = { dayUsd: 10, monthUsd: 100 }

/** An owner who has changed `llm.budget` may have meant agents, so that limit is their default too. */
const ownOr = (key: keyof typeof AGENT_DEFAULTS, limit: number | 'off') =>
  limit === defaults().llm.budget[key] ? AGENT_DEFAULTS[key] : limit
