/** `journalctl --follow --output=cat` with the matches that Jarvis gives. */
import type { Duplex } from 'node:stream'
import type { LogLine, Node } from '../world/types.ts'
import type { World } from '../world/world.ts'

export const isFollowing = ([program, ...options]: string[]): boolean =>
  program === 'journalctl' && options.includes('--follow') && options.includes('--output=cat')

const matches = (words: string[], { tag, text }: LogLine): boolean =>
  tag === 'systemd[1]'
    ? words.includes('_PID=1') && /: (?:Deactivated successfully|Failed with result)/.test(text)
    : words.includes(`SYSLOG_IDENTIFIER=${tag.replace(/\[\d+\]$/, '')}`)

/** Ends with its channel, as the real one does. */
export const followJournal = (channel: Duplex, words: string[], node: Node, world: World): void => {
  const stop = world.watchJournals((on, line) => {
    if (on === node && channel.writable && matches(words, line)) channel.write(`${line.text}\n`)
  })
  channel.once('close', stop)
}
