import { AppError } from '../../../base/errors.ts'
import { harmless } from '../../../base/sanitize.ts'

type Rule = 'gone' | 'database' | 'dependencies' | 'unsupported' | 'state'

/** The sentence may quote the guest. */
export const refuse = (rule: Rule, sentence: string): AppError =>
  new AppError('conflict', harmless(sentence, 600), { details: { rule } })
