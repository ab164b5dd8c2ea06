import { loadSsh2 } from './ssh2.ts'

/**
 * Generates an Ed25519 key pair. `text` is the private key in OpenSSH format, `line` the line for
 * `authorized_keys`.
 */
export const generateKey = async (): Promise<{ text: string; line: string }> => {
  const { utils } = await loadSsh2()
  for (;;) {
    const pair = utils.generateKeyPairSync('ed25519', { comment: 'jarvis' })
    // ssh2 1.17.0 sometimes writes a key that cannot be parsed.
    if (!(utils.parseKey(pair.private) instanceof Error))
      return { text: pair.private, line: pair.public }
  }
}
