/** Checked by tsc and never run: a handler can answer only the JSON that its route declares. */
import * as z from 'zod'
import { type Ctx, sendJson } from '../../routes/http/respond.ts'
import { route } from '../../routes/http/route.ts'

const bare = { method: 'get', path: '/', scope: 'view', summary: '' } as const
const counted = { ...bare, response: () => z.strictObject({ count: z.number() }) }
const waiting = { summary: '', response: () => z.strictObject({ job: z.string() }) }
const page = { html: () => ({}) as never, text: () => '' }

route(counted, ({ c }) => sendJson(c, { count: 1 }))
route({ ...counted, outcomes: { 202: waiting } }, ({ c }) => sendJson(c, { job: 'a' }, 202))

// @ts-expect-error: a field is missing
route(counted, ({ c }) => sendJson(c, {}))
// @ts-expect-error: a field has another type
route(counted, ({ send }) => send({ ...page, json: () => ({ count: '1' }) }))
// @ts-expect-error: a field may be null
route(counted, ({ done }) => done('/', { json: () => ({ count: null }) }))
// @ts-expect-error: the route declares no JSON
route(bare, ({ c }) => sendJson(c, { count: 1 }))
// @ts-expect-error: a helper has to say what it answers
route(counted, ({ c }) => ((any: Ctx) => sendJson(any, { count: 1 }))(c))
// @ts-expect-error: a helper answers other JSON than its route
route(counted, ({ c }) => ((own: Ctx<{ job: string }>) => sendJson(own, { job: 'a' }))(c))
