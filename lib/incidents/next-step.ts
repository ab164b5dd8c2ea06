/** An incident owns its next step. It is stored with it, so that pages, alerts and answers agree. */
import type { NextStep, Problem } from '../problems/problems.ts'
import type { Incident } from './store.ts'

/** `incident`: undefined while it is being opened. */
export type StepOf = (problem: Problem, incident: Incident | undefined) => NextStep

/** What a repair has just started again is only on its way back, so its incident keeps the words of its fault. */
export const withKeptWords = (found: Problem, incident: Incident | undefined): Problem => {
  const { cause, reason } = found.outage?.diagnoses[0] ?? {}
  const isRepaired = incident?.stage === 'acting' || incident?.stage === 'verifying'
  const isOnItsWay =
    reason === 'recovering' || (isRepaired && (cause === 'starting' || cause === 'unknown'))
  if (!(found.keepsWords || isOnItsWay) || incident?.name !== found.name) return found
  return {
    ...found,
    says: incident.says,
    words: incident.words,
    evidence: incident.evidence,
    recorded: incident.outage,
  }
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
