/** Finds an order among other words. It never runs: it comes back as a button that names its target. */
import { timeOfDay } from '../../../base/format.ts'
import { parseKey } from '../../../base/keys.ts'
import { guestRef } from '../../../base/sites.ts'
import type { IntentContext } from '../lookups/saying.ts'
import { en } from './languages/en.ts'
import {
  ASKING,
  ASKS_ADVICE,
  clausesOf,
  LATER,
  looseVerbs,
  NOT_MEANT,
  OTHER_OBJECT,
  PAST,
  POLITE,
  REPEATED,
  WITHDRAWN,
} from './languages/en-orders.ts'
import type { Verb } from './languages/language.ts'
import type { QuestionSubject } from './names.ts'
import { MOST_OFFERS, readOrder, wordsFor } from './orders.ts'
import { type LastQuestion, subjectsOf } from './question.ts'
import { type Clause, hasTag, joined, type ParsedText, UNKNOWN, withoutLead } from './reading.ts'
import { serviceName } from './service-targets.ts'
import { uniqueName } from './site-names.ts'
import { readTiming } from './timing.ts'
import { foldCase } from './vocabulary.ts'

export type LooseOrder = {
  verb: Verb
  /** `unmeant`: withdrawn, negated, hypothetical, quoted or past. */
  mood: 'now' | 'later' | 'repeated' | 'unmeant'
  subjects: QuestionSubject[]
  offers: string[]
}

