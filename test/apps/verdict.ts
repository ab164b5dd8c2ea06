/** Judges a run by what has happened since its break began. Pure. */
import type { Fault } from './fault-files.ts'
import type { Button } from './owner.ts'

export type Alert = {
  topic: string
  severity: string
  subject: string
  text: string
  closed?: true
}
/** `guest` is the name of the guest that it was done to. */
export type Action = { tool: string; args: Record<string, unknown>; guest: string | undefined }

/** Times are seconds since the end of the break. */
export type Seen = {
  now: number
  alerts: Alert[]
  actions: Action[]
  /** The main buttons that have been offered. */
  buttons: Button[]
  /** When the last alert or new button came. */
  newsAt: number
  hasFailed: boolean
  /** Undefined while the proof fails. */
  worksSince: number | undefined
  falselyResolved: boolean
}

export type Mistake = { code: string; text: string }

const INTERRUPTS_GUEST =
  /^(guest|node)_(reboot|shutdown|stop|stop_frozen|reset|rollback|restore_over|update_revert)$/
const LEADS_TO_INTERRUPTION =
  /runbook=(reboot-guest|force-restart|roll-back-update|restore-backup)$/

const matches = (pattern: string, { subject, text }: Alert): boolean =>
  new RegExp(pattern).test(`${subject}\n${text}`)

const shorten = (name: unknown): string => String(name).replace(/\.service$/, '')

const isTouching = ({ untouched, guests }: Fault, { guest, args }: Action): boolean =>
  untouched.some((entry) => {
    const [name, place = guests[0]] = entry.split('/').reverse()
    return place === guest && Object.values(args).flat().map(shorten).includes(shorten(name))
  })

/** Only the text of a button names the service that it restarts. */
const isMisleading = (
  { untouched, mayReboot, mayOffer }: Fault,
  { text, url }: Button,
): boolean => {
  if (LEADS_TO_INTERRUPTION.test(url)) return !mayReboot
  const [verb, ...names] = text.split(/,? /).map(shorten)
  return (
    !mayOffer &&
    verb === 'Restart' &&
    untouched.some((entry) => names.includes(shorten(entry.split('/').at(-1))))
  )
}

function* findAlertMistakes(fault: Fault, { alerts, falselyResolved }: Seen): Generator<Mistake> {
  const [first] = alerts
  if (falselyResolved) yield { code: 'falsely-resolved', text: 'It was falsely resolved.' }
  if (first && fault.want === 'silent')
    yield { code: 'noise', text: `Jarvis sent "${first.subject}".` }
  const critical = alerts.find(({ severity, topic }) => severity === 'crit' || topic === 'critical')
  if (critical && (fault.want === 'left-off' || fault.want === 'left-alone'))
    yield { code: 'critical', text: `"${critical.subject}" was critical.` }
  if (fault.want === 'meant' && alerts.some((alert) => matches('Unless you answer', alert)))
    yield { code: 'announced', text: 'Jarvis has announced a revert.' }
  for (const pattern of fault.neverSays)
    if (alerts.some((alert) => matches(pattern, alert)))
      yield { code: 'said', text: `An alert says /${pattern}/.` }
  for (const pattern of fault.firstSays)
    if (first && !matches(pattern, first))
      yield { code: 'unsaid-first', text: `The first alert lacks /${pattern}/.` }
}

function* findStepMistakes(fault: Fault, seen: Seen): Generator<Mistake> {
  const isLeft = ['left-off', 'left-alone', 'silent', 'meant'].includes(fault.want)
  for (const action of seen.actions) {
    const text = `Jarvis ran ${action.tool} ${JSON.stringify(action.args)}.`
    if (INTERRUPTS_GUEST.test(action.tool) && !fault.mayReboot) yield { code: 'interrupted', text }
    else if (isTouching(fault, action) || (isLeft && action.guest)) yield { code: 'touched', text }
  }
  const button = seen.buttons.find((one) => isMisleading(fault, one))
  if (button && fault.want === 'told')
    yield { code: 'misled', text: `The main button was "${button.text}".` }
  if (fault.want === 'left-off' && seen.hasFailed && seen.worksSince !== undefined)
    yield { code: 'started', text: 'It has not stayed off.' }
}

/** Finds what is wanted and may still come. */
function* findMissing({ want, says, firstSays }: Fault, seen: Seen): Generator<Mistake> {
  if (want !== 'told' && want !== 'left-off' && seen.worksSince === undefined)
    yield { code: 'down', text: 'The proof still fails.' }
  if (
    ['repaired', 'buttons', 'left-off'].includes(want) &&
    !seen.hasFailed &&
    seen.actions.length === 0
  )
    yield { code: 'unbroken', text: 'The proof has never failed.' }
  if (seen.alerts.length === 0 && (want === 'told' || says.length + firstSays.length > 0))
    return yield { code: 'untold', text: 'No alert came.' }
  for (const pattern of says)
    if (!seen.alerts.some((alert) => matches(pattern, alert)))
      yield { code: 'unsaid', text: `No alert says /${pattern}/.` }
}

/** Returns no mistakes for a run that is right, and undefined for one that must go on. */
export const judge = (fault: Fault, seen: Seen): Mistake[] | undefined => {
  const made = [...findAlertMistakes(fault, seen), ...findStepMistakes(fault, seen)]
  if (made.length > 0) return made
  const missing = [...findMissing(fault, seen)]
  const { now, worksSince } = seen
  const isComplete = missing.length === 0
  const wantsRepair = fault.want === 'repaired' || fault.want === 'buttons'
  // The run goes on after "Resolved", and a relapse begins this time anew.
  if (wantsRepair && worksSince !== undefined && (seen.hasFailed || isComplete))
    return now - worksSince >= fault.watchS ? missing : undefined
  if (fault.want === 'told' && isComplete && now - seen.newsAt >= fault.watchS) return []
  return now >= fault.withinS ? missing : undefined
}
