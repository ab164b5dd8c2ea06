/** What the owner has chosen for single repairs, in place of the level. */
import type { RepairChoice } from '../base/requester.ts'

/** By the name of the runbook. A repair without an entry follows the level. */
export type RepairChoices = Readonly<Record<string, RepairChoice>>

/** The owner names runbooks, so a name may be that of a property of every object. */
export const findChoice = (choices: RepairChoices, name: string): RepairChoice | undefined =>
  Object.hasOwn(choices, name) ? choices[name] : undefined
