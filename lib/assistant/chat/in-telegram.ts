/** Telegram can read what a bot sends, so the chat there reads as a viewer and gets no log. */
import { toolNamed } from '../../tools/registry.ts'
import type { ExecutorResult, ToolExecutor, ToolRequest } from '../../tools/types.ts'

/** The `from` of a paired person, and of the chat that answers that person. */
export const TELEGRAM = 'Telegram'

export const TELEGRAM_RULE =
  'This conversation is in Telegram, where you can change nothing and read no log or file. For a change, name the short order that the person can type, such as "restart Jellyfin".'

/**
 * A viewer may also read the scripts of environments and the errors of jobs, which can quote a file. No rule of a tool
 * tells whether it shows either, so a new tool needs the login until it is added here.
 */
export const TOOLS_IN_TELEGRAM: readonly string[] = `application_list backup_jobs backup_list
  backup_server_status backup_status change_list check_list cluster_status compose_ps daily_report docker_list
  environment_list find_tools guest_config guest_inside guest_list guest_status incident_status
  load_history network_status node_health node_status query_events recent_tasks storage_status temperatures
  update_status`.split(/\s+/)

const NEEDS_LOGIN: ExecutorResult = {
  state: 'refused',
  text: 'This needs your login, because Telegram can read this chat.',
  took: 0,
}

/** Calls a tool for an answer of the chat. An order that a person has typed is left to the executor. */
export const callForChat = async (
  executor: Pick<ToolExecutor, 'call'>,
  request: ToolRequest,
): Promise<ExecutorResult> => {
  const { caller } = request
  const tool = caller.from === TELEGRAM && caller.kind === 'machine' && toolNamed(request.tool)
  const needsLogin = tool && !TOOLS_IN_TELEGRAM.includes(tool.name)
  return needsLogin ? NEEDS_LOGIN : executor.call(request)
}
