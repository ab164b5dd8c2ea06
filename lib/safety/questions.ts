/** A request is a question while the person whose click has made it is about to answer it. */
import { QUESTION_MS } from '../base/limits.ts'
import type { Approval } from './approvals.ts'

export const isOpenQuestion = ({ plan, askedAt }: Approval, now: number): boolean =>
  plan.isQuestion === true && askedAt > now - QUESTION_MS
