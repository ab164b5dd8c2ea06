/** An incident owns its next step. It is stored with it, so that pages, alerts and answers agree. */
import type { NextStep, Problem } from '../problems/problems.ts'
import type { Incident } from './store.ts'

/** `incident`: undefined while it is being opened. */
type StepOf = (problem: Problem, incident: Incident | undefined) => NextStep
/** Called once for all problems of a poll. */
export type StepSource = () => StepOf

export const withNextStep = (
  found: Problem,
  incident: Incident | undefined,
  stepOf: StepOf | undefined,
): Problem => {
  const advice = found.step ? found.step.advice : found.nextStep
  const problem = { ...found, nextStep: advice }
  // What a repair has just started again is only on its way back.
  const isRepaired = incident?.stage === 'acting' || incident?.stage === 'verifying'
  const isOnItsWay =
    isRepaired && ['starting', 'unknown'].includes(found.diagnoses?.[0]?.cause ?? '')
  const isRecovering = found.diagnoses?.[0]?.reason === 'recovering'
  if ((found.keepsWords || isOnItsWay || isRecovering) && incident?.name === found.name) {
    problem.says = incident.says
    problem.evidence = incident.evidence
  }
  const step = stepOf?.(problem, incident)
  if (!step) return problem
  problem.step = { advice, ...step }
  problem.nextStep = step.text ?? advice
  return problem
}
