/**
 * Leaves the environment of containers out of their settings (PVE 9.1): images of applications take
 * their passwords from it.
 */
import { type CommandStep, plainArg } from './syntax.ts'

/** Also with a tab or a zero byte in a value, which grep would take for a binary file without `-a`. */
const ARGUMENTS = ['grep', '-avE', '^((cur|new|del) )?(env|lxc[.]environment[.a-z]*) *[:=]']

/** Follows a command that shows such settings. */
export const environmentFilter = {
  operator: '|',
  args: ARGUMENTS.map(plainArg),
  redirects: [],
  access: [],
} as const satisfies CommandStep & { access: readonly [] }

/** The steps without a filter that another one follows, so that a line stays the same if it is read again. */
export const withoutDoubleFilters = <S extends CommandStep>(steps: readonly S[]): S[] =>
  steps.filter((step, i) => !(isFilter(step) && isFilter(steps[i + 1])))

const isFilter = (step: CommandStep | undefined) =>
  step?.operator === '|' &&
  step.redirects.length === 0 &&
  step.args.map((a) => a.value).join('\n') === ARGUMENTS.join('\n')
