/** Says what is wrong with a field or argument, where its schema has no words of its own. */
import type * as z from 'zod'

export const describeIssue = (issue: z.core.$ZodRawIssue): string | undefined => {
  const isWrongValue = issue.code === 'invalid_type' || issue.code === 'invalid_value'
  if (isWrongValue && issue.input === undefined) return 'missing'
  const unit = issue.origin === 'string' ? ' characters' : ''
  const isExclusive = issue.inclusive === false
  if (issue.code === 'too_big')
    return `expected ${isExclusive ? 'less than' : 'at most'} ${issue.maximum}${unit}`
  if (issue.code === 'too_small' && issue.input === '') return 'missing'
  if (issue.code === 'too_small')
    return `expected ${isExclusive ? 'more than' : 'at least'} ${issue.minimum}${unit}`
  if (issue.code === 'invalid_value')
    return `expected ${issue.values.filter((value) => value !== '').join(', ')}`
  if (issue.code === 'invalid_type') return `expected ${issue.expected}`
  return undefined
}
