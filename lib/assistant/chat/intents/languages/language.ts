/** What a language adds to the rules: the words of questions, the forms of orders, and the answers. */

export type Examples = {
  /** Questions that always work. */
  questions: readonly string[]
}

export type LanguageCode = 'en' | 'de' | 'es' | 'fr'

/** What an order asks for. `lib/assistant/chat/intents/order-calls.ts` maps it to a tool by the kind of its target. */
export type Verb = BasicVerb | FurtherVerb

/** Every language has them. */
type BasicVerb =
  | 'start'
  | 'shutdown'
  | 'reboot'
  | 'force'
  | 'backup'
  | 'test'
  | 'restore'
  | 'snapshot'
  | 'migrate'
  | 'delete'
  | 'wake'
  | 'update'

type FurtherVerb =
  | 'images'
  | 'application'
  | 'free'
  | 'rehearse'
  | 'restoreOver'
  | 'findWorking'
  | 'addToJob'
  | 'rollback'
  | 'unlock'
  | 'memory'
  | 'cores'
  | 'disk'
  | 'diskBy'
  | 'tag'
  | 'untag'
  | 'onboot'
  | 'noOnboot'
  | 'mute'
  | 'unmute'
  | 'pause'
  | 'resume'

export type Language = {
  code: LanguageCode
  /** Words of questions, by the English word or `phrase_of_words` that they mean. Lower case, without accents. */
  words: Readonly<Record<string, string>>
  /** Phrases with one meaning, and the word that replaces them. */
  phrases: readonly (readonly [RegExp, string])[]
  orders: Orders
  examples: Examples
  /** How long ago something was; `{0}` is the time. */
  ago?: string
  /** The phrases of answers, by their English text. A missing one is said in English. */
  texts: Readonly<Record<string, string>>
}

export type Orders = {
  /**
   * The whole order, separated by ` | `. `X` is the target, `Y` the destination. The first form is
   * the one that buttons use. Only imperatives and infinitives: no form may also be a statement
   * ("adguard shut down") or the past.
   */
  forms: Readonly<Record<BasicVerb, string> & Partial<Record<FurtherVerb, string>>>
  /** Like `forms`, but the words can mean something else. They are offered as a button, never run. */
  unclear?: Partial<Record<Verb, string>>
  /** Words and phrases that change nothing: "please", "can you". Removed everywhere. */
  polite: readonly string[]
  /** Articles before a target. */
  articles: string
  /** Words for the kind of target, before or after its name. */
  kinds: Readonly<Record<TargetKind, string>>
  /** Between an action and its destination: `back up X to Y`. */
  to: string
  /** An order for later: "tonight", "in 5 minutes". */
  later: RegExp
  /** The words in `later` for the coming night, before a time of day, and before a duration. */
  times: { tonight: string; at: string; for: string }
  /** The start of an order to remember the rest, with case and accents as typed. */
  remember: RegExp
  /** Words that make it a standing preference rather than a fact. */
  preference: RegExp
  /** What turns an order into a report of the past: "arrêté", "backup 302 ok". */
  past?: RegExp
}

export type TargetKind = 'node' | 'guest' | 'qemu' | 'lxc'
