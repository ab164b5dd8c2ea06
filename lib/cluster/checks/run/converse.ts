import type { Duplex } from 'node:stream'
import { type Dialogue, MOST_BYTES } from '../protocols.ts'

/** Returns what the server has sent when the dialogue or the connection ends. */
export const converse = (
  socket: Duplex,
  { opening, replies, ends }: Omit<Dialogue, 'judge'>,
): Promise<string> =>
  new Promise((resolve) => {
    let received = ''
    let reply: string | undefined
    socket.on('close', () => resolve(received))
    socket.on('data', (chunk: Buffer) => {
      received = (received + chunk.toString('latin1')).slice(0, MOST_BYTES)
      if (!reply) {
        reply = replies.find(([pattern]) => pattern.test(received))?.[1]
        if (reply) socket.write(reply, 'latin1')
      }
      if (ends.test(received) || received.length === MOST_BYTES) resolve(received)
    })
    if (opening) socket.write(opening, 'latin1')
  })
