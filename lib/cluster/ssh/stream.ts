/** Follows the output of a command that does not end by itself, line by line. */
import type { Client, ClientChannel } from 'ssh2'
import { createStartReader } from './command.ts'

export type SshStreamOptions = {
  /** The host ends the command after this time (ms), even if this server is gone. */
  lifetimeMs: number
  /** Must not throw. */
  onLine(line: string): void
}

export type Stream = {
  /** The exit code; null after a signal, `close` or a lost connection. Never rejects. */
  ended: Promise<number | null>
  /** Closes the output of the command, which must end on that: SSH has no signals for root. */
  close(): void
}

/** Characters that are kept of a line. */
const LONGEST_LINE = 512

export const readLines = (
  client: Client,
  channel: ClientChannel,
  marker: string,
  onLine: SshStreamOptions['onLine'],
): Stream => {
  const start = createStartReader(marker)
  let unfinished = ''
  const read = (chunk: Buffer): void => {
    const lines = (unfinished + start.read(chunk).toString('latin1')).split('\n')
    unfinished = lines.pop()!.slice(0, LONGEST_LINE)
    for (const line of lines) onLine(line.slice(0, LONGEST_LINE))
  }
  let code: number | null = null
  let end = (): void => {}
  const ended = new Promise<number | null>((resolve) => {
    end = () => {
      client.off('close', end)
      resolve(code)
    }
  })
  channel.once('exit', (told: number | null) => {
    code = told
  })
  channel.once('close', end)
  client.once('close', end)
  channel.on('data', read)
  channel.stderr.resume()
  return {
    ended,
    close() {
      channel.off('data', read)
      channel.close()
      end()
    },
  }
}
