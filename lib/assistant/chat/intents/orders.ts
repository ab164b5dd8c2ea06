/**
 * Reads orders such as "restart homeassistant". The whole message must be the order: one more word
 * ("don't", "if", "yesterday") means that nothing runs.
 */

import { keyOf } from '../../../base/keys.ts'
import { guestRef } from '../../../base/sites.ts'
import { findSpelling, squeeze } from '../../../cluster/checks/names.ts'
import { onlySite } from '../../../cluster/sites/rows.ts'
import type { ClusterSnapshot, GuestState } from '../../../cluster/state/types.ts'
import { snapshotLookups } from '../lookups/index.ts'
import type { NamedService } from '../lookups/saying.ts'
import { en } from './languages/en.ts'
import type { Language, TargetKind, Verb } from './languages/language.ts'
import { callOf, type OrderCall, serviceCallOf } from './order-calls.ts'
import { findServices, serviceName } from './service-targets.ts'
import { siteArgument, uniqueName } from './site-names.ts'
import { findTarget, namesOtherGuest, type OrderTarget } from './targets.ts'
import { readTiming } from './timing.ts'
import { covered, foldCase, languages } from './vocabulary.ts'

export type OrderReading = {
  language: Language
  /** Undefined if the order is not clear enough to run. */
  call?: OrderCall | undefined
  /** Orders that would run, in the language of the message. For buttons. */
  offers: string[]
  /** Why it did not run, as a key of the texts. */
  why?: 'unsure' | 'later' | 'wholeGuest' | 'running' | 'namesake'
}

const MAX_LENGTH = 120

type Form = { verb: Verb; words: string[]; isUnclear: boolean }

const formsOf = ({ orders }: Language): Form[] =>
  [orders.forms, orders.unclear ?? {}].flatMap((forms, i) =>
    Object.entries(forms).flatMap(([verb, list]) =>
      list
        .split(' | ')
        .map((form) => ({ verb: verb as Verb, words: form.split(' '), isUnclear: i === 1 })),
    ),
  )
const grammars = languages.map((language) => ({ language, forms: formsOf(language) }))

/** Undefined if the message is not an order. */
export const readOrder = (
  message: string,
  snapshot: ClusterSnapshot,
  services: readonly NamedService[] = [],
): OrderReading | undefined => {
  const text = message.trim().normalize()
  if (text.length > MAX_LENGTH || text.includes('\n')) return undefined
  for (const mistakes of [false, true])
    for (const { language, forms } of grammars) {
      const found = readIn(text, { language, forms, mistakes, snapshot, services })
      if (found) return found
    }
  return undefined
}

type Grammar = {
  language: Language
  forms: Form[]
  /** Also accepts verbs with two swapped letters: "restrat". */
  mistakes: boolean
  snapshot: ClusterSnapshot
  services: readonly NamedService[]
  /** `for`: the order is undone after a while. `later`: it has any other time. */
  when?: 'for' | 'later' | undefined
}

const readIn = (message: string, grammar: Grammar): OrderReading | undefined => {
  const { language } = grammar
  const { polite, past, later } = language.orders
  if (past?.test(message)) return undefined
  const isQuestion = message.includes('?')
  const folded = foldCase(message)
    .replace(/[\s,]+/g, ' ')
    .replace(/\s*[.!?]+$/, '')
    .replace(/(?<=\d) (?=([mg]i?b|gigs?)\b)/g, '')
  const bare = without(folded, polite)
  // "stop adguard?" asks for an opinion, "can you stop adguard?" for an action.
  if (isQuestion && bare === folded) return undefined
  const [time] = later.exec(bare) ?? []
  const when = time && readTiming(time, language)?.kind === 'for' ? 'for' : 'later'
  const found = time
    ? matchForms(without(bare, [time]), { ...grammar, when })
    : matchForms(bare, grammar)
  const order = found && time ? withTime(found, time) : found
  if (!order?.call) return order
  const isDoubtful =
    isQuestion ||
    isExclamation(message, bare) ||
    namesOtherGuest(grammar.snapshot, folded, order.call.args)
  return isDoubtful ? { ...order, call: undefined } : order
}

/** "stop, adguard" means "wait, I meant adguard". `bare`: the message without polite words. */
const isExclamation = (message: string, bare: string): boolean =>
  foldCase(message).includes(`${bare.split(' ')[0]},`)

