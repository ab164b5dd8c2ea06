/** Messages to people outside of the pages, and where they go. Times in ms since 1970. */
import type { Agent } from 'node:https'
import type { ProblemSeverity } from '../problems/types.ts'

/** `repairing`: a repair is being checked or runs. `checking`: a way back has its dry run. */
export type RepairStatus = { is: 'repairing' | 'checking' } | { is: 'approval'; approval: number }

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
export type AlertTopic = (typeof topics)[number]

/** Texts may contain names from the cluster: untrusted, without control characters. */
export type AlertMessage = {
  topic: AlertTopic
  subject: string
  text: string
  severity: ProblemSeverity
  /** For mail, in place of the usual form. Complete and safe HTML. */
  html?: string | undefined
  /** The page to open. Opening it changes nothing. */
  url?: string | undefined
  /** The main button of its open incident. `url` opens the confirmation, and changes nothing. */
  button?: { text: string; url: string } | undefined
  /** The second button of a repair that Jarvis has announced. It only opens a page too. */
  refusal?: AlertMessage['button']
  /** Presses STOP without a login, after a confirmation. Only for channels that nobody else reads. */
  stopUrl?: string | undefined
  /** The one that it is about. */
  incident?: number | undefined
  /** The kind of its problem and the key of its object: `guest.crashed`, `guest/303`. */
  kind?: string | undefined
  object?: string | undefined
  /** Its problem in the words of its rule, for the filters of owners. */
  problem?: string | undefined
  /** Its incident has ended although nothing was seen to recover. */
  isClosed?: boolean | undefined
  /** The same for every attempt to deliver it. */
  messageId?: string | undefined
  /** The messages in a digest. */
  parts?: readonly AlertMessage[] | undefined
}

/** The buttons of an announced repair. */
export const DO_IT_NOW = 'Do it now'
export const LEAVE_IT_ALONE = 'Leave it alone'

/** Only a recovery gets the mark or the colour of a success. */
export const isRecovery = ({
  topic,
  isClosed,
}: Pick<AlertMessage, 'topic' | 'isClosed'>): boolean => topic === 'over' && !isClosed

/** Settings of a channel by field name, without secrets. */
export type ChannelSettings = Record<string, string>

/** Why a value cannot work, as a sentence with the next step. */
type Check = (value: string) => string | undefined

export type ChannelField = {
  /** In forms, JSON and stored settings. Not `kind`, `name`, `secret` or `password`. */
  name: string
  label: string
  example: string
  /** In characters; 200 unless it is given. */
  maxLength?: number
  isOptional?: boolean
  /** It is stored like the secret of the channel, and never shown again. */
  isSecret?: boolean
  /** The list of channels shows it in place of the title. */
  isRecipient?: boolean
  /** Makes the value for a new channel in which the field was left empty. */
  generate?(): string
  /** An optional field is checked only if it is filled in. */
  check?: Check
}

/** The field `secret` of the form. */
export type ChannelSecret = {
  label: string
  /** For `Its token is missing.` */
  noun: string
  isOptional?: boolean
  /** The field with which an optional secret is needed, as a password is with a user. */
  isNeededWith?: string
  check?: Check
}

/** The key pair with which browsers recognise this server (RFC 8292). */
export type PushKeys = { publicKey: string; privateKey: string }

/** One POST with JSON. */
export type Post = {
  url: string
  body: unknown
  headers?: Record<string, string>
  /** 10 seconds unless it is given. */
  timeoutMs?: number | undefined
  signal?: AbortSignal | undefined
  /** The time that a service asks to wait, in ms, from its answer. */
  retryAfter?(answer: string): number | undefined
  /** For answers that mean something else than their status says. Must not repeat the answer. */
  failureIn?(status: number, answer: string): DeliveryError | undefined
}

/** What Jarvis gives to every channel. */
export type ChannelServices = {
  /** A message for mail programs. */
  mailHtml(message: AlertMessage): string
  pushKeys(): PushKeys | undefined
  /** For push services with their own authority. */
  pushAgent?: Agent | undefined
  /** The last IP address of a host whose name does not resolve now; otherwise undefined. */
  findFallback?(host: string): Promise<string | undefined>
}

export type Sending = ChannelServices & {
  /** With the secret fields. */
  settings: ChannelSettings
  secret: string | undefined
  /** Throws `DeliveryError`, in which the secrets of the channel are masked. */
  post(post: Post): Promise<void>
}

/** `link` opens the app, and `topic` is for apps that take no link. */
export type Subscription = { link: string; topic: string }

/** All about one kind of channel. Each is listed in `channels/registry.ts`. */
export type ChannelType = {
  /** Stored with each channel, so it never changes. */
  kind: string
  title: string
  /** What it is good for, in a few words after the title. */
  hint: string
  /** The host that `send` connects to. The secret is read only on demand, because each use is audited. */
  hostOf(settings: ChannelSettings, readSecret: () => string | undefined): string | undefined
  fields: readonly ChannelField[]
  secret?: ChannelSecret
  /** Nobody else reads its messages, so that they may have a link that presses STOP. */
  isPrivate?: boolean
  /** Why strangers could read its messages. Such settings are refused, but a stored channel keeps sending. */
  whyPublic?(settings: ChannelSettings): string | undefined
  /** How a phone subscribes to a channel with a generated field. */
  subscriptionOf?(settings: ChannelSettings): Subscription
  /** A new channel also gets summaries and projects. */
  takesLongMessages?: boolean
  /** Sends one message. Throws `DeliveryError`. */
  send(message: AlertMessage, sending: Sending): Promise<void>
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

/** The service has given the recipient a new address. `settings` holds the fields that have changed. */
export class RecipientMoved extends DeliveryError {
  readonly settings: ChannelSettings
  constructor(settings: ChannelSettings) {
    super('The recipient has a new address.', true)
    this.settings = settings
  }
}

/** Some recipients have the message, so it must not be sent again. */
export class PartialDelivery extends DeliveryError {}
