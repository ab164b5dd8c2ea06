/** One sentence for each kind of event. The record is complete, so it is also the list of kinds. */

import { actionName, actionPhrase, type NamedAction } from '../../lib/base/action-names.ts'
import type { EventKind, Events } from '../../lib/base/events/types.ts'
import { bytes, dollars, duration } from '../../lib/base/format.ts'
import { HIDDEN_LABEL } from '../../lib/base/hidden-commands.ts'
import { isKeyOf } from '../../lib/base/keys.ts'
import { actionSentence, withoutPaths } from '../../lib/base/sentences/actions.ts'
import { type SiteId, textIn } from '../../lib/base/sites.ts'
import { wordingOf } from '../../lib/base/tools/declared.ts'
import { shown } from '../components/safe-text.ts'
import { taskTypeWords } from '../components/task-types.ts'

type Words = { [K in EventKind]: (payload: Events[K]) => string }

/** Until Proxmox reports the name of a new guest, it has its VMID as name. */
const guest = ({ vmid, name }: { vmid: number; name: string }) =>
  name === String(vmid) ? name : `${vmid} ${shown(name, '')}`.trim()
const task = ({ type, object, name = '', node, user }: Events['task.started']) => {
  const where = `on ${shown(node)} by ${shown(user)}`
  const [vmid, storage] = type === 'imgdel' ? object.split('@') : []
  if (storage) return `Deletion of a backup or disk of ${shown(`${vmid} from ${storage}`)} ${where}`
  return `${taskTypeWords(type)}${object ? ` of ${shown(name === object ? name : `${object} ${name}`.trim())}` : ''} ${where}`
}

/** `reboot of 303 homeassistant` */
export const actionWords = (d: NamedAction): string => {
  if (d.label === HIDDEN_LABEL) return 'hidden command'
  const words = wordingOf(d.tool)?.event
  const event = isKeyOf('node', d.target ?? '') ? words?.replace(/ in$/, ' on') : words
  return event ? `${event} ${shown(d.label)}` : `action “${shown(actionName(d))}”`
}
const conditionWords = (is: string) => (is === 'other' ? 'in an unusual state' : is)
const endings = { failed: 'failed', stopped: 'was stopped', warnings: 'finished with warnings' }

/** What was proven, unless it was only the password. */
const proofWords = (proof: string | undefined) =>
  proof === undefined || proof === 'password' ? '' : ` (${shown(proof)})`

const detail = (text = ''): string => shown(withoutPaths(text))

export const describeLeftAlone = (
  by: string,
  {
    object,
    span,
    name = object.replace('/', ' '),
  }: NonNullable<Events['safety.changed']['leftAlone']>,
): string => {
  return span
    ? `${by} told Jarvis to leave ${name} alone ${span}.`
    : `${by} told Jarvis to look after ${name} again.`
}