const withTime = ({ language, call, offers, why }: OrderReading, time: string): OrderReading => {
  const timing = readTiming(time, language)
  // A shutdown can be undone without any risk, and a mute ends by itself.
  const mayLast = call?.tool === 'guest_shutdown' || call?.tool === 'mute'
  const isNowOnly = call !== undefined && !call.tool.includes('_')
  if (!timing || (timing.kind === 'for' ? call && !mayLast : isNowOnly)) {
    const times = /^at ([1-9]|1[01])([:.]\d\d)?$/.test(time) && !isNowOnly ? ['am', 'pm'] : []
    const timed = offers.flatMap((offer) => times.map((half) => `${offer} ${time}${half}`))
    return { language, offers: timed, why: 'later' }
  }
  return {
    language,
    call: call && { ...call, timing },
    offers: offers.map((offer) => `${offer} ${time}`),
    ...(why === 'namesake' && { why }),
  }
}

const escaped = (text: string) => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
const without = (text: string, phrases: readonly string[]) =>
  phrases
    .reduce(
      (rest, phrase) => rest.replaceAll(new RegExp(`(?<=^| )${escaped(phrase)}(?= |$)`, 'g'), ' '),
      text,
    )
    .replace(/\s+/g, ' ')
    .trim()

const matchForms = (message: string, grammar: Grammar): OrderReading | undefined => {
  const words = message.split(' ')
  let unclear: OrderReading | undefined
  for (const form of grammar.forms) {
    const typed = namesIn(words, form.words, grammar.mistakes)
    const found = typed && readTargets(typed, form, grammar)
    if (!found) continue
    if (found.call) return found
    // "restore X" can mean two orders.
    if (unclear && form.isUnclear)
      unclear.offers = [...new Set([...unclear.offers, ...found.offers])]
    unclear ??= found
  }
  return unclear
}

/** The words at `X` and `Y`. Undefined if the message does not have this form. */
const namesIn = (
  words: string[],
  form: string[],
  mistakes: boolean,
): { X: string[]; Y: string[] } | undefined => {
  const names = { X: [] as string[], Y: [] as string[] }
  let at = 0
  for (const [i, part] of form.entries()) {
    if (part !== 'X' && part !== 'Y') {
      if (!isWord(words[at], part, mistakes)) return undefined
      at += 1
      continue
    }
    const next = form[i + 1]
    const rest = form.length - i - 1
    while (
      at < words.length - rest &&
      !(next && names[part].length > 0 && isWord(words[at], next, mistakes))
    )
      names[part].push(words[at++]!)
    if (names[part].length === 0) return undefined
  }
  return at === words.length ? names : undefined
}

const MIN_MISTYPED = 5
const isWord = (word: string | undefined, meant: string, mistakes: boolean): boolean =>
  word === meant ||
  (mistakes && word !== undefined && meant.length >= MIN_MISTYPED && hasSwap(word, meant))

/** Two swapped neighbours. Other mistakes can be another form of the verb: "starts". */
const hasSwap = (word: string, meant: string): boolean => {
  if (word.length !== meant.length) return false
  const at = [...word].findIndex((letter, i) => letter !== meant[i])
  return (
    at > 0 &&
    word[at] === meant[at + 1] &&
    word[at + 1] === meant[at] &&
    word.slice(at + 2) === meant.slice(at + 2)
  )
}

