/** Reads from the journal why a storage is not available. Asking the storage itself could hang a worker. */
import { type Clock, isWithin, minutes, seconds } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { type SoughtStorage, storageReasonIn } from '../base/failures/journal.ts'
import type { FailureReason } from '../base/failures/reasons.ts'
import type { Log } from '../base/log.ts'
import type { SignReaderOptions } from './end-sign.ts'

type Options = Pick<SignReaderOptions, 'journal'> & { clock: Pick<Clock, 'now'>; log: Log }
type Outage = { askedAt: number; readAt: number; reason?: FailureReason | undefined }

/** By then pvestatd has tried it too, and the incident is not yet open. */
const FIRST_READ_MS = seconds(15)
const READ_EVERY_MS = minutes(5)
const LOOK_BACK_MS = minutes(2)
/** Rules ask at each poll while a storage is away, so a longer pause means another outage. */
const SAME_OUTAGE_MS = minutes(2)

/** The returned function never waits: it gives undefined until a read has found a reason. */
export const createStorageReasons = ({ clock, log, journal }: Options) => {
  const outages = new Map<string, Outage>()

  const read = async (node: string, sought: SoughtStorage, outage: Outage): Promise<void> => {
    try {
      const lines = await journal(node, { since: Math.floor((clock.now() - LOOK_BACK_MS) / 1000) })
      outage.reason = storageReasonIn(lines, sought)
    } catch (error) {
      log.debug('incidents: the journal was not read', { node, why: messageOf(error) })
    }
  }

  return (node: string, sought: SoughtStorage): FailureReason | undefined => {
    const [key, now] = [`${node}/${sought.storage}`, clock.now()]
    const known = outages.get(key)
    const outage: Outage =
      known && isWithin(known.askedAt, SAME_OUTAGE_MS, now)
        ? known
        : { askedAt: now, readAt: now - READ_EVERY_MS + FIRST_READ_MS }
    outages.set(key, outage)
    outage.askedAt = now
    if (!isWithin(outage.readAt, READ_EVERY_MS, now)) {
      outage.readAt = now
      void read(node, sought, outage)
    }
    return outage.reason
  }
}
