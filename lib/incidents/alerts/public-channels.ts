/** Earlier releases accepted channels that strangers can read. They keep sending, and their owner is told once. */
import type { Channel } from './channel-store.ts'

export type PublicChannels = {
  /** Judges each channel only once, because each reading of a secret is audited. */
  review(channels: readonly Channel[]): void
  isPublic(channel: number): boolean
  forget(channel: number): void
}

type Options = {
  load(name: string): boolean | undefined
  save(name: string, isPublic: boolean | undefined): void
  whyPublic(channel: Channel): string | undefined
  tell(channel: Channel): void
}

export const PUBLIC_CHANNEL =
  'Its topic on ntfy.sh is short enough to guess, and a token protects it only if you have reserved it. To get a random one, add ntfy again with an empty topic, scan its code, and remove this channel.'

const nameOf = (channel: number): string => `public-${channel}`

export const createPublicChannels = ({ load, save, whyPublic, tell }: Options): PublicChannels => ({
  review(channels) {
    for (const channel of channels) {
      if (load(nameOf(channel.id)) !== undefined) continue
      const isPublic = whyPublic(channel) !== undefined
      if (isPublic) tell(channel)
      save(nameOf(channel.id), isPublic)
    }
  },
  isPublic: (channel) => load(nameOf(channel)) === true,
  forget: (channel) => save(nameOf(channel), undefined),
})
