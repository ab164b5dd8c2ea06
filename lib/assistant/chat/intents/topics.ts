/** Chooses the look-ups that fit a question, by the words that they declare. */

import { siteOfKey } from '../../../base/sites.ts'
import { onlySite } from '../../../cluster/sites/rows.ts'
import { guestLabel, realGuests } from '../lookups/guests.ts'
import { type Asked, forEach, type Lookup, type Said, together } from '../lookups/lookup.ts'
import { type IntentContext, type NamedService, plainText } from '../lookups/saying.ts'
import { tags } from './languages/en.ts'
import type { QuestionSubject } from './names.ts'
import { type IntentQuestion, siteOf, subjectsOf } from './question.ts'
import { hasTag, isQuestion, NAME, UNKNOWN, withoutLead } from './reading.ts'
import { spanOf } from './spans.ts'
import { covered } from './vocabulary.ts'

/** `at`: the positions of the words that it explains. `own`: how many of them are its main words. */
export type Fit = { lookup: Lookup; said: NonNullable<Said>; at: Set<number>; own: number }

/** The look-ups that know a word of the question and can answer it, the best first. */
export const fitsOf = (
  question: IntentQuestion,
  lookups: readonly Lookup[],
  world: IntentContext,
): Fit[] => {
  const { words, span } = question
  const fits = lookups
    .flatMap((lookup) => {
      const own = covered(words, lookup.words)
      const found = [...own, ...covered(words, lookup.weak)]
      const said = found.length > 0 ? answerOf(lookup, question, world) : undefined
      if (said === undefined) return []
      const at = new Set([...found, ...covered(words, lookup.beside)])
      return [{ lookup, said, at, own: new Set(own).size + (span && lookup.knowsPast ? 0.5 : 0) }]
    })
    .sort((a, b) => b.at.size - a.at.size || b.own - a.own)
  const isOutdone = ({ lookup, at }: Fit) =>
    lookup.isGeneral &&
    fits.some((other) => !other.lookup.isGeneral && [...other.at].some((word) => !at.has(word)))
  return fits.filter((fit) => !isOutdone(fit))
}

/** Unknown words beside a main word of a topic, and beside weak ones. */
const MOST_UNKNOWN = { clear: 3, weak: 1 }

/** The answers to give, or `either` of several topics. Undefined if the rules must not answer. */
export const choose = (
  question: IntentQuestion,
  lookups: readonly Lookup[],
  world: IntentContext,
): { fits: Fit[]; either: boolean } | undefined => {
  const { words, unknown } = question
  const main = lookups.map((lookup) => lookup.words).join(' ')
  const inPhrase = covered(words, main, 2)
  const outside = (list: string) => covered(words, list).filter((at) => !inPhrase.includes(at))
  const changes = outside(tags.change)
  if (outside(tags.doubt).length > 0 || strangerIn(question) || isOrder(question, inPhrase))
    return undefined
  const isClear = covered(words, main).length > 0
  // "is my home assistant automation running" is about something in a guest.
  const isVague = !question.isAsked || words.join(' ').includes(`${NAME} ${UNKNOWN}`)
  if (unknown.length > (isClear ? MOST_UNKNOWN.clear : isVague ? 0 : MOST_UNKNOWN.weak))
    return undefined
  // "how hot is it" needs no object.
  const needsObject = isClear
    ? covered(words, 'on_it of_it for_it in_it').length > 0
    : hasTag(words, 'it')
  if (needsObject && question.subjects.length === 0 && !question.site) return undefined

  const required = [
    ...covered(words, `${main} ${tags.why}`),
    ...changes,
    ...(changes.length > 0 ? covered(words, tags.you) : []),
  ]
  const fits = fitsOf(question, lookups, world).filter(
    ({ lookup }) => isClear || lookup.knowsPast || !hasTag(words, 'past'),
  )
  const [best, ...others] = fits.filter(({ at }) => required.every((word) => at.has(word)))
  if (best) {
    const equal = others.filter(({ at, own }) => at.size === best.at.size && own === best.own)
    return { fits: [best, ...equal], either: equal.length > 0 }
  }
  const each = required.map((word) => fits.find(({ at, own }) => own >= 1 && at.has(word)))
  if (each.length === 0 || each.includes(undefined)) return undefined
  const isPair = new Set(each).size === 2 && !hasTag(words, 'or')
  return { fits: [...new Set(each)] as Fit[], either: !isPair && !hasTag(words, 'and') }
}

/** Ordinary words, which are unknown but not the name of something missing. */
const NO_NAME =
  /(\w{3}(ing|ed|ly|est|ful|less|ous|ive|tion|ness)|days?)$|^(\w{1,2}|life|different|stuff|course|sure|anyone|everybody|him|her|those|such|most|fire|hold|track|top|fun|once|twice|two|three|four|five|ages|while|good|bad|worse|safe|ready|done|due|low|high|soon|risk|danger|earth|hell|heck|average|purpose|schedule|order|shape|sync|point|case|fact|general|particular|family|kids|wife|husband|vacation|holiday|week|month|year|hour|minute)s?$/

