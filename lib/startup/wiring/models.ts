import { askForLogs } from '../../assistant/llm/ask-for-logs.ts'
import { mayReadLogs } from '../../assistant/llm/file-consent.ts'
import { createLlm } from '../../assistant/llm/llm.ts'
import { summariseWith } from '../../assistant/llm/summarise.ts'
import { createMemory } from '../../assistant/memory/memory.ts'
import type { OnStop } from '../../base/cleanup.ts'
import { modelFailures } from '../../incidents/own-health.ts'
import { withStoredKeys } from '../../safety/secrets/model-keys.ts'
import type { Needs } from './services.ts'

type ForModels = Needs<'config' | 'db' | 'clock' | 'log' | 'bus' | 'schedule' | 'secrets'> &
  Needs<'incidents' | 'stop' | 'safety'>

/** The language models, and the memory that they sum up. */
export const openModels = (services: ForModels, onStop: OnStop) => {
  const { config, db, clock, log, bus, schedule, secrets, incidents, stop } = services
  const { settings } = services.safety
  const { timeZone } = config
  const llm = createLlm({
    config: withStoredKeys(config.llm, secrets),
    db,
    clock,
    log,
    timeZone,
    bus,
    hasConsent: (provider) => mayReadLogs(settings.get(), provider),
  })
  secrets.onChange(() => llm.retryNow())
  onStop(() => llm.close())
  incidents.watchOwn(() => modelFailures(llm.lastingFailures()))
  schedule.at('llm: delete old calls', '17 4 * * *', () => llm.sweep())
  stop.onChange(({ state }) => {
    // The tool calls of a running answer would be refused anyway.
    if (state.pressed) llm.cancelAll()
  })
  const memory = createMemory({
    db,
    clock,
    log,
    timeZone,
    summarise: (texts, signal) => summariseWith(llm, texts, signal),
  })
  onStop(() => memory.close())
  schedule.at('memory: summarise and delete old entries', '7 4 * * *', async () => {
    await memory.consolidate()
    memory.sweep()
  })
  return { llm, memory }
}

export const scheduleModelQuestion = (
  services: Needs<'schedule' | 'llm' | 'safety' | 'alerts'>,
): void => {
  services.schedule.every('llm: ask for the consent to logs', { seconds: 600 }, () =>
    askForLogs(services),
  )
}
