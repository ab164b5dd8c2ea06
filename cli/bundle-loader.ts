/**
 * Loads the parts of the bundle with the code that V8 compiled during the build. Node 20 has no compile
 * cache of its own, and none that a read-only installation could bring along.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Script } from 'node:vm'

/** The part that runs the command line. */
export const MAIN = './part-main.js'

/** Makes a part of CommonJS code, in which `$url` stands for `import.meta.url`. */
export const asPart = (code: string): string =>
  `(function(module,require,__dirname,$url){"use strict";${code}\n})`

/** V8 itself rejects a cache of another version or with other flags, and compiles the source. */
const cacheOf = (file: string): Buffer | undefined => {
  if (process.versions.bun || process.versions.deno) return undefined
  try {
    return readFileSync(`${file}.cache`)
  } catch {
    return undefined
  }
}

/** `load` takes `./part-X.js` in `folder`, or the name of a package or of a module of Node. */
export const createLoader = (folder: string) => {
  const url = pathToFileURL(join(folder, MAIN)).href
  const requireOther = createRequire(url)
  const parts = new Map<string, { script: Script; exports: unknown }>()

  const load = (name: string): unknown => {
    if (!name.startsWith('./part-')) return requireOther(name)
    const known = parts.get(name)
    if (known) return known.exports
    const filename = join(folder, name)
    const script = new Script(readFileSync(filename, 'utf8'), {
      filename,
      cachedData: cacheOf(filename),
    })
    const part = { script, exports: {} }
    script.runInThisContext()(part, load, folder, url)
    parts.set(name, part)
    return part.exports
  }

  return {
    load,
    /** Stores the code of the loaded parts, with every function that has run so far. */
    writeCaches() {
      for (const [name, { script }] of parts)
        writeFileSync(join(folder, `${name}.cache`), script.createCachedData())
    },
  }
}
