/**
 * Loads the parts of the bundle with the code that V8 compiled during the build. Node 20 has no compile
 * cache of its own, and none that a read-only installation could bring along.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Script } from 'node:vm'
import zlib from 'node:zlib'

/** The part that runs the command line. */
export const MAIN = './part-main.js'

/** Makes a part of CommonJS code, in which `$url` stands for `import.meta.url`. */
export const asPart = (code: string): string =>
  `(function(module,require,__dirname,$url){"use strict";${code}\n})`

// Node has crc32 since 20.15.
const canCache = !process.versions.bun && !process.versions.deno && 'crc32' in zlib
const CHECKSUM_BYTES = 4

const withChecksum = (code: Buffer): Buffer => {
  const stored = Buffer.concat([code], code.length + CHECKSUM_BYTES)
  stored.writeUInt32LE(zlib.crc32(code), code.length)
  return stored
}

/** V8 itself rejects a cache of another version or with other flags, but would run a damaged one. */
const cacheOf = (file: string): Buffer | undefined => {
  if (!canCache) return undefined
  try {
    const stored = readFileSync(`${file}.cache`)
    const code = stored.subarray(0, -CHECKSUM_BYTES)
    return zlib.crc32(code) === stored.readUInt32LE(code.length) ? code : undefined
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
      if (!canCache) return
      for (const [name, { script }] of parts)
        writeFileSync(join(folder, `${name}.cache`), withChecksum(script.createCachedData()))
    },
  }
}
