/** Many raw sockets in one process. They only count bytes, so that the server is the bottleneck. */
import { connect, type Socket } from 'node:net'
import { answering, moment, pause } from '../frame.ts'

/** `at`: when its last bytes came. */
type Client = { got: number; base: number; at: number }
let clients: Client[] = []
let stalled: Socket | undefined

const sse = (gzip: boolean, path = '/live') =>
  `GET ${path} HTTP/1.1\r\nHost: bench\r\n${gzip ? 'Accept-Encoding: gzip\r\n' : ''}\r\n`

const open = (port: number, gzip: boolean) =>
  new Promise<Client>((resolve, reject) => {
    const socket = connect(port, '127.0.0.1', () => {
      socket.write(sse(gzip))
    })
    const client: Client = { got: 0, base: 0, at: 0 }
    socket.on('data', (bytes) => {
      client.got += bytes.length
      client.at = moment()
      resolve(client)
    })
    socket.on('error', reject)
  })

/** Waits until no client receives data any more, so that all greetings have arrived. */
const quiet = async () => {
  while (Math.max(...clients.map((c) => c.at)) > moment() - 150) await pause(20)
}

answering({
  async open({ port, gzip, n }: { port: number; gzip: boolean; n: number }) {
    clients = await Promise.all(Array.from({ length: n }, () => open(port, gzip)))
    await quiet()
    for (const client of clients) client.base = client.got
  },
  /** Waits until all clients have this many more bytes. */
  async received({ bytes }: { bytes: number }) {
    while (clients.some((c) => c.got < c.base + bytes)) await pause(2)
    for (const client of clients) client.base = client.got
  },
  async excess({ ms }: { ms: number }) {
    await pause(ms)
    return Math.max(...clients.map((c) => c.got - c.base))
  },
  stall: ({ port }: { port: number }) =>
    new Promise<void>((done) => {
      stalled = connect(port, '127.0.0.1', () => {
        stalled?.pause()
        stalled?.write(sse(false, '/stalled'), () => done())
      })
      stalled.on('error', () => {})
    }),
})
