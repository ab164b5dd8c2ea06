/** Runs a bot for each Telegram channel that is paired or being paired. Any other bot is never polled. */
import { randomBytes } from 'node:crypto'
import { minutes } from '../../lib/base/clock.ts'
import { messageOf } from '../../lib/base/errors.ts'
import type { AppContext } from '../context.ts'
import type { Bot, TelegramInvitation } from './bot.ts'
import type { Bots } from './types.ts'

const INVITATION_MS = minutes(10)

export const createBots = (getApp: () => AppContext): Bots => {
  const running = new Map<number, { bot: Promise<Bot>; stop: AbortController }>()
  const invitations = new Map<number, TelegramInvitation>()
  let stopListening: (() => void)[] = []

  const findInvitation = (channel: number): TelegramInvitation | undefined => {
    const invitation = invitations.get(channel)
    return invitation && getApp().clock.monotonic() < invitation.until ? invitation : undefined
  }

  const end = (channel: number): void => {
    running.get(channel)?.stop.abort()
    running.delete(channel)
    getApp().alerts.sendThrough(channel, undefined)
  }

  const run = (channel: number): Promise<Bot> => {
    const known = running.get(channel)
    if (known) return known.bot
    const app = getApp()
    const stop = new AbortController()
    const bot = import('./bot.ts').then(({ createBot }) =>
      createBot(app, channel, {
        signal: stop.signal,
        findInvitation: () => findInvitation(channel),
        dropInvitation: () => void invitations.delete(channel),
        end: () => end(channel),
      }),
    )
    running.set(channel, { bot, stop })
    // An alert matters more than its buttons, so it goes the usual way if the bot cannot be loaded.
    app.alerts.sendThrough(channel, (message, to) =>
      bot.then(
        (one) => one.sendAlert(message, to),
        () => false,
      ),
    )
    return bot
  }

  const unpair: Bots['unpair'] = (channel, account) => {
    const { pairings } = getApp().alerts
    const pairing = pairings.of(channel)
    const isKept = (one: { account: string }): boolean =>
      account !== undefined && one.account !== account
    const invitation = invitations.get(channel)
    if (invitation && !isKept(invitation)) invitations.delete(channel)
    if (!pairing.people.every(isKept)) pairings.setPeople(channel, pairing.people.filter(isKept))
    if (pairing.people.length === 0 && !findInvitation(channel)) end(channel)
  }

  const listChannels = (): number[] =>
    getApp()
      .alerts.channels()
      .flatMap(({ id, kind }) => (kind === 'telegram' ? id : []))

  /** The alerts may end with the pairing, so the recipient hears of it first. */
  const endForNewPassword = async (channel: number, account: string): Promise<void> => {
    const { alerts } = getApp()
    if (alerts.pairings.of(channel).people.some((one) => one.account === account))
      await alerts
        .sendTo(channel, {
          topic: 'login',
          severity: 'warn',
          subject: `${account} has a new password, and is no longer paired`,
          text: 'Pair again under Settings, Alerts, because buttons, chat and the alerts of a pairing end with it. If nobody you know has changed the password, look at Settings, Users.',
        })
        .catch(() => undefined)
    unpair(channel, account)
  }

  /** The command line can remove an account or set its password while the server is off. */
  const endOutdated = (channel: number): void => {
    const { alerts, auth } = getApp()
    for (const person of alerts.pairings.of(channel).people) {
      const account = auth.accounts.find(person.account)
      if (account?.id !== person.accountId) unpair(channel, person.account)
      else if (person.passwordAt !== account.passwordAt || auth.unconfirmed.passwordOf(account.id))
        void endForNewPassword(channel, account.name)
    }
  }

  return {
    start() {
      const { alerts, bus, log } = getApp()
      stopListening = (['account.removed', 'account.left'] as const).map((kind) =>
        bus.on(kind, ({ name }) => {
          for (const channel of listChannels()) unpair(channel, name)
        }),
      )
      stopListening.push(
        bus.on('account.password', ({ name }) => {
          for (const channel of listChannels()) void endForNewPassword(channel, name)
        }),
      )
      for (const channel of listChannels()) {
        endOutdated(channel)
        const { people, isShared } = alerts.pairings.of(channel)
        if (people.length === 0 || isShared) continue
        run(channel)
          .then((bot) => bot.listen())
          .catch((error) => log.error('telegram: the bot cannot start', { why: messageOf(error) }))
      }
    },
    async invite(channel, account) {
      const { alerts, clock } = getApp()
      const bot = await run(channel)
      const code = randomBytes(24).toString('base64url')
      const link = `https://t.me/${encodeURIComponent(await bot.readName())}?start=${code}`
      invitations.set(channel, { account, code, link, until: clock.monotonic() + INVITATION_MS })
      alerts.pairings.of(channel).isShared = undefined
      alerts.pairings.save(channel)
      bot.listen()
    },
    linkFor(channel, account) {
      const invitation = findInvitation(channel)
      return invitation?.account === account ? invitation.link : undefined
    },
    unpair,
    close() {
      for (const stop of stopListening) stop()
      for (const channel of [...running.keys()]) end(channel)
    },
  }
}
