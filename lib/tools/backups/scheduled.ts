/** The schedule of restore tests: the tool that a person approves once, and the runs that follow. */

import * as z from 'zod'
import { count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import type { Requester } from '../../base/requester.ts'
import { harmless } from '../../base/sanitize.ts'
import type { SiteId } from '../../base/sites.ts'
import {
  coveredBy,
  dueIn,
  proposeHour,
  timesOf,
  WINDOW_HOURS,
} from '../../jobs/backups/due-tests.ts'
import type { TestPlan } from '../../jobs/backups/test-store.ts'
import { describePauses, pauseWarnings, scheduleRequester } from '../../jobs/schedules/approval.ts'
import { describeMissed, windowWithoutRun } from '../../jobs/schedules/window.ts'
import type { ClusterJobs } from '../cluster-jobs.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { vmidInput } from '../guests/target.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'
import type { ToolExecutor } from '../types.ts'
import { placeInput, requireChecks, skipInput } from './find-backups.ts'
import { onCopy, prepareTest, testWords } from './test.ts'

const describe = (plan: Omit<TestPlan, 'approvedBy' | 'approvedAt'> | undefined): string =>
  plan
    ? `The newest backup of ${plan.vmids?.join(', ') ?? 'every guest'} is tested every ${count(plan.everyDays, 'day')}, one at a time, within ${WINDOW_HOURS} hours from ${plan.hour}:00${plan.storage ? `, on ${plan.storage}` : ''}${plan.skip.length > 0 ? `, without the checks ${harmless(plan.skip.join(', '), 300)}` : ''}.`
    : 'No backups are tested on a schedule.'

export const backupTestSchedule = defineActionTool({
  name: 'backup_test_schedule',
  title: 'Schedule restore tests',
  description:
    'Replaces the schedule on which backups are tested. Requires approval by a person once; the tests then run without.',
  topic: 'storage',
  proof: 'the schedule is stored',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'it approves all tests to come' },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
  },
  words: {
    action: 'Change {label}',
    button: 'Save',
    event: 'change of',
    noun: 'Change',
    doing: 'being changed',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      everyDays: z.int().min(0).max(365).meta({ description: '0 ends the schedule.' }),
      hour: z.int().min(0).max(23).optional().meta({ description: 'Default: after backups.' }),
      vmids: z.array(vmidInput).min(1).max(1000).optional().meta({ description: 'Default: all.' }),
      storage: placeInput.storage,
      skip: skipInput,
    }),
  key: () => keyOf('backup', 'schedule'),
  async prepare(context, { everyDays, hour: chosen, vmids, storage, skip = [] }, { by }) {
    const { clusterJobs, site } = clusterJobsOf(context)
    const snapshot = context.snapshot()
    const hour = chosen ?? proposeHour(snapshot, clusterJobs.timeZone)
    const covered = coveredBy({ vmids }, snapshot)
    const unknown = vmids?.find((vmid) => !covered.includes(vmid))
    if (unknown) throw refusal('target', 'not-found', `There is no guest ${unknown}.`)
    if (storage && !snapshot.storages.some((one) => one.storage === storage))
      throw refusal('storage', 'not-found', `There is no storage ${storage}.`)
    const names = covered.flatMap((vmid) => site.checksOf(vmid).map(({ check }) => check.name))
    const saved = clusterJobs.tests.planOf(site.id)?.skip ?? []
    requireChecks(
      skip.filter((name) => !saved.includes(name)),
      names,
    )
    const wanted = everyDays > 0 ? { everyDays, hour, vmids, storage, skip } : undefined
    const present = () => describe(clusterJobs.tests.planOf(site.id))
    return {
      label: 'the schedule of restore tests',
      targets: [],
      fingerprint: `${present()}|${hour}`,
      plan: {
        before: present(),
        calls: wanted
          ? [`test the backups of ${count(covered.length, 'guest')}, without asking again`]
          : [],
        expected: describe(wanted),
        isHarmless: true,
        undo: 'save the schedule with 0 days',
        stays: 'All guests and backups',
        warnings: wanted && pauseWarnings(clusterJobs.whyPaused),
        checked: wanted && [describePauses('operate')],
      },
      whyNot:
        wanted && !site.ssh && !site.hasRole('restore')
          ? 'Restore tests need SSH, or an API token with the role restore.'
          : undefined,
      async run() {
        const approved = { approvedBy: by.name, approvedAt: context.clock.now() }
        clusterJobs.tests.setPlan(
          site.id,
          wanted && { ...wanted, ...approved, lastRun: { from: 0 } },
        )
        return { outcome: Promise.resolve({ result: 'ok' }) }
      },
      readBack: async () => ({ asExpected: present() === describe(wanted), text: present() }),
    }
  },
})

