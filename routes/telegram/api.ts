/** Calls the methods of a Telegram bot (core.telegram.org/bots/api). */
import type { ApiMethods } from '@grammyjs/types'
import { seconds } from '../../lib/base/clock.ts'
import { findMove, methodUrl, waitIn } from '../../lib/incidents/alerts/channels/telegram.ts'
import { secretNameOf } from '../../lib/incidents/alerts/secret-fields.ts'
import { DeliveryError } from '../../lib/incidents/alerts/types.ts'
import type { AppContext } from '../context.ts'

type Methods = ApiMethods<never>

/** Throws `DeliveryError`, in which the token is masked. */
export type TelegramCall = <Name extends keyof Methods>(
  method: Name,
  body: Parameters<Methods[Name]>[0],
) => Promise<ReturnType<Methods[Name]>>

/** The server holds a request for updates no longer than this. */
export const POLL_SECONDS = 50

/** Telegram has answered 409: a webhook is set, or another program asks for the updates. */
export class Conflict extends DeliveryError {}

const findFailure = (status: number, answer: string): DeliveryError | undefined =>
  status === 409
    ? new Conflict('Another program reads the messages of this bot.', true)
    : findMove(status, answer)

export const createCall = (app: AppContext, id: number, signal: AbortSignal): TelegramCall => {
  /** Each reading of a secret is audited, so the token is kept until it is refused. */
  let token: string | undefined
  return async (method, body) => {
    const channel = app.alerts.find(id)
    const usedBy = `alert: ${channel?.name}`
    token ??= channel && app.secrets.read(secretNameOf(channel), { usedBy, isUrgent: true })
    if (!channel || !token) throw new DeliveryError('The token of the bot is missing.', true)
    const post = {
      url: methodUrl(channel.settings, token, method),
      body: body ?? {},
      retryAfter: waitIn,
      failureIn: findFailure,
      signal,
      timeoutMs: method === 'getUpdates' ? seconds(POLL_SECONDS + 15) : undefined,
    }
    try {
      return JSON.parse(await app.alerts.request(post, [token])).result
    } catch (error) {
      if (!(error instanceof DeliveryError))
        throw new DeliveryError('The answer is not that of a Bot API server.', false)
      if (error.isFinal) token = undefined
      throw error
    }
  }
}