export const eventWords: Words = {
  'cluster.polled': (e) => `Reading ${e.version}.`,
  'cluster.stale': (e) => `The cluster is not responding${e.text ? `: ${detail(e.text)}` : '.'}`,
  'cluster.back': (e) => `The cluster is responding again after ${duration(e.afterMs / 1000)}.`,
  'quorum.lost': (e) => `Quorum lost: ${e.online} of ${e.total} votes.`,
  'quorum.back': (e) => `Quorum restored: ${e.online} of ${e.total} votes.`,
  'node.lost': (e) =>
    e.planned
      ? `${shown(e.node)} ${e.planned === 'reboot' ? 'is restarting' : 'is shut down'}, as requested.`
      : `${shown(e.node)} is offline.`,
  'node.back': (e) => `${shown(e.node)} is back.`,
  'node.appeared': (e) => `${shown(e.node)} joined the cluster (${e.reach}).`,
  'node.vanished': (e) => `${shown(e.node)} is no longer in the cluster.`,
  'guest.condition': (e) =>
    `${guest(e)} is ${conditionWords(e.to)}. It was ${conditionWords(e.from)}.`,
  'guest.moved': (e) => `${guest(e)} moved from ${shown(e.from)} to ${shown(e.to)}.`,
  'guest.renamed': (e) => `Guest ${e.vmid} is now ${shown(e.to)}, no longer ${shown(e.from)}.`,
  'guest.appeared': (e) => `${guest(e)} is new on ${shown(e.node)}.`,
  'guest.vanished': (e) => `${guest(e)} is gone from ${shown(e.node)}.`,
  'storage.filling': (e) =>
    `Storage ${shown(e.id)} is filling up: ${bytes(e.used)} of ${bytes(e.total)}.`,
  'storage.lost': (e) => `Storage ${shown(e.id)} is not available.`,
  'storage.back': (e) => `Storage ${shown(e.id)} is available again.`,
  'task.started': (e) => `${task(e)} has begun.`,
  'task.finished': (e) =>
    e.outcome === 'ok'
      ? `${task(e)} finished after ${duration(e.tookS)}.`
      : `${task(e)} ${endings[e.outcome]} after ${duration(e.tookS)}: ${shown(e.text)}`,
  'job.work-ended': (e) => shown(e.result),
  'job.started': (e) => `${shown(e.title)}: started by ${shown(e.askedBy ?? e.by)}.`,
  'job.ended': (e) =>
    `${shown(e.result ?? `${e.title}: ${e.state}.`)}${e.state === 'done' ? '' : ` ${detail(e.text)}`}`,
  'action.started': (e) => `${shown(e.askedBy ?? e.by)} asked for the ${actionWords(e)}.`,
  'action.finished': (e) =>
    e.job && e.state === 'done'
      ? shown(actionSentence(e.askedBy ?? e.by, actionPhrase(e), 'begun'))
      : `${detail(e.text)} Requested by ${shown(e.askedBy ?? e.by)}, ended after ${duration(e.tookS)}.`,
  'incident.opened': (e) => shown(e.text),
  'incident.repaired': (e) => `Repaired: ${shown(e.before)} ${shown(e.after)}`,
  'incident.escalated': (e) =>
    e.decision && !e.failure
      ? `A decision is needed: ${shown(e.decision)}.`
      : `Not repaired: ${detail(e.text)}`,
  'incident.changed': (e) => `Ongoing: ${shown(e.text)}`,
  'incident.ended': (e) => `${e.isClosed ? 'Closed' : 'Resolved'}: ${shown(e.text)}`,
  'approval.requested': (e) =>
    `The ${actionWords(e)} needs approval (requested by ${shown(e.by)}).`,
  'approval.ended': (e) =>
    `The request for the ${actionWords(e)} ${e.state === 'expired' ? 'has expired' : `was ${e.state === 'void' ? 'withdrawn' : shown(e.state)} by ${shown(e.by)}`}.`,
  'safety.tripped': (e) => `Circuit breaker tripped, automation is read-only: ${shown(e.text)}.`,
  'safety.changed': (e) => {
    if (e.leftAlone) return shown(describeLeftAlone(e.by, e.leftAlone))
    return e.key === 'breaker'
      ? `${shown(e.by)} reset the circuit breaker.`
      : `${shown(e.by)} changed the automation settings (${shown(e.key)}).`
  },
  'safety.elsewhere': (e) =>
    `By its ${e.by} Jarvis runs in ${shown(e.found)}; the configuration says ${shown(e.told)}. Both are protected.`,
  'problems.found': () => 'Jarvis looked for problems.',
  'checks.changed': () => 'Checks changed.',
  'chat.changed': (e) => `New messages in conversation ${e.conversation}.`,
  'stop.pressed': (e) =>
    `STOP pressed by ${shown(e.by)}${e.reason ? `: ${shown(e.reason)}` : ''}. No action runs.`,
  'stop.released': (e) => `${shown(e.by)} released STOP after ${duration(e.afterMs / 1000)}.`,
  'llm.booked': (e) => `Model call ${e.id} is recorded in the costs.`,
  'llm.budget': (e) =>
    e.percent === 100
      ? `The ${e.span}'s ${dollars(e.limit)} for models is spent. No paid model is used until the ${e.span} ends.`
      : `${dollars(e.spent)} of the ${e.span}'s ${dollars(e.limit)} for models is spent.`,
  'session.opened': (e) =>
    `${shown(e.account)} logged in from ${shown(e.from)}${proofWords(e.with)}.`,
  'session.refused': (e) =>
    `Someone at ${shown(e.from)} was refused (${e.tries === 1 ? 'one try' : `${e.tries} tries`}).`,
  'factor.added': (e) =>
    `${shown(e.account)} can log in with: ${shown(e.factor)} (set by ${shown(e.by)}).`,
  'factor.removed': (e) =>
    `${shown(e.account)} can no longer log in with: ${shown(e.factor)} (removed by ${shown(e.by)}).`,
  'token.created': (e) => `Token ${shown(e.name)} (${shown(e.scope)}) created by ${shown(e.by)}.`,
  'token.revoked': (e) => `Token ${shown(e.name)} revoked by ${shown(e.by)}.`,
  'account.created': (e) =>
    `${shown(e.name)} has an account (${shown(e.role)}), created by ${shown(e.by)}${e.isConfirmed ? '' : ' without a password. It approves nothing until it is confirmed'}.`,
  'account.password': (e) =>
    e.isConfirmed
      ? `${shown(e.name)} has a new password, set by ${shown(e.by)}.`
      : `${shown(e.name)} got a new password on the ${shown(e.by)} without the old one. It approves nothing until it is confirmed.`,
  'account.confirmed': (e) => `${shown(e.by)} confirmed the login of ${shown(e.name)}.`,
  'account.refused': (e) => `${shown(e.by)} refused the new password of ${shown(e.name)}.`,
  'account.role': (e) => `${shown(e.by)} gave ${shown(e.name)} the role ${shown(e.role)}.`,
  'account.removed': (e) => `${shown(e.by)} removed the account of ${shown(e.name)}.`,
  'account.left': (e) =>
    `${shown(e.by)} does not admit ${shown(e.name)} any more. All sessions and keys of the account have ended.`,
  'account.invited': (e) => `${shown(e.by)} invited somebody (${shown(e.role)}).`,
  'audit.broken': (e) => `The audit log is broken at row ${e.row}: the row was changed or removed.`,
  'order.missed': (e) => `Not carried out: "${shown(e.order)}". ${shown(e.why)}`,
  'disk.full': (e) => `Jarvis cannot write to its database. ${shown(e.text)}`,
  'disk.back': () => 'Jarvis can write to its database again.',
  'server.started': (e) =>
    `Jarvis ${shown(e.version)} started${e.mode === 'lab' ? ' in demo mode' : ''}.`,
  'server.stopping': (e) => `Jarvis stops (${shown(e.signal)}).`,
}

export const eventKinds = Object.keys(eventWords) as EventKind[]
export const isKind = (kind: string): kind is EventKind => Object.hasOwn(eventWords, kind)

/** The sentence. An event whose payload another version of Jarvis wrote may have only its kind. */
export const wordsOf = (kind: string, payload: unknown): string => {
  if (!isKind(kind)) return shown(kind)
  try {
    const { site } = payload as { site?: SiteId }
    return textIn(site && shown(site), (eventWords[kind] as (p: unknown) => string)(payload))
  } catch {
    return shown(kind)
  }
}
