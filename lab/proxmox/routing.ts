/** The table of API calls: pattern, required permission, parameters and handler. */

import type { Containers } from '../containers/containers.ts'
import type { Power } from '../world/power.ts'
import type { Node } from '../world/types.ts'
import type { World } from '../world/world.ts'
import type { Access, Caller } from './access.ts'
import type { Certificates } from './certificates.ts'
import type { WriteClusterFile } from './cluster-files.ts'
import { plain, type Rules, type Values } from './parameters.ts'
import { forbidden } from './response.ts'
import type { Tasks } from './tasks.ts'

export type Verb = 'GET' | 'POST' | 'PUT' | 'DELETE'

export type Call = {
  caller: Caller
  /** The node that received the request. */
  entry: Node
  /** The node in the path, or the one that received the request. */
  node: Node
  /** Path and request parameters, as text. */
  values: Values
}

/**
 * `all`: any valid login. `world`: no login. Otherwise a path with placeholders, privileges, and
 * whether one of them is enough.
 */
export type Need =
  | 'world'
  | 'all'
  | readonly [path: string, privileges: readonly string[], how?: 'any']

export type Route = {
  verb: Verb
  path: string
  need: Need
  rules?: Rules
  /** Answered by the node in the path (`proxyto`). */
  remote?: boolean
  /** Forwarded to the privileged daemon; visible in a second Connection header. */
  privileged?: boolean
  /** The order of the list is significant. */
  ordered?: boolean
  /** Answered as a file: always compressed, and with `success` (recorded). */
  download?: boolean
  /** Refused for tokens; needs a ticket. */
  ticketOnly?: boolean
  /** Parameters are not validated, because the call is refused anyway. */
  lenient?: boolean
  run: (call: Call) => unknown
}

/** A list with its `total`. */
export type Paged = { paged: unknown[]; total: number }
export const isPaged = (value: unknown): value is Paged =>
  typeof value === 'object' && value !== null && 'paged' in value

export type Kit = {
  world: World
  access: Access
  tasks: Tasks
  power: Power
  certificates: Certificates
  writeFile: WriteClusterFile
  /** The disks of containers that have a machine behind them. */
  disks: () => Pick<Containers, 'copy' | 'shutDown'>
  /** Waits with the lab's clock; ends when the lab stops. */
  wait: (ms: number) => Promise<void>
}

type Compiled = { route: Route; names: string[]; form: RegExp }
export type Router = ReturnType<typeof createRouter>

export const createRouter = (routes: Route[]) => {
  const table = new Map<string, Compiled[]>()
  for (const route of routes) {
    const key = `${route.verb} ${route.path.split('/').length}`
    const names = [...route.path.matchAll(/\{(\w+)\}/g)].map((m) => m[1]!)
    const form = new RegExp(`^${route.path.replace(/\{\w+\}/g, '([^/]+)')}$`)
    table.set(key, [...(table.get(key) ?? []), { route, names, form }])
  }
  /** Finds the route and its path parameters; a volume id may contain a slash. */
  const find = (verb: string, path: string): { route: Route; uri: Values } | undefined => {
    const whole = path.replace(
      /(\/content\/.+)/,
      (_, tail: string) => `/content/${tail.slice('/content/'.length).replaceAll('/', '%2F')}`,
    )
    for (const { route, names, form } of table.get(`${verb} ${whole.split('/').length}`) ?? []) {
      const found = form.exec(whole)
      if (!found) continue
      return {
        route,
        uri: Object.fromEntries(names.map((n, i) => [n, unescaped(found[i + 1]!)])),
      }
    }
    return undefined
  }
  return { find, routes }
}

const unescaped = (text: string): string => {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** Throws the same 403 as Proxmox, with path and privileges. */
export const demand = (access: Access, need: Need, call: Call): void => {
  if (need === 'all' || need === 'world') return
  const [template, privileges, how] = need
  const path = template.replace(/\{(\w+)\}/g, (_, name: string) => plain(call.values[name]))
  if (!access.can(call.caller, path, [...privileges], how ?? 'all'))
    throw forbidden(path, [...privileges])
}

export const route = (
  verb: Verb,
  path: string,
  need: Need,
  run: Route['run'],
  more: Omit<Route, 'verb' | 'path' | 'need' | 'run'> = {},
): Route => ({ verb, path, need, run, ...more })

/** A read that is forwarded to the node in the path. */
export const remote = (path: string, need: Need, run: Route['run'], more: Partial<Route> = {}) =>
  route('GET', `/nodes/{node}/${path}`, need, run, { remote: true, ...more })
