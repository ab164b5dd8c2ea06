/** Remembers which hosts and guests can run read-only commands in a sandbox. */
import { type Clock, isWithin, minutes } from '../base/clock.ts'
import { AppError, toAppError } from '../base/errors.ts'
import { missingFor, SANDBOX_CHECK, type SandboxLack } from '../cluster/ssh/check-sandbox.ts'
import type { CommandResult } from './nodes/command-tool.ts'

export type Sandboxes = {
  /**
   * What a host or guest lacks for the sandbox; undefined if it works there. `run` runs words as
   * root at that place. It is used once, and again ten minutes after a negative answer. Throws like
   * `run`, and `timeout` without an answer.
   */
  missingAt(
    place: string,
    run: (words: string[], signal: AbortSignal) => Promise<CommandResult>,
  ): Promise<SandboxLack | undefined>
  /** The place is tested again on next use. */
  forget(place: string): void
}

const RETRY_AFTER_MS = minutes(10)

export const createSandboxes = ({ clock }: { clock: Pick<Clock, 'now'> }): Sandboxes => {
  const known = new Map<string, { at: number; missing: Promise<SandboxLack | undefined> }>()
  return {
    async missingAt(place, run) {
      const before = known.get(place)
      if (before) {
        const missing = await before.missing
        if (!missing || isWithin(before.at, RETRY_AFTER_MS, clock.now())) return missing
      }
      const test = { at: clock.now(), missing: testSandbox(place, run) }
      known.set(place, test)
      test.missing.catch(() => known.delete(place))
      return test.missing
    },
    forget: (place) => void known.delete(place),
  }
}

const testSandbox = async (place: string, run: Parameters<Sandboxes['missingAt']>[1]) => {
  const { signal } = new AbortController()
  const result = await run([...SANDBOX_CHECK], signal).catch((error: unknown) => {
    // Proxmox answers with an error if the guest agent does not find the program.
    const { kind, message } = toAppError(error)
    if (kind !== 'failed') throw error
    return { code: 127, stderr: message, lost: false, timedOut: false }
  })
  if (result.lost || result.timedOut)
    throw new AppError('timeout', `No answer from ${place}, so no command can run there.`, {
      next: 'Try again.',
    })
  return missingFor(result)
}
