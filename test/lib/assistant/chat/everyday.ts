/** Reads and scores the list of everyday messages, `everyday.txt`. */
import { readFileSync } from 'node:fs'
import type { OrderCall } from '../../../../lib/assistant/chat/intents/orders.ts'
import { createIntents } from '../../../../lib/assistant/chat/intents.ts'
import type { Scene } from './scenes.ts'

type Kind = 'do' | 'offer' | 'says' | 'never'
export type Everyday = { message: string; kind: Kind; expected: string }

export const everyday: Everyday[] = readFileSync(new URL('./everyday.txt', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line && !/^[#[]/.test(line))
  .map((line) => {
    const [message = '', result = ''] = line.split(' | ')
    const [kind = '', ...rest] = result.split(' ')
    return { message, kind: kind as Kind, expected: rest.join(' ') }
  })

/** `left`: not understood. `unwanted`: runs something that was not asked for. */
export type Mark = 'right' | 'left' | 'wrong' | 'unwanted'

const intents = createIntents()
const flat = (text: string) => text.replace(/\u2009/g, ' ').toLowerCase()

const callText = ({ tool, args, timing }: OrderCall): string => {
  const call = [tool, ...Object.entries(args).map(([k, v]) => `${k}=${v}`)].join(' ')
  if (!timing) return call
  if (timing.kind === 'at') return `${call} ${timing.time === '02:00' ? 'tonight' : timing.time}`
  return `${call}${timing.kind === 'for' ? ' then guest_start' : ''} in ${timing.ms / 60_000} min`
}

/** The answer without a model. */
export const scoreMessage = ({ message, kind, expected }: Everyday, scene: Scene) => {
  const rule = intents.order(message, scene) ?? intents.answer(message, scene)
  const answer = rule ?? intents.suggest(message, scene)
  const call = answer.call && callText(answer.call)
  const said = call ?? [answer.text, ...(answer.offers ?? [])].join(' · ')
  const mark = (): Mark => {
    if (call !== undefined) {
      if (kind !== 'do') return 'unwanted'
      return call.replace(/ name=manual-[\d-]+$/, '') === expected ? 'right' : 'unwanted'
    }
    if (kind === 'never') return rule && !rule.isUnsure ? 'wrong' : 'right'
    if (kind === 'do') return rule && !rule.offers ? 'wrong' : 'left'
    if (kind === 'offer') return answer.offers?.includes(expected) ? 'right' : 'left'
    const has = expected
      .split(', ')
      .every((part) => part.split(' or ').some((word) => flat(answer.text).includes(flat(word))))
    return has ? 'right' : rule && !rule.offers ? 'wrong' : 'left'
  }
  return { message, mark: mark(), said }
}
