import { paths } from '../../lib/base/urls.ts'
import { showEvents, showState } from '../api/state.ts'
import { showSummary } from '../api/summary.ts'
import { mcp } from '../chat/mcp.ts'
import { completeChat, showModel, showModels } from '../chat/openai.ts'
import { sendJson } from '../http/respond.ts'
import { type AllRoutes, type Route, route } from '../http/route.ts'
import { undescribed } from '../http/schemas.ts'

const showDescription = (site: AllRoutes) =>
  route(
    {
      method: 'get',
      path: paths.openapi(),
      scope: 'view',
      taints: false,
      summary: 'This description, as OpenAPI 3.1.',
      response: undescribed,
    },
    async ({ c }, app) => {
      const { describeSite } = await import('../api/openapi.ts')
      return sendJson(c, describeSite(app.version, await site()))
    },
  )

/** Data and clients: JSON, OpenAI, MCP. */
export const routes = (site: AllRoutes): Route[] => [
  showState,
  showSummary,
  showEvents,
  showDescription(site),
  showModels,
  showModel,
  completeChat,
  mcp,
]
