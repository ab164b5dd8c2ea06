/** Terminals on the sshd of the tests, and a WebSocket client. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { WebSocket } from 'ws'
import { noSshd, type Sshd, startSshd } from '../../test/sshd/servers.ts'
import { helper } from '../frame.ts'

export type Stand = {
  sshd: Sshd
  open(): Promise<Line>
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

export const withStand = async <T>(work: (stand: Stand) => Promise<T>): Promise<T> => {
  const why = noSshd()
  if (why) throw new Error(`no sshd to measure with: ${why}`)
  const sshd = await startSshd({ without: ['tmux'] })
  const server = helper('terminal/server.ts')
  try {
    await promisify(execFile)('ssh', [...sshArgs(sshd), WRITE_TEXT])
    const { address, port, keyFile, fingerprint } = sshd
    const host = { address, port, keyFile, fingerprint }
    const at = await server.ask<number>('start', { host })
    const open = () => connect(`ws://127.0.0.1:${at}/`)
    return await work({ sshd, open })
  } finally {
    await server.end()
    await sshd.stop()
  }
}

export type Line = Awaited<ReturnType<typeof connect>>

const connect = async (url: string) => {
  const socket = new WebSocket(url)
  let tail = ''
  let bytes = 0
  let unacked = 0
  let hear = () => {}
  const send = (type: number, body: Uint8Array) =>
    socket.send(Buffer.concat([Buffer.from([type]), body]))
  socket.on('message', (data: Buffer) => {
    if (data[0] !== 0) return
    const n = data.length - 1
    bytes += n
    unacked += n
    tail = (tail + data.subarray(1).toString('latin1')).slice(-4000)
    if (unacked >= 32_768) {
      const body = Buffer.alloc(4)
      body.writeUInt32BE(unacked)
      unacked = 0
      send(2, body)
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
    forget() {
      tail = ''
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
