/** Which model is chosen, and which reason is given. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ProviderPause } from '../../../../lib/assistant/llm/circuit-breaker.ts'
import {
  choose,
  type ModelKnowledge,
  type RoutingRequest,
} from '../../../../lib/assistant/llm/router.ts'
import type { ModelProviderName } from '../../../../lib/assistant/llm/types.ts'

const router = suite('llm: router')

const rest: ProviderPause = {
  kind: 'overloaded',
  reason: 'Claude has an internal error (529).',
  leftMs: 12_000,
  isFirm: false,
}
const both: ModelKnowledge = {
  cloud: {
    provider: 'claude',
    title: 'Claude',
    routine: 'haiku',
    complex: 'sonnet',
    window: () => 1_000_000,
    hasPrice: () => true,
  },
  local: { provider: 'local', model: 'qwen', window: 8192 },
  keepsPrivate: false,
  hasConsent: () => true,
  pauseOf: () => undefined,
  exhausted: undefined,
  isBudgeted: true,
}
const spent = { span: 'day' as const, limit: 1, spent: 1.02, unpriced: 0, until: 0 }
const resting = (who: ModelProviderName, more: Partial<ProviderPause> = {}) => ({
  pauseOf: (provider: ModelProviderName) => (provider === who ? { ...rest, ...more } : undefined),
})

const said = (
  wanted: RoutingRequest,
  known: Partial<ModelKnowledge> = {},
  tried: ModelProviderName[] = [],
) => {
  const { choice, reason } = choose(wanted, { ...both, ...known }, new Set(tried))
  return `${choice?.model ?? 'nobody'}: ${reason}`
}

router('routine requests go to the local model, several steps and failures to Claude', () => {
  assert.is(said({}), 'qwen: Routine request: local model.')
  assert.is(said({ weight: 'complex' }), 'sonnet: Complex request: Claude.')
  assert.is(said({ localFailed: true }), 'haiku: The local model failed, so Claude is used.')
})

router('a single model is always chosen', () => {
  assert.is(said({}, { local: undefined }), 'haiku: Claude is the only model.')
  assert.is(
    said({ weight: 'complex' }, { cloud: undefined }),
    'qwen: The local model is the only model.',
  )
})

router('without a model the reason is plain', () => {
  assert.is(said({}, { cloud: undefined, local: undefined }), 'nobody: No model is configured.')
})

router('private text is only sent to the local model, in every case', () => {
  const keepsPrivate = true
  const wanted: RoutingRequest = { isPrivate: true, weight: 'complex', localFailed: true }
  assert.is(
    said(wanted, { keepsPrivate }),
    'qwen: The request is private, so only the local model may be used.',
  )
  assert.is(
    said(wanted, { keepsPrivate, local: undefined }),
    'nobody: The request is private, so only the local model may be used. No local model is configured.',
  )
  assert.is(said(wanted, { keepsPrivate }, ['local']), 'nobody: ')
  assert.match(said(wanted), /^sonnet/, 'Claude may be used unless keepsPrivate is set')
})

router('when the budget is spent the local model takes over', () => {
  assert.is(
    said({ weight: 'complex' }, { exhausted: spent }),
    "qwen: The day's 1.00\u2009USD for paid models is spent. Wait until midnight, or raise llm.budget.dayUsd. Using the local model instead.",
  )
  assert.is(said({}, { exhausted: spent }), 'qwen: Routine request: local model.')
  assert.is(
    said({}, { exhausted: spent, local: undefined }),
    "nobody: The day's 1.00\u2009USD for paid models is spent. Wait until midnight, or raise llm.budget.dayUsd.",
  )
  assert.match(
    said({}, { exhausted: { ...spent, limit: 0 }, local: undefined }),
    /budget for paid models is 0/,
  )
})

router('a model with an unknown price is not used under a budget', () => {
  const cloud = { ...both.cloud!, hasPrice: (model: string) => model !== 'sonnet' }
  assert.is(
    said({ weight: 'complex' }, { cloud }),
    'qwen: The price of sonnet is unknown, so the budget cannot be kept. Using the local model instead.',
  )
  assert.match(said({ weight: 'complex' }, { cloud, isBudgeted: false }), /^sonnet/)
})

router('a model that has just failed is paused, and the other takes over', () => {
  assert.match(
    said({ weight: 'complex' }, resting('claude')),
    /^qwen: Claude has an internal error .* paused for another 12\u2009s\. Using the local model instead\.$/,
  )
  assert.match(
    said({}, resting('local', { reason: 'The local model is out.' })),
    /^haiku: .*Using Claude/,
  )
})

router('a single model is tried again despite a pause, unless it is certain to fail', () => {
  assert.match(said({}, { local: undefined, ...resting('claude') }), /^haiku: .*No other model/)
  const firm = choose({}, { ...both, local: undefined, ...resting('claude', { isFirm: true }) })
  assert.is(firm.choice, undefined)
  assert.is('retryAfterMs' in firm && firm.retryAfterMs, 12_000)
})

router('no model is asked the same question twice', () => {
  assert.match(
    said({}, {}, ['local']),
    /^haiku: The local model has just failed\. Using Claude instead\.$/,
  )
  assert.is(said({}, {}, ['local', 'claude']), 'nobody: ')
  assert.match(said({}, { exhausted: spent }, ['local']), /^nobody: The day's 1.00\u2009USD/)
})

router.run()
