/** Turns the alerts that are due for a channel into messages. Pure. */
import { isKeyOf } from '../../base/keys.ts'
import type { Alert } from './outbox.ts'
import type { AlertMessage } from './types.ts'

/** A message, and the alerts that are settled when it has arrived. */
export type Bundle = { message: AlertMessage; alerts: readonly Alert[] }

/**
 * From this many on, alerts of one class are sent as one digest. A node, a storage or the quorum is
 * the cause of much else, so its alert stands alone unless there is a flood of them.
 */
const DIGEST_FROM = { widespread: 20, guests: 3, checks: 3, others: 5 }
const DIGEST_LINES = 30

type Class = keyof typeof DIGEST_FROM

const classOf = ({ topic, object = '' }: Alert): Class => {
  if (topic !== 'critical') return 'others'
  if (isKeyOf('guest', object)) return 'guests'
  return isKeyOf('check', object) ? 'checks' : 'widespread'
}

/** The most urgent first. A critical alert never shares a message with one that is not. */
export const bundlesOf = (due: readonly Alert[]): Bundle[] => {
  // The last word about each incident says enough, and an alarm must not follow its recovery.
  const last = new Map(due.map((alert) => [alert.incident, alert]))
  const lastWordOf = (alert: Alert) =>
    alert.incident === undefined ? alert : last.get(alert.incident)!
  const news = due.filter((alert) => lastWordOf(alert) === alert)
  const bundle = (alerts: readonly Alert[]): Bundle => ({
    message: alerts.length === 1 ? messageOf(alerts[0]!) : digestOf(alerts),
    alerts: due.filter((alert) => alerts.includes(lastWordOf(alert))),
  })
  const short = (Object.keys(DIGEST_FROM) as Class[]).flatMap((name) => {
    const alerts = news.filter((alert) => !alert.html && !alert.refusal && classOf(alert) === name)
    return alerts.length < DIGEST_FROM[name] ? alerts.map((alert) => [alert]) : [alerts]
  })
  // A digest would drop the time and the buttons of an announced repair, and a report is a mail of its own.
  const announced = news.filter(({ refusal }) => refusal).map((alert) => [alert])
  const reports = news.filter(({ html }) => html).map((alert) => [alert])
  return [...announced, ...short, ...reports].map(bundle)
}

/** With the time, because the numbers of rows start again when a backup is restored. */
const messageOf = (alert: Alert): AlertMessage => ({
  ...alert,
  messageId: `${alert.madeAt}-${alert.id}`,
})

const order = { crit: 0, warn: 1, info: 2 }

const digestOf = (alerts: readonly Alert[]): AlertMessage => {
  const parts = alerts.map(messageOf).sort((a, b) => order[a.severity] - order[b.severity])
  const { topic, severity, subject, url, messageId } = parts[0]!
  const more = parts.length - DIGEST_LINES
  const lines = parts.slice(0, DIGEST_LINES).map((part) => `- ${part.subject}`)
  return {
    ...{ topic, severity, url, parts },
    isClosed: parts.some(({ isClosed }) => isClosed),
    messageId: `${messageId}+${parts.length - 1}`,
    subject: `${parts.length} messages: ${subject}`,
    text: [...lines, ...(more > 0 ? [`and ${more} more`] : [])].join('\n'),
  }
}
