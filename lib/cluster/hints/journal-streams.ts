/** Keeps one stream of the journal open for each node that is not offline. */
import { type Clock, hours, minutes, seconds } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { Ssh } from '../ssh/ssh.ts'
import type { Stream } from '../ssh/stream.ts'
import { FOLLOW_JOURNAL } from './journal-lines.ts'

export type JournalStreamsOptions = {
  follow: Ssh['follow']
  clock: Clock
  log: Log
  onLine(node: string, line: string): void
}

export type JournalStreams = {
  /** Opens the streams that are missing and due, and closes those of other nodes. */
  keep(nodes: readonly string[]): void
  close(): void
}

type Follower = {
  /** Undefined while it opens or pauses. */
  stream?: Stream | undefined
  /** Monotonic ms; infinite while it opens or runs. */
  dueAt: number
  /** In a row. */
  failures: number
}

/** sshd keeps the session for hours if the machine of Jarvis loses power. */
const LIFETIME_MS = hours(1)
/** The exit code of `timeout` at the end of that time. */
const EXPIRED = 124
const FIRST_PAUSE_MS = seconds(5)
const LONGEST_PAUSE_MS = minutes(5)
/** A stream that has lasted this long has worked. */
const STABLE_MS = minutes(1)
/** With crash evidence, each start of a container logs about 100 lines. */
const LINES_PER_MINUTE = 20_000

export const createJournalStreams = (options: JournalStreamsOptions): JournalStreams => {
  const { follow, clock, log, onLine } = options
  const followers = new Map<string, Follower>()

  /** Resolves with the reason why the stream broke; undefined if its time was over. */
  const read = async (node: string, follower: Follower): Promise<string | undefined> => {
    let minute = { since: clock.monotonic(), lines: 0 }
    const count = (line: string): void => {
      if (clock.monotonic() - minute.since >= minutes(1))
        minute = { since: clock.monotonic(), lines: 0 }
      minute.lines += 1
      if (minute.lines <= LINES_PER_MINUTE) onLine(node, line)
      else follower.stream?.close()
    }
    const stream = await follow(node, FOLLOW_JOURNAL, { lifetimeMs: LIFETIME_MS, onLine: count })
    follower.stream = stream
    if (followers.get(node) !== follower) stream.close()
    const cancel = clock.after(STABLE_MS, () => {
      if (follower.failures > 0) log.info('cluster: the journal is followed again', { node })
      follower.failures = 0
    })
    const code = await stream.ended
    cancel()
    follower.stream = undefined
    if (minute.lines > LINES_PER_MINUTE) return `more than ${LINES_PER_MINUTE} lines in a minute`
    if (code === EXPIRED) return undefined
    return code === null ? 'the stream was cut' : `journalctl ended with code ${code}`
  }

  const run = async (node: string, follower: Follower): Promise<void> => {
    follower.dueAt = Number.POSITIVE_INFINITY
    const why = await read(node, follower).catch(messageOf)
    follower.dueAt = clock.monotonic()
    if (why === undefined || followers.get(node) !== follower) return
    const level = follower.failures === 0 ? 'warn' : 'debug'
    log[level]('cluster: the journal is not followed, so crashes are found later', { node, why })
    follower.dueAt += Math.min(FIRST_PAUSE_MS * 2 ** follower.failures, LONGEST_PAUSE_MS)
    follower.failures += 1
  }

  const keep: JournalStreams['keep'] = (nodes) => {
    for (const [node, { stream }] of followers) {
      if (nodes.includes(node)) continue
      followers.delete(node)
      stream?.close()
    }
    for (const node of nodes) {
      const follower = followers.get(node) ?? { dueAt: clock.monotonic(), failures: 0 }
      followers.set(node, follower)
      if (follower.dueAt <= clock.monotonic()) void run(node, follower)
    }
  }

  return { keep, close: () => keep([]) }
}
