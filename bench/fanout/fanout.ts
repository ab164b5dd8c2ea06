/** Controls one server and the process with its clients. Each update must reach all clients. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Churn } from '../fixtures.ts'
import { type Helper, helper } from '../frame.ts'

export type Size = { nodes: number; guests: number }
export const home: Size = { nodes: 4, guests: 30 }
export const large: Size = { nodes: 16, guests: 800 }

export type BenchServer = {
  server: Helper
  port: number
  /** Sends a number of updates, and waits until all have arrived. */
  tell(how: { ticks: number; churn: Churn; everyMs: number }): Promise<void>
}

/** Starts a server and its clients for `use` and ends them afterwards, also after an error. */
export const withServer = async <T>(
  encoding: 'gzip' | 'identity',
  { nodes, guests }: Size,
  use: (bench: BenchServer, clients: Helper) => Promise<T>,
): Promise<T> => {
  const data = mkdtempSync(join(tmpdir(), 'jarvis-bench-'))
  const server = helper('fanout/server.ts', [`${nodes}`, `${guests}`, data, encoding])
  const clients = helper('fanout/clients.ts')
  const tell: BenchServer['tell'] = async (how) =>
    clients.ask('received', { bytes: await server.ask<number>('run', how) })
  try {
    return await use({ server, port: await server.ask<number>('listen'), tell }, clients)
  } finally {
    await Promise.all([server.end(), clients.end()])
    rmSync(data, { recursive: true, force: true })
  }
}
