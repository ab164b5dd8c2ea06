/** The server of one implementation. It sends updates when the benchmark asks for them. */
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { streamTo, wantOf } from '../../lib/live/stream.ts'
import { createReader } from '../cluster.ts'
import { type Churn, createWorld, resourcesBody } from '../fixtures.ts'
import { answering, moment, pause, rss } from '../frame.ts'
import { peer } from '../peers.ts'

/** `prepare` is not measured. It returns what is: sending the update, which gives its bytes per client. */
type Implementation = { server: Server; prepare(): () => number }

const [, , kind, nodes, guests, data, encoding] = process.argv
const world = createWorld(Number(nodes), Number(guests))

/** The product's feed, with one more viewer that keeps the bytes of each update. */
const openProduct = async () => {
  const { openFeed, PANELS } = await import('./feed.ts')
  const read = createReader()
  let snapshot = read(resourcesBody(world.things))
  const { hub, flush } = await openFeed(data!, () => snapshot)
  const want = (acceptEncoding?: string) => wantOf({ panels: PANELS.join() }, { acceptEncoding })
  let frames: Uint8Array[] = []
  hub.join(want(encoding), () => ({
    write: ({ framed }) => void frames.push(framed),
    pending: () => 0,
    onDrain() {},
    onClose() {},
    end() {},
    destroy() {},
  }))
  return {
    stream: (outgoing: ServerResponse) =>
      streamTo(hub, outgoing, want(outgoing.req.headers['accept-encoding'])),
    poll() {
      snapshot = read(resourcesBody(world.things))
    },
    send() {
      frames = []
      flush()
      return frames
    },
  }
}

/** From the snapshot on: models, comparison, rendering, compression and writing. */
const createHubServer = async (): Promise<Implementation> => {
  const { stream, poll, send } = await openProduct()
  return {
    server: createServer((_, outgoing) => stream(outgoing)),
    prepare() {
      poll()
      return () => send().reduce((sum, frame) => sum + frame.length, 0)
    },
  }
}

/** The lower limit: the same bytes, made beforehand, written to the sockets in a plain loop. */
const createPlainServer = async (): Promise<Implementation> => {
  const { poll, send } = await openProduct()
  return {
    server: createServer((_, outgoing) => outgoing.flushHeaders()),
    prepare() {
      poll()
      const bytes = Buffer.concat(send())
      return () => {
        for (const socket of readers) socket.write(bytes)
        return bytes.length
      }
    },
  }
}

const sizeOfJson = () =>
  Buffer.byteLength(`42${JSON.stringify(['state', { guests: world.things }])}`)

type SocketIo = { Server: new (server: Server) => { emit(name: string, value: unknown): void } }
type Express = () => Parameters<typeof createServer>[1]

/** Express and Socket.IO with default settings, and the whole state as JSON. */
const createSocketIoServer = async (): Promise<Implementation> => {
  const { Server: Io } = await peer<SocketIo>('socket.io')
  const express = await peer<Express>('express')
  const server = createServer(express())
  const io = new Io(server)
  return {
    server,
    prepare() {
      const size = sizeOfJson()
      return () => {
        io.emit('state', { guests: world.things })
        return size + (size > 65_535 ? 10 : size > 125 ? 4 : 2)
      }
    },
  }
}

const creators = {
  hub: createHubServer,
  limit: createPlainServer,
  'socket.io': createSocketIoServer,
}
const implementation = await creators[kind as keyof typeof creators]()

/** An update waits for these sockets to drain, because the hub skips updates for a viewer who is behind. */
const readers = new Set<Socket>()
implementation.server.on('connection', (socket) => {
  readers.add(socket)
  socket.once('close', () => readers.delete(socket))
})
implementation.server.on('request', ({ url, socket }) => {
  if (url === '/stalled') readers.delete(socket)
})

type Tick = { started: number; bytes: number }
type Run = { ticks: number; everyMs: number; churn: Churn }

/** Uses a timer in this process, because a request per update would cost as much as the update. */
const run = async ({ ticks, everyMs, churn }: Run): Promise<{ cpu: number; told: Tick[] }> => {
  const told: Tick[] = []
  let cpu = 0
  for (let i = 0; i < ticks; i++) {
    world.step(churn)
    const send = implementation.prepare()
    const before = process.cpuUsage()
    told.push({ started: moment(), bytes: send() })
    do await pause(everyMs)
    while ([...readers].some((socket) => socket.writableLength > 0))
    const { user, system } = process.cpuUsage(before)
    cpu += user + system
  }
  return { cpu, told }
}

answering({
  listen: () =>
    new Promise((done) =>
      implementation.server.listen(0, '127.0.0.1', () =>
        done((implementation.server.address() as AddressInfo).port),
      ),
    ),
  run,
  rss,
})
