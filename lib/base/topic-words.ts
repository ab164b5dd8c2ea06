/** The words by which the chat finds a panel or a look-up without a model. */

/**
 * Words are English, lower case and singular, separated by blanks; `_` joins those of a phrase, which has
 * no articles. lib/assistant/chat/intents/languages/ translates other languages into them.
 */
export type TopicWords = {
  /** Names the topic under an answer and on buttons. It asks for the topic too. */
  title: string
  /** One of them is enough. A question with such a word is never answered by a topic that lacks it. */
  words: string
  /** Words that it shares with other topics. They count only in a question without unknown words. */
  weak?: string
  /** Words of other topics that may stand beside its own: `cpu` in "cpu temperature". */
  beside?: string
  /** Without a model, it answers each message that matches, in lower case, also one with a condition. */
  claims?: RegExp
  /** The answer has text written by others, such as errors of tasks. */
  tainted?: true
}

/** A topic that a read-only tool answers. */
export type ToolTopic = TopicWords & {
  /** What the tool takes: `node` is asked for each node if none is named. */
  of: readonly ('node' | 'guest' | 'site' | 'jarvis')[]
  /** A question that names no object is left to other topics. */
  needsName?: true
  /** Where it is shown for all objects. */
  page: string
  /** Further arguments of the call. */
  args?: Readonly<Record<string, string>>
  /** The field of the result's data that is the answer; by default its whole text. */
  field?: string
}

/** A topic that the text of a panel answers. */
export type PanelTopic = Omit<TopicWords, 'title'> & {
  /** It also answers a question about one node. */
  listsNodes?: true
}
