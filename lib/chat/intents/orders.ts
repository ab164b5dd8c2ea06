/**
 * Reads orders such as "restart homeassistant". The whole message must be the order: one more word
 * ("don't", "if", "yesterday") means that nothing runs.
 */
import { onlySite } from '../../base/site-rows.ts'
import { guestRef } from '../../base/sites.ts'
import type { ClusterSnapshot } from '../../cluster/state/types.ts'
import { snapshotLookups } from '../lookups/index.ts'
import type { Language, TargetKind, Verb } from './languages/language.ts'
import { siteArgument, uniqueName } from './site-names.ts'
import { findTarget, namesOtherGuest, type OrderTarget } from './targets.ts'
import { readTiming, type Timing } from './timing.ts'
import { covered, foldCase, languages } from './vocabulary.ts'

/** A tool call that an order asks for. */
export type OrderCall = { tool: string; args: Record<string, unknown>; timing?: Timing }

export type OrderReading = {
  language: Language
  /** Undefined if the order is not clear enough to run. */
  call?: OrderCall | undefined
  /** Orders that would run, in the language of the message. For buttons. */
  offers: string[]
  /** Why it did not run, as a key of the texts. */
  why?: 'unsure' | 'later'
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
export const readOrder = (message: string, snapshot: ClusterSnapshot): OrderReading | undefined => {
  const text = message.trim().normalize()
  if (text.length > MAX_LENGTH || text.includes('\n')) return undefined
  for (const mistakes of [false, true])
    for (const { language, forms } of grammars) {
      const found = readIn(text, { language, forms, mistakes, snapshot })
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
}

const readIn = (message: string, grammar: Grammar): OrderReading | undefined => {
  const { language } = grammar
  const { polite, past, later } = language.orders
  if (past?.test(message)) return undefined
  const isQuestion = message.includes('?')
  const folded = foldCase(message)
    .replace(/[\s,]+/g, ' ')
    .replace(/\s*[.!?]+$/, '')
  const bare = without(folded, polite)
  // "stop adguard?" asks for an opinion, "can you stop adguard?" for an action.
  if (isQuestion && bare === folded) return undefined
  const [time] = later.exec(bare) ?? []
  const found = matchForms(time ? without(bare, [time]) : bare, grammar)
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

const withTime = ({ language, call, offers }: OrderReading, time: string): OrderReading => {
  const timing = readTiming(time, language)
  // Only the shutdown of a guest can be undone without any risk.
  if (!timing || (timing.kind === 'for' && call && call.tool !== 'guest_shutdown'))
    return { language, offers, why: 'later' }
  return {
    language,
    call: call && { ...call, timing },
    offers: offers.map((offer) => `${offer} ${time}`),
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
  { verb, isUnclear }: Form,
  { language, snapshot }: Grammar,
): OrderReading | undefined => {
  // "homeassistant nicht" would pass for a misspelt name.
  if (X.some((word) => `not ${language.words.not}`.split(' ').includes(word))) return undefined
  const { name, kind, hasArticle } = nameIn(X, language)
  const split = verb === 'backup' ? splitDestination(name, language) : undefined
  const { exact, partial, similar } = findTarget(snapshot, split?.name ?? name, kind)
  const to = split?.to ?? (Y.length > 0 ? nameIn(Y, language).name : undefined)
  const callFor = (target: OrderTarget): OrderCall | undefined => {
    const { site } = target.kind === 'node' ? target.node : target.guest
    const call = callOf(verb, target, to, onlySite(snapshot, site))
    return call && { ...call, args: { ...call.args, ...siteArgument(snapshot, site) } }
  }
  const nameOf = (target: OrderTarget): string =>
    target.kind === 'node'
      ? uniqueName(snapshot, target.node.site, target.node.name)
      : `${uniqueName(snapshot, target.guest.site, guestRef(target.guest))} (${target.guest.name})`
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

const nodeTools: Partial<Record<Verb, string>> = {
  start: 'wake_node',
  wake: 'wake_node',
  shutdown: 'node_shutdown',
  reboot: 'node_reboot',
}
const guestTools: Partial<Record<Verb, string>> = {
  start: 'guest_start',
  shutdown: 'guest_shutdown',
  reboot: 'guest_reboot',
  force: 'guest_stop',
  backup: 'guest_backup',
  test: 'backup_test',
  restore: 'guest_restore',
  snapshot: 'guest_snapshot',
  migrate: 'guest_migrate',
  delete: 'guest_delete',
}

/** Undefined if the verb does not fit the target, or if the destination does not exist. */
const callOf = (
  verb: Verb,
  target: OrderTarget,
  to: string | undefined,
  snapshot: ClusterSnapshot,
): OrderCall | undefined => {
  if (verb === 'update')
    return target.kind === 'node'
      ? { tool: 'node_update', args: { nodes: [target.node.name] } }
      : { tool: 'guest_update', args: { vmids: [target.guest.vmid] } }
  if (target.kind === 'node') {
    const tool = nodeTools[verb]
    return tool && to === undefined ? { tool, args: { node: target.node.name } } : undefined
  }
  const tool = guestTools[verb]
  const { vmid } = target.guest
  if (!tool) return undefined
  if (verb === 'migrate') {
    const [node, other] = findTarget(snapshot, to ?? '', 'node').exact
    return node?.kind === 'node' && !other
      ? { tool, args: { vmid, target: node.node.name } }
      : undefined
  }
  if (verb === 'snapshot') {
    const name = to ?? snapshotName(snapshot.now)
    return name.includes(' ') ? undefined : { tool, args: { vmid, name } }
  }
  if (to === undefined) return { tool, args: { vmid } }
  const storage = snapshot.storages.find((s) => s.storage.toLowerCase() === to)
  return verb === 'backup' && storage
    ? { tool, args: { vmid, storage: storage.storage } }
    : undefined
}

/** `manual-20261221-0448`, in UTC. */
const snapshotName = (now: number) =>
  `manual-${new Date(now).toISOString().slice(0, 16).replace(/[-:]/g, '').replace('T', '-')}`

/** The order as the first form of its language: "restart 302 (adguard)". */
const wordsFor = (
  verb: Verb,
  name: string,
  to: string | undefined,
  { orders }: Language,
): string => {
  const form = orders.forms[verb]
    .split(' | ')[0]!
    .replace(/[XY]/g, (slot) => (slot === 'X' ? name : (to ?? '')))
  if (verb === 'snapshot' && to) return `${form} as ${to}`
  return verb === 'backup' && to ? `${form} ${orders.to.split('|')[0]} ${to}` : form
}
