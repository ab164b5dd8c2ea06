/** Service checks: what is asked, what was answered, and what follows from it. Times in ms since 1970. */

import type { CheckDefinition, CheckType } from '../../base/config/checks.ts'
import type { ServiceOwner } from '../inside/types.ts'

export type Check = CheckDefinition & {
  type: CheckType
  /** What it connects to; for DNS the server. Undefined for a push check and the system's resolver. */
  host: string | undefined
  port: number | undefined
  /** Only those that were `added` can be changed on the page. */
  origin: 'file' | 'added' | 'environment'
  /** It comes from a backup without secrets, which has left out its query, headers, body or login. */
  lacksSecrets?: boolean | undefined
}

export type ResultCode =
  | 'ok'
  | 'refused'
  | 'timeout'
  | 'unreachable'
  | 'broken' // the connection was cut, or the answer is not of the protocol
  | 'server-error' // HTTP 5xx
  | 'status' // any other status that is not accepted, or a refusal that no restart ends
  | 'keyword'
  | 'redirects'
  | 'certificate'
  | 'unknown-name'
  | 'no-resolver' // the DNS server of Jarvis failed or was silent
  | 'no-record'
  | 'late'
  | 'reported'
  | 'cannot-run' // says nothing about the service

export type CheckResult = {
  code: ResultCode
  /** A few words, without anything that the service wrote: `connection refused`, `HTTP 502`. */
  text: string
  /** The server turns Jarvis away. That is a failure, with this text, only if it has admitted Jarvis before. */
  refusal?: string | undefined
  /** A Redis has asked for its password, so it may still refuse writes. */
  isLocked?: true
  /** A Redis cannot write to its disk, so a restart would lose what it holds. */
  cannotSave?: true
  /** Response time. */
  ms?: number | undefined
  /** The HTTP status. */
  status?: number | undefined
  /** The IP address that it asked. */
  address?: string | undefined
  certificate?: { from: number; until: number } | undefined
  /** With `cannot-run`: what the owner has to do before the check can tell anything. */
  advice?: string | undefined
}

export type PastResult = Pick<CheckResult, 'code' | 'text' | 'ms'> & {
  at: number
  /** `retrying`: a failure with which it was not down yet. */
  status: 'up' | 'down' | 'retrying' | 'pending' | 'maintenance'
}

/** From the first failure; `until` is undefined while it lasts. */
export type CheckOutage = { from: number; until: number | undefined; reason: string }

/** What tells a guest from a later one with the same VMID. */
export type GuestIdentity = { name: string; macs: readonly string[] }

/** What is known now about the guest of a check. */
export type GuestSighting = Pick<CheckMemory, 'owner' | 'likelyOwner'> & {
  identity?: GuestIdentity | undefined
  address?: string | undefined
  /** The only one of its services that is unwell, and that no other check watches. */
  suspect?: ServiceOwner | undefined
  /** There is a look into it. */
  isSeen?: boolean | undefined
}

/** What survives a restart. */
export type CheckMemory = {
  /** Only a check that has ever passed can cause a repair: its address may be a typing error. */
  hasPassed?: boolean | undefined
  /** The `tcp` address at which a server has let Jarvis get as far as its login. */
  admittedBy?: string | undefined
  downSince?: number | undefined
  /** Its last success before the latest failure. */
  passedAt?: number | undefined
  /** The guest that it last passed with. */
  guestIdentity?: GuestIdentity | undefined
  /** The address at which it last passed, if that was the address of its guest. */
  guestAddress?: string | undefined
  /** The text of the result with which it went down. */
  downReason?: string | undefined
  /** The oldest first. They are written with any other change, and when Jarvis stops. */
  results?: PastResult[] | undefined
  /** It was down when a maintenance began, and has not passed since. */
  wasDown?: boolean | undefined
  /** Its machine is off on purpose, or boots after that, so its failures are neither an outage nor uptime. */
  isOff?: boolean | undefined
  /** By an admin. It does not run, and is `pending`. */
  isPaused?: boolean | undefined
  /** On the status page. A tick on the page outranks `statusPage`, except that of jarvis.yaml. */
  isListed?: boolean | undefined
  /** What listened on its port when the guest was last looked into. */
  owner?: ServiceOwner | undefined
  /** For a check that goes through a proxy: the only service of its guest, or the only one that fails with it. */
  likelyOwner?: ServiceOwner | undefined
  /** Of a push check: the secret part of its URL, and the last call, or else its creation. */
  token?: string | undefined
  pushedAt?: number | undefined
  /** SHA-256 in hex, which a backup without secrets holds in place of `token`. */
  tokenDigest?: string | undefined
  /** Each `tokenDigest` that a restore has brought. Their URLs keep working. */
  formerDigests?: string[] | undefined
  /** Of a push check that is late: how long it had been silent when it became so. */
  lateAfterMs?: number | undefined
  hasReportedFailure?: boolean | undefined
  /** Of a push check: the end of the first maintenance since its last success, or a change of its schedule. */
  excusedAt?: number | undefined
  schedule?: string | undefined
}

export type CheckState = Pick<
  CheckMemory,
  | 'guestAddress'
  | 'guestIdentity'
  | 'hasPassed'
  | 'isListed'
  | 'isOff'
  | 'isPaused'
  | 'owner'
  | 'likelyOwner'
  | 'passedAt'
  | 'pushedAt'
  | 'wasDown'
> & {
  check: Check
  /** `pending`: no result yet, it cannot run, is retrying, or is in maintenance. Without `retries`, a single failure leaves it as it was. */
  status: 'up' | 'down' | 'pending'
  /** For `down`: the first failure. */
  since: number
  last: (CheckResult & { at: number }) | undefined
  /** It goes down and comes back by itself, again and again. */
  isFlapping: boolean
  /** While it flaps: when the first of its last short outages began. */
  flapsSince?: number | undefined
  /** When the last of its short outages began. */
  flappedAt?: number | undefined
  /** With a schedule: the run whose call is awaited. */
  dueAt?: number | undefined
  /** Another guest has its VMID now. */
  isOfEarlierGuest?: boolean | undefined
  /** It fails, but not yet for as long as its `retries` allow. */
  isRetrying?: boolean | undefined
  /** It is muted or in its window. It still runs, because updates and restores are judged by `last`. */
  isInMaintenance?: boolean | undefined
}

/** `up` and `down` in seconds; `ms` is the sum over the good `answers`. */
export type CheckHour = { at: number; up: number; down: number; answers: number; ms: number }

/** What a job tells its push check. `progress` says only that it is at work. */
export type PushReport = 'success' | 'failure' | 'progress'

/** Never rejects. */
export type RunCheck = (check: Check) => Promise<CheckResult>

/** What the owner has written on the status page. Both texts may be empty. */
export type StatusTexts = { title: string; note: string; notedAt: number }
