/** Describes the declared routes as OpenAPI 3.1. */

import * as z from 'zod'
import { cookieName } from '../http/cookies.ts'
import type { MediaType, Route, RouteMethod } from '../http/route.ts'
import { failure } from '../http/schemas.ts'

type Schema = Record<string, unknown> & {
  properties?: Record<string, Schema & { description?: string }>
  required?: string[]
}

/** Builds the whole document for each request, because requests for it are rare. */
export const describeSite = (version: string, routes: readonly Route[]) => {
  const paths: Record<string, Record<string, object>> = {}
  for (const route of routes) {
    const path = route.path.replace(/:(\w+)/g, '{$1}')
    for (const method of [route.method].flat())
      paths[path] = { ...paths[path], [method]: operation(route, method) }
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Jarvis',
      version,
      description:
        'Reads the cluster and its events. A token: jarvis token create --name NAME --scope view',
    },
    paths,
    components: {
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer', description: 'jv_…' },
        session: {
          type: 'apiKey',
          in: 'cookie',
          name: cookieName('session', { https: false }),
          description: `Over https ${cookieName('session', { https: true })}`,
        },
      },
      schemas: { Failure: schemaOf(failure()) },
    },
  }
}

const operation = (route: Route, method: RouteMethod) => ({
  operationId: idOf(method, route.path),
  summary: route.summary,
  'x-scope': route.scope,
  ...(route.person && { 'x-person': true }),
  security: securityOf(route),
  parameters: [
    ...Object.entries(route.params).map(([name, description]) => ({
      name,
      in: 'path',
      required: true,
      description,
      schema: { type: 'string' },
    })),
    ...queryOf(route),
  ],
  ...(route.body && { requestBody: bodyOf(schemaOf(route.body())) }),
  responses: { ...answerOf(route), ...refusalsOf(route, method), ...outcomesOf(route) },
})

const idOf = (method: RouteMethod, path: string) =>
  `${method}${path.replace(/[:/.-]+(\w)/g, (_, c: string) => c.toUpperCase()).replace(/\W/g, '') || 'Home'}`

const securityOf = ({ scope, person }: Route) => {
  if (scope === 'none') return []
  return person ? [{ session: [] }] : [{ token: [] }, { session: [] }]
}

const as: Schema = {
  type: 'string',
  enum: ['html', 'text', 'json'],
  description: 'The format; overrides the headers.',
}

const queryOf = ({ query, types, bySite }: Route) => {
  const properties = { ...(query && schemaOf(query()).properties) }
  if (bySite)
    properties.site = { type: 'string', description: 'Only this site: its id, or default.' }
  if (types?.includes('text/html') && types.includes('text/plain')) properties.as ??= as
  return Object.entries(properties).map(([name, { description, ...schema }]) => ({
    name,
    in: 'query',
    required: false,
    ...(description && { description }),
    schema,
  }))
}

const bodyOf = (schema: Schema) => ({
  required: (schema.required?.length ?? 0) > 0,
  content: {
    'application/x-www-form-urlencoded': { schema },
    'application/json': { schema },
  },
})

const answerOf = ({ response, types = [], status = 200 }: Route) => ({
  [status]: {
    description: statusWords[status],
    content: { ...textsOf(types), ...(response && jsonOf(schemaOf(response()))) },
  },
})

const statusWords = {
  101: 'The socket.',
  200: 'Done.',
  201: 'Made.',
  204: 'Done, without content.',
  303: 'Location contains the next page.',
}

const textsOf = (types: readonly MediaType[]) =>
  Object.fromEntries(types.map((type) => [type, { schema: { type: 'string' } }]))

const jsonOf = (schema: object) => ({ 'application/json': { schema } })

/** Responses that follow from the declaration: redirects of forms, and errors of each check. */
const refusalsOf = ({ scope, path, params, query, body, movedTo }: Route, method: RouteMethod) => {
  const isForm = method === 'post' && !/^\/(api|v1|mcp)\b/.test(path)
  return {
    ...(movedTo && { 302: { description: 'Browsers are sent to the page that shows this.' } }),
    ...(isForm && { 303: { description: statusWords[303] } }),
    ...(scope !== 'none' && { 401: failed('Not authenticated.'), 403: failed('Not allowed.') }),
    ...(Object.keys(params).length > 0 && { 404: failed('Not found.') }),
    ...((query || body) && { 422: failed('All mistakes, by field.') }),
  }
}

const outcomesOf = ({ outcomes = {} }: Route) =>
  Object.fromEntries(
    Object.entries(outcomes).map(([status, outcome]) => [
      status,
      typeof outcome === 'string'
        ? Number(status) < 400
          ? { description: outcome }
          : failed(outcome)
        : { description: outcome.summary, content: jsonOf(schemaOf(outcome.response())) },
    ]),
  )

const failed = (description: string) => ({
  description,
  content: jsonOf({ $ref: '#/components/schemas/Failure' }),
})

const schemaOf = (schema: z.ZodType): Schema => {
  const { $schema: _, ...described } = z.toJSONSchema(schema) as Schema
  return described
}
