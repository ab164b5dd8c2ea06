/** Reads a target after an action until it is in the expected state or the time is over. */
import { type Clock, minutes, sleep } from '../base/clock.ts'
import { toAppError } from '../base/errors.ts'
import type { ReadBack } from './define-tool.ts'

// A node's status can lag behind the end of a task by up to 1.3 s (measured on PVE 9.2.11).
const READ_BACK_MS = 5000
const READ_EVERY_MS = 250
const UNDER_WAY_MS = minutes(3)

export type ReadAgainOptions = {
  clock: Clock
  label: string
  retry: boolean
  /** Default: 5 s. */
  timeoutMs?: number | undefined
  everyMs?: number | undefined
  /** Asked when the time is over: true starts it anew, for up to 3 min in all. */
  isUnderWay?: (() => Promise<boolean>) | undefined
}

/** Returns the last reading. An error while reading becomes its text. */
export const readUntilExpected = async (
  options: ReadAgainOptions,
  read: () => Promise<ReadBack>,
): Promise<ReadBack> => {
  const { clock, label, retry, timeoutMs = READ_BACK_MS, everyMs = READ_EVERY_MS } = options
  const since = clock.monotonic()
  let until = since + timeoutMs
  const goesOn = async () =>
    clock.monotonic() - since < UNDER_WAY_MS && (await options.isUnderWay?.().catch(() => false))
  for (;;) {
    const reading = await read().catch(
      (thrown): ReadBack => ({
        asExpected: false,
        text: `Cannot read the state of ${label}: ${toAppError(thrown).message}`,
      }),
    )
    if (reading.asExpected || !retry) return reading
    if (clock.monotonic() >= until) {
      if (!options.isUnderWay) return reading
      // The work may have ended since the last reading.
      if (!(await goesOn())) return readUntilExpected({ ...options, retry: false }, read)
      until = clock.monotonic() + timeoutMs
    }
    await sleep(clock, everyMs)
  }
}
