/** Picks the line of a log that explains a failure. Alerts, pages and the choice of a step all go by it. Pure. */

import { minutes, seconds } from '../../../base/clock.ts'
import { maskOutput } from '../../../base/mask/file.ts'
import type { ExaminedService, FoldedLogLine, Inside } from '../../../cluster/inside/types.ts'
import { classifyLine, type Flaw, type FlawKind } from './flaws.ts'
import { findSubject, quoteLine } from './log-text.ts'

/** `lines` are masked, and still for no viewer and no model. The second line continues the first. */
export type ServiceError = {
  lines: string[]
  flaw: Flaw | undefined
  /** The lines around them may repeat the setting at fault. They are never shown. */
  around?: string[]
}

/** The time of a line is known only as exactly as a look takes. */
const LOOK_MS = seconds(10)
/** The lines within this time before the last one tell why a run has ended. */
const LAST_RUN_MS = minutes(1)
/** The requests of a check make a running service repeat its error within this time. */
const REPEATS_MS = minutes(3)
/** What a run logs within this time belongs to its start. */
const STARTS_MS = minutes(1)
const LAST_LINES = 6
const NEARBY_LINES = 3

const FATAL = /\b(?:fatal|panic|emerg|crit(?:ical)?|alert)\b|^[\w.]+(?:Error|Exception): /i
const ERROR =
  /error|\berr\b|fail|cannot|can't|could not|unable|denied|refused|exception|no space|invalid|out of memory/i
const MINOR =
  /^.{0,80}?(?:level"?[=:] ?"?(?:info|debug)|\b(?:INFO|DEBUG)\b|\[(?:[Nn]ote|info|debug)\])/
const WARNING = /^.{0,80}?\bwarn(?:ing)?\b/i
/** These lines only say that there was an error, or that a client has left. */
const EMPTY =
  /\babort(?:ing|ed connection)\b(?! now)|^traceback|due to (?:the |previous )?errors|test failed$|^https?:\S+$|^raise |^throw |\d+ \w+ failure\(s\)|\*\*\* FATAL|Failed at step (?!EXEC|USER|GROUP)/i

/** The checks of Jarvis log in without a name, and its proposals try TLS on every port. */
const OF_A_CHECK = /for user ''@|user "jarvis"|no PostgreSQL user name|\\x16\\x03/

/** A reboot may end these errors. */
const OF_THE_SYSTEM =
  /memory|device|busy|mount|timed? ?out|open files|temporarily|network|input.output|no space|read-only/i

/** True if the service itself calls the line a note or a warning. */
export const isMinorLine = (text: string): boolean => MINOR.test(text) || WARNING.test(text)

type Rated = FoldedLogLine & { kind: FlawKind | undefined; isNew: boolean; score: number }

/** What the service also logged while it worked is rarely the cause, however alarming it sounds. */
const rate = (line: FoldedLogLine, workedAt: number): Rated => {
  const { text, firstAt = Number.POSITIVE_INFINITY } = line
  const [kind, isNew] = [classifyLine(text), firstAt > workedAt - LOOK_MS]
  if (!kind && (MINOR.test(text) || !(FATAL.test(text) || ERROR.test(text))))
    return { ...line, kind, isNew, score: 0 }
  let score = isNew ? 12 : 6
  if (kind) score += 3
  if (FATAL.test(text)) score += 1
  if (findSubject(text, kind)) score += 1
  if (isMinorLine(text)) score -= kind === 'missing-file' ? 5 : 2
  if (EMPTY.test(text)) score = 1
  return { ...line, kind, isNew, score }
}

/** A look may catch a crash loop in the middle of a run. */
const isBetweenCrashes = ({ crashes }: ExaminedService, { at }: Inside): boolean =>
  crashes.filter((crash) => at - crash.at < REPEATS_MS).length > 1 &&
  at - crashes.at(-1)!.at < LAST_RUN_MS

const hasEnded = ({ name, processes }: ExaminedService, { units, containers }: Inside): boolean =>
  processes?.count === 0 ||
  units?.some((one) => one.name === name && one.end) === true ||
  containers?.some((one) => one.name === name && one.isLooping) === true

/** A run that has just begun has logged nothing yet, so the run before it counts after a crash. */
const findStartOfRun = (service: ExaminedService, inside: Inside): number => {
  const { log, startedAt = 0 } = service
  if (!hasEnded(service, inside) && !isBetweenCrashes(service, inside))
    return Math.max(startedAt - seconds(1), inside.at - REPEATS_MS)
  return Math.max(0, ...log.map(({ lastAt = 0 }) => lastAt)) - LAST_RUN_MS
}

const listOfLastRun = (lines: Rated[], service: ExaminedService): Rated[] => {
  const { processes, startedAt, crashes } = service
  const from = (processes?.count ? crashes.at(-2)?.at : startedAt) ?? 0
  return lines.filter(({ lastAt = from }) => lastAt >= from)
}

/** Each run may meet another mistake, so earlier runs count only if the last one has logged no error. */
const selectLastRun = (lines: Rated[], service: ExaminedService): Rated[] => {
  const ofRun = listOfLastRun(lines, service)
  const hasError = ofRun.some(
    ({ score, text, isNew, kind }) => score > 1 && (isNew || kind) && !isMinorLine(text),
  )
  return hasError ? ofRun : lines
}