export const whyTestsPause = (
  { tests, whyPaused }: ClusterJobs,
  id: SiteId,
): string | undefined => {
  const plan = tests.planOf(id)
  return plan && whyPaused(plan, 'operate')
}

export const backupTestDue = defineActionTool({
  ...onCopy,
  name: 'backup_test_due',
  title: 'Run a scheduled restore test',
  description: 'Tests the newest backup of a guest if the approved schedule says that it is due.',
  // The server calls it by the clock; for anybody else it does no more than that.
  hidden: true,
  rules: { ...onCopy.rules, exemptions: ['as scheduled'] },
  words: testWords,
  input: () => z.strictObject({ vmid: vmidInput }),
  async prepare(context, { vmid }, onBehalfOf) {
    const { clusterJobs, site } = clusterJobsOf(context)
    const { storage, skip } = clusterJobs.tests.planOf(site.id) ?? {}
    const prepared = await prepareTest(context, { vmid, storage, skip }, onBehalfOf)
    const isDue = dueIn(clusterJobs, site).includes(vmid)
    const whyNot = isDue
      ? whyTestsPause(clusterJobs, site.id)
      : `No scheduled test of ${vmid} is due.`
    return whyNot ? { ...prepared, whyNot } : prepared
  },
})

const SCHEDULE: Requester = { ...scheduleRequester('restore tests'), obeysLimits: true }

/** Tells of a window in which tests were due, if Jarvis has missed it or the schedule is paused. */
export const reportSkippedTests = (
  clusterJobs: ClusterJobs,
  id: SiteId,
  tell: (text: string) => void,
): void => {
  const { tests, clock, timeZone } = clusterJobs
  const site = clusterJobs.siteOf(id)
  const plan = tests.planOf(id)
  // Until the backups are listed, no test is known to be due.
  if (!plan || site.cluster.snapshot().parts.backups.at === undefined) return
  const { approvedAt, lastRun } = plan
  const times = timesOf(plan)
  const window = windowWithoutRun({ ...times, approvedAt }, lastRun, timeZone, clock.now())
  if (!window) return
  const missed =
    window.isMissed && lastRun ? describeMissed(times, window, timeZone, clock.now()) : undefined
  const isAnyDue = dueIn(clusterJobs, site, window.from).length > 0
  const text = isAnyDue ? (whyTestsPause(clusterJobs, id) ?? missed) : undefined
  if (text && text !== lastRun?.whySkipped) tell(text)
  tests.setPlan(id, { ...plan, lastRun: { from: window.from, whySkipped: text } })
}

/** Starts the next test of a site, unless a copy exists there. What prevents it becomes an incident. */
export const runDueTests = async (
  clusterJobs: ClusterJobs,
  tools: Pick<ToolExecutor, 'call'>,
  id: SiteId,
): Promise<void> => {
  const site = clusterJobs.siteOf(id)
  const [vmid] = dueIn(clusterJobs, site)
  if (vmid === undefined || clusterJobs.copies.open().some((copy) => copy.site === id)) return
  if (whyTestsPause(clusterJobs, id)) return
  const args = { vmid, ...(id && { cluster: id }) }
  const { state, text, error } = await tools.call({
    tool: 'backup_test_due',
    args,
    caller: SCHEDULE,
  })
  // STOP and the hourly limits pass.
  if (state !== 'refused' || error?.kind === 'halted' || error?.kind === 'busy') return
  clusterJobs.tests.add(id, vmid, { at: clusterJobs.clock.now(), outcome: 'not-run', text })
}
