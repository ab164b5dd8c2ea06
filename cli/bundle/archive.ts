/** The file that holds all parts of the bundle: the length of the index, the index as JSON, the data. */
import { openSync, readSync, renameSync, writeFileSync } from 'node:fs'
import zlib from 'node:zlib'

export type Part = {
  /** Path of the source file, for stack traces. */
  name: string
  /** A function expression that takes a `Scope` and returns the exports. */
  source: string
  /** What V8 has compiled of it. */
  cache?: Buffer | undefined
}

/** Offset and lengths in bytes; the cache follows its source. */
type Entry = [name: string, offset: number, source: number, cache: number, checksum: number]

const HEADER_BYTES = 4

/** Only Node takes V8's compiled code, and it has crc32 since 20.15. */
export const canCache = !process.versions.bun && !process.versions.deno && 'crc32' in zlib

/** Replaces the file in one step. */
export const writeArchive = (file: string, parts: readonly Part[]): void => {
  const entries: Entry[] = []
  const data: Buffer[] = []
  let offset = 0
  for (const { name, source, cache = Buffer.alloc(0) } of parts) {
    const text = Buffer.from(source)
    entries.push([name, offset, text.length, cache.length, canCache ? zlib.crc32(cache) : 0])
    data.push(text, cache)
    offset += text.length + cache.length
  }
  const index = Buffer.from(JSON.stringify(entries))
  const header = Buffer.alloc(HEADER_BYTES)
  header.writeUInt32LE(index.length)
  const temporary = `${file}.${process.pid}`
  writeFileSync(temporary, Buffer.concat([header, index, ...data]), { flush: true })
  renameSync(temporary, file)
}

/**
 * Returns a reader of parts by their position. The file stays open, so a running server keeps its own
 * version when an update replaces it. Throws if the file is cut short.
 */
export const openArchive = (file: string): ((id: number) => Part) => {
  const descriptor = openSync(file, 'r')
  const read = (position: number, length: number) => {
    const bytes = Buffer.allocUnsafe(length)
    if (readSync(descriptor, bytes, 0, length, position) === length) return bytes
    throw new Error(`${file} is incomplete. Run: npm run build`)
  }
  const indexBytes = read(0, HEADER_BYTES).readUInt32LE()
  const entries: Entry[] = JSON.parse(read(HEADER_BYTES, indexBytes).toString())

  return (id) => {
    const [name, offset, sourceBytes, cacheBytes, checksum] = entries[id]!
    const bytes = read(HEADER_BYTES + indexBytes + offset, sourceBytes + cacheBytes)
    const cache = bytes.subarray(sourceBytes)
    // V8 itself rejects a cache of another version or with other flags, but would run a damaged one.
    const isIntact = canCache && cacheBytes > 0 && zlib.crc32(cache) === checksum
    return { name, source: bytes.toString('utf8', 0, sourceBytes), ...(isIntact && { cache }) }
  }
}
