import { repeatsCommand } from '../hidden-commands.ts'

/**
 * The events that everybody may see: visitors in front of a wall screen, tokens with the scope view, people
 * with the role view. All others tell of logins, accounts, tokens, requests and commands.
 */
const OPEN = /^(cluster|quorum|node|guest|storage|task|incident|action|stop|disk|server|llm)\./

/** Whether events of this kind can be open at all. */
export const isOpenKind = (kind: string): boolean => OPEN.test(kind)

export const isOpenEvent = ({ kind, payload }: { kind: string; payload: unknown }): boolean =>
  isOpenKind(kind) && !isOfCommand(payload)

const isOfCommand = (payload: unknown): boolean => {
  const tool = (payload as { tool?: unknown } | null)?.tool
  return typeof tool === 'string' && repeatsCommand(tool)
}
