/** Applications that a person has reported as broken, although nothing is seen to fail. */

import { days, seconds } from '../../../base/clock.ts'
import { isKeyOf } from '../../../base/keys.ts'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import type { Application } from '../../../cluster/applications/types.ts'
import type { BrokenReport } from '../../broken-reports.ts'
import { findError } from '../../diagnosis/errors/decisive-line.ts'
import { examinedIn } from '../../diagnosis/evidence/target.ts'
import { describePast, meaningOf } from '../../diagnosis/reasons.ts'
import type { Diagnosis } from '../../diagnosis/record.ts'
import { listRecentSuspects, RECENT_MS } from '../../diagnosis/suspects/relapses.ts'
import { listSteps } from '../../repairs/sequences.ts'
import { restartService } from '../../repairs/service.ts'
import { FACT, failure, subject } from '../define.ts'
import { type ManualFor, sh } from '../manual.ts'
import type { Finding, ProblemRule, Scene } from '../types.ts'

/** Without a recent change, an error is new if the log first has it within this time before the report. */
const NEW_ERROR_MS = days(1)

/** A log is dated so roughly that the last error of an outage may seem to follow its end by this much. */
const LAGS_MS = seconds(15)

/** The errors of an outage that is over say nothing about a later report. A loss of data is found at the end of one. */
const findBackAt = (
  { machine, at }: BrokenReport,
  { services }: Application,
  scene: Scene,
): number => {
  const names = services.map(({ name }) => name)
  const losses = (scene.changes?.surveyor?.data.listLacking(machine) ?? [])
    .filter(({ name }) => names.includes(name))
    .map((one) => one.at)
  const ends = [scene.lastBackAt?.(machine, names, at - RECENT_MS) ?? 0, ...losses]
  return Math.max(0, ...ends.filter((end) => end <= at)) + LAGS_MS
}

const diagnose = (
  { services }: Application,
  machine: string,
  passedAt: number,
  scene: Scene,
): Diagnosis => {
  const inside = scene.inside?.(machine)
  const erring = services.find((one) => findError(examinedIn(inside, one), inside, passedAt, true))
  const [service] = services
  return {
    reason: 'reported-broken',
    cause: 'unknown',
    service,
    errorIn:
      erring && erring !== service
        ? { machine, service: erring, name: nameOf(erring.name) }
        : undefined,
  }
}

const findingOf = (report: BrokenReport, scene: Scene): Finding[] => {
  const { machine, at, by, stillBrokenAfter } = report
  const application = scene.applicationsOf?.(machine).find(({ id }) => id === report.application)
  if (!application?.services.length) return []
  const changes = listRecentSuspects(report, application.services, scene)
  const passedAt = Math.max(
    changes.length > 0 ? Math.min(...changes.map((one) => one.at)) : at - NEW_ERROR_MS,
    findBackAt(report, application, scene),
  )
  const diagnoses = [diagnose(application, machine, passedAt, scene)]
  const { advice, says } = meaningOf('reported-broken')
  return [
    {
      object: machine,
      detail: application.id,
      name: harmless(application.name),
      says: 'is reported as broken',
      severity: 'warn',
      since: at,
      evidence: [],
      words: {
        headline: '{name} is reported as broken',
        why: [`${says.replace('{detail}', () => harmless(by))}.`],
        past: describePast('reported-broken'),
        service:
          application.services.length === 1 ? nameOf(application.services[0]!.name) : undefined,
      },
      nextStep: advice,
      mayRepair: false,
      outage: { checks: [], diagnoses, since: at, passedAt, stillBrokenAfter },
    },
  ]
}

const reported: ProblemRule = {
  reads: 'inside',
  find: (scene) => (scene.brokenReports ?? []).flatMap((report) => findingOf(report, scene)),
  sees: () => true,
  seesPart: ({ brokenReports = [] }, _, detail) =>
    !brokenReports.some(({ application }) => application === detail),
}

const readLog: ManualFor = ({ problem, vmid, cli }) => {
  const { kind, name = '' } = problem.outage?.diagnoses[0]?.service ?? {}
  const log = kind === 'container' ? sh`docker logs -n 50 ${name}` : sh`journalctl -n 50 -u ${name}`
  const enter = cli === 'pct' ? sh`pct exec ${vmid} --` : sh`qm guest exec ${vmid} --`
  const isInGuest = isKeyOf('guest', problem.object)
  return {
    commands: [['Read its log', isInGuest ? `${enter} ${log}` : log]],
    tab: isInGuest ? 'guest/console' : 'node/jsconsole',
  }
}

export const reportedProblems = subject({
  'application.broken': failure('Application reported as broken', reported, FACT, {
    recovery: '{name} works again',
    repair: restartService,
    sequence: listSteps('report'),
    manual: readLog,
  }),
})
