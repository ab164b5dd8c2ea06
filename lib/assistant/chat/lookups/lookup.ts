/** A look-up: a topic, the words that ask for it, and its answers for each kind of object. */
import type { TopicWords } from '../../../base/topic-words.ts'
import type { GuestState, NodeState, StorageState } from '../../../cluster/state/types.ts'
import type { WordTag } from '../intents/languages/en.ts'
import type { QuestionSubject } from '../intents/names.ts'
import type { NamedPeriod } from '../intents/spans.ts'
import type { IntentContext, NamedService } from './saying.ts'

/** A question, with only the site, node and kind of guests that it names in its snapshot. */
export type Asked = IntentContext & {
  has(...tags: WordTag[]): boolean
  /** Whether it has one of these words, as `TopicWords` spells them. */
  says(words: string): boolean
  /** Whether the object with this key is in the site that it is about. */
  isInSite(key: string): boolean
  /** It is about the guests of this node. */
  node?: NodeState | undefined
  kind?: GuestState['kind'] | undefined
  /** The guests of the other kind. */
  leftOut: readonly GuestState[]
  span?: NamedPeriod | undefined
}

/** Markdown, or a function that reads it from the cluster. Undefined if the question does not fit. */
export type Said = string | (() => Promise<string>) | undefined

export type Lookup = TopicWords & {
  /** Where it is shown for all objects. The answer about one object links the page of that object. */
  page: string
  /** It is on `page` for one object too. */
  isOnlyOnPage?: true
  /** Its words stand in many questions, so it gives way to a topic that knows another word. */
  isGeneral?: true
  /** Its `all` goes by the guests of the snapshot, so a question about VMs leaves the containers out. */
  isByKind?: true
  /** It tells how things are, so the open incident that leads its answer comes with its evidence and next step. */
  tellsState?: true
  /** Incidents of these kinds lead its answer also if the question names nothing. */
  leadsWith?: readonly string[]
  /** It reads `span`. Other look-ups know only the present. */
  knowsPast?: true
  /** The read-only tools whose facts it tells. */
  covers?: readonly string[]
  /** The orders that its page has buttons for, about one object or about all. */
  offers?(asked: Asked, subject: QuestionSubject | undefined): string[]
  /** By default the answers of `node` or `guest` for each of them. */
  all?(asked: Asked): Said
  node?(asked: Asked, node: NodeState): Said
  guest?(asked: Asked, guest: GuestState): Said
  /** By default the answer for its guest. */
  service?(asked: Asked, service: NamedService): Said
  /** Storages of one name, on several nodes. */
  store?(asked: Asked, stores: StorageState[]): Said
}

/** Joins answers, which are read in parallel. Undefined if one is. */
export const together = (
  parts: readonly Said[],
  join: (texts: string[]) => string = asList,
): Said => {
  if (parts.length === 0 || parts.includes(undefined)) return undefined
  if (parts.every((part) => typeof part === 'string')) return join([...parts])
  return async () =>
    join(await Promise.all(parts.map((part) => (typeof part === 'function' ? part() : part!))))
}

const asList = (texts: string[]): string =>
  texts.length === 1 || texts.some((text) => text.includes('\n'))
    ? texts.join('\n\n')
    : texts.map((text) => `- ${text}`).join('\n')

/** Limits the length of an answer, and its requests to Proxmox. */
const MOST_OBJECTS = 24

/** The answers for all nodes, or for all guests. */
export const forEach = <T>(objects: readonly T[], say: (object: T) => Said): Said => {
  if (objects.length === 0) return 'I see none.'
  const more = objects.length - MOST_OBJECTS
  const rest = more > 0 ? `\n\n${more} more are not shown. Ask for one by its name.` : ''
  return together(objects.slice(0, MOST_OBJECTS).map(say), (texts) => asList(texts) + rest)
}
