/** Finds the nodes, guests and storages that a question names. */

import { keyOf } from '../../base/keys.ts'
import { guestRef } from '../../base/sites.ts'
import type {
  ClusterSnapshot,
  GuestState,
  NodeState,
  StorageState,
} from '../../cluster/state/types.ts'
import { namesInSite } from './site-names.ts'
import { foldCase, isOtherWord, isTypingMistake } from './vocabulary.ts'

/** An object that a question names. Storages with the same name can exist on several nodes. */
export type Subject =
  | { kind: 'node'; key: string; node: NodeState }
  | { kind: 'guest'; key: string; guest: GuestState }
  | { kind: 'store'; key: string; stores: StorageState[] }

export type Names = {
  /** Exact matches. */
  exact(words: string[]): Subject[]
  /** Matches with one typing mistake, for names of five letters or more. */
  similar(words: string[]): Subject[]
}

const normalise = (text: string) => foldCase(text).replace(/[^\p{L}\p{N}]/gu, '')
const MIN_LENGTH = 5

export const namesOf = (snapshot: ClusterSnapshot): Names => {
  const known = new Map<string, Subject[]>()
  const add = (name: string, subject: Subject) => {
    const word = normalise(name)
    const there = known.get(word) ?? []
    if (word && !there.some((s) => s.key === subject.key)) known.set(word, [...there, subject])
  }
  for (const node of snapshot.nodes)
    for (const name of namesInSite(snapshot, node.site, [node.name, ...node.aliases]))
      add(name, { kind: 'node', key: keyOf('node', node.name), node })
  for (const guest of snapshot.guests)
    for (const name of namesInSite(snapshot, guest.site, [guest.name, String(guest.vmid)]))
      add(name, { kind: 'guest', key: keyOf('guest', guestRef(guest)), guest })
  for (const store of snapshot.storages) {
    const stores = snapshot.storages.filter((s) => s.storage === store.storage)
    add(store.storage, { kind: 'store', key: `store/${store.storage}`, stores })
    if (store.id !== store.storage)
      add(store.id, { kind: 'store', key: `store/${store.id}`, stores: [store] })
  }

  return {
    exact: (words) => known.get(normalise(words.join(''))) ?? [],
    similar(words) {
      const typed = normalise(words.join(''))
      if (typed.length < MIN_LENGTH || words.some(isOtherWord)) return []
      // Ignores plurals: "agents" does not mean the guest `agent`.
      return [...known].flatMap(([name, subjects]) =>
        name.length >= MIN_LENGTH && typed !== `${name}s` && isTypingMistake(typed, name)
          ? subjects
          : [],
      )
    },
  }
}