const readTargets = (
  { X, Y }: { X: string[]; Y: string[] },
  { verb, isUnclear, words }: Form,
  grammar: Grammar,
): OrderReading | undefined => {
  const { language, snapshot } = grammar
  // "homeassistant nicht" would pass for a misspelt name.
  if (X.some((word) => `not ${language.words.not}`.split(' ').includes(word))) return undefined
  const { name, kind, hasArticle } = nameIn(X, language)
  const split = verb === 'backup' ? splitDestination(name, language) : undefined
  const { exact, partial, similar } = findTarget(snapshot, split?.name ?? name, kind)
  const to = split?.to ?? (Y.length > 0 ? nameIn(Y, language).name : undefined)
  const isOfCheck = verb === 'pause' || verb === 'resume'
  // "The immich container" is one container, and not the application with its database.
  const services = kind
    ? grammar.services.map((one) => ({ ...one, application: undefined }))
    : grammar.services
  const ofService =
    (/mute$/.test(verb) && !kind && readNamesakeMute(name, verb, exact, grammar)) ||
    ((exact.length === 0 || isOfCheck) && readService(name, verb, { ...grammar, services }))
  if (ofService) return isUnclear ? { ...ofService, call: undefined } : ofService
  const ofApplication =
    !kind &&
    ((verb === 'reboot' && readAmbiguousRestart(name, exact, words, grammar)) ||
      (verb === 'start' && readNamesakeStart(name, exact, grammar)) ||
      readNamesakePower(name, verb, exact, words, grammar))
  if (ofApplication) return isUnclear ? { ...ofApplication, call: undefined } : ofApplication
  const callFor = (target: OrderTarget): OrderCall | undefined => {
    const { site } = target.kind === 'node' ? target.node : target.guest
    const call = callOf(verb, target, to, onlySite(snapshot, site))
    return call && { ...call, args: { ...call.args, ...siteArgument(snapshot, site) } }
  }
  const nameOf = (target: OrderTarget): string =>
    target.kind === 'node'
      ? uniqueName(snapshot, target.node.site, target.node.name)
      : nameOfGuest(snapshot, target.guest)
  // "the desktop": starting the wrong guest does no harm, so this is enough for a start.
  const isPartEnough = verb === 'start' && hasArticle && !hasMeaning(name, language)
  const only = exact.length === 1 ? exact[0] : isPartEnough ? partial : undefined
  const call = only && callFor(only)
  if (call && !isUnclear)
    return { language, call, offers: [wordsFor(verb, nameOf(only), to, language)] }
  const meant = only ? [only] : exact.length > 0 ? exact : [partial ?? similar]
  const offers = meant.flatMap((target) =>
    target && callFor(target) ? [wordsFor(verb, nameOf(target), to, language)] : [],
  )
  return offers.length > 0 ? { language, offers, why: 'unsure' } : undefined
}

/**
 * A guest often bears the name of one of its applications, or the first word of that, and its mute would silence
 * the others too. Returns undefined if only the guest has this name.
 */
const readNamesakeMute = (
  name: string,
  verb: Verb,
  targets: readonly OrderTarget[],
  grammar: Grammar,
): OrderReading | undefined => {
  const isSaid = (one: string): boolean => squeeze(one) === squeeze(name)
  const guests = targets.flatMap((one) =>
    one.kind === 'guest' && isSaid(one.guest.name) ? guestRef(one.guest) : [],
  )
  if (guests.length === 0 || guests.length < targets.length) return undefined
  const called = grammar.services.filter(({ names }) => names.some(isSaid))
  const inGuest = grammar.services.filter(
    ({ applicationId, guest }) => applicationId && guest && guests.includes(guestRef(guest)),
  )
  const meant = [
    inGuest.filter((one) => called.includes(one)),
    inGuest.filter((one) => isSaid(one.name.split(' ')[0]!)),
    called,
  ].find((some) => some.length > 0)
  if (!meant) return undefined
  const services = meant.map((one) => ({ ...one, names: [name] }))
  // A storage of the same name must not take the place of the application.
  const snapshot = { ...grammar.snapshot, storages: [] }
  const order = readService(name, verb, { ...grammar, snapshot, services })
  if (verb !== 'unmute' || !order?.call) return order
  // The application would stay silent under a mute of its guest.
  const objects = [
    ...(order.call.args.objects as string[]),
    ...guests.map((ref) => keyOf('guest', ref)),
  ]
  return { ...order, call: { ...order.call, args: { ...order.call.args, objects } } }
}

/**
 * A guest often bears the name of one of its applications, and its reboot would interrupt the others.
 * Returns undefined where the words clearly mean the guest.
 */
