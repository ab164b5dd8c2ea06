/** The time that a question is about: "last night", "this week", "in the past 3 hours". */
import { days, hours } from '../../../base/clock.ts'
import { dueAtOf } from './timing.ts'

/** Milliseconds since 1970. `name` begins a sentence. */
export type NamedPeriod = { name: string; from: number; to: number }

export const isIn = (span: NamedPeriod | undefined, at: number): boolean =>
  !span || (at >= span.from && at <= span.to)

export const lastHours = (n: number, now: number): NamedPeriod => ({
  name: n === 1 ? 'In the last hour' : `In the last ${n > 48 ? `${n / 24} days` : `${n} hours`}`,
  from: now - hours(n),
  to: now,
})

const HOURS: Record<string, number> = { h: 1, d: 24, w: 168, m: 720 }

export const SPAN =
  /\b(?:(?:last|past|this|for a|(?:in|over) (?:a|the)) (?:(\d{1,3}|few|couple(?: of)?) ?)?(h|hours?|hrs?|d|days?|weeks?|wk|weekend|months?)|(\d{1,3}) ?(h|hours?|hrs?|d|days?)|(?:last )?night(?:'?s)?|overnight|tonight|today(?:'?s)?|this morning|(?:since )?yesterday(?:'?s)?|lately|recently|(?:since|on|last) (?:mon|tues|wednes|thurs|fri|satur|sun)day)\b/

/** `phrase` has matched `SPAN`. Undefined if it can mean the future. */
export const spanOf = (phrase: string, now: number, timeZone: string): NamedPeriod | undefined => {
  const last = (time: string, before = now) =>
    dueAtOf({ kind: 'at', time }, before - days(1), timeZone)
  const [, amount, unit, bareAmount, bareUnit] = SPAN.exec(phrase) ?? []
  if (unit ?? bareUnit) {
    const given = amount ?? bareAmount ?? '1'
    return lastHours((Number(given) || 3) * HOURS[(unit ?? bareUnit)![0]!]!, now)
  }
  if (/lately|recently|(since|on|last) \w+day$(?<!yesterday)/.test(phrase))
    return lastHours(HOURS.w!, now)
  const midnight = last('00:00')
  if (/today|morning/.test(phrase)) return { name: 'Today', from: midnight, to: now }
  if (/yesterday/.test(phrase))
    return { name: 'Since yesterday', from: last('00:00', midnight - 1), to: now }
  const evening = last('20:00', phrase === 'tonight' ? now : midnight)
  if (phrase === 'tonight' && evening < last('14:00')) return undefined
  return {
    name: 'In the night',
    from: evening,
    to: Math.min(now, dueAtOf({ kind: 'at', time: '08:00' }, evening, timeZone)),
  }
}
