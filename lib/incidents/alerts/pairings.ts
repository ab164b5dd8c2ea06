/** Who is paired with the bot of a Telegram channel, and what its buttons stand for. Times in ms. */
import type { Channel } from './channel-store.ts'

export type PairedPerson = {
  /** The id of Telegram. */
  user: number
  account: string
  /** It tells the account from a later one of the same name. */
  accountId: number
  /** The pairing lasts as long as this password. */
  passwordAt: number
}

/** `plan` is a digest of what was planned when the button was made. */
export type ButtonEffect =
  | { is: 'step'; incident: number; steps: string; plan?: string | undefined }
  | { is: 'undo'; job: number; plan: string }
  | { is: 'approve'; approval: number }
  | { is: 'mute'; incident: number }
  | { is: 'unmute'; incident: number; madeAt: number }

/** `handle` is random, and is all that Telegram learns of the effect. */
export type CardButton = { handle: string; text: string; effect: ButtonEffect }

/** A message that has buttons, or shows how their work stands. */
export type Card = {
  chat: number
  message: number
  text: string
  url?: string | undefined
  madeAt: number
  incident?: number | undefined
  job?: number | undefined
  action?: number | undefined
  approval?: number | undefined
  /** What became of the last press. */
  note?: string | undefined
  /** The situation for which `detail` and `buttons` were made. */
  phase?: string | undefined
  detail?: string | undefined
  buttons: CardButton[]
  /** It has told its result, which a later outage must not rewrite. */
  isFinal?: boolean | undefined
}

export type Pairing = {
  people: PairedPerson[]
  cards: Card[]
  /** The ids of the last updates, because Telegram repeats them after a restart. */
  seen: number[]
  /** Another program reads the updates of the bot, so Jarvis has stopped doing so. */
  isShared?: boolean | undefined
}

export type Pairings = {
  /** Always the same object for a channel. Change it, then call `save`. */
  of(channel: number): Pairing
  save(channel: number): void
  /** The messages to those who are no longer paired are not updated any more. */
  setPeople(channel: number, people: PairedPerson[]): void
  /** Without a chat id, alerts go to the first person who is paired, so they end with that pairing. */
  addRecipient(channel: Channel): Channel
}

type Settings = {
  load(name: string): Pairing | undefined
  save(name: string, pairing: Pairing): void
}

export const createPairings = (settings: Settings): Pairings => {
  const known = new Map<number, Pairing>()
  const of = (channel: number): Pairing => {
    const pairing = known.get(channel) ??
      settings.load(`bot-${channel}`) ?? { people: [], cards: [], seen: [] }
    known.set(channel, pairing)
    return pairing
  }
  const save = (channel: number): void => settings.save(`bot-${channel}`, of(channel))
  return {
    of,
    save,
    setPeople(channel, people) {
      const pairing = of(channel)
      const hasLeft = ({ chat }: Card): boolean =>
        pairing.people.some(({ user }) => user === chat) &&
        !people.some(({ user }) => user === chat)
      pairing.cards = people.length > 0 ? pairing.cards.filter((card) => !hasLeft(card)) : []
      pairing.people = people
      if (people.length === 0) pairing.isShared = undefined
      save(channel)
    },
    addRecipient(channel) {
      const first =
        channel.kind === 'telegram' && !channel.settings.chat && of(channel.id).people[0]
      if (!first) return channel
      return { ...channel, settings: { ...channel.settings, chat: String(first.user), thread: '' } }
    },
  }
}
