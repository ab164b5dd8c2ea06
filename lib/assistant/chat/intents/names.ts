/** Finds the nodes, guests, storages and services that a question names. */

import { keyOf } from '../../../base/keys.ts'
import { guestRef } from '../../../base/sites.ts'
import { edits } from '../../../base/suggest.ts'
import type { GuestState, NodeState, StorageState } from '../../../cluster/state/types.ts'
import type { IntentContext, NamedService } from '../lookups/saying.ts'
import { namesInSite } from './site-names.ts'
import { foldCase, isOtherWord, isTypingMistake } from './vocabulary.ts'

/** An object that a question names. Storages with the same name can exist on several nodes. */
export type QuestionSubject =
  | { kind: 'node'; key: string; node: NodeState }
  | { kind: 'guest'; key: string; guest: GuestState }
  | { kind: 'store'; key: string; stores: StorageState[] }
  | { kind: 'service'; key: string; service: NamedService }

export type NameIndex = {
  /** Exact matches. */
  exact(words: string[]): QuestionSubject[]
  /** The only object with this part of a name, tag or address; else names with one typing mistake. */
  similar(words: string[]): QuestionSubject[]
}

export const normalise = (text: string) => foldCase(text).replace(/[^\p{L}\p{N}]/gu, '')
const MIN_LENGTH = 5
/** It may have two typing mistakes. */
const LONG_NAME = 10

/** "agent one", as speech recognition writes `agent1`. */
const asDigit = (word: string, at: number): string => {
  const digit = 'zero one two three four five six seven eight nine'.split(' ').indexOf(word)
  return at > 0 && digit >= 0 ? String(digit) : word
}

const HOME_ASSISTANT = /^(homeassistant|haos|hass)/

type World = Pick<IntentContext, 'snapshot' | 'addressOf' | 'services'>

/** Each earlier message is read again for "it", and a cluster can have thousands of names. */
const made = new WeakMap<World, NameIndex>()

export const namesOf = (world: World): NameIndex => {
  if (!made.has(world)) made.set(world, createNames(world))
  return made.get(world)!
}

const createNames = ({ snapshot, addressOf, services = [] }: World): NameIndex => {
  const known = new Map<string, QuestionSubject[]>()
  const loose = new Map<string, QuestionSubject[]>()
  const add = (name: string, subject: QuestionSubject, to = known) => {
    const word = to === known ? normalise(name) : name
    const there = to.get(word) ?? []
    if (to === loose && there.length > 1) return
    if (word && !there.some((s) => s.key === subject.key)) to.set(word, [...there, subject])
  }
  for (const node of snapshot.nodes) {
    const subject: QuestionSubject = { kind: 'node', key: keyOf('node', node.name), node }
    for (const name of namesInSite(snapshot, node.site, [node.name, ...node.aliases]))
      add(name, subject)
    add(node.address ?? '', subject, loose)
  }
  for (const guest of snapshot.guests) {
    const subject: QuestionSubject = { kind: 'guest', key: keyOf('guest', guestRef(guest)), guest }
    for (const name of namesInSite(snapshot, guest.site, [guest.name, String(guest.vmid)]))
      add(name, subject)
    const parts = foldCase(guest.name)
      .split(/[-_.]/)
      .filter((part) => /\p{L}{3}/u.test(part))
    const nicks = HOME_ASSISTANT.test(normalise(guest.name))
      ? ['ha', 'hass', 'haos', 'homeassistant']
      : []
    for (const name of [...parts, ...guest.tags, ...nicks, addressOf?.(guest) ?? ''])
      add(name, subject, loose)
  }
  for (const store of snapshot.storages) {
    const stores = snapshot.storages.filter((s) => s.storage === store.storage)
    add(store.storage, { kind: 'store', key: `store/${store.storage}`, stores })
    if (store.id !== store.storage)
      add(store.id, { kind: 'store', key: `store/${store.id}`, stores: [store] })
  }
  const taken = new Set(known.keys())
  for (const [at, service] of services.entries()) {
    const subject: QuestionSubject = { kind: 'service', key: `service/${at}`, service }
    for (const name of service.names.filter((one) => !taken.has(normalise(one)))) {
      add(name, subject)
      for (const part of foldCase(name).match(/(?<=[ -])\p{L}{4,}$/u) ?? [])
        if (loose.get(part)?.[0]?.kind !== 'guest') add(part, subject, loose)
    }
  }

  // Mistakes keep the first letter, and each changes the length by one at most.
  const byShape = new Map<string, [string, QuestionSubject[]][]>()
  for (const entry of known) {
    const shape = `${entry[0][0]}${entry[0].length}`
    if (!byShape.get(shape)?.push(entry)) byShape.set(shape, [entry])
  }
  // `zigbee` for `zigbee2mqtt`.
  const ofServices = [...known].filter(
    ([, [one]]) =>
      one!.kind === 'service' &&
      (one!.service.checks.length > 0 || one!.service.owner?.kind === 'container'),
  )
  const nearLength = (typed: string) =>
    [-2, -1, 0, 1, 2].flatMap((more) => byShape.get(`${typed[0]}${typed.length + more}`) ?? [])

  return {
    exact: (words) =>
      known.get(normalise(words.join(''))) ??
      known.get(normalise(words.map(asDigit).join(''))) ??
      [],
    similar(words) {
      const called =
        loose.get(words.join(' ')) ?? loose.get(words.join(' ').replace(/(?<=\w{5})s$/, ''))
      if (called) return called.length === 1 ? called : []
      const typed = normalise(words.join(''))
      if (typed.length < MIN_LENGTH - 1 || words.some(isOtherWord)) return []
      const begun = words.length === 1 ? ofServices.filter(([name]) => name.startsWith(typed)) : []
      if (new Set(begun.map(([, [first]]) => first!.key)).size === 1) return begun[0]![1]
      if (typed.length < MIN_LENGTH) return []
      // "agents" is a plural, and "homeassistants" only lacks its apostrophe.
      return nearLength(typed).flatMap(([name, subjects]) =>
        name.length >= MIN_LENGTH &&
        (typed !== `${name}s` || name.length > MIN_LENGTH + 1) &&
        (isTypingMistake(typed, name) ||
          (name.length >= LONG_NAME && !/\d/.test(typed + name) && edits(typed, name) <= 2))
          ? subjects
          : [],
      )
    },
  }
}
