/** Fields of a channel that are kept in the secret store, such as a topic of ntfy. */
import type { Channel, ChannelStore } from './channel-store.ts'
import { typeOf } from './channels/registry.ts'
import type { ChannelField } from './types.ts'

export type StoreSecret = (name: string, value: string, by: string) => void

/** The name of a channel's secret in the secret store, or of one of its secret fields. */
export const secretNameOf = ({ id }: Pick<Channel, 'id'>, field?: string): string =>
  field === undefined ? `alert-${id}` : `alert-${id}-${field}`

/** Also for a kind whose fields this version does not know. */
export const isSecretOf = (channel: Pick<Channel, 'id'>, name: string): boolean =>
  name === secretNameOf(channel) || name.startsWith(secretNameOf(channel, ''))

export const secretFieldsOf = ({ kind }: Pick<Channel, 'kind'>): ChannelField[] =>
  typeOf(kind)?.fields.filter(({ isSecret }) => isSecret) ?? []

/** Takes them out of the settings. Stores each first, so that a crash loses none. */
export const putSecretFieldsAway = (channels: ChannelStore, storeSecret: StoreSecret): void => {
  for (const channel of channels.list()) {
    const settings = { ...channel.settings }
    const found = secretFieldsOf(channel).filter(({ name }) => name in settings)
    for (const { name } of found) {
      storeSecret(secretNameOf(channel, name), settings[name]!, channel.madeBy)
      delete settings[name]
    }
    if (found.length > 0) channels.update(channel.id, { settings })
  }
}
