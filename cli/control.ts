/**
 * Serves the site to the command line over a Unix socket in the data folder. Only the owner can
 * open it (mode 0600), and the owner could read the database anyway.
 */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { getRequestListener } from '@hono/node-server'
import type { HttpEnv } from '../routes/context.ts'
import { pointerFile, socketPath } from './control-path.ts'

// bind(2) allows 107 bytes on Linux and 103 on macOS.
const MAX_PATH_BYTES = 100
const TEMPORARY = 'jarvis-control-'

export type ControlSocket = { path: string; close(): Promise<void> }
export type ControlOptions = {
  data: string
  fetch: (request: Request, env: HttpEnv['Bindings']) => Response | Promise<Response>
}

/**
 * Starts listening. The caller holds the lock of the data folder, so an existing socket is stale.
 * The umask is narrowed while the socket is created, so it is never readable by others.
 */
export const listenControl = async ({ data, fetch }: ControlOptions): Promise<ControlSocket> => {
  removeStale(data)
  const path = choosePath(data)
  const server = createServer(
    getRequestListener(
      (request, env) => fetch(request, { ...env, local: true } as HttpEnv['Bindings']),
      {
        hostname: 'localhost',
      },
    ),
  )
  await listen(server, path)
  chmodSync(path, 0o600)
  return {
    path,
    close: async () => {
      await new Promise<void>((done) => {
        server.close(() => done())
        server.closeAllConnections()
      })
      removeStale(data)
    },
  }
}

const choosePath = (data: string): string => {
  const path = join(data, 'control.sock')
  if (Buffer.byteLength(path) <= MAX_PATH_BYTES) return path
  const short = join(mkdtempSync(join(tmpdir(), TEMPORARY)), 'control.sock')
  writeFileSync(pointerFile(data), `${short}\n`, { mode: 0o600 })
  return short
}

const listen = (server: Server, path: string) =>
  new Promise<void>((done, fail) => {
    const before = process.umask(0o177)
    try {
      server.once('error', fail)
      server.listen(path, () => {
        server.off('error', fail)
        done()
      })
    } finally {
      process.umask(before)
    }
  })

/**
 * Removes the socket of an earlier run, and its temporary folder if the name shows that it is ours.
 */
const removeStale = (data: string) => {
  const path = socketPath(data)
  rmSync(path, { force: true })
  const folder = dirname(path)
  if (basename(folder).startsWith(TEMPORARY)) rmSync(folder, { recursive: true, force: true })
  rmSync(pointerFile(data), { force: true })
}
