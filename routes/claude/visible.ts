/** Runs, questions and steps as the caller may see them. */

import { covers } from '../../lib/safety/accounts/auth.ts'
import {
  questionForViewers,
  runForViewers,
  stepForViewers,
} from '../../lib/workspaces/agents/for-viewers.ts'
import {
  type AskedQuestion,
  type ClaudeStep,
  describeQuestion,
} from '../../lib/workspaces/agents/steps.ts'
import type { ClaudeQuestion, ClaudeRun } from '../../lib/workspaces/agents/types.ts'
import type { Ctx } from '../http/respond.ts'

const seesCommands = (c: Ctx): boolean => covers(c.get('caller')?.scope ?? 'view', 'operate')

export const visibleRun = (c: Ctx, run: ClaudeRun): ClaudeRun =>
  seesCommands(c) ? run : runForViewers(run)

export const visibleQuestions = (c: Ctx, questions: readonly ClaudeQuestion[]): AskedQuestion[] =>
  (seesCommands(c) ? questions : questions.map(questionForViewers)).map(describeQuestion)

export const visibleSteps = (c: Ctx, steps: ClaudeStep[]): ClaudeStep[] =>
  seesCommands(c) ? steps : steps.map(stepForViewers)
