/** The phrases and buttons of which the words about a repair are made. Pure. */

import { basename } from 'node:path'
import { conjugate, type Phrase, type Tense } from '../../base/action-names.ts'
import type { Job } from '../../base/job.ts'
import { parseKey } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { paths } from '../../base/urls.ts'
import { findFault } from '../../incidents/diagnosis/same-fault.ts'
import type { Problem } from '../../incidents/problems/problems.ts'
import type { FindingButton } from '../../incidents/problems/types.ts'
import type { DecisionContext } from '../../incidents/repairs/decision-words.ts'
import type { FileToEdit } from '../../incidents/repairs/faulty-file.ts'
import type { RunbookPlan } from '../../incidents/repairs/plan.ts'
import { inputOf } from '../../incidents/repairs/plan.ts'
import type { Announced } from './announced.ts'
import type { RunbookRefusal } from './offers.ts'

/** `incident`: undefined while it is being opened. `checkedAt`: when a person last had it checked again (ms). */
export type Occasion = DecisionContext & {
  problem: Problem
  incident: number | undefined
  now: number
  checkedAt: number
  isSomebodyAtWork: boolean
  refusals?: readonly RunbookRefusal[]
  /** The last Undo in its machine. */
  undo?: Job | undefined
  canUndo?(job: Job): boolean
  /** The announcement that has not been taken back. */
  promised?: ReturnType<Announced['of']>
}

export const nameStep = ({ runbook, words }: RunbookPlan): string => words?.action ?? runbook.title
export const nameJob = (job: Job): string => inputOf(job).action ?? inputOf(job).title
export const sentences = (...parts: (string | undefined)[]): string =>
  parts.filter(Boolean).join(' ')

export const quoteStep = (label: string): Phrase => [['run', `"${label}"`]]
export const sayStep = (plan: RunbookPlan): string =>
  conjugate(plan.words?.phrase ?? plan.runbook.phrase ?? quoteStep(nameStep(plan)), 'plain')
export const sayJob = (job: Job, tense: Tense): string =>
  conjugate(inputOf(job).phrase ?? quoteStep(nameJob(job)), tense)

export const buildEditButton = ({ path, from }: FileToEdit, problem: Problem): FindingButton => {
  const service = findFault(problem)?.service?.name
  return {
    text: `Edit ${path ? harmless(basename(path)) : 'a file'}`,
    path: paths.fileEditor(parseKey(problem.object).ref, { path, from, service }),
    isPage: true,
    isRepair: true,
  }
}

export const sayPress = ({ text }: FindingButton): string => `open the incident and press "${text}"`
