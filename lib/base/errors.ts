/**
 * The error type of all modules: a kind, a message for people and the next step. HTTP and the
 * command line only translate it.
 */
import { withoutKnownSecrets } from './mask/mask.ts'

/** HTTP and the command line map each kind to a status code and an exit code. */
export type AppErrorKind =
  | 'unreachable' // no answer: network, node off, connection refused; a retry may help
  | 'timeout' // the other side was too slow
  | 'untrusted' // the certificate or host key is not the accepted one
  | 'unauthorized' // wrong or missing token, password or session
  | 'forbidden' // known caller, but not allowed
  | 'not-found'
  | 'invalid' // the request is wrong; every mistake is listed
  | 'conflict' // not possible in the current state: locked, running, no quorum
  | 'halted' // STOP is pressed; nothing runs until a person releases it
  | 'busy' // limits and queues; a later attempt may work
  | 'failed' // the other side tried and failed; its message is included
  | 'broken' // our own fault or a broken environment: disk full, corrupt file

/** Outcomes that a caller treats in a way of their own. Code branches on these, never on a message. */
export type OutcomeCode =
  | 'nothing-to-mend' // the state is right already
  | 'denied' // a person refused the approval
  | 'cancelled' // a person has cancelled the job
  | 'unanswered' // the approval has expired
  | 'held' // a job has reserved the target
  | 'job-running' // another job still works on the target
  | 'locked' // a task of Proxmox still holds the guest
  | 'lapsed' // Jarvis was away from the job for too long
  | 'restored' // the database of Jarvis was restored from a backup that was made during the job
  | 'persists' // all steps of a repair have worked, and the problem is still there
  | 'unsure' // a change stays although it is not seen to work, because it may still help
  | 'plan-changed' // a new approval has taken the place of the one that was confirmed
  | 'port-in-use'
  | 'no-repository'
  | 'bad-backup' // it does not restore, or what it holds does not work
  | 'wrong-arguments' // of a tool; its description says which are right
  | 'wrong-fields' // of a request; its details say all that its message does

export type AppErrorOptions = {
  next?: string
  code?: OutcomeCode | undefined
  cause?: unknown
  /** `field` names the field of a form beside which the message belongs. */
  details?: Record<string, string>
}

/**
 * An error that can be shown to people: `message` is a sentence, `next` says what to do. The message
 * may quote another service, so known secrets are masked.
 */
export class AppError extends Error {
  readonly kind: AppErrorKind
  readonly next: string | undefined
  readonly code: OutcomeCode | undefined
  readonly details: Record<string, string> | undefined

  constructor(kind: AppErrorKind, message: string, options: AppErrorOptions = {}) {
    const { next, code, cause, details } = options
    super(withoutKnownSecrets(message), cause === undefined ? undefined : { cause })
    this.name = 'AppError'
    this.kind = kind
    this.next = next
    this.code = code
    this.details = details
  }
}

/** Converts anything thrown; unknown errors become `broken` and keep their cause. */
export const toAppError = (thrown: unknown): AppError =>
  thrown instanceof AppError ? thrown : new AppError('broken', messageOf(thrown), { cause: thrown })

export const messageOf = (thrown: unknown): string =>
  thrown instanceof Error ? thrown.message : String(thrown)

/** The message and the next step, for logs and terminals. */
export const errorText = (p: AppError): string => (p.next ? `${p.message} ${p.next}` : p.message)
