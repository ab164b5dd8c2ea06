/** Every kind of channel. Forms, the API, masking, doctor and the manual follow from this list. */
import type { AlertTopic, ChannelSettings, ChannelType } from '../types.ts'
import { apprise } from './apprise.ts'
import { gotify } from './gotify.ts'
import { mail } from './mail.ts'
import { ntfy } from './ntfy.ts'
import { push } from './push.ts'
import { pushover } from './pushover.ts'
import { telegram } from './telegram.ts'
import { webhook } from './webhook.ts'

/** In the order of the page. */
export const channelTypes: readonly ChannelType[] = [
  push,
  mail,
  ntfy,
  telegram,
  gotify,
  pushover,
  apprise,
  webhook,
]

export const channelKinds: readonly string[] = channelTypes.map(({ kind }) => kind)

/** Undefined for a kind that another version of Jarvis has stored. */
export const typeOf = (kind: string): ChannelType | undefined =>
  channelTypes.find((type) => type.kind === kind)

export const unknownKind = (kind: string): string =>
  `This version of Jarvis does not know the kind "${kind}". Upgrade Jarvis, or remove the channel.`

/** What a new channel gets. Other warnings are in the daily report. */
export const firstTopics = (kind: string): AlertTopic[] => [
  ...(['critical', 'failure', 'over', 'approval', 'report'] as const),
  ...(typeOf(kind)?.takesLongMessages ? (['session', 'projects'] as const) : []),
]

/** Why the settings cannot work, as a sentence. */
export const mistakeIn = (kind: string, settings: ChannelSettings): string | undefined => {
  const type = typeOf(kind)
  if (!type) return unknownKind(kind)
  return type.fields
    .filter(({ name, isOptional }) => settings[name] || !isOptional)
    .map(({ name, check }) => check?.(settings[name] ?? ''))
    .find(Boolean)
}
