/** An SSH pool for tests: its own database, the real clock, and hosts that are already trusted. */
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Clock, systemClock } from '../../../../lib/base/clock.ts'
import type { IdentityConfig, SshHost } from '../../../../lib/base/config/connections.ts'
import type { Db } from '../../../../lib/base/db/db.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import { createIdentity } from '../../../../lib/cluster/ssh/identity.ts'
import { createSsh, type Ssh, type SshLimits } from '../../../../lib/cluster/ssh/ssh.ts'
import { openTestDb } from '../../../support/database.ts'

type HostAddress = { address: string; port: number; fingerprint?: string }

export type Stage = { ssh: Ssh; db: Db; close(): void }

export type StageOptions = {
  /** By name; hosts with a fingerprint are trusted. */
  hosts: Record<string, HostAddress & { user?: string; aliases?: string[] }>
  identity: IdentityConfig
  limits?: Partial<SshLimits>
  clock?: Clock
}

export const stage = async ({ hosts, identity, limits, clock }: StageOptions): Promise<Stage> => {
  const dir = mkdtempSync(join(tmpdir(), 'jarvis-ssh-'))
  const db = await openTestDb(join(dir, 'jarvis.db'))
  const all: SshHost[] = Object.entries(hosts).map(([name, { address, port, user, aliases }]) => ({
    name,
    address,
    port,
    user: user ?? 'root',
    aliases: aliases ?? [],
  }))
  const ssh = createSsh({
    hosts: () => all,
    identity: createIdentity(identity),
    db,
    clock: clock ?? systemClock,
    log: silentLog,
    ...(limits ? { limits } : {}),
  })
  for (const [name, { fingerprint }] of Object.entries(hosts))
    if (fingerprint) ssh.accept(name, { fingerprint, algorithm: 'ssh-ed25519' }, 'a test')
  return {
    ssh,
    db,
    close() {
      ssh.closeAll()
      db.close()
      rmSync(dir, { recursive: true, force: true })
    },
  }
}

/** The AppError that the promise rejects with. */
export const errorOf = async (work: Promise<unknown>): Promise<AppError> => {
  try {
    await work
  } catch (error) {
    if (error instanceof AppError) return error
    throw error
  }
  throw new Error('it went well')
}

/** A proxy to a server whose connections can be frozen (nothing passes, nothing closes) and cut. */
export const wireTo = async (target: HostAddress) => {
  const pairs = new Set<[Socket, Socket]>()
  let made = 0
  const server = createServer((near) => {
    made += 1
    const far = connect({ host: target.address, port: target.port })
    const pair: [Socket, Socket] = [near, far]
    pairs.add(pair)
    near.pipe(far)
    far.pipe(near)
    for (const socket of pair) {
      socket.on('error', () => {})
      socket.once('close', () => {
        near.destroy()
        far.destroy()
        pairs.delete(pair)
      })
    }
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as AddressInfo
  const cut = () => {
    for (const [near, far] of pairs) {
      near.destroy()
      far.destroy()
    }
  }
  return {
    address: '127.0.0.1',
    port,
    /** How many connections were made so far, and how many are open. */
    made: () => made,
    open: () => pairs.size,
    cut,
    freeze() {
      for (const [near, far] of pairs) {
        near.unpipe(far)
        far.unpipe(near)
        near.pause()
        far.pause()
      }
    },
    thaw() {
      for (const [near, far] of pairs) {
        near.pipe(far)
        far.pipe(near)
      }
    },
    close: () =>
      new Promise<void>((done) => {
        cut()
        server.close(() => done())
      }),
  }
}

/** A server that sends a fixed text to every client and keeps the connection open. */
export const mumbler = async (say: (socket: Socket) => void) => {
  const sockets = new Set<Socket>()
  const server = createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => {})
    socket.once('close', () => sockets.delete(socket))
    socket.resume()
    say(socket)
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  return {
    address: '127.0.0.1',
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise<void>((done) => {
        for (const socket of sockets) socket.destroy()
        server.close(() => done())
      }),
  }
}
