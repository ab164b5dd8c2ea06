/** Controls one server and the process with its clients. Each update must reach all clients. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Churn } from '../fixtures.ts'
import { alternate, type Helper, helper, quantile } from '../frame.ts'

/** `hub`: the product; `gzip`: the same for clients that accept gzip, as browsers do. */
export type ServerKind = 'hub' | 'gzip' | 'limit' | 'socket.io'

export type Size = { nodes: number; guests: number; clients: number }
export const home: Size = { nodes: 4, guests: 30, clients: 200 }
export const large: Size = { nodes: 16, guests: 800, clients: 200 }

export type Round = {
  /** Server CPU per update and client, microseconds. */
  cpu: number
  /** Bytes per update and client, on the wire. */
  bytes: number
  /** Start of the tick to the last byte at the client, 99 of 100, milliseconds. */
  p99: number
  p50: number
}

export type How = { ticks: number; churn: Churn; everyMs?: number }
export type BenchServer = {
  server: Helper
  port: number
  /** Connects the clients, sends a number of updates and waits until all have arrived. */
  round(how: How): Promise<Round>
  /** The same with the connected clients. */
  tell(how: How): Promise<Round>
  close(): Promise<void>
}

/** Starts a server of this kind. */
const openServer = async (kind: ServerKind, size: Size, clients: Helper): Promise<BenchServer> => {
  const gzip = kind === 'gzip'
  const data = mkdtempSync(join(tmpdir(), 'jarvis-bench-'))
  const server = helper('fanout/server.ts', [
    gzip ? 'hub' : kind,
    `${size.nodes}`,
    `${size.guests}`,
    data,
    gzip ? 'gzip' : 'identity',
  ])
  const close = async () => {
    await server.end()
    rmSync(data, { recursive: true, force: true })
  }
  const port = await server.ask<number>('listen').catch(async (error) => {
    await close()
    throw error
  })
  const tell = async (how: How): Promise<Round> => {
    const ran = await server.ask<Ran>('run', { everyMs: 20, ...how })
    const times = await clients.ask<number[]>('received', ran)
    return {
      cpu: ran.cpu / how.ticks / size.clients,
      bytes: ran.told.reduce((sum, { bytes }) => sum + bytes, 0) / how.ticks,
      p50: quantile(times, 0.5),
      p99: quantile(times, 0.99),
    }
  }
  return {
    server,
    port,
    tell,
    async round(how) {
      await clients.ask('open', { port, kind, gzip, n: size.clients })
      // The first update of a connection grows its buffers; it is not counted.
      await tell({ ...how, ticks: 1 })
      const round = await tell(how)
      await clients.ask('close')
      return round
    },
    close,
  }
}

type Ran = { cpu: number; told: { started: number; bytes: number }[] }

/** Starts one server of each kind, and runs their rounds in turn. */
export const compare = <Kind extends ServerKind>(
  kinds: Kind[],
  size: Size,
  how: How,
  rounds: number,
): Promise<Record<Kind, Round[]>> =>
  withClients(async (clients) => {
    const servers: BenchServer[] = []
    const sides = {} as Record<Kind, () => Promise<Round>>
    try {
      for (const kind of kinds) {
        const server = await openServer(kind, size, clients)
        servers.push(server)
        sides[kind] = () => server.round(how)
      }
      return await alternate(sides, rounds)
    } finally {
      await Promise.all(servers.map((server) => server.close()))
    }
  })

/** Starts a process with clients for `use` and ends it afterwards, also after an error. */
const withClients = async <T>(use: (clients: Helper) => Promise<T>): Promise<T> => {
  const clients = helper('fanout/clients.ts')
  try {
    return await use(clients)
  } finally {
    await clients.end()
  }
}

/** Starts a server and its clients for `use` and ends them afterwards, also after an error. */
export const withServer = <T>(
  kind: ServerKind,
  size: Size,
  use: (bench: BenchServer, clients: Helper) => Promise<T>,
): Promise<T> =>
  withClients(async (clients) => {
    const bench = await openServer(kind, size, clients)
    try {
      return await use(bench, clients)
    } finally {
      await bench.close()
    }
  })
