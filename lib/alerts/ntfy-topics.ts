/** Everybody who knows a topic of ntfy can read it and write to it, so it is kept in the secret store. */
import type { Channel, ChannelStore } from './channel-store.ts'

export type StoreSecret = (name: string, value: string, by: string) => void

export const topicNameOf = ({ id }: Pick<Channel, 'id'>): string => `alert-${id}-topic`

/** Takes the topics out of the settings. Stores each first, so that a crash loses none. */
export const putTopicsAway = (channels: ChannelStore, storeSecret: StoreSecret): void => {
  for (const channel of channels.list()) {
    const { topic, ...settings } = channel.settings
    if (topic === undefined) continue
    storeSecret(topicNameOf(channel), topic, channel.madeBy)
    channels.update(channel.id, { settings })
  }
}
