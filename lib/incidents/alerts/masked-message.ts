/** A message as it may leave: its receiver is another service, and often another company. */
import { withoutSecrets } from '../../base/mask/mask.ts'
import type { AlertMessage } from './types.ts'

/** Links stay: Jarvis has made them. In HTML only the text between tags is masked, so that it stays whole. */
export const maskedMessage = <M extends AlertMessage>(message: M): M => ({
  ...message,
  subject: withoutSecrets(message.subject),
  text: withoutSecrets(message.text),
  button: message.button && { ...message.button, text: withoutSecrets(message.button.text) },
  ...(message.html && {
    html: message.html.replace(/(?<=>)[^<>]+(?=<)/g, (text) => withoutSecrets(text)),
  }),
  ...(message.parts && { parts: message.parts.map(maskedMessage) }),
})
