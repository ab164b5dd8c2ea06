/** The hosts under which people have reached the server, which its own certificate has to cover. */
import { mkdirSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { writePrivateFile } from '../../base/private-file.ts'

export type ReachedHosts = {
  list(): readonly string[]
  /** Returns false if the host is known, or if visitors have added too many. */
  add(host: string, by: 'person' | 'visitor'): boolean
}

/** Anybody in the network can visit with an invented Host header. */
const MOST_BY_VISITORS = 20
const MOST = 100

export const createReachedHosts = (path: string): ReachedHosts => {
  let hosts = read(path)
  return {
    list: () => hosts,
    add(host, by) {
      if (hosts.includes(host) || hosts.length >= (by === 'person' ? MOST : MOST_BY_VISITORS))
        return false
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
      writePrivateFile(path, `${JSON.stringify({ hosts: [...hosts, host] }, null, 2)}\n`)
      hosts = [...hosts, host]
      return true
    },
  }
}

/** A damaged file counts as empty, because the next visits fill it again. */
const read = (path: string): string[] => {
  try {
    return JSON.parse(readFileSync(path, 'utf8')).hosts.map(String)
  } catch {
    return []
  }
}
