/** After a failure or a cancellation: lets the kind of a job put things right and say what it left. */
import { type Clock, minutes } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { patiently } from './patience.ts'
import type { JobKind, Left, WindUpContext } from './types.ts'

/** The alert waits for it. */
const PATIENCE_MS = minutes(2)

/** Never rejects. */
export const windUp = async (
  kind: JobKind<unknown> | undefined,
  context: WindUpContext<unknown>,
  clock: Clock,
): Promise<Left | undefined> => {
  const limitMs = context.mayAct() ? PATIENCE_MS : 0
  try {
    return await patiently({ clock, signal: context.signal, limitMs }, async () =>
      kind?.windUp?.(context),
    )
  } catch (thrown) {
    return { text: `The state that it left is unknown: ${messageOf(thrown)}` }
  }
}