const readAmbiguousRestart = (
  name: string,
  targets: readonly OrderTarget[],
  form: readonly string[],
  grammar: Grammar,
): OrderReading | undefined => {
  const { language, snapshot, services } = grammar
  const guests = targets
    .flatMap((one) => (one.kind === 'guest' ? one.guest : []))
    .filter((guest) => squeeze(guest.name) === squeeze(name))
  if (guests.length === 0) return undefined
  const saysReboot = form.some((word) => word.includes('boot'))
  const isHostName = guests.some((guest) => foldCase(guest.name) === name)
  const applications = services.filter(
    (one) => one.application && one.names.some((said) => squeeze(said) === squeeze(name)),
  )
  if (isHostName && saysReboot) return undefined
  // Without SSH and a check, only its spelling tells that "Home Assistant" is an application.
  if (applications.length === 0 && foldCase(findSpelling(name) ?? '') !== name) return undefined
  const restart = readService(name, 'reboot', { ...grammar, services: applications })
  const isInThatGuest = applications.every(
    ({ guest }) => guest && guestRef(guest) === guestRef(guests[0]!),
  )
  if (restart?.call && isInThatGuest && !saysReboot && targets.length === 1) return restart
  const reboots = guests.map((guest) =>
    wordsFor('reboot', nameOfGuest(snapshot, guest), undefined, language),
  )
  return {
    language,
    offers: [...(restart?.offers ?? []), ...reboots],
    why: restart ? 'unsure' : 'wholeGuest',
  }
}

/** A guest that runs cannot be started, so the order means the application of the same name in it. */
const readNamesakeStart = (
  name: string,
  [target, other]: readonly OrderTarget[],
  grammar: Grammar,
): OrderReading | undefined => {
  if (other || target?.kind !== 'guest' || target.guest.condition !== 'running') return undefined
  const services = grammar.services.filter(
    ({ application, isRunning, guest, names }) =>
      application &&
      !isRunning &&
      guest &&
      guestRef(guest) === guestRef(target.guest) &&
      names.some((one) => squeeze(one) === squeeze(name)),
  )
  return readService(name, 'start', { ...grammar, services })
}

/**
 * Asks whether a stop, or a start for later, means a guest or the application of the same name. Only guests are
 * "shut down", "powered off" or stopped for a while. A guest that is off has to start before its application.
 */
const readNamesakePower = (
  name: string,
  verb: Verb,
  targets: readonly OrderTarget[],
  form: readonly string[],
  grammar: Grammar,
): OrderReading | undefined => {
  const { language, snapshot, when } = grammar
  const isStop = verb === 'shutdown' || verb === 'force'
  if (isStop ? when === 'for' : verb !== 'start' || when !== 'later') return undefined
  const guests = targets
    .flatMap((one) => (one.kind === 'guest' ? one.guest : []))
    .filter((guest) => squeeze(guest.name) === squeeze(name))
  if (!guests.some(({ condition }) => condition === 'running')) return undefined
  const isHostName = guests.some((guest) => foldCase(guest.name) === name)
  if (isHostName && form.some((word) => /^(shut|power)/.test(word))) return undefined
  const services = grammar.services
    .filter((one) => one.application && one.names.some((said) => squeeze(said) === squeeze(name)))
    .map((one) => ({ ...one, names: [name] }))
  const ofApplications = readService(name, verb, { ...grammar, services })?.offers
  const ofGuests = guests.map((guest) =>
    wordsFor(verb, nameOfGuest(snapshot, guest), undefined, language),
  )
  return ofApplications && { language, offers: [...ofApplications, ...ofGuests], why: 'namesake' }
}

/** What a service cannot do itself is offered for its guest. */
const OF_ITS_GUEST = /^(backup|snapshot|test|update|images|rehearse|mute|unmute)$/

