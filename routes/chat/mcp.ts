/** `/mcp`: passes the caller and the public URL to lib/assistant/mcp. Accepts tokens only. */

import { createMcp, type Mcp } from '../../lib/assistant/mcp/mcp.ts'
import { AppError } from '../../lib/base/errors.ts'
import { isRunToken } from '../../lib/base/requester.ts'
import { paths } from '../../lib/base/urls.ts'
import { taintOfPanel } from '../../lib/safety/taint-sources.ts'
import { rankOf, tiers } from '../../lib/safety/tiers.ts'
import { taintContextOf } from '../../lib/tools/policy-input.ts'
import { shownPanels } from '../../views/panels/index.ts'
import { extraOf } from '../cluster/panel-data.ts'
import type { AppContext, RouteServices } from '../context.ts'
import { baseOf } from '../http/public-url.ts'
import type { Ctx } from '../http/respond.ts'
import { route } from '../http/route.ts'

export const mcp = route(
  {
    method: ['post', 'get', 'delete'],
    path: paths.mcp(),
    scope: 'view',
    runs: true,
    ownOrigin: true,
    taints: false,
    summary:
      'MCP over streamable HTTP: POST takes JSON-RPC messages, GET is the stream of a session, DELETE ends it. The tools are those of the token.',
    types: ['text/event-stream'],
    outcomes: {
      202: 'The notification was accepted.',
      400: 'No JSON-RPC, or no session named.',
      404: 'No such session, or one of another token.',
      413: 'Larger than 1 MiB.',
      429: 'Too many sessions at once.',
    },
  },
  ({ c }, { mcp }) => mcp.open(c),
)

export type McpEndpoint = Pick<Mcp, 'close' | 'sessions'> & {
  open(c: Ctx): Promise<Response>
}

export const createMcpEndpoint = (
  app: RouteServices & Pick<AppContext, 'address'>,
): McpEndpoint => {
  const mcp = createMcp({
    ...app,
    // The tier of a tool that is not in the table depends on its arguments, so it may be RED.
    canBeRed: (tool) => rankOf(tiers[tool]?.tier ?? 'RED') > rankOf('YELLOW'),
    panel(name, caller) {
      const snapshot = app.cluster.snapshot()
      const taintedBy = taintOfPanel(name, snapshot)
      if (taintedBy) app.safety.taint.taint(taintContextOf({ caller }), taintedBy)
      return shownPanels[name].text(snapshot, {
        ...extraOf(app, name === 'events' || name === 'jarvis', caller),
        asked: { q: '', sort: '' },
      })
    },
    names() {
      const { guests, nodes } = app.cluster.snapshot()
      return { guests, nodes: nodes.map((n) => n.name) }
    },
  })
  return {
    sessions: mcp.sessions,
    close: mcp.close,
    open(c) {
      const caller = c.get('caller')
      if (caller?.kind !== 'machine' || !caller.token)
        throw new AppError(
          'unauthorized',
          'MCP takes a token; a session of a browser will not do.',
          {
            next: 'Make one: jarvis token create --name NAME --scope view|operate, then send Authorization: Bearer jv_….',
          },
        )
      if (isRunToken(caller.token) && !app.claude.mayUseMcp(caller.token.id))
        throw new AppError('forbidden', 'This run may not use the tools of Jarvis.', {
          next: 'Set claude.jarvis in the file of its environment.',
        })
      return mcp.handle(c.req.raw, {
        caller: { ...caller, token: caller.token },
        base: baseOf(c, app),
        allTools: c.req.query('tools') === 'all',
      })
    },
  }
}
