/**
 * All events with their payloads: ids and numbers. Text from the cluster appears only in fields
 * named `text`. The first word of a kind is its subject and decides how long it is stored.
 */

import type { GuestCondition, NodeReach, PlannedDown } from '../conditions.ts'
import type { By } from '../requester.ts'
import type { ModelNews } from '../sentences/opinions.ts'
import type { SiteId } from '../sites.ts'

export type Severity = 'info' | 'good' | 'warn' | 'crit'

/** `name`: that of its guest. */
type Task = {
  upid: string
  node: string
  type: string
  object: string
  user: string
  name?: string | undefined
}

/** What a site reports, in its own names. Its bus adds `site`. */
type SiteEvents = {
  'cluster.polled': { version: number }
  'cluster.stale': { kind: string; text: string }
  'cluster.back': { afterMs: number }
  'quorum.lost': { online: number; total: number }
  'quorum.back': { online: number; total: number }
  /** `planned`: somebody has asked for it. */
  'node.lost': { node: string; planned?: PlannedDown | undefined }
  'node.back': { node: string }
  'node.appeared': { node: string; reach: NodeReach }
  'node.vanished': { node: string }
  'guest.condition': {
    vmid: number
    node: string
    name: string
    from: GuestCondition
    to: GuestCondition
  }
  'guest.moved': { vmid: number; name: string; from: string; to: string }
  'guest.renamed': { vmid: number; from: string; to: string }
  'guest.appeared': { vmid: number; node: string; name: string }
  'guest.vanished': { vmid: number; node: string; name: string }
  'storage.filling': { id: string; used: number; total: number }
  'storage.lost': { id: string }
  'storage.back': { id: string }
  'task.started': Task
  'task.finished': Task & {
    outcome: 'ok' | 'warnings' | 'stopped' | 'failed'
    text?: string | undefined
    tookS: number
  }
  /** Jarvis does not run where the configuration says; both objects are protected. */
  'safety.elsewhere': { told: string; found: string; by: 'MAC' | 'address' | 'container' }
}

