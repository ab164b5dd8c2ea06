import type { Feature } from '../../views/places.ts'
import type { AppContext } from '../context.ts'

/** Never throws, because error pages have the menu too. */
export const listUnused = (app: Pick<AppContext, 'environments' | 'claude' | 'llm'>): Feature[] => {
  try {
    if (app.environments?.list().length || app.claude.list({ limit: 1 }).length > 0) return []
    return app.llm.status().providers.length > 0 ? ['environments'] : ['environments', 'costs']
  } catch {
    return []
  }
}
