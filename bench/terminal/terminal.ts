/** Terminals on the sshd of the tests, and a WebSocket client with a limited reading speed. */
import { execFile, spawn } from 'node:child_process'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { WebSocket } from 'ws'
import { noSshd, type Sshd, startSshd } from '../../test/sshd/servers.ts'
import { alternate, type Helper, helper } from '../frame.ts'

/** `kept`: a node without tmux; `plain`: a server without flow control. */
export type Way = 'kept' | 'plain'

export type Stand = {
  sshd: Sshd
  server: Helper
  open(): Promise<Line>
  cli(): Promise<number>
}

/** Written through SSH, because the sshd sees neither the /tmp nor the /home of this machine. */
export const TEXT = { file: '/tmp/text', bytes: 50e6 }
const WRITE_TEXT = `yes '${'the quick brown fox jumps over the lazy dog '.repeat(2)}' | head -c ${TEXT.bytes} >${TEXT.file}`

const sshArgs = ({ keyFile, port, address }: Sshd) => [
  ...['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'LogLevel=ERROR'].map(
    (o) => `-o${o}`,
  ),
  ...['-F', '/dev/null', '-i', keyFile, '-p', String(port), `root@${address}`],
]

export const withStand = async <T>(way: Way, work: (stand: Stand) => Promise<T>): Promise<T> => {
  const why = noSshd()
  if (why) throw new Error(`no sshd to measure with: ${why}`)
  const sshd = await startSshd({ without: ['tmux'] })
  const server = helper('terminal/server.ts')
  try {
    await promisify(execFile)('ssh', [...sshArgs(sshd), WRITE_TEXT])
    const { address, port, keyFile, fingerprint } = sshd
    const host = { address, port, keyFile, fingerprint }
    const at = await server.ask<number>('start', { host, plain: way === 'plain' })
    const open = () => connect(`ws://127.0.0.1:${at}/`)
    return await work({ sshd, server, open, cli: () => cli(sshd) })
  } finally {
    await server.end()
    await sshd.stop()
  }
}

/** MB/s of `ssh -tt host cat FILE` into /dev/null, without the time of the connection. */
const cli = async (sshd: Sshd): Promise<number> => {
  const run = (command: string) =>
    new Promise<number>((done) => {
      const from = performance.now()
      spawn('ssh', ['-tt', ...sshArgs(sshd), command], {
        stdio: ['ignore', 'ignore', 'ignore'],
      }).once('close', () => done(performance.now() - from))
    })
  const bare = await run('true')
  return TEXT.bytes / 1e3 / ((await run(`cat ${TEXT.file}`)) - bare)
}

export type Line = Awaited<ReturnType<typeof connect>>

/** Bytes per second at most; undefined = unlimited. */
const connect = async (url: string) => {
  const socket = new WebSocket(url)
  let tail = ''
  let bytes = 0
  let unacked = 0
  let speed: number | undefined
  let lastAt = 0
  let hear = () => {}
  let freeAt = 0
  let resting = false
  /** A packet contains many small frames, so the sum counts. */
  const rest = () => {
    const ms = freeAt - performance.now()
    if (resting || ms < 2) return
    resting = true
    socket.pause()
    setTimeout(() => {
      resting = false
      socket.resume()
      if (speed) rest()
    }, ms)
  }
  const send = (type: number, body: Uint8Array) =>
    socket.send(Buffer.concat([Buffer.from([type]), body]))
  socket.on('message', (data: Buffer) => {
    if (data[0] !== 0) return
    const n = data.length - 1
    bytes += n
    unacked += n
    lastAt = performance.now()
    tail = (tail + data.subarray(1).toString('latin1')).slice(-4000)
    if (unacked >= 32_768) {
      const body = Buffer.alloc(4)
      body.writeUInt32BE(unacked)
      unacked = 0
      send(2, body)
    }
    if (speed) {
      freeAt = Math.max(freeAt, lastAt) + (n / speed) * 1000
      rest()
    }
    hear()
  })
  await new Promise<void>((done, fail) => {
    socket.once('open', done)
    socket.once('error', fail)
  })
  const says = (words: string) =>
    new Promise<void>((done) => {
      hear = () => {
        if (!tail.includes(words)) return
        hear = () => {}
        done()
      }
      hear()
    })
  const type = (text: string) => send(0, Buffer.from(text))
  type('echo re""ady\n')
  await says('ready')
  return {
    type,
    says,
    bytes: () => bytes,
    lastAt: () => lastAt,
    forget() {
      tail = ''
    },
    slowDown(bytesPerSecond: number | undefined) {
      speed = bytesPerSecond
    },
    close: () => socket.terminate(),
  }
}

/** MB/s of a file through a terminal, from the key press to the marker after the file. */
export const flood = async (stand: Stand): Promise<number> => {
  const line = await stand.open()
  line.forget()
  const from = performance.now()
  line.type(`cat ${TEXT.file}; echo en""ded\n`)
  await line.says('ended')
  const took = performance.now() - from
  line.close()
  if (line.bytes() < TEXT.bytes) throw new Error(`Only ${line.bytes()} bytes of the text arrived.`)
  return TEXT.bytes / 1e3 / took
}

export type Slow = {
  /** Growth of the server's memory, MB. */
  mb: number
  /** Latency of single keys in another terminal, milliseconds. */
  calm: number[]
  beside: number[]
  /** From Ctrl-C to the last byte, milliseconds. */
  silence: number
}

const SLOW_READER = 2e6
const FLOOD_MS = 4500

/** A browser that reads 2 MB/s while its terminal floods, and typing in another terminal. */
export const besideSlow = (way: Way, floodMs = FLOOD_MS): Promise<Slow> =>
  withStand(way, async ({ open, server }) => {
    const [slow, other] = [await open(), await open()]
    const calm = await echoes(other, 800)
    const before = await server.ask<number>('rss')
    slow.slowDown(SLOW_READER)
    slow.type(`while :; do cat ${TEXT.file}; done\n`)
    const beside = await echoes(other, floodMs)
    const mb = ((await server.ask<number>('rss')) - before) / 2 ** 20
    slow.slowDown(undefined)
    const from = performance.now()
    slow.type('\x03')
    do await pause(300)
    while (performance.now() - slow.lastAt() < 300)
    const silence = Math.max(0, slow.lastAt() - from)
    slow.close()
    other.close()
    return { mb, calm, beside, silence }
  })

const echoes = async (line: Line, forMs: number): Promise<number[]> => {
  const until = performance.now() + forMs
  const took: number[] = []
  while (performance.now() < until) {
    line.forget()
    const from = performance.now()
    line.type('x')
    await line.says('x')
    took.push(performance.now() - from)
    if (took.length % 50 === 0) line.type('\x15')
    await pause(20)
  }
  return took
}

/** Both sides in turn. Runs once, because three lines use the result. */
let rounds: Promise<{ kept: Slow[]; plain: Slow[] }> | undefined
export const slowReads = ({ rounds: n, quick }: { rounds: number; quick: boolean }) => {
  const side = (way: Way) => () => besideSlow(way, quick ? 1500 : FLOOD_MS)
  rounds ??= alternate({ kept: side('kept'), plain: side('plain') }, n)
  return rounds
}
