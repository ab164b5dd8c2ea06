/** An incident owns its next step. It is stored with it, so that pages, alerts and answers agree. */
import { findEvidence } from '../base/sentences/problem.ts'
import { meaningOf } from './diagnosis/reasons.ts'
import type { NextStep, Problem } from './problems/problems.ts'
import type { Incident } from './store.ts'

/** `incident`: undefined while it is being opened. */
export type StepOf = (problem: Problem, incident: Incident | undefined) => NextStep

/** What a repair has just started again is only on its way back, so its incident keeps the words of its fault. */
export const withKeptWords = (found: Problem, incident: Incident | undefined): Problem => {
  const { cause, reason } = found.outage?.diagnoses[0] ?? {}
  const isRepaired = incident?.stage === 'acting' || incident?.stage === 'verifying'
  // The checks that needed the service pass before the next look shows it at work.
  const hasFreedOthers =
    isRepaired && cause && !found.affected && findEvidence(incident, 'affected')
  const isOnItsWay =
    hasFreedOthers ||
    reason === 'recovering' ||
    (isRepaired && (cause === 'starting' || cause === 'unknown'))
  if (!(found.keepsWords || isOnItsWay) || incident?.name !== found.name)
    return withFirstCause(found, incident)
  return {
    ...found,
    says: incident.says,
    words: incident.words,
    evidence: incident.evidence,
    recorded: incident.outage,
  }
}

/** A service that failed for lack of something stays failed when that is back, which is no new crash. */
export const withFirstCause = (found: Problem, incident: Incident | undefined): Problem => {
  if (incident?.name !== found.name || incident.phase === 'clearing') return found
  if (found.outage?.diagnoses[0]?.cause !== 'crashed') return found
  const before = incident.outage?.diagnoses[0]
  const wasLacking = before?.cause === 'dependency' && meaningOf(before.reason).blame !== 'unready'
  const firstCause = wasLacking ? incident.words?.past : incident.words?.firstCause
  if (!firstCause) return found
  const past = `${firstCause}. ${found.words?.isPlural ? 'They' : 'It'} stayed down after that`
  return { ...found, words: { ...found.words, firstCause, past } }
}

export const withNextStep = (
  found: Problem,
  incident: Incident | undefined,
  stepOf: StepOf,
): Problem => {
  const advice = found.step ? found.step.advice : found.nextStep
  const problem = { ...found, nextStep: advice }
  const step = stepOf(problem, incident)
  problem.step = { advice, ...step }
  problem.nextStep = step.text ?? advice
  return problem
}
