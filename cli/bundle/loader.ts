/** Runs a part of the bundle when one of its exports is first used (docs/decisions/0033). */
import { createRequire } from 'node:module'
import { dirname } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Script } from 'node:vm'
import type { Part } from './archive.ts'

/** What the code of a part may use. Parts are named by number, everything else by its usual name. */
export type Scope = [
  require: (name: string) => unknown,
  load: (id: number) => object,
  folder: string,
  url: string,
]

/** `entry` is the path that the parts take for their own, to find files and native packages. */
export const createLoader = (partAt: (id: number) => Part, entry: string) => {
  const requireOther = createRequire(entry)
  const loaded = new Map<number, { script: Script; exports: object }>()
  const namespaces: object[] = []

  const load = (id: number): object => {
    const known = loaded.get(id)
    if (known) return known.exports
    const { name, source, cache } = partAt(id)
    const script = new Script(source, { filename: name, cachedData: cache })
    const exports = script.runInThisContext()(...scope)
    loaded.set(id, { script, exports })
    return exports
  }
  const requirePart = (id: number) => (namespaces[id] ??= deferred(() => load(id)))
  const scope: Scope = [
    (name) => (/^\d+$/.test(name) ? requirePart(Number(name)) : requireOther(name)),
    load,
    dirname(entry),
    pathToFileURL(entry).href,
  ]

  return {
    load,
    /** The compiled code of a loaded part, with every function that has run so far. */
    cacheOf: (id: number): Buffer | undefined => loaded.get(id)?.script.createCachedData(),
  }
}

/** Stands for the result of `load`. The first read takes the proxy out of the way of all later ones. */
const deferred = (load: () => object): object => {
  const get = (_: object, name: string) => Object.setPrototypeOf(namespace, load())[name]
  const namespace: object = Object.create(new Proxy({}, { get }))
  return namespace
}
