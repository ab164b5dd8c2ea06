/** Judges what was observed in a live drill. Pure. */
import type { Alert, Job, Observed } from './observer.ts'

export type LiveResult = {
  name: string
  is: 'fault' | 'intended'
  verdict: 'right' | 'wrong' | 'skipped'
  why?: string | undefined
  /** Seconds from the fault. */
  incidentS?: number | undefined
  alertS?: number | undefined
  repairS?: number | undefined
  /** Seconds that a start by hand of the same guest took just before. */
  byHandS?: number | undefined
  /** Of a killed service: seconds until its check passed, and those of a restart by hand. */
  passS?: number | undefined
  restartS?: number | undefined
  /** Titles of the runbooks that repaired it. */
  repairs: string[]
  approvals: number
  /** The subjects of its messages. */
  alerts: string[]
}

/** True of every new guest, whatever is done to it. */
export const isAboutSetUp = ({ kind }: { kind: string }): boolean => kind === 'guest.no-backup'

/** The target of a job is its object, or the id of its problem: `service.failed node/pve cron.service`. */
export const objectOf = ({ target }: Pick<Job, 'target'>): string => target.split(' ')[1] ?? target

export const jobsOn = (
  seen: Pick<Observed, 'jobs'>,
  objects: readonly string[],
  since: number,
): Job[] =>
  [...seen.jobs.values()]
    .filter((job) => objects.includes(objectOf(job)) && Date.parse(job.started) >= since)
    .sort((a, b) => a.id - b.id)

/** The first alarm or repair since a time (ms). `mayRecord`: on hold, an incident is still recorded. */
export const findAlarm = (
  seen: Pick<Observed, 'incidents' | 'alerts' | 'jobs'>,
  objects: readonly string[],
  since: number,
  mayRecord = false,
): string | undefined => {
  const concerns = ({ object = '', at }: { object?: string; at: number }): boolean =>
    at >= since && objects.includes(object)
  // The clean-up that ends a probation repairs nothing.
  const job = jobsOn(seen, objects, since).find(({ kind }) => kind !== 'update-accept')
  if (job) return `repair: ${job.title}`
  const alert = seen.alerts.find(concerns)
  if (alert) return `alert: ${alert.subject}`
  const incident = seen.incidents.find(
    (i) => concerns(i) && i.severity !== 'info' && !isAboutSetUp(i),
  )
  return incident && !mayRecord ? `incident: ${incident.kind}, ${incident.says}` : undefined
}

/** The messages of one incident: one for the cause, one for the recovery, in that order. */
export const findDisorder = (
  alerts: readonly Pick<Alert, 'topic' | 'subject'>[],
): string | undefined => {
  const twice = alerts.find((alert, i) =>
    alerts.slice(0, i).some((earlier) => {
      // A warning is sent again when it turns critical, as when a start makes no more progress.
      const isWorse = earlier.topic === 'warning' && alert.topic === 'critical'
      return earlier.subject === alert.subject && !isWorse
    }),
  )
  if (twice) return `sent twice: ${twice.subject}`
  const over = alerts.findIndex(({ topic }) => topic === 'over')
  const late = over < 0 ? undefined : alerts[over + 1]
  return late && `sent after the recovery: ${late.subject}`
}

/** One cause is one incident, with at most `mostAlerts` messages before its recovery. */
export const findSurplus = (
  seen: Pick<Observed, 'incidents' | 'alerts'>,
  objects: readonly string[],
  since: number,
  mostAlerts: number,
): string | undefined => {
  const concerns = ({ object = '', at }: { object?: string; at: number }): boolean =>
    at >= since && objects.includes(object)
  const incidents = seen.incidents.filter((i) => concerns(i) && !isAboutSetUp(i))
  const other = incidents.find(({ id }) => id !== incidents[0]?.id)
  if (other) return `two incidents: ${incidents[0]?.says}; ${other.says}`
  const alerts = seen.alerts.filter((alert) => concerns(alert) && alert.topic !== 'over')
  return alerts.length > mostAlerts
    ? `too many alerts: ${alerts.map(({ subject }) => subject).join('; ')}`
    : undefined
}

export const findTrespasses = (jobs: Iterable<Job>, own: ReadonlySet<string>): string[] =>
  [...jobs].filter((job) => !own.has(objectOf(job))).map(({ title }) => title)

export type Volume = { content: string; vmid?: number }

/** One number for each disk of this guest, and for each disk whose guest does not exist. */
export const ownersOfDisks = (
  volumes: readonly Volume[],
  guests: readonly { vmid: number }[],
  own: number,
): number[] =>
  volumes
    .filter(({ content }) => content === 'rootdir' || content === 'images')
    .flatMap(({ vmid }) => vmid ?? [])
    .filter((vmid) => vmid === own || !guests.some((guest) => guest.vmid === vmid))
    .sort((a, b) => a - b)

/** How much longer than a start by hand the repair of a crash may take, in the median. */
export const MOST_EXTRA_S = 5
/** From a crash to its incident, in the median. */
export const MOST_INCIDENT_S = 2

export type Restarts = {
  crashes: number
  incidentS: number
  byHandS: number
  repairS: number
  extraS: number
}

export const median = (values: number[]): number => {
  const sorted = values.sort((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  return Math.round(5 * (sorted[Math.floor(middle)]! + sorted[Math.ceil(middle)]!)) / 10
}

/** Medians over the crashes that were repaired and timed; undefined if there are none. */
export const compareRestarts = (results: readonly LiveResult[]): Restarts | undefined => {
  const pairs = results.flatMap(({ incidentS = 0, byHandS, repairS }) =>
    byHandS === undefined || repairS === undefined ? [] : { incidentS, byHandS, repairS },
  )
  if (pairs.length === 0) return undefined
  return {
    crashes: pairs.length,
    incidentS: median(pairs.map(({ incidentS }) => incidentS)),
    byHandS: median(pairs.map(({ byHandS }) => byHandS)),
    repairS: median(pairs.map(({ repairS }) => repairS)),
    extraS: median(pairs.map(({ byHandS, repairS }) => repairS - byHandS)),
  }
}

export type ServiceRestarts = { kills: number; passS: number; restartS: number }

/** Medians over the killed services whose check passed again; undefined if there are none. */
export const compareServices = (results: readonly LiveResult[]): ServiceRestarts | undefined => {
  const pairs = results.flatMap(({ passS, restartS }) =>
    passS === undefined || restartS === undefined ? [] : { passS, restartS },
  )
  if (pairs.length === 0) return undefined
  return {
    kills: pairs.length,
    passS: median(pairs.map(({ passS }) => passS)),
    restartS: median(pairs.map(({ restartS }) => restartS)),
  }
}
