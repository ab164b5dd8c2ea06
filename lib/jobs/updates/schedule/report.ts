/** The one message after a run of the schedule. Pure. */
import { count } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import {
  isFailure,
  type ScheduledUpdate,
  type ScheduleProgress,
  type UpdateAttempt,
} from './progress.ts'
import { labelOf } from './standing.ts'

const MOST_LINES = 30
const MOST_NAMES = 12

const sentence = (text: string): string => harmless(text, 600).replace(/[^.!?]$/, '$&.')

const section = (title: string, lines: readonly string[]): string[] => {
  if (lines.length === 0) return []
  const more = lines.length > MOST_LINES ? [`… and ${lines.length - MOST_LINES} more`] : []
  return [[title, ...lines.slice(0, MOST_LINES).map((line) => `- ${line}`), ...more].join('\n')]
}

const textOf = ({ job, result }: UpdateAttempt): string =>
  sentence(
    job.state === 'failed' || job.state === 'cancelled' ? `${job.text}` : (result?.text ?? ''),
  )

const withTitle = (one: UpdateAttempt): string => `${one.job.title}: ${textOf(one)}`

const PROBATION = 'During a probation, Jarvis offers a rollback if something fails.'

const isUpdated = (attempt: UpdateAttempt): boolean => attempt.result?.outcome === 'updated'

/** Guests with the same reason share a line. */
const linesOf = (
  items: readonly ScheduledUpdate[],
  reasonsOf: (item: ScheduledUpdate) => string[],
): string[] => {
  const byReason = new Map<string, Set<string>>()
  for (const item of items)
    for (const reason of reasonsOf(item))
      byReason.set(reason, (byReason.get(reason) ?? new Set()).add(labelOf(item.guest)))
  return [...byReason].map(([reason, guests]) => {
    const more = guests.size > MOST_NAMES ? ` and ${guests.size - MOST_NAMES} more` : ''
    return `${[...guests].slice(0, MOST_NAMES).join(', ')}${more}: ${sentence(reason)}`
  })
}

export type Summary = { subject: string; text: string; isBad: boolean }

/** `whyOver`: why it has ended early. `nodes`: sentences about the updates of nodes. */
export const summaryOf = (
  { attempts, items }: ScheduleProgress,
  whyOver: string | undefined,
  nodes: string | undefined,
  hasProbation: boolean,
): Summary => {
  const updated = attempts.filter(isUpdated)
  const failed = attempts.filter(isFailure)
  const unchanged = attempts.filter(
    (one) => one.job.state === 'failed' && !one.isRehearsal && !isFailure(one) && !isUpdated(one),
  )
  const unrehearsed = attempts.filter(
    (one) =>
      one.isRehearsal &&
      one.job.state === 'failed' &&
      updated.some(({ vmid, kind }) => vmid === one.vmid && kind === one.kind),
  )
  const unverified = attempts.filter(({ result }) => result?.outcome === 'unverified')
  const open = items.filter(({ is }) => is !== 'settled')
  const settled = items.filter(({ is }) => is === 'settled')
  const skipped = [
    ...attempts.filter((one) => !one.isRehearsal && one.result?.outcome === 'current').map(textOf),
    ...linesOf(settled, ({ reasons }) => reasons),
  ]
  const left = linesOf(open, ({ is, reasons }) =>
    is === 'ready' ? ['its turn had not come', ...reasons] : reasons,
  )

  const guestsIn = (vmids: readonly number[]): number => new Set(vmids).size
  const rolledBack = failed.some(({ result }) => result?.outcome === 'rolled-back')
  const isStopped = failed.some(({ job }) => job.state === 'cancelled')
  const ending = rolledBack ? 'Rolled back' : isStopped ? 'Stopped' : 'Failed'
  const parts = [
    `${count(guestsIn(updated.map(({ vmid }) => vmid)), 'guest')} updated`,
    ...(failed.length > 0 ? [`1 ${ending.toLowerCase()}`] : []),
    ...(open.length > 0 ? [`${guestsIn(open.map(({ guest }) => guest.vmid))} left`] : []),
  ]
  const paragraphs = [
    ...section(`${ending}:`, failed.map(textOf)),
    ...section('Failed before anything was changed:', unchanged.map(withTitle)),
    ...section('Updated:', updated.map(textOf)),
    ...(hasProbation && updated.length > 0 ? [PROBATION] : []),
    ...section('Not verified:', unverified.map(textOf)),
    ...section('Updated without a rehearsal, which could not run:', unrehearsed.map(withTitle)),
    ...section(`${whyOver ?? ''} Left for the next run:`.trim(), left),
    ...section('Skipped:', skipped),
    ...(nodes ? [nodes] : []),
  ]
  return {
    subject: `Scheduled updates: ${parts.join(', ')}`,
    text: paragraphs.join('\n\n') || 'No update was waiting.',
    isBad:
      failed.length + unchanged.length + open.length > 0 || items.some((one) => one.needsPerson),
  }
}
