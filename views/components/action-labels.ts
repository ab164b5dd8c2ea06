/** Names of actions, for approval cards and their buttons. */
import { actionName, buttonName, type NamedAction } from '../../lib/base/action-names.ts'
import { shown } from './safe-text.ts'

/** `Delete 100 Ubuntu-Desktop`; safe to show. */
export const actionWords = ({
  tool,
  label,
  args,
  effect,
  plan,
}: NamedAction & { plan?: { title?: unknown } }): string =>
  shown(
    typeof plan?.title === 'string'
      ? plan.title
      : actionName({ tool, label: shown(label), args, effect }),
  )

/** `Delete permanently`. */
export const verbWords = (tool: string): string => buttonName(tool) ?? 'Run'

/** `Start`, for a tool that undoes another. */
export const toolWords = (tool: string): string => buttonName(tool) ?? shown(tool)
