/** What people call the actions of tools: on approval cards, in incidents and in alerts. */
import { wordingOf } from './tools/declared.ts'

export type NamedAction = {
  tool: string
  label: string
  args?: Record<string, unknown> | undefined
}

const text = (value: unknown) =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : ''

/** `{label}`, or an optional part such as `[ to {snapshot}]`. */
const PLACE = /\{label\}|\[([^{]*)\{(\w+)\}\]/g

/** `Delete 100 Ubuntu-Desktop`. The label and the arguments are not cleaned. */
export const actionName = ({ tool, label, args = {} }: NamedAction): string => {
  const wording = wordingOf(tool)
  if (!wording) return `${tool}: ${label}`
  const { variant } = wording
  const { action } = variant && args[variant.argument] === variant.is ? variant : wording
  return action.replace(PLACE, (_, before: string, argument: string | undefined) => {
    if (argument === undefined) return label
    return args[argument] ? `${before}${text(args[argument])}` : ''
  })
}

/** `Delete permanently`; undefined for a tool without words of its own. */
export const buttonName = (tool: string): string | undefined => wordingOf(tool)?.button
