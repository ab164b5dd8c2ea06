/** Asks the owner whether he has meant a removal or a change, or whether a step has helped, with a button for each answer. Pure. */

import { paths } from '../../base/urls.ts'
import { findQuestioned } from '../../incidents/diagnosis/record.ts'
import { detailOf, type NextStep } from '../../incidents/problems/problems.ts'
import type { FindingButton } from '../../incidents/problems/types.ts'
import type { Course } from '../../incidents/repairs/course.ts'
import {
  buildEditButton,
  nameStep,
  type Occasion,
  sayJob,
  sayPress,
  sentences,
} from './step-words.ts'

/** Only its owner knows whether he meant to remove an application, so he gets a button for each answer. */
export const wordRemoval = (
  { next }: Course,
  { problem, incident = 0 }: Occasion,
  tried: string,
): NextStep => {
  const path = paths.incidentAction(incident, 'removed')
  const accept: FindingButton = { text: 'I removed it', path, needsPerson: true }
  const runbook = next?.runbook.name
  const undo =
    next && runbook
      ? { text: nameStep(next), path: paths.incidentRepair(incident, runbook), runbook }
      : undefined
  const explain = (press: string): string =>
    sentences(
      tried,
      `If that was on purpose, ${press}, which deletes the failing checks.`,
      undo ? `If it was a mistake, press "${undo.text}".` : problem.nextStep,
    )
  return {
    text: explain(`press "${accept.text}"`),
    inAlert: explain(sayPress(accept)),
    button: undo ?? accept,
    otherButton: undo && accept,
  }
}

/** The service runs cleanly after a change, so either that change or its check is wrong. */
export const wordQuestion = (
  { next, edit }: Course,
  { problem, incident = 0 }: Occasion,
  tried: string,
): NextStep => {
  const { hasFixedCheck, checks: names } = problem.outage!
  const port = hasFixedCheck ? undefined : findQuestioned(problem)!.newPort
  const checks = names.length > 1 ? 'the checks' : 'the check'
  const yes: FindingButton = {
    text: port
      ? `Move ${checks} to port ${port}`
      : `${hasFixedCheck ? 'Pause' : 'Delete'} ${checks}`,
    path: `${paths.incidentAction(incident, 'meant')}${port ? `?port=${port}` : ''}`,
    needsPerson: true,
  }
  const runbook = next?.runbook.leads ? next.runbook.name : undefined
  const no = runbook
    ? { text: nameStep(next!), path: paths.incidentRepair(incident, runbook), runbook }
    : edit && buildEditButton(edit, problem)
  const ask = (press: string): string =>
    sentences(
      tried,
      `Did you mean this? If so, ${press}.`,
      no ? `If not, press "${no.text}".` : 'If not, take that change back.',
    )
  return {
    text: ask(`press "${yes.text}"`),
    inAlert: ask(sayPress(yes)),
    button: no ?? yes,
    otherButton: no && yes,
    isQuestion: true,
  }
}

/** No check can tell whether an application that is reported as broken works again. `usual` offers the next step. */
export const wordReport = (
  usual: NextStep,
  { attempts, job }: Course,
  { problem, canUndo }: Occasion,
): NextStep => {
  if (job) return usual
  const answer = (text: string, verb: 'broken' | 'works'): FindingButton => ({
    text,
    path: paths.appAction(detailOf(problem), verb),
    needsPerson: true,
  })
  const works = answer('It works again', 'works')
  const last = attempts.find(({ result }) => result !== 'refused' && result !== 'declined')
  if (last?.result === 'done' || last?.result === 'unsure') {
    const text = `Jarvis ${sayJob(last.job, 'past')}, but cannot tell whether that has helped. Does it work now?`
    const otherButton = answer('It is still broken', 'broken')
    const inAlert = sentences(text, 'Open the incident to answer.')
    return { text, inAlert, button: works, otherButton, isQuestion: true }
  }
  const revert = attempts.find((one) => one.result === 'persists' && canUndo?.(one.job))?.job
  const undo: FindingButton[] = revert
    ? [{ text: 'Undo the revert', path: paths.jobAction(revert.id, 'undo'), needsPerson: true }]
    : []
  return { ...usual, otherButton: undefined, answers: [...undo, works] }
}