/** An unknown word where a name would stand: "is plex running", "status of 304". */
export const strangerIn = (question: IntentQuestion): string | undefined => {
  const { words, unknown, subjects } = question
  const positions = words
    .flatMap((word, at) => (word === UNKNOWN ? [at] : []))
    .slice(-unknown.length)
  return unknown.find(
    (typed, i) =>
      (/^\d{3,}$|^[a-z-]+\d+$/.test(typed) && !(subjects.length > 0 && /^[45]0\d$/.test(typed))) ||
      (subjects.length === 0 &&
        !NO_NAME.test(typed) &&
        (/^(is|does|did|has|of|for|on|about|was)$/.test(words[positions[i]! - 1] ?? '') ||
          (words.length <= 2 && !isQuestion(question)))),
  )
}

/** Also a report of what somebody did, and a sentence that begins with an unknown verb. */
const isOrder = (question: IntentQuestion, inPhrase: number[]): boolean => {
  if (isQuestion(question)) return false
  const words = question.words.map((word, at) =>
    inPhrase.includes(at) && !/^(back|up)$/.test(word) ? '' : word,
  )
  const rest = withoutLead(words)
  const verb = covered(rest, tags.nounChange).filter((at, i) => at === i).length
  return (
    hasTag(words, 'change') ||
    covered(rest, tags.weakChange).some((at) => at === 0 || rest[at - 1] === 'and') ||
    (verb > 0 && [NAME, 'it', 'all', 'everything'].includes(rest[verb] ?? '')) ||
    /^do not /.test(rest.join(' ')) ||
    (!question.isAsked &&
      /^(i|we) (?!need|want)|^@ was |^\? (?!me|did|is|are)\S+ \S+ \S+/.test(rest.join(' ')))
  )
}

/** Narrows the world to the site, node and kind of guests that a question is about. */
const askedOf = (
  question: IntentQuestion,
  world: IntentContext,
  subject?: QuestionSubject,
): Asked => {
  const { words } = question
  const site = (subject && siteOf(subject)) ?? question.site
  const whole = site ? onlySite(world.snapshot, site.id) : world.snapshot
  const node = subject?.kind === 'node' ? subject.node : undefined
  const [isVm, isContainer] = [hasTag(words, 'vm'), hasTag(words, 'ct')]
  const isDocker = covered(words, 'docker unhealthy exited image').length > 0
  const kind =
    isVm === isContainer || isDocker || (subject && !node) ? undefined : isVm ? 'qemu' : 'lxc'
  const here = whole.guests.filter((g) => !node || g.node === node.name)
  const guests = here.filter((g) => !kind || g.kind === kind)
  const isInSite = (key: string) => !site || siteOfKey(key) === site.id
  return {
    ...world,
    isInSite,
    snapshot: { ...whole, guests },
    problems: world.problems?.filter(({ object }) => isInSite(object)),
    has: (...wanted) => hasTag(words, ...wanted),
    says: (list) => covered(words, list).length > 0,
    span: question.span ? spanOf(question.span, whole.now, world.timeZone) : undefined,
    node,
    kind,
    leftOut: here.filter((g) => kind && g.kind !== kind && !g.template),
  }
}

/** Owners often say "VM" for any guest. */
const withLeftOut = ({ kind, leftOut }: Asked, said: Said): Said => {
  const note = `${kind === 'qemu' ? 'Containers' : 'VMs'} are not included.`
  return leftOut.length > 0 ? together([said, note], (texts) => texts.join('\n\n')) : said
}

const ofService = (lookup: Lookup, asked: Asked, service: NamedService): Said => {
  const { name, guest } = service
  const own = lookup.service?.(asked, service)
  if (own) return own
  const said = guest && lookup.guest?.(asked, guest)
  const about = (texts: string[]) =>
    `${plainText(name)} is in ${guestLabel(guest!)}, so this is about that guest.\n\n${texts[0]}`
  return together([said], about)
}

export const answerOf = (lookup: Lookup, question: IntentQuestion, world: IntentContext): Said => {
  const { span, subjects } = question
  const asked = askedOf(question, world)
  if (span && (!asked.span || (!lookup.knowsPast && !/today|morning/.test(span)))) return undefined
  const ofAll = (all: Asked): Said => {
    if (lookup.all) return lookup.isByKind ? withLeftOut(all, lookup.all(all)) : lookup.all(all)
    if (lookup.node && !all.has('guest', 'vm', 'ct'))
      return forEach(all.snapshot.nodes, (node) => lookup.node!(all, node))
    if (lookup.guest)
      return withLeftOut(
        all,
        forEach(realGuests(all), (guest) => lookup.guest!(all, guest)),
      )
    return lookup.store?.(all, all.snapshot.storages)
  }
  if (subjects.length === 0) return ofAll(asked)
  return together(
    subjectsOf(question).map((subject) => {
      const one = askedOf(question, world, subject)
      if (subject.kind === 'store') return lookup.store?.(one, subject.stores)
      if (subject.kind === 'guest') return lookup.guest?.(one, subject.guest)
      if (subject.kind === 'service') return ofService(lookup, one, subject.service)
      const isOfGuests =
        lookup.guest && (!lookup.node || one.has('guest', 'vm', 'ct', 'most', 'least'))
      return isOfGuests ? ofAll(one) : lookup.node?.(one, subject.node)
    }),
  )
}

export const offersOf = (
  lookup: Lookup,
  question: IntentQuestion,
  world: IntentContext,
): string[] => {
  if (!lookup.offers || world.reader?.caller.scope === 'view') return []
  const subjects = subjectsOf(question)
  if (subjects.length === 0) return lookup.offers(askedOf(question, world), undefined)
  return subjects.flatMap((subject) => lookup.offers!(askedOf(question, world, subject), subject))
}
