/** Channels that cannot send because their kind is unknown or their secret is gone, as after restoring a backup without secrets. */
import type { Db } from '../../base/db/db.ts'
import { PUSH_KEYS } from './alerts.ts'
import { type Channel, createChannelStore } from './channel-store.ts'
import { typeOf, unknownKind } from './channels/registry.ts'
import { secretFieldsOf, secretNameOf } from './secret-fields.ts'

type HasSecret = (name: string) => boolean

/** What is missing, as a sentence with the next step; undefined if nothing is. */
export const missingSecretOf = (channel: Channel, has: HasSecret): string | undefined => {
  const { kind, settings } = channel
  const type = typeOf(kind)
  if (!type) return unknownKind(kind)
  const hasOwn = has(secretNameOf(channel))
  if (kind === 'push')
    return hasOwn && has(PUSH_KEYS)
      ? undefined
      : 'Its subscription is missing. Remove it, and set up that device again.'
  const { noun, isOptional, isNeededWith } = type.secret ?? {}
  const needsOwn = isNeededWith ? settings[isNeededWith] : !isOptional
  const field = secretFieldsOf(channel).find(
    (one) => !one.isOptional && !settings[one.name] && !has(secretNameOf(channel, one.name)),
  )
  const missing = field?.label.toLowerCase() ?? (needsOwn && !hasOwn && noun)
  return missing ? `Its ${missing} is missing. Enter it again.` : undefined
}

/** A sentence for each such channel. The database may have an older schema. */
export const channelsWithoutSecret = (db: Db, has: HasSecret): string[] => {
  if (!db.first("select 1 from sqlite_schema where name = 'alert_channels'")) return []
  return createChannelStore({ db, clock: { now: () => 0 } })
    .list()
    .flatMap((channel) => {
      const missing = missingSecretOf(channel, has)
      return missing ? [`The channel ${channel.name} cannot send alerts. ${missing}`] : []
    })
}
