/** Lets the guests of a bed download Debian's packages, as those of an owner can. The bed still has no route out. */
import { execFile } from 'node:child_process'
import { createReadStream, existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import { createServer } from 'node:http'
import { basename, join } from 'node:path'
import { RELEASE } from '../../lab/containers/system.ts'
import { CACHE } from '../support/containers.ts'
import type { Report } from './plan.ts'

const ADDRESS = '10.88.0.1'
const FOLDER = '/var/cache/jarvis/apps/packages'
const PACKAGE = /^\/debian\/pool\/(?:[a-z\d][\w.+-]*\/){3}[a-z\d][\w.+~%-]*\.deb$/

const locate = (path: string): string => join(FOLDER, basename(path))

/** The mirror takes the name that the guests' apt asks for, so their sources stay as they are. */
const readName = (): string => {
  const [, url = ''] = readFileSync(join(CACHE, RELEASE, 'etc/apt/sources.list'), 'utf8').split(' ')
  return new URL(url).hostname
}

export const formatMirrorHost = (): string => `${ADDRESS} ${readName()}\n`

/** The runner calls this, outside the bed. Never rejects. */
export const fetchPackage = async (path: string): Promise<void> => {
  if (!PACKAGE.test(path) || existsSync(locate(path))) return
  mkdirSync(FOLDER, { recursive: true })
  const args = ['download-file', `http://${readName()}${path}`, locate(path)]
  await new Promise((ended) => execFile('/usr/lib/apt/apt-helper', args, ended))
}

/** Package lists are refused as by a mirror that is down, so those of a guest stay as they are. */
export const serveMirror = (report: (message: Report) => Promise<unknown>): void => {
  const server = createServer(async ({ url = '' }, response) => {
    if (!PACKAGE.test(url)) return void response.writeHead(503).end()
    await new Promise<void>((fetched) => {
      const listen = (path: unknown): void => {
        if (path !== url) return
        process.off('message', listen)
        fetched()
      }
      process.on('message', listen)
      void report({ is: 'wants', path: url })
    })
    if (!existsSync(locate(url))) return void response.writeHead(404).end()
    response.writeHead(200, { 'content-length': statSync(locate(url)).size })
    createReadStream(locate(url)).pipe(response)
  })
  server.listen(80, ADDRESS).unref()
}