/** Most programs warn of something while they start, and a warning does not explain a kill or a stop. */
const isIdleWarning = (line: Rated, service: ExaminedService, inside: Inside): boolean => {
  const { kind, text, lastAt = inside.at } = line
  const isOfStart = lastAt - (service.startedAt ?? 0) < STARTS_MS
  return !kind && isMinorLine(text) && (isOfStart || hasEnded(service, inside))
}

const findHolder = (port: string | undefined, { name }: ExaminedService, { ports }: Inside) =>
  ports.find((one) => String(one.port) === port && one.owner && one.owner.name !== name)?.owner
    ?.name

/** Another service listens on a port that this one had while it worked. That needs no help from the log. */
const findTakenPort = (service: ExaminedService, inside: Inside): Flaw | undefined => {
  const subject = service.closedPorts?.map(String).find((port) => findHolder(port, service, inside))
  return subject
    ? { kind: 'port-taken', subject, holder: findHolder(subject, service, inside) }
    : undefined
}

const nameFlaw = (
  best: Rated,
  nearby: readonly Rated[],
  service: ExaminedService,
  inside: Inside,
): Flaw | undefined => {
  const { kind } = best
  if (!kind) return undefined
  if (best.text.includes('requested working directory')) return { kind, subject: service.folder }
  const subjects = [best, ...nearby].map(({ text }) => findSubject(text, kind))
  if (kind !== 'port-taken') return { kind, subject: subjects.find(Boolean) }
  const [subject] = subjects
  return (
    findTakenPort(service, inside) ?? {
      kind,
      subject,
      holder: findHolder(subject, service, inside),
    }
  )
}

/** A message may go on in the next line, and a line that names the file may leave the mistake to a later one. */
const findSequel = (best: Rated, later: readonly Rated[]): Rated | undefined => {
  if (best.text.endsWith(':')) return later[0]
  const subject = findSubject(best.text, best.kind)
  return later.find(
    ({ kind, text, score }) => kind && score > 1 && findSubject(text, kind) !== subject,
  )
}

const hasFailedWithCode = (
  { name }: ExaminedService,
  { units = [], containers = [] }: Inside,
): boolean =>
  units.some(
    ({ name: other, end }) =>
      other === name && ['exit-code', 'loop', 'start-limit-hit'].includes(end?.result ?? ''),
  ) || containers.some((one) => one.name === name && one.isLooping)

/**
 * `passedAt`: when a check last saw the service work (ms). `mayBeRare`: no check makes it repeat its error, so each
 * line since then counts, but none without a time, which may be from any earlier outage.
 * Returns undefined if its log explains nothing.
 */
export const findError = (
  service: ExaminedService | undefined,
  inside: Inside | undefined,
  passedAt?: number,
  mayBeRare = false,
): ServiceError | undefined => {
  if (!service || !inside) return undefined
  const workedAt = passedAt ?? service.workedAt ?? 0
  const from = Math.max(workedAt - LOOK_MS, mayBeRare ? 0 : findStartOfRun(service, inside))
  const recent = service.log
    .filter(({ lastAt }) => (lastAt === undefined ? !mayBeRare : lastAt >= from))
    .filter(({ text }) => !OF_A_CHECK.test(text))
    .map((line) => rate(line, workedAt))
  const hasFailed =
    hasFailedWithCode(service, inside) ||
    (!hasEnded(service, inside) && isBetweenCrashes(service, inside))
  const lines = selectLastRun(recent, service).filter(
    (line) => hasFailed || !isIdleWarning(line, service, inside),
  )
  // The same mistake may have been made before, so an old line still counts if it is fatal or ends a failed run.
  const counts = (line: Rated): boolean =>
    line.isNew || FATAL.test(line.text) || (hasFailed && lines.slice(-LAST_LINES).includes(line))
  const [best] = lines
    .filter((line) => line.score > 1 && counts(line))
    .sort((a, b) => b.score - a.score)
  const taken = hasFailed ? findTakenPort(service, inside) : undefined
  if (!best) {
    // The run before may have ended cleanly, and its last words then explain nothing.
    const last = listOfLastRun(lines, service)
      .filter(({ isNew, lastAt }) => hasFailed && isNew && lastAt)
      .slice(-2)
    if (last.length === 0 && !taken) return undefined
    // Such a line may repeat a line of the configuration.
    return {
      lines: last.map(({ text }) => maskOutput(quoteLine(text), '')),
      flaw: taken ?? { kind: 'other' },
    }
  }
  const index = lines.indexOf(best)
  const later = lines.slice(index + 1, index + 1 + NEARBY_LINES + 1).filter(counts)
  const earlier = lines.slice(Math.max(0, index - NEARBY_LINES), index).filter(counts)
  const nearby = [...later, ...earlier].filter(
    ({ text, score }) => score > 1 || text.startsWith('/'),
  )
  // A last word such as "could not open ports" follows the error that says why.
  const prequel = hasFailed
    ? earlier.find(({ kind, score, isNew }) => isNew && score > 1 && !kind)
    : undefined
  const isOwnError = hasFailed && best.lastAt !== undefined && !OF_THE_SYSTEM.test(best.text)
  const sequel = findSequel(best, later)
  return {
    around: [...earlier, best, ...later]
      .filter(({ isNew }) => isNew)
      .map(({ text }) => text)
      .filter((text) => !isMinorLine(text)),
    lines: [prequel, best, sequel]
      .filter((line) => line !== undefined)
      .map(({ text }) => quoteLine(text)),
    flaw:
      nameFlaw(best, nearby, service, inside) ??
      taken ??
      (isOwnError ? { kind: 'other' } : undefined),
  }
}
