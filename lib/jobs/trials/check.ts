/** Tells the judge what a trial has found, and what it is meant to cure. */

import { seconds } from '../../base/clock.ts'
import type { Goal } from '../judge/goal.ts'
import { type Health, leaveOut, NOTHING, readChecks, readHealth } from '../judge/health.ts'
import { awaitVerdict, chooseHold, PROVES_MS, type Verdict } from '../judge/verdict.ts'
import { once, recall } from '../steps/step.ts'
import { IS_OTHER, identifyErrors, keepNewError } from './new-error.ts'
import { CONFIRMS_WITHIN_MS } from './node/guard.ts'
import { readProgress } from './progress.ts'
import { startFallen, toOwner } from './services.ts'
import { KEEP, START, type TrialInput, type TrialRun } from './types.ts'
import { judgeData } from './versions/data.ts'

export const FORMER_ERRORS = 'former errors'

export const hasKind = ({ parts }: TrialInput, ...kinds: string[]): boolean =>
  parts.some(({ kind }) => kinds.includes(kind))

export const revertsOnlyFiles = ({ parts }: TrialInput): boolean =>
  parts.every(({ kind }) => kind === 'baseline' || kind === 'files' || kind === 'permissions')

/** With these changes, another error afterwards keeps the change in place. */
export const mayGetFurther = (input: TrialInput): boolean =>
  input.isNamed === true || hasKind(input, 'script')

export const readFound = async (
  { site, step, guest }: TrialRun,
  input: TrialInput,
): Promise<Health> => {
  if (input.isBlind) return readChecks(site, guest.ref)
  const health = await readHealth(site, step, guest.ref).catch((thrown) => {
    // A guest with too little memory answers no look, and its settings are written without one.
    if (!hasKind(input, 'settings') || step.signal.aborted) throw thrown
    return readChecks(site, guest.ref)
  })
  return leaveOut(health, input.removes ?? [])
}

/** A plain start gets this long, because the outage goes on meanwhile. */
const PLAIN_START_MS = seconds(20)

export const worksUnchanged = async (run: TrialRun, goal: Goal): Promise<boolean> => {
  const { site, step, guest } = run
  await startFallen(run, goal.services)
  const until = site.clock.monotonic() + (goal.wasDown ? PLAIN_START_MS : 0)
  const isImpatient = (): boolean => site.clock.monotonic() >= until
  return (await awaitVerdict(site, step, guest.ref, NOTHING, { goal, isImpatient })).is === 'works'
}

export const judgeTrial = async (
  run: TrialRun,
  input: TrialInput,
): Promise<Verdict | undefined> => {
  const { site, step, guest } = run
  const { starts, expected } = input
  const progress = readProgress(step)
  if (progress.error || !expected) return undefined
  const at = recall<number>(step, START, 'at') ?? input.at
  const orphans = recall<string[]>(step, START, 'orphans') ?? []
  // A job of 0.5.0 has noted only the checks that passed, and has them in its goal.
  const before = leaveOut(progress.before ?? NOTHING, orphans)
  const services = expected.services.filter(({ name }) => !orphans.includes(name))
  // Only a check can tell that the successor of a renamed container works.
  const known = expected.checks.length > 0 ? services : expected.services
  const added = (recall<string[]>(step, START, 'added') ?? []).map((name) => ({
    ...toOwner(name),
    ports: [],
  }))
  const goal = { ...expected, services: [...known, ...added] }
  const hasOtherError = async (): Promise<boolean> => {
    const former = recall<string[]>(step, KEEP, FORMER_ERRORS) ?? []
    await keepNewError(run, goal, at)
    const present = identifyErrors(run, goal, at)
    return (
      former.some((one) => !present.includes(one)) && present.some((one) => !former.includes(one))
    )
  }
  const until = site.clock.monotonic() + CONFIRMS_WITHIN_MS
  const verdict = await awaitVerdict(site, step, guest.ref, before, {
    goal,
    holdsMs: Math.max(
      chooseHold(goal),
      hasKind(input, 'versions', 'old-images', 'deleted', 'home-assistant') ? PROVES_MS : 0,
    ),
    hasOtherError: mayGetFurther(input) ? hasOtherError : undefined,
    isImpatient: hasKind(input, 'guard') ? () => site.clock.monotonic() >= until : undefined,
    hasBooted: input.boots,
    hasNewDocker: starts.some(({ name }) => name === 'docker.service'),
  })
  if (verdict.is !== 'works') await keepNewError(run, goal, at)
  if (verdict.is === 'broken' && revertsOnlyFiles(input)) await once(step, IS_OTHER, hasOtherError)
  return judgeData(run, verdict)
}
