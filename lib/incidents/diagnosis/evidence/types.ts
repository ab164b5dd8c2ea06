/** What is known about a check that fails, and what follows from it. Times in ms since 1970. */

import type { CheckState } from '../../../cluster/checks/types.ts'
import type { ExaminedService, Inside, ServiceOwner } from '../../../cluster/inside/types.ts'
import type { MachineState } from '../../../cluster/state/machines.ts'
import type { Diagnosis, NeededService } from '../record.ts'

/**
 * From inside the guest. `silent`: it takes the request, and says nothing. `closed`: no connection comes
 * about. `broken`: it ends the connection without an answer.
 */
export type InsideAnswer = {
  is: 'passes' | 'slow' | 'error' | 'no-keyword' | 'silent' | 'closed' | 'broken'
  /** The status of HTTP, or the response code of DNS. */
  status?: number | undefined
  /** Its page with the status 503 speaks of maintenance. */
  isInMaintenance?: true
}

/** One examination of a check. */
export type CheckSample = {
  at: number
  /** The port that was asked, and the answer; undefined if it could not be asked. */
  port: number | undefined
  answer: InsideAnswer | undefined
  /** If it passes inside: the MAC addresses that answer for the address of its guest. */
  claims?: { address: string; cards: readonly string[] } | undefined
  /** The look has shown a socket on that port. */
  isListening?: boolean | undefined
  service: ExaminedService | undefined
  /** systemd or Docker was starting the service again after each crash. */
  isLooping?: boolean | undefined
  /** Those of its guest, and that of the check it depends on, whose clients were waiting. */
  stalled?: readonly ServiceOwner[] | undefined
  /** The total that the application behind a web server has read and written. */
  applicationBytes?: number | undefined
  /** The total that the other services of its guest have read and written, without those that serve pages. */
  neighbourBytes?: number | undefined
  /** While the service starts: the totals of what it needs, in any guest. */
  needBytes?: ReadonlyMap<string, number | undefined> | undefined
  /** What the service lacks, each as it would be told afterwards: `/data was full`. */
  lacks?: readonly string[] | undefined
}

/** The examinations of one outage. */
export type Examination = {
  /** The newest ones, the oldest first. */
  samples: readonly CheckSample[]
  /** When it last passed inside. */
  workedAt: number | undefined
  /** How often its service has started anew in between, and how often an action had asked for that. */
  restarts: number
  askedRestarts?: number
  /** The last sample of the run before the present one, and of the first run that has failed. */
  beforeRestart?: CheckSample | undefined
  firstRun?: CheckSample | undefined
  /** When the service, or a neighbour that it may wait for, was last seen to make progress. */
  progressAt?: number | undefined
  neighbourProgressAt?: number | undefined
  /** The last thing that the service lacked and has again, and since when. */
  relief?: { at: number; text: string } | undefined
}

/** The address of a check leads to a proxy. `isDead`: nothing that goes through it gets an answer. */
export type ReverseProxy = { name: string; isDead: boolean }

/** `text`: `/data is full`. `problem`: the id of its own problem, if any. `isNew`: it came with the outage. */
export type DiskFault = { text: string; problem: string | undefined; isNew: boolean }

/**
 * `declared`: by a unit, Compose or `dependsOn`. `connected`: the service or its guest has talked to the needed
 * service, or its log names that service. `beside`: the needed service merely listens in the same guest.
 */
export type ServiceTie = 'declared' | 'connected' | 'beside'

/** A needed service, with a look into its guest and its own checks. */
export type NeedState = {
  need: NeededService
  tie: ServiceTie
  inside: Inside
  checks: readonly CheckState[]
}

export type OutageEvidence = {
  now: number
  state: CheckState
  /** Undefined if the check names none, or its guest is gone. */
  guest: MachineState | undefined
  isGuestGone: boolean
  /** From a look after the failure. */
  inside: Inside | undefined
  examination: Examination | undefined
  proxy: ReverseProxy | undefined
  /** Another check of the same unit or container passes. */
  servesOthers: boolean
  diskFaults: readonly DiskFault[]
  /** Those of the guest that have failed at about the same time. */
  failedServices: readonly ServiceOwner[]
  /** The others of the guest, and that of the check it depends on, whose clients wait. */
  stalledServices: readonly ServiceOwner[]
  /** The nearest come first. */
  needs?: readonly NeedState[]
  /** Tells whether a service of the guest has nothing to do with the site that the check asks its proxy for. */
  isUnrelated?(service: ServiceOwner): boolean
  /** The guest agent has answered since the boot, and now it is silent together with all checks of its VM. */
  isVmSilent?: boolean | undefined
  /** Neither a look nor any check of the guest gets an answer. */
  isGuestSilent?: boolean | undefined
  /** The last look into the guest got no answer in time. */
  isSluggish?: boolean | undefined
  /** The name of a check or guest that has failed in the same minutes, and that the service may need. */
  suspectedNeed?: string | undefined
  /** When something that the service needs, or may need, last came back. */
  needBackAt?: number | undefined
  /** Another device answers for the address of the guest. This text names both. */
  rival?: string | undefined
  /** The guest gets its address by DHCP, and no longer has the address of the check. `to`: its present address. */
  move?: { from: string; to: string | undefined } | undefined
}

/** `service` is given only if it is not the service of the check. */
export type FoundCause = Pick<
  Diagnosis,
  'reason' | 'detail' | 'stoppedWith' | 'failedNeed' | 'doubtfulNeed'
> &
  Partial<Pick<Diagnosis, 'service'>>
