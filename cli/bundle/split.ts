/** Turns a program into parts: one for each of its own modules, and a few for each package. */
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { transform } from 'esbuild'
import type { Part } from './archive.ts'
import { forNode, link } from './link.ts'
import { bundlePackages } from './packages.ts'

/** Most of zod is translations and types that Jarvis does not use. */
const USE_OF_ZOD = /(?<![\w$]|[^.]\.)z\.(\w+)/g

const UNLINKED = /(?<![.\w])require\("(?!node:|\d)([\w@./-]+)"\)/

/** More modules at once cost memory and save no time. */
const AT_ONCE = 64

const isOwn = (key: string) => key.endsWith('.ts')

const withoutTypes = async (root: string, sourcefile: string) => {
  const options = { ...forNode, sourcefile, loader: 'ts', format: 'esm' } as const
  return (await transform(readFileSync(join(root, sourcefile), 'utf8'), options)).code
}

/**
 * `parts` begins with the `entries`, in their order. `imports` has our modules by the module that imports
 * them, `inputs` the files of packages. Paths are relative to `root`.
 */
export const split = async (root: string, entries: string[]) => {
  const ids = new Map(entries.map((entry, id) => [entry, id]))
  const idOf = (key: string) => ids.get(key) ?? ids.set(key, ids.size).size - 1
  const parts: Part[] = []
  const imports = new Map<string, string[]>()
  const zod = new Set<string>()

  const addModule = async (name: string) => {
    const own: string[] = []
    imports.set(name, own)
    const code = await withoutTypes(root, name)
    if (code.includes('from"zod"')) for (const [, used] of code.matchAll(USE_OF_ZOD)) zod.add(used!)
    const source = await link(code, (from) => {
      if (!isOwn(from)) return idOf(from)
      const path = posix.join(name, '..', from)
      own.push(path)
      return idOf(path)
    })
    const missed = UNLINKED.exec(source)?.[1]
    if (missed) throw new Error(`${name}: import either names, all or the default of ${missed}.`)
    parts[idOf(name)] = { name, source }
  }
  const waiting = () => [...ids.keys()].filter((key) => isOwn(key) && !imports.has(key))
  while (waiting().length > 0) await Promise.all(waiting().slice(0, AT_ONCE).map(addModule))

  const packages = [...ids.keys()].filter((key) => !isOwn(key))
  const { chunks, inputs } = await bundlePackages(root, packages, { zod })
  const resolve = (from: string) => (from.startsWith('./chunk-') ? idOf(from) : undefined)
  for (const { specifier, name, code } of chunks) {
    const result = packages.includes(specifier) ? 'module.exports.default' : undefined
    parts[idOf(specifier)] = { name, source: await link(code, resolve, result) }
  }
  return { parts, imports, inputs }
}
