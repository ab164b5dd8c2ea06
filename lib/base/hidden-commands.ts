/** Command lines can hold passwords. Callers with the scope view learn only that there was one. */
import { valueWithoutSecrets } from './mask/mask.ts'

/** Tools whose labels, arguments and results repeat what was typed. */
export const COMMANDS: ReadonlySet<string> = new Set([
  'run_command',
  'guest_command',
  'claude_answer',
])

export const HIDDEN_LABEL = 'a hidden command'

const HIDDEN = {
  label: HIDDEN_LABEL,
  args: {},
  plan: {},
  reason: undefined,
  text: undefined,
  endedWhy: undefined,
}

/** An approval, an action or the payload of an event, without the fields that can repeat a command. */
export const hideCommand = <T extends object>(row: T): T => {
  const tool = 'tool' in row ? String(row.tool) : ''
  // The task of an agent often says which commands to run.
  if (tool === 'claude_dispatch') return { ...row, args: {}, plan: {}, reason: undefined }
  return COMMANDS.has(tool) ? { ...row, ...HIDDEN } : row
}

/** The row as this caller may see it. Only people decide, so only they need the passwords in a command. */
export const visibleTo = <T extends object>(
  { scope, kind }: { scope: string; kind?: string },
  row: T,
): T => {
  if (scope === 'view') return hideCommand(row)
  return kind === 'machine' ? valueWithoutSecrets(row) : row
}
