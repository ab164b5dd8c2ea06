import { sendBy } from '../../lib/alerts/channels/send.ts'
import type { ChannelType, Message, Sending } from '../../lib/alerts/types.ts'

/** Sends by one kind of channel, without a database. */
export const sendAlert = (
  type: ChannelType,
  message: Message,
  given: Partial<Sending>,
): Promise<void> =>
  sendBy(type, message, {
    settings: {},
    secret: undefined,
    mailHtml: () => '',
    pushKeys: () => undefined,
    ...given,
  })
