/**
 * What a tool declares, by its name, for stored rows and for modules that may not import the tools.
 */
import { declared } from './generated.ts'
import type { Exemption, ToolRules, Wording } from './types.ts'

const find = (tool: string) => (Object.hasOwn(declared, tool) ? declared[tool] : undefined)

/** Undefined for an unknown tool, which callers treat by the strictest rule. */
export const rulesOf = (tool: string): ToolRules | undefined => find(tool)?.rules

export const wordingOf = (tool: string): Wording | undefined => find(tool)?.words

export const isExempt = (rules: ToolRules | undefined, exemption: Exemption): boolean =>
  rules?.exemptions.includes(exemption) ?? false