export type Events = { [Kind in keyof SiteEvents]: SiteEvents[Kind] & { site?: SiteId } } & {
  'action.started': {
    id: number
    tool: string
    target: string
    label: string
    by: string
    /** Who has asked for it, if `by` has approved it. */
    askedBy?: string | undefined
    approval?: number | undefined
    /** The unit, Docker container or application in a guest that it acts on. */
    service?: string | undefined
    /** The argument that gives the action another name, such as `reinstall`. */
    variant?: Record<string, unknown> | undefined
  }
  'action.finished': {
    askedBy?: string | undefined
    variant?: Record<string, unknown> | undefined
    service?: string | undefined
    id: number
    tool: string
    target: string
    label: string
    by: string
    state: 'done' | 'warnings' | 'failed' | 'stopped' | 'unknown'
    text: string
    tookS: number
    /** The job that it has started. */
    job?: number | undefined
    /** Its task ended well, but its effect was not seen. */
    isInDoubt?: boolean | undefined
  }
  'job.started': By & {
    id: number
    kind: string
    target: string
    title: string
    askedBy?: string | undefined
  }
  'job.ended': By & {
    id: number
    kind: string
    target: string
    title: string
    state: 'done' | 'failed' | 'cancelled'
    text: string
    /** Its result without details; unset in events of former versions. */
    result?: string | undefined
    /** That result only repeats the title and the state. */
    isPlain?: boolean | undefined
    /** It was cancelled after it had made its change, which stays. */
    isInPlace?: boolean | undefined
    /** `job.work-ended` has told the result of its action. */
    hasWorkEnded?: boolean | undefined
  }
  /** The work that a repair has taken in is over, and its job goes on. */
  'job.work-ended': Events['job.ended']
  'incident.opened': {
    incident: number
    target: string
    text: string
    severity: 'info' | 'warn' | 'crit'
  }
  /**
   * `isWorse`: its severity has risen, or it has new `faults`. `victims`: the services that are down since
   * the last change.
   */
  'incident.changed': {
    incident: number
    target: string
    text: string
    isWorse?: boolean
    /** Another part of its application is now the one to repair. */
    isNewPart?: boolean
    /** A repair has removed one cause, and the same problem goes on with another. */
    hasOtherCause?: boolean
    /** Jarvis will now take the next step by itself, unless somebody answers. */
    isAnnounced?: boolean
    /** Jarvis will not take the announced step after all, and `text` says so. */
    isRetracted?: boolean
    /** A model has just proposed a fix. */
    hasProposal?: boolean
    /** What a model has come to, if that is worth an alert. */
    ofModel?: ModelNews | undefined
    faults?: string[]
    victims?: string[]
  }
  /** A runbook has mended it by itself, and proven it. */
  'incident.repaired': {
    incident: number
    target: string
    before: string
    after: string
    /** What its actions have read back. */
    seen?: string | undefined
  }
  /** Its runbook has given up, and the problem is still there. `text`: why. */
  'incident.escalated': {
    incident: number
    target: string
    text: string
    /** The error of the step, if one has failed. */
    failure?: string | undefined
    /** The button that is left. */
    decision?: string | undefined
  }
  'incident.ended': { incident: number; target: string; text: string; by: string; isClosed?: true }
  'approval.requested': {
    id: number
    tool: string
    target: string
    label: string
    by: string
    isByPerson?: boolean
    /** The person who has clicked may approve it, and no job waits for it. */
    isQuestion?: boolean | undefined
    /** A job waits for the answer to this question. */
    holdsUpJob?: boolean
    /** The request whose plan had changed. */
    replaces?: number | undefined
  }
  'approval.ended': {
    id: number
    tool: string
    label: string
    state: string
    by: string
    isQuestion?: boolean | undefined
  }
  /** The circuit breaker opened: machines may only read until a person resets it. */
  'safety.tripped': { text: string }
  'safety.changed': {
    key: string
    by: string
    /** It is set for a mute, with the key of its object. An application also has its `name`. Without `span`, the mute was ended. */
    leftAlone?: { object: string; name?: string | undefined; span?: string | undefined } | undefined
  }
  /** A conversation changed; turn 0 = the conversation itself. */
  /** A check was added or removed, or its status has changed. */
  /** The rules have judged a site. Its incidents are stored once all listeners have run. */
  'problems.found': { site: SiteId }
  'checks.changed': Record<string, never>
  'chat.changed': { conversation: number; turn: number }
  /** An order with a time was skipped, or has failed. `order`: as it was typed. */
  'order.missed': { conversation: number; order: string; why: string }
  'stop.pressed': { by: string; reason?: string | undefined }
  'stop.released': { by: string; afterMs: number }
  'llm.booked': { id: number }
  'llm.budget': { span: 'day' | 'month'; percent: 80 | 100; spent: number; limit: number }
  /** `with`: what was proven; unset in events of former versions. */
  'session.opened': { account: string; from: string; with?: string | undefined }
  'session.refused': { from: string; tries: number }
  /** How a person can log in: an authenticator app, recovery codes, a passkey. */
  'factor.added': { account: string; factor: string; by: string }
  'factor.removed': { account: string; factor: string; by: string }
  'token.created': By & { name: string; scope: string }
  'token.revoked': By & { name: string }
  /** `isConfirmed`: false for a login that was made without the password of an account. */
  'account.created': By & { name: string; role: string; isConfirmed: boolean }
  'account.password': By & { name: string; isConfirmed: boolean }
  'account.confirmed': By & { name: string }
  /** A new password was refused; the old one stays. */
  'account.refused': By & { name: string }
  'account.role': By & { name: string; role: string }
  'account.removed': By & { name: string }
  /** The provider of its logins does not admit its owner any more. */
  'account.left': By & { name: string }
  'account.invited': By & { role: string }
  'audit.broken': { row: number; why: string }
  'disk.full': { text: string }
  'disk.back': Record<string, never>
  'server.started': { version: string; mode: string }
  'server.stopping': { signal: string }
}

export type EventKind = keyof Events & string

/** Sent with every poll or change to update screens; never stored. */
export const passing: ReadonlySet<EventKind> = new Set<EventKind>([
  'cluster.polled',
  'job.work-ended',
  'llm.booked',
  'chat.changed',
  'checks.changed',
  'problems.found',
  'incident.changed',
])

/** Severity by kind; `info` if not listed. */
export const severities: Partial<Record<EventKind, Severity>> = {
  'cluster.stale': 'warn',
  'cluster.back': 'good',
  'incident.repaired': 'good',
  'incident.escalated': 'warn',
  'quorum.lost': 'crit',
  'quorum.back': 'good',
  'node.lost': 'crit',
  'node.back': 'good',
  'node.vanished': 'warn',
  'storage.filling': 'warn',
  'storage.lost': 'warn',
  'incident.ended': 'good',
  'approval.requested': 'warn',
  'safety.tripped': 'crit',
  'safety.elsewhere': 'warn',
  'order.missed': 'warn',
  'stop.pressed': 'warn',
  'stop.released': 'good',
  'llm.budget': 'warn',
  'session.refused': 'warn',
  'account.created': 'warn',
  'account.password': 'warn',
  'account.removed': 'warn',
  'account.left': 'warn',
  'audit.broken': 'crit',
  'disk.full': 'crit',
  'disk.back': 'good',
}
