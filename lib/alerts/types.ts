/** Messages to people outside of the pages, and where they go. Times in ms since 1970. */
import type { ProblemSeverity } from '../incidents/types.ts'

/**
 * What a message is about. People choose topics for each channel. `failure` is a choice only: the
 * warnings that tell of something that has failed.
 */
export const topics = [
  'critical',
  'warning',
  'over',
  'approval',
  'login',
  'report',
  'session',
  'projects',
  'failure',
] as const
export type Topic = (typeof topics)[number]

/** What a new channel gets. Other warnings are in the daily report; summaries are long, so they go by mail. */
export const firstTopics = (kind: ChannelKind): Topic[] => [
  ...(['critical', 'failure', 'over', 'approval', 'report'] as const),
  ...(kind === 'mail' ? (['session', 'projects'] as const) : []),
]

/** Texts may contain names from the cluster: untrusted, without control characters. */
export type Message = {
  topic: Topic
  subject: string
  text: string
  severity: ProblemSeverity
  /** For mail, in place of the usual form. Complete and safe HTML. */
  html?: string | undefined
  /** The page to open. Opening it changes nothing. */
  url?: string | undefined
  /** Presses STOP without a login, after a confirmation. Only for channels that nobody else reads. */
  stopUrl?: string | undefined
  /** The one that it is about. */
  incident?: number | undefined
  /** The kind of its problem and the key of its object: `guest.crashed`, `guest/303`. */
  kind?: string | undefined
  object?: string | undefined
  /** The same for every attempt to deliver it. */
  messageId?: string | undefined
  /** The messages in a digest. */
  parts?: readonly Message[] | undefined
}

export const channelKinds = ['push', 'mail', 'ntfy', 'telegram', 'webhook'] as const
export type ChannelKind = (typeof channelKinds)[number]

/** Settings of a channel by field name, without secrets. */
export type ChannelSettings = Record<string, string>

export type ChannelField = {
  name: string
  label: string
  example: string
  isOptional?: boolean
  /** It is stored like the secret of the channel, and never shown again. */
  isSecret?: boolean
}

/** How one kind of channel works. */
export type ChannelType = {
  title: string
  fields: readonly ChannelField[]
  /** What the secret of the channel is, if it has one. */
  secret?: { label: string; isOptional: boolean } | undefined
  /** Nobody else reads its messages, so that they may have a link that presses STOP. */
  isPrivate?: boolean
  /** Why the settings cannot work, as a sentence. */
  check(settings: ChannelSettings): string | undefined
  /** The same for the secret. */
  checkSecret?(secret: string): string | undefined
  /** Sends one message. Throws `DeliveryError`. */
  send(message: Message, settings: ChannelSettings, secret: string | undefined): Promise<void>
}

/** `isFinal`: trying again cannot help until somebody changes the settings. */
export class DeliveryError extends Error {
  readonly isFinal: boolean
  readonly retryAfterMs: number | undefined
  constructor(text: string, isFinal: boolean, retryAfterMs?: number) {
    super(text)
    this.isFinal = isFinal
    this.retryAfterMs = retryAfterMs
  }
}

/** Some recipients have the message, so it must not be sent again. */
export class PartialDelivery extends DeliveryError {}
