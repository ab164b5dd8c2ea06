/** Finds the environments in which Claude Code can run. */
import { AppError } from '../../base/errors.ts'
import { nearest } from '../../base/suggest.ts'
import type { ClaudeTarget, ClaudeTargets } from './types.ts'

export const createTargets = (list: () => readonly ClaudeTarget[]): ClaudeTargets => ({
  list: () => [...list()],
  named(name) {
    const found = list().find((target) => target.name === name)
    if (found) return found
    const names = list().map((target) => target.name)
    const similar = nearest(name, names)
    throw new AppError('not-found', `Claude Code cannot run in ${name}.`, {
      next: similar
        ? `Did you mean ${similar}?`
        : names.length > 0
          ? `It can in ${names.join(', ')}.`
          : 'No environment has it. Add "claude" to the file of one.',
    })
  },
})
