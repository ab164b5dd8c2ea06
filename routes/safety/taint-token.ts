/**
 * Taints a token that may act when it reads a page with free text (notes, logs, task messages), as
 * a tool that reads the same would. Routes declare what they hold.
 */
import type { MiddlewareHandler } from 'hono'
import { taintOfNames } from '../../lib/safety/instruction-names.ts'
import { taintContextOf } from '../../lib/tools/policy-input.ts'
import type { AppContext, HttpEnv } from '../context.ts'
import { isSafe } from '../http/origin.ts'
import type { Ctx } from '../http/respond.ts'
import type { TaintSource } from '../http/route.ts'

export const taintReaders =
  (app: AppContext): MiddlewareHandler<HttpEnv> =>
  async (c, next) => {
    const caller = c.get('caller')
    if (caller?.kind === 'machine' && caller.scope !== 'view' && isReading(c)) {
      const { taint } = app.safety
      const source = sourceOf(c, app)
      const reader = taintContextOf({ caller })
      if (typeof source === 'string') taint.taint(reader, source.slice(0, 120))
      else if (source) taint.copy(`conversation/${source.conversation}`, reader)
    }
    await next()
  }

/** For routes below `/chat/12`: a conversation passes on its taint, if it has one. */
export const taintOfConversation = (c: Ctx): TaintSource => ({
  conversation: Number(/^\/chat\/(\d+)/.exec(c.req.path)?.[1] ?? 0),
})

/** A POST counts if its route declares what the answer holds; the tool executor judges actions. */
const isReading = (c: Ctx) => isSafe(c.req.method) || c.get('route')?.taints !== undefined

const sourceOf = (c: Ctx, app: AppContext): TaintSource | undefined => {
  const route = c.get('route')
  if (!route || route.taints === false) return undefined
  if (route.taints === 'names') return taintOfNames(app.cluster.snapshot())
  return route.taints ? route.taints(c, app) : c.req.path
}
