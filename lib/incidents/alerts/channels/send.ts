/** Sends one message by the definition of its channel, and keeps the secrets out of errors. */
import { withoutSecrets } from '../../../base/mask/mask.ts'
import { type AlertMessage, type ChannelType, DeliveryError, type Sending } from '../types.ts'
import { postJson } from './http.ts'

/** Throws `DeliveryError`. */
export const sendBy = async (
  type: ChannelType,
  message: AlertMessage,
  given: Omit<Sending, 'post'>,
): Promise<void> => {
  const { settings, secret } = given
  const fields = type.fields.filter(({ isSecret }) => isSecret)
  const lost = fields.find(({ name, isOptional }) => !isOptional && !settings[name])
  if (lost)
    throw new DeliveryError(
      `Its ${lost.label.toLowerCase()} is not in the secret store. Enter it again.`,
      true,
    )
  const secrets = [secret, ...fields.map(({ name }) => settings[name])]
  try {
    await type.send(message, {
      ...given,
      post: async (post) => void (await postJson(post, secrets, given.findFallback)),
    })
  } catch (error) {
    // Not the fields: one may be a plain word that is also in the name of the server.
    if (error instanceof Error) error.message = withoutSecrets(error.message, [secret])
    throw error
  }
}