/** Lower case, with "do not" spelt out. */
export const plainOf = (message: string): string =>
  foldCase(message)
    .replace(/\b(do|did|does)n'?t\b/g, '$1 not')
    .replace(/\s+/g, ' ')
    .trim()

export const verbIn = (clause: string): Verb | undefined =>
  looseVerbs.find(([, words]) => words.test(clause))?.[0]

/** Not in "shut adguard off the site will not load", where the comma is missing. */
const isNegated = (clause: string, verb: Verb): boolean => {
  const at = clause.search(looseVerbs.find(([one]) => one === verb)![1])
  if (verb !== 'noOnboot' && verb !== 'mute' && /^(do not|never)\b/.test(clause)) return true
  return (
    verb !== 'noOnboot' &&
    !/^i do not need .* any ?more/.test(clause) &&
    /\b(not|never|no need|without|avoid|cancel|abort|call off|skip)\b|^no $/.test(
      clause.slice(0, at),
    )
  )
}

/** The value for `Y` in the form of the verb. */
const valueFor = (verb: Verb, text: string, target: QuestionSubject): string | undefined => {
  const guest = target.kind === 'guest' ? target.guest : undefined
  const isAdded = /\b(add|another|extra|by)\b|\d ?\w* more\b/.test(text)
  const sign = /\b(lower|reduce|cut|drop|shrink)\b/.test(text) ? -1 : 1
  const changed = (amount: number, now = NaN) => (isAdded ? now + sign * amount : amount)
  const [, amount, unit] =
    [
      ...text
        .replace(/\bto (256|512|768|\d{4,5})$/, '$1mb')
        .matchAll(/\b(\d[\d.]*) ?([mg])(?:i?b|igs?)?\b/g),
    ].at(-1) ?? []
  if (verb === 'memory') {
    const now = guest?.memory && guest.memory.total / 2 ** 20
    const mib = /\bdouble\b/.test(text)
      ? 2 * Number(now)
      : changed(Number(amount) * (unit === 'g' ? 1024 : 1), now)
    return mib % 1024 === 0 ? `${mib / 1024}gb` : `${mib}mb`
  }
  if (verb === 'disk' || verb === 'diskBy') return `${amount}${unit}b`
  if (verb === 'cores') {
    const [, given, to] =
      /\b(\d\d?) ?(?:more |extra )?(?:cores?|v?cpus?)|\b(?:to|by) (\d\d?)\b/.exec(text) ?? []
    return String(changed(Number(given ?? to ?? (isAdded ? 1 : NaN)), guest?.cores))
  }
  const named = {
    snapshot: /\b(?:called|named|call it|name it|as) ([\w-]+)/,
    rollback: /\bto (?:the |snapshot )*([\w-]+)(?: snap\w*)?\W*$/,
    tag: /\b(?:as|with) (\S+)$|\btag (\S+) (?:to|on)\b|(\S+) tag (?:to|on)\b|\btag \S+ (\S+)$/,
    untag: /\btag (?!from|off)(\S+) (?:from|off)|(\S+) tag\b/,
  }[verb as string]
  return named?.exec(text.replace(/["']/g, ''))?.slice(1).find(Boolean)
}

const TIME = new RegExp(en.orders.later.source.replace(/\$$/, '\\b'), 'g')

/** The time as an order spells it, empty for now. Undefined if it cannot be planned. */
const timeOf = (
  said: string,
  verb: Verb,
  { snapshot, timeZone }: IntentContext,
): string | undefined => {
  const text = said.replace(/\bat midnight\b/, 'at 00:00').replace(/\bat noon\b/, 'at 12pm')
  const time =
    text.match(TIME)?.findLast((one) => /\d|\ban? /.test(one)) ?? text.match(TIME)?.[0] ?? ''
  if (verb === 'mute') {
    if (/\b(at|from|starting) (\d|tonight|tomorrow)/.test(text)) return undefined
    if (time.startsWith('for ')) return time
    if (/\b(next|one) hour\b/.test(text)) return 'for an hour'
    const isLong = /\b(tomorrow|morning|night|tonight|today|day)\b/.test(text)
    return /\bweek\b/.test(text)
      ? 'for 7 days'
      : /\bweekend\b/.test(text)
        ? 'for 3 days'
        : isLong
          ? 'for 12 hours'
          : 'for 2 hours'
  }
  const timing = time.startsWith('at ') ? readTiming(time, en) : undefined
  // The next such time is tomorrow if it has passed today.
  const day =
    timing?.kind === 'at' && timing.time <= timeOfDay(snapshot.now, timeZone)
      ? /\b(tonight|tomorrow( morning)?)\b/
      : /\btonight\b/
  return LATER.test(text.replace(time, '').replace(time ? day : '', '')) ? undefined : time
}

const { guest: GUEST, qemu: VM, lxc: CONTAINER } = en.orders.kinds

const namesAsGuest = (clause: string, vmid: number): boolean =>
  clause
    .split(/\W+/)
    .some((word) => `${GUEST} ${VM} ${CONTAINER} ${vmid}`.split(' ').includes(word))

/** What people call a problem, and the kinds that they mean. */
const PROBLEM_WORDS = [
  [/\b(storage|disk|space|full)\b/, /[.-](?:disk|filesystem|full|filling|space)$/],
  [/\b(temp\w*|hot|heat)\b/, /hot/],
  [/\bbackup (alert|warning)/, /backup/],
] as const

const updatesOfAll = (words: string[]): string[] => {
  const [ofNodes, ofGuests] = [hasTag(words, 'node'), hasTag(words, 'guest', 'ct', 'vm')]
  return [
    ...(ofGuests || !ofNodes ? ['update all guests'] : []),
    ...(ofNodes || !ofGuests ? ['update all nodes'] : []),
  ]
}

export const looseOrder = (
  message: string,
  reading: ParsedText,
  before: LastQuestion | undefined,
  world: IntentContext,
  read: (clause: string) => ParsedText | undefined,
): LooseOrder | undefined => {
  const { snapshot, services } = world
  const text = plainOf(message).replace(
    /\b(called|named|as|with|tag|it) ["“]([\w-]+)["”]/g,
    '$1 $2',
  )
  const orders = clausesOf(text).flatMap((clause) => {
    const own = joined(read(clause)?.clauses ?? [])
    // The second try has typing mistakes corrected.
    const isOfUpdates =
      /^(do|run) (it|that|them|those)\b/.test(clause) && before?.words.includes('update')
    const isOneMore = /^(make|take|do|create|run) (a new |another )?one\b/.test(clause)
    const said =
      (isOfUpdates ? 'update' : undefined) ??
      (['backup', 'snapshot'] as const).find((one) => isOneMore && before?.words.includes(one)) ??
      verbIn(clause) ??
      (own.unknown.length === 0
        ? verbIn(
            own.words
              .slice(0, 1)
              .join()
              .replace(/^(backup|snapshot|update|upgrade|patch)$/, ''),
          )
        : undefined)
    const isOfDisk =
      said === 'memory' &&
      !/\b(ram|mem|memory)\b/.test(clause) &&
      /\b(disk|space|storage|full)\b/.test(`${text} ${before?.words.join(' ')}`)
    const verb = isOfDisk ? (/\b(to|it) \d/.test(clause) ? 'disk' : 'diskBy') : said
    const isAsking =
      !WITHDRAWN.test(clause) &&
      ASKING.test(clause.replace(/^(and|so|btw|also) /, '')) &&
      !/^when \S+ .* (is|are) (done|finished|over)/.test(clause)
    return verb &&
      !isAsking &&
      !OTHER_OBJECT.test(verb === 'pause' || verb === 'mute' ? '' : clause)
      ? [{ clause, verb, own }]
      : []
  })
  const meant = orders.filter(
    ({ clause, verb }) =>
      !isNegated(clause, verb) &&
      !PAST.test(
        verb === 'restoreOver' || verb === 'rollback'
          ? clause.replace(/ (from|to) .*/, '')
          : clause,
      ),
  )
  const first = meant[0] ?? orders[0]
  if (!first || reading.language !== en) return undefined
  const whole = joined(reading.clauses)
  const targetsOf = ({ subjects, words }: Clause): QuestionSubject[] => {
    // An unknown word at the end is most likely a name that Jarvis cannot see.
    const namesNothing = !hasTag(words, 'all') && words.at(-1) !== UNKNOWN
    const isEarlier = hasTag(words, 'it') || words.includes('that') || namesNothing
    return (
      [subjects, whole.subjects, isEarlier ? before?.it : []].find((some) => some?.length) ?? []
    )
  }
  const found = { verb: first.verb, subjects: targetsOf(first.own), offers: [] }
  const hasNoBackup = (one: QuestionSubject): boolean =>
    one.kind === 'guest' &&
    snapshot.backups.some((row) => guestRef(row) === guestRef(one.guest) && row.count === 0)
  // The topic Restore tests says why that is not possible.
  if (first.verb === 'restoreOver' && found.subjects.some(hasNoBackup)) return undefined
  if (
    meant.length === 0 ||
    WITHDRAWN.test(text) ||
    ASKS_ADVICE.test(text) ||
    NOT_MEANT.test(text.replace(POLITE, ' '))
  )
    return { ...found, mood: 'unmeant' }
  if (REPEATED.test(first.clause) || clausesOf(text).some((one) => REPEATED.exec(one)?.index === 0))
    return { ...found, mood: 'repeated' }

  const nameOf = (s: QuestionSubject, verb: Verb): string[] => {
    // "restart the adguard service" does not mean the whole guest.
    if (
      s.kind === 'guest' &&
      verb === 'reboot' &&
      /\b(service|unit|daemon|process)\b/.test(first.clause)
    )
      return (services ?? [])
        .filter(
          ({ guest, checks, owner }) =>
            guest?.vmid === s.guest.vmid &&
            guest.site === s.guest.site &&
            checks.length > 0 &&
            owner,
        )
        .map((one) => serviceName(snapshot, one, true, verb))
    // Its name may also be that of an application, which the order then prefers.
    if (s.kind === 'guest' && /mute$/.test(verb) && !namesAsGuest(first.clause, s.guest.vmid))
      return [s.guest.name]
    if (s.kind === 'store') return s.stores.map(({ id }) => id)
    if (s.kind === 'service')
      return [serviceName(snapshot, s.service, /^(start|shutdown|reboot|force)$/.test(verb), verb)]
    return [
      s.kind === 'node'
        ? uniqueName(snapshot, s.node.site, s.node.name)
        : uniqueName(snapshot, s.guest.site, guestRef(s.guest)),
    ]
  }
  const isNow = (verb: Verb) =>
    /^(onboot|noOnboot|restoreOver|rollback)$/.test(verb) &&
    !/\b(tonight|tomorrow|later|at \d)/.test(text)
  const offers = meant.flatMap(({ clause, verb, own }) => {
    const time = isNow(verb) ? '' : timeOf(text, verb, world)
    if (time === undefined) return []
    const isOfAll = own.subjects.length === 0 && hasTag(own.words, 'all', 'node', 'guest')
    if (verb === 'update' && isOfAll) return time || snapshot.sites ? [] : updatesOfAll(own.words)
    if (verb === 'reboot' && isOfAll && hasTag(own.words, 'all') && hasTag(own.words, 'node'))
      return time || snapshot.sites ? [] : ['reboot all nodes']
    if (verb === 'mute' && targetsOf(own).length === 0)
      return (world.problems ?? [])
        .filter(({ kind }) =>
          PROBLEM_WORDS.every(([typed, meant]) => !typed.test(clause) || meant.test(kind)),
        )
        .map(({ object }) => parseKey(object))
        .flatMap(({ ref }) => readOrder(`mute ${ref} ${time}`, snapshot, services)?.offers ?? [])
    const subjects = targetsOf(own)
    const [node] = subjects
      .filter(({ kind }) => kind === 'node')
      .slice(-1)
      .flatMap((s) => nameOf(s, verb))
    return subjectsOf({ subjects, site: reading.site }).flatMap((target) => {
      const value =
        verb === 'migrate' ? node : valueFor(verb, verb === 'snapshot' ? text : clause, target)
      return nameOf(target, verb)
        .map((name) =>
          verb === 'restoreOver' ? `restore ${name}` : wordsFor(verb, name, value, en),
        )
        .flatMap((order) => readOrder(`${order} ${time}`, snapshot, services)?.offers ?? [])
    })
  })
  const isLater = LATER.test(text) && first.verb !== 'mute' && !isNow(first.verb)
  return {
    ...found,
    mood: isLater ? 'later' : 'now',
    offers: [...new Set(offers)].slice(0, MOST_OFFERS),
  }
}

/** Whether the message only negates an order or asks about one, so that no model may carry it out. */
export const asksForNoChange = ({ clauses }: ParsedText): boolean => {
  const changing = clauses.filter(
    ({ words }) => hasTag(words, 'change', 'nounChange', 'weakChange') || words.includes('back'),
  )
  const isNoOrder = (clause: Clause): boolean => {
    const words = withoutLead(clause.words)
    const verb = words.findIndex(
      (word) => hasTag([word], 'change', 'nounChange', 'weakChange') || word === 'back',
    )
    return (
      /^(what|which|who|how|when|why|is|was|did|does|should|would|could|explain)$/.test(
        words[0] ?? '',
      ) || words.slice(0, verb + 4).includes('not')
    )
  }
  // "what is wrong with it, and fix it" is one clause.
  const hasSecondVerb = ({ words }: Clause) =>
    words.some((word, at) => word === 'and' && hasTag(words.slice(at + 1, at + 3), 'change'))
  return (
    changing.length > 0 && changing.every((clause) => isNoOrder(clause) && !hasSecondVerb(clause))
  )
}
