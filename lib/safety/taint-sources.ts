/**
 * Decides what taints its reader: free text from the cluster, and names that read like instructions.
 * Other names, states and figures do not. Every way to read the cluster asks here.
 */

import type { AppError } from '../base/errors.ts'
import { nameOf } from '../base/sanitize.ts'
import { rulesOf } from '../base/tools/declared.ts'
import type { ToolRules } from '../base/tools/types.ts'
import type { PanelName } from '../base/urls.ts'
import type { Names } from './instruction-names.ts'
import { findInstruction, taintOfNames } from './instruction-names.ts'
import { isPlainValue } from './taint.ts'

type TaskTexts = { tasks: readonly { text?: string }[] }

/** Whether the output of a tool can contain text written by others. That of an unknown tool can. */
export const readsFreeText = (
  tool: string,
  rules: ToolRules | undefined = rulesOf(tool),
): boolean => rules?.taint !== 'if suspicious'

type ToolResult = {
  state: string
  text?: string | undefined
  data?: unknown
  error?: Pick<AppError, 'kind' | 'details'> | undefined
  taintedBy?: string | undefined
}

/** What in the result of a tool call taints its reader. */
export const taintOfResult = (
  tool: string,
  result: ToolResult,
  rules?: ToolRules,
): string | undefined => {
  const { state, text, data, error, taintedBy } = result
  if (taintedBy !== undefined) return taintedBy
  const hasEnded = !['running', 'needs-approval', 'refused'].includes(state)
  if (hasEnded && readsFreeText(tool, rules)) return tool
  if ((hasEnded && state !== 'done') || (error && isForeign(error))) return `error of ${tool}`
  return taintOfWords([text, data])
}

/** Proxmox and programs on the nodes have written the message, not Jarvis. */
const isForeign = ({ kind, details }: Pick<AppError, 'kind' | 'details'>): boolean =>
  kind === 'failed' || details?.status !== undefined

/** A name in a text or object that reads like an instruction. */
export const taintOfWords = (value: unknown): string | undefined => {
  const name = findInstruction(value)
  return name === undefined ? undefined : `the name ${nameOf(name)}`
}

/** Panels with only names, states and figures. */
const PLAIN_PANELS: ReadonlySet<string> = new Set<PanelName>([
  'nodes',
  'guests',
  'storage',
  'quorum',
  'temperatures',
  'backups',
  'power',
  'costs',
])

/** What in a panel taints its reader. */
export const taintOfPanel = (name: string, snapshot: Names & TaskTexts): string | undefined =>
  PLAIN_PANELS.has(name) || (name === 'tasks' && !hasTaskText(snapshot))
    ? taintOfNames(snapshot)
    : `panel ${name}`

/** Proxmox passes on what the programs of a failed task have written. */
export const hasTaskText = ({ tasks }: TaskTexts): boolean =>
  tasks.some(({ text }) => !isPlainValue(text ?? null))
