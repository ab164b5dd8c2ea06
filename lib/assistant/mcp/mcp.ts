/**
 * MCP over HTTP, for clients such as Claude. They use the same tools as everyone, with the rights
 * of their token. The MCP SDK is loaded with the first client.
 */

import type { Clock } from '../../base/clock.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { Log } from '../../base/log.ts'
import type { Requester } from '../../base/requester.ts'
import type { PanelName } from '../../base/urls.ts'
import type { Auth } from '../../safety/accounts/auth.ts'
import type { ToolExecutor } from '../../tools/types.ts'
import type { CompletionNames } from './prompts.ts'
import type { McpClient } from './server.ts'
import { createSessions, type McpSession, type McpSessions } from './sessions.ts'
import { createCalls } from './tool-calls.ts'

export type McpOptions = {
  version: string
  clock: Clock
  log: Log
  auth: { tokens: Pick<Auth['tokens'], 'isGood'> }
  tools: Pick<ToolExecutor, 'call' | 'action' | 'schemaOf'>
  bus?: Pick<Bus<Events>, 'on'> | undefined
  /** Whether a tool can be RED, for the hint to the client. */
  canBeRed(tool: string): boolean
  /** A panel as text, which can taint the caller. */
  panel(name: PanelName, caller: Requester): string
  names(): CompletionNames
}

export type Mcp = {
  /** Handles one request of a client with a token. Never throws. */
  handle(
    request: Request,
    guest: McpClient & { caller: { token: { id: string } } },
  ): Promise<Response>
  sessions: Pick<McpSessions, 'list'>
  close(): Promise<void>
}

export const createMcp = (options: McpOptions): Mcp => {
  const { auth, bus, log, tools } = options
  const call = createCalls(options)

  const serve = async (session: () => McpSession | undefined) => {
    const { createMcpServer } = await import('./server.ts')
    return createMcpServer({
      ...options,
      call,
      schemaOf: tools.schemaOf,
      resourceSource: (caller) => ({
        panel: (name) => options.panel(name, caller),
        action: (id) => tools.action(id, { caller }),
      }),
      onApprovalRequested: (approval) => void session()?.approvals.add(approval),
    })
  }
  const sessions = createSessions({ ...options, serve, isValid: (id) => auth.tokens.isGood(id) })

  const notifyEnd = ({ id, label, state, by }: Events['approval.ended']) => {
    const data = { approval: id, label, state, by }
    for (const { server, approvals: asked } of sessions.list()) {
      if (!asked.delete(id)) continue
      server
        .sendLoggingMessage({ level: 'notice', logger: 'approvals', data })
        .catch(() => log.debug('mcp: cannot notify a client that has disconnected'))
    }
  }
  const followReplacement = ({ id, replaces }: Events['approval.requested']) => {
    for (const { approvals: asked } of sessions.list())
      if (replaces !== undefined && asked.delete(replaces)) asked.add(id)
  }
  const unsubscribe = [
    bus?.on('token.revoked', () => sessions.prune()),
    bus?.on('approval.requested', followReplacement),
    bus?.on('approval.ended', notifyEnd),
  ]

  return {
    handle: (request, guest) =>
      sessions.handle(request, { token: guest.caller.token.id, client: guest }),
    sessions,
    async close() {
      for (const stop of unsubscribe) stop?.()
      await sessions.close()
    },
  }
}
