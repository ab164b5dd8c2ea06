/** Asks a mail server to begin TLS: RFC 3207 for SMTP, RFC 2595 for IMAP and POP3. */
import { on } from 'node:events'
import type { Socket } from 'node:net'
import type { Check } from '../types.ts'
import { coded } from './connection.ts'

type Protocol = NonNullable<Check['starttls']>
/** `ends`: the last line of the answer. `isGood`: that line, if the server agrees. */
type Turn = { says?: string; ends: RegExp; isGood: RegExp }

const SMTP_END = /^\d{3}(?!-).*\r?\n/m
const LINE = /^.*\r?\n/

const DIALOGUES: Record<Protocol, Turn[]> = {
  smtp: [
    { ends: SMTP_END, isGood: /^220/ },
    { says: 'EHLO jarvis.invalid', ends: SMTP_END, isGood: /^250/ },
    { says: 'STARTTLS', ends: SMTP_END, isGood: /^220/ },
  ],
  imap: [
    { ends: LINE, isGood: /^\* OK/i },
    { says: 'a STARTTLS', ends: /^a .*\r?\n/m, isGood: /^a OK/i },
  ],
  pop3: [
    { ends: LINE, isGood: /^\+OK/ },
    { says: 'STLS', ends: LINE, isGood: /^\+OK/ },
  ],
}

const BY_PORT: Record<number, Protocol> = { 25: 'smtp', 587: 'smtp', 143: 'imap', 110: 'pop3' }
const MOST_CHARACTERS = 16_384

export const starttlsOf = ({ starttls, port = 0 }: Check): Protocol | undefined =>
  starttls ?? BY_PORT[port]

const answerOf = async (socket: Socket, ends: RegExp): Promise<string> => {
  let text = ''
  for await (const [chunk] of on(socket, 'data', { close: ['close'] })) {
    text += chunk.toString('latin1')
    const last = ends.exec(text)
    if (last) return last[0]
    if (text.length > MOST_CHARACTERS) throw coded('NO_STARTTLS')
  }
  throw coded('ECONNRESET')
}

export const askForTls = async (socket: Socket, protocol: Protocol): Promise<void> => {
  for (const { says, ends, isGood } of DIALOGUES[protocol]) {
    if (says) socket.write(`${says}\r\n`)
    if (!isGood.test(await answerOf(socket, ends))) throw coded('NO_STARTTLS')
  }
}
