import { sendBy } from '../../lib/incidents/alerts/channels/send.ts'
import type { AlertMessage, ChannelType, Sending } from '../../lib/incidents/alerts/types.ts'

/** Sends by one kind of channel, without a database. */
export const sendAlert = (
  type: ChannelType,
  message: AlertMessage,
  given: Partial<Sending>,
): Promise<void> =>
  sendBy(type, message, {
    settings: {},
    secret: undefined,
    mailHtml: () => '',
    pushKeys: () => undefined,
    ...given,
  })