const readService = (
  name: string,
  verb: Verb,
  { language, snapshot, services, when }: Grammar,
): OrderReading | undefined => {
  const [, service, where = ''] =
    /^(pve[a-z-]+|cron|chrony|sshd|postfix|corosync) on (.+)$/.exec(name) ?? []
  const [on, other] = verb === 'reboot' && service ? findTarget(snapshot, where, 'node').exact : []
  if (on?.kind === 'node' && !other) {
    const args = { node: on.node.name, service, ...siteArgument(snapshot, on.node.site) }
    return {
      language,
      call: { tool: 'service_restart', args },
      offers: [wordsFor(verb, name, undefined, language)],
    }
  }
  const store = /mute$/.test(verb) && snapshot.storages.find(({ id }) => foldCase(id) === name)
  if (store) {
    const call = { tool: verb, args: { objects: [keyOf('storage', store.id)] } }
    return { language, call, offers: [wordsFor(verb, store.id, undefined, language)] }
  }
  const full = verb === 'free' && snapshot.storages.find(({ id }) => foldCase(id) === name)
  const node =
    full && snapshot.nodes.find((n) => n.reach === 'online' && full.nodes.includes(n.name))
  if (full && node) {
    const args = { node: node.name, storage: full.storage, ...siteArgument(snapshot, full.site) }
    const offers = [wordsFor(verb, full.id, undefined, language)]
    return { language, call: { tool: 'space_free', args }, offers }
  }
  const named = findServices(snapshot, services, name)
  const isLaterStart = verb === 'start' && when === 'later'
  // The tool that starts an application would interrupt one that runs.
  if (
    verb === 'start' &&
    !isLaterStart &&
    named.length === 1 &&
    named[0]!.application &&
    named[0]!.isRunning
  ) {
    const restart = wordsFor(
      'reboot',
      serviceName(snapshot, named[0]!, true, 'reboot'),
      undefined,
      language,
    )
    return { language, offers: [restart], why: 'running' }
  }
  const found = named.flatMap(
    (one, _, { length }): { call: OrderCall | undefined; offer: string }[] => {
      const { guest, owner } = one
      const own = serviceCallOf(verb, one)
      const call = own && {
        ...own,
        args: { ...own.args, ...siteArgument(snapshot, (guest ?? one.node)?.site) },
        ...(isLaterStart && one.application && { starts: one.applicationId }),
      }
      const needsPlace =
        call && ('vmid' in call.args || 'node' in call.args || (/mute$/.test(verb) && length > 1))
      if (call)
        return [
          {
            call,
            offer: wordsFor(
              verb,
              serviceName(snapshot, one, needsPlace === true, verb),
              undefined,
              language,
            ),
          },
        ]
      if (!guest || !OF_ITS_GUEST.test(verb)) return []
      const meant = verb === 'update' && owner?.kind === 'container' ? 'images' : verb
      return [{ call, offer: wordsFor(meant, nameOfGuest(snapshot, guest), undefined, language) }]
    },
  )
  if (found.length === 0) return undefined
  const offers = [...new Set(found.map(({ offer }) => offer))].slice(0, MOST_OFFERS)
  return { language, offers, call: found.length === 1 ? found[0]!.call : undefined }
}

export const MOST_OFFERS = 4

export const nameOfGuest = (snapshot: ClusterSnapshot, guest: GuestState): string =>
  `${uniqueName(snapshot, guest.site, guestRef(guest))} (${guest.name})`

/** "start the backup" is not about the guest `backup-server`. */
const hasMeaning = (word: string, { words }: Language): boolean =>
  Object.values(words).some((list) => list.split(' ').includes(word)) ||
  snapshotLookups.some((topic) => covered([word], `${topic.words} ${topic.weak ?? ''}`).length > 0)

/** Takes the article and the kind off a target: `the adguard container`. */
const nameIn = (words: string[], { orders }: Language) => {
  const rest = [...words]
  const hasArticle = rest.length > 1 && orders.articles.split(' ').includes(rest[0]!)
  if (hasArticle) rest.shift()
  const kindOf = (word: string | undefined) =>
    (Object.keys(orders.kinds) as TargetKind[]).find(
      (kind) => word !== undefined && orders.kinds[kind].split(' ').includes(word),
    )
  let kind: TargetKind | undefined
  if (rest.length > 1) {
    kind = kindOf(rest[0])
    if (kind) rest.shift()
    else {
      kind = kindOf(rest.at(-1))
      if (kind) rest.pop()
    }
  }
  return { name: rest.join(' '), kind, hasArticle }
}

/** `302 to cluster-backup` */
const splitDestination = (name: string, { orders }: Language) => {
  const [, from, to] = new RegExp(`^(.+) (?:${orders.to}) (\\S+)$`).exec(name) ?? []
  return from && to ? { name: from, to } : undefined
}

/** The order as the first form of its language: "restart 302 (adguard)". */
export const wordsFor = (
  verb: Verb,
  name: string,
  to: string | undefined,
  { orders }: Language,
): string => {
  const form = (orders.forms[verb] ?? en.orders.forms[verb]!)
    .split(' | ')[0]!
    .replace(/[XY]/g, (slot) => (slot === 'X' ? name : (to ?? '')))
  if (verb === 'snapshot' && to) return `${form} as ${to}`
  return verb === 'backup' && to ? `${form} ${orders.to.split('|')[0]} ${to}` : form
}
