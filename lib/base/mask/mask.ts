/**
 * Masks secrets in everything that leaves Jarvis. The known values belong to the process, so that no
 * error and no log can be made without them. Mask before cutting a text: half a secret is not found.
 */
import { encodingsOf, isDistinct, partsOf } from './forms.ts'
import { SECRET_PATTERNS, TOKENS } from './patterns.ts'
import type { TextRange } from './shapes.ts'

export const STARS = '***'
/** For the output of agents. It must not occur in ordinary text, as stars do in Markdown. */
export const DOTS = '••••'

/** The longest first: one secret may be a part of another. */
const formsOf = (values: Iterable<string>, counts: (part: string) => boolean): string[] =>
  [...new Set([...values].flatMap(partsOf).filter(counts).flatMap(encodingsOf))].sort(
    (a, b) => b.length - a.length,
  )

/** Around a masked password, Base64 still holds the user and some bits of the password. */
const REST_OF_BASIC = /(\bbasic )[\w+/-]{0,400}(?:\*{3}|•{4})[\w+/*•-]*={0,2}/gi

const replaced = (text: string, forms: readonly string[], sign: string): string => {
  const masked = forms.reduce(
    (rest, form) => (rest.includes(form) ? rest.replaceAll(form, sign) : rest),
    text,
  )
  return masked === text ? text : masked.replace(REST_OF_BASIC, `$1${sign}`)
}

const holders = new Set<Set<string>>()
let knownForms: string[] | undefined

export type KnownSecrets = {
  /** From now on these values are masked everywhere, unless they are short or plain words. */
  add(values: readonly string[]): void
  close(): void
}

export const openKnownSecrets = (): KnownSecrets => {
  const own = new Set<string>()
  holders.add(own)
  return {
    add(values) {
      if (values.some((value) => !own.has(value))) knownForms = undefined
      for (const value of values) own.add(value)
    },
    close() {
      holders.delete(own)
      knownForms = undefined
    },
  }
}

const listKnownForms = (): string[] => {
  knownForms ??= formsOf(
    [...holders].flatMap((values) => [...values]),
    isDistinct,
  )
  return knownForms
}

/** Only the values that Jarvis knows, for text that must otherwise stay exact. JSON stays valid. */
export const withoutKnownSecrets = (text: string): string => replaced(text, listKnownForms(), STARS)

export const findKnownSecrets = (text: string): TextRange[] => {
  const spans: TextRange[] = []
  for (const form of listKnownForms())
    for (let at = text.indexOf(form); at >= 0; at = text.indexOf(form, at + form.length))
      spans.push([at, at + form.length])
  return spans
}

/** Shorter values are in every text. */
const SHORTEST_SENT = 4

/**
 * Masks known values and what looks like a password. `sent`: what the author of the text was given, which
 * is masked even if it is a plain word.
 */
export const withoutSecrets = (
  text: string,
  sent: readonly (string | undefined)[] = [],
): string => {
  const given = sent.filter((value) => value !== undefined)
  const forms = formsOf(given, (part) => part.length >= SHORTEST_SENT)
  const rest = withoutKnownSecrets(replaced(text, forms, STARS))
  if (!/[\s=:_-]/.test(rest)) return rest
  return SECRET_PATTERNS.reduce((shown, shape) => shown.replace(shape, `$1${STARS}`), rest)
}

/** A copy of a JSON value with all its strings masked. */
export const valueWithoutSecrets = <T>(
  value: T,
  mask: (text: string) => string = withoutSecrets,
): T =>
  JSON.parse(JSON.stringify(value), (_, member: unknown) =>
    typeof member === 'string' ? mask(member) : member,
  ) as T

/** Shorter values would match ordinary words in source code. */
const SHORTEST_IN_CODE = 8

/** For what an agent writes: these values and tokens, and no patterns, which would change its code. */
export const createMask = (values: readonly string[]): ((text: string) => string) => {
  const forms = formsOf(values, (part) => part.length >= SHORTEST_IN_CODE)
  return (text) => replaced(text, forms, DOTS).replace(TOKENS, DOTS)
}

/** For output that arrives in pieces. Passes on whole lines, so that no secret is split. */
export const createLineMask = (
  values: readonly string[],
  write: (text: string) => void,
): { add(text: string): void; end(): void } => {
  const whole = values.map((value) => value.trim()).filter((value) => value !== '')
  const forms = formsOf(values, (part) => part.length >= SHORTEST_SENT || whole.includes(part))
  let held = ''
  const pass = (end: number) => {
    if (end > 0) write(withoutSecrets(replaced(held.slice(0, end), forms, STARS)))
    held = held.slice(end)
  }
  return {
    add(text) {
      held += text
      pass(held.lastIndexOf('\n') + 1)
    },
    end: () => pass(held.length),
  }
}
