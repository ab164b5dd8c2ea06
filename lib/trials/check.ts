/** Tells the judge what a trial has found, and what it is meant to cure. */

import { recall } from '../job-steps/step.ts'
import type { Cure } from '../judge/cure.ts'
import { type Health, leaveOut, NOTHING, readChecks, readHealth } from '../judge/health.ts'
import { awaitVerdict, chooseHold, PROVES_MS, type Verdict } from '../judge/verdict.ts'
import { keepNewError } from './new-error.ts'
import { KEEP, START, type TrialInput, type TrialRun } from './types.ts'

export const FOUND = 'what worked'

const hasKind = ({ parts }: TrialInput, ...kinds: string[]): boolean =>
  parts.some(({ kind }) => kinds.includes(kind))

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

export const judgeTrial = async (
  run: TrialRun,
  input: TrialInput,
  expected: Cure,
): Promise<Verdict> => {
  const { site, step, guest } = run
  const { starts, at } = input
  const orphans = recall<string[]>(step, START, 'orphans') ?? []
  // A job of 0.5.0 has noted only the checks that passed, and has them in its cure.
  const before = leaveOut(recall<Health>(step, KEEP, FOUND) ?? NOTHING, orphans)
  const services = expected.services.filter(({ name }) => !orphans.includes(name))
  // Only a check can tell that the successor of a renamed container works.
  const cure = expected.checks.length > 0 ? { ...expected, services } : expected
  const verdict = await awaitVerdict(site, step, guest.ref, before, {
    cure,
    holdsMs: Math.max(chooseHold(cure), hasKind(input, 'versions', 'old-images') ? PROVES_MS : 0),
    hasBooted: input.boots,
    hasNewDocker: starts.some(({ name }) => name === 'docker.service'),
  })
  if (verdict.is !== 'works') await keepNewError(run, cure, at)
  return verdict
}
