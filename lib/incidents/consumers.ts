/** Counts in the background what fills a disk, for as long as a problem asks for that. */
import { type Clock, hours, isWithin, minutes, seconds } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Log } from '../base/log.ts'
import type { Consumer, ConsumerQuery, Scene } from './problems/types.ts'

type Options = {
  clock: Pick<Clock, 'now'>
  log: Log
  find(query: ConsumerQuery): Promise<Consumer | undefined>
  onRead(): void
}
type Count = { askedAt: number; readAt: number; isRead?: true; largest?: Consumer | undefined }

/** Open logs are cheap to list, while the other counts read a whole disk. */
const READ_EVERY_MS = {
  logs: minutes(5),
  'node-logs': minutes(5),
  files: hours(6),
  parts: hours(6),
}
/** An alert waits at most this long for the first count. */
const AWAITED_MS = seconds(25)
/** A problem asks at each poll, so a longer pause means that the disk has filled up anew. */
const SAME_PROBLEM_MS = minutes(2)

export const createConsumers = ({ clock, log, find, onRead }: Options): Scene['consumerOf'] => {
  const counts = new Map<string, Count>()

  const read = async (query: ConsumerQuery, count: Count): Promise<void> => {
    count.readAt = count.askedAt
    try {
      count.largest = await find(query)
    } catch (error) {
      count.largest = undefined
      log.debug('incidents: a full disk was not counted', { why: messageOf(error) })
    }
    count.isRead = true
    onRead()
  }

  return (query) => {
    const [key, now] = [JSON.stringify(query), clock.now()]
    for (const [other, { askedAt }] of counts)
      if (!isWithin(askedAt, SAME_PROBLEM_MS, now)) counts.delete(other)
    const count = counts.get(key) ?? { askedAt: now, readAt: 0 }
    counts.set(key, count)
    count.askedAt = now
    if (!isWithin(count.readAt, READ_EVERY_MS[query.of], now)) void read(query, count)
    return !count.isRead && isWithin(count.readAt, AWAITED_MS, now) ? 'counting' : count.largest
  }
}
