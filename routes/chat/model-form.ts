/** The form that connects a model, and the settings that it stands for. */

import * as z from 'zod'
import { cloudProviders, localPresets } from '../../lib/assistant/llm/providers/registry.ts'
import type { ConfigChanges } from '../../lib/base/config/edit-file.ts'
import type { ModelsConfig } from '../../lib/base/config/model-settings.ts'
import { claudeDefaults, localAt } from '../../lib/base/config/schema.ts'
import { AppError } from '../../lib/base/errors.ts'
import { parseAmount, whyUnclear } from '../../lib/base/input/values.ts'
import { LONGEST_SECRET } from '../../lib/safety/secrets/secrets.ts'
import { ownPassword } from '../account/demand-password.ts'
import { maybe, maybeWhole } from '../http/fields.ts'

export const presets = [...localPresets, ...cloudProviders]

export const modelForm = () =>
  z.strictObject({
    preset: z.enum(presets.map(({ name }) => name)),
    url: maybe(500).meta({ description: 'The address of a local server' }),
    model: maybe(200),
    contextTokens: maybeWhole(512, 10_000_000),
    priceIn: maybe(20).meta({ description: 'US dollars per million tokens' }),
    priceOut: maybe(20),
    key: maybe(LONGEST_SECRET).meta({ description: 'Empty: the stored one' }),
    logs: z
      .literal('allow')
      .optional()
      .meta({ description: 'A paid model may read logs and the settings of guests' }),
    files: z
      .literal('allow')
      .optional()
      .meta({ description: 'A paid model may read the files of services unasked' }),
    ...ownPassword(),
  })
type Form = z.infer<ReturnType<typeof modelForm>>

export type ModelConnection = {
  /** The changed settings with a key; undefined stands for the stored one. */
  settings(apiKey?: string): ModelsConfig
  changes: ConfigChanges
  /** The name of its key in the secret store. */
  secret: string
}

/** `now`: the settings in use. Throws `invalid`. */
export const connectionOf = (form: Form, now: ModelsConfig): ModelConnection => {
  if (localPresets.some(({ name }) => name === form.preset)) return localConnection(form, now)
  return form.preset === 'claude' ? claudeConnection(form, now) : cloudConnection(form, now)
}

const claudeConnection = (
  { model, priceIn, priceOut }: Form,
  now: ModelsConfig,
): ModelConnection => {
  const claude = { ...claudeDefaults, ...now.claude }
  const changes: ConfigChanges = now.cloud ? { 'llm.cloud': undefined } : {}
  const complex = model?.trim() || claude.models.complex
  const hasPrice = Boolean(priceIn || priceOut)
  // The name of a model with a price becomes a key of the file.
  if (hasPrice && !/^[\w-]+$/.test(complex))
    throw new AppError('invalid', 'Enter the name of a model, such as claude-opus-5-6.')
  if (complex !== claude.models.complex) {
    claude.models = { ...claude.models, complex }
    changes['llm.claude.models.complex'] = complex
  }
  if (hasPrice) {
    const price = { in: priceOf(priceIn), out: priceOf(priceOut) }
    claude.prices = { ...claude.prices, [complex]: price }
    Object.assign(changes, below(`llm.claude.prices.${complex}`, price))
  }
  return {
    settings: (apiKey) => ({ cloud: undefined, claude: { ...claude, apiKey } }),
    changes,
    secret: 'claude-key',
  }
}

const localConnection = (
  { url = '', model, contextTokens }: Form,
  now: ModelsConfig,
): ModelConnection => {
  const defaults = localAt(url.trim())
  if (!defaults || new URL(defaults.url).password)
    throw new AppError('invalid', 'Enter an address such as http://192.168.1.60:8080.')
  const given = { url: defaults.url, model: model?.trim() || undefined, contextTokens }
  return {
    settings: (apiKey) => ({ local: { ...defaults, ...now.local, ...given, apiKey } }),
    changes: below('llm.local', given),
    secret: 'local-key',
  }
}

const cloudConnection = (form: Form, { cloud }: ModelsConfig): ModelConnection => {
  const { preset: provider, contextTokens } = form
  const model = form.model?.trim()
  if (!model) throw new AppError('invalid', 'Enter the name of the model.')
  const price = { in: priceOf(form.priceIn), out: priceOf(form.priceOut) }
  const baseUrl = cloud?.provider === provider ? cloud.baseUrl : undefined
  const given = { provider, model, contextTokens, baseUrl }
  return {
    settings: (apiKey) => ({ cloud: { ...given, price, apiKey } }),
    changes: { ...below('llm.cloud', given), ...below('llm.cloud.price', price) },
    secret: `${provider}-key`,
  }
}

const priceOf = (typed = ''): number => {
  const price = parseAmount(typed, { unit: 'dollars' })
  if (price !== undefined && price >= 0) return price
  const why = whyUnclear(typed) ?? 'Enter both prices, such as 0.25. The budget needs them'
  throw new AppError('invalid', `${why}.`)
}

const below = (path: string, values: object): ConfigChanges =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [`${path}.${name}`, value]))
