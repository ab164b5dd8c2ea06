/** A real SMTP server on loopback. It refuses the recipient `nobody@…`. */
import type { AddressInfo } from 'node:net'
import { type ParsedMail, simpleParser } from 'mailparser'
import { SMTPServer, type SMTPServerOptions } from 'smtp-server'

export const openMailbox = async (options: SMTPServerOptions = {}) => {
  const mails: ParsedMail[] = []
  const smtp = new SMTPServer({
    authOptional: true,
    disableReverseLookup: true,
    disabledCommands: ['STARTTLS'],
    onRcptTo: ({ address }, _, done) =>
      done(address.startsWith('nobody@') ? new Error('No such user') : undefined),
    async onData(stream, _, done) {
      mails.push(await simpleParser(stream))
      done()
    },
    ...options,
  })
  await new Promise<void>((done) => smtp.listen(0, '127.0.0.1', done))
  const { port } = smtp.server.address() as AddressInfo
  return {
    mails,
    /** For a mail channel. */
    settings: { server: `127.0.0.1:${port}`, from: 'jarvis@example.org', to: 'alice@example.org' },
    close: () => new Promise<void>((done) => smtp.close(done)),
  }
}
