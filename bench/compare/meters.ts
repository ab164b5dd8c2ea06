/** What measures a product from outside, the same way for each: /proc, a proxy, a webhook. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer as createHttp } from 'node:http'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { OnStop } from '../../lib/base/cleanup.ts'
import { moment, root } from '../frame.ts'
import type { Cluster, Order, Served } from './cluster.ts'

const TICKS_A_SECOND = 100

/** CPU in seconds, the others in bytes. */
export type Usage = { cpu: number; rss: number; peak: number; written: number }

/** Of a process and its descendants. Linux adds the CPU and writes of ended ones to the parent. */
export const usageOf = (pid: number): Usage => {
  const read = (file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8')
  const field = (file: string, name: string) =>
    Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(read(file))?.[1] ?? 0)
  const ticks = read('stat').split(') ').at(-1)!.split(' ').slice(11, 15)
  const own = {
    cpu: ticks.reduce((sum, count) => sum + Number(count), 0) / TICKS_A_SECOND,
    rss: field('status', 'VmRSS') * 1024,
    peak: field('status', 'VmHWM') * 1024,
    written: field('io', 'write_bytes'),
  }
  return readdirSync(`/proc/${pid}/task`)
    .flatMap((thread) => unlessEnded(() => read(`task/${thread}/children`).match(/\d+/g) ?? []))
    .flatMap((child) => unlessEnded(() => [usageOf(Number(child))]))
    .reduce(
      (a, b) => ({
        cpu: a.cpu + b.cpu,
        rss: a.rss + b.rss,
        peak: a.peak + b.peak,
        written: a.written + b.written,
      }),
      own,
    )
}

const unlessEnded = <T>(read: () => T[]): T[] => {
  try {
    return read()
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return []
    throw error
  }
}

const listen = async (server: Server, onStop: OnStop): Promise<number> => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onStop(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** Counts the bytes from the product to the browser, as they are on the wire. */
export const openProxy = async (url: string, onStop: OnStop) => {
  const { protocol, hostname, port } = new URL(url)
  let bytes = 0
  const server = createServer({ noDelay: true }, (browser) => {
    const program = connect({ port: Number(port), host: hostname, noDelay: true })
    program.on('data', (chunk) => {
      bytes += chunk.length
    })
    pipeline(browser, program, browser, () => {})
  })
  return { origin: `${protocol}//${hostname}:${await listen(server, onStop)}`, bytes: () => bytes }
}

export const openWebhook = async (onStop: OnStop) => {
  const received: { at: number; body: string }[] = []
  const server = createHttp(async (request, response) => {
    const body = await text(request).catch(() => '')
    if (body) received.push({ at: moment(), body })
    response.end()
  })
  return { url: `http://127.0.0.1:${await listen(server, onStop)}/`, received }
}

/** The child must lead a process group, so that its own children end too. */
export const killOnStop = (child: ChildProcess, onStop: OnStop): void => {
  const gone = new Promise((resolve) => child.once('exit', resolve))
  onStop(async () => {
    if (child.pid === undefined) return
    unlessEnded(() => [process.kill(-child.pid!, 'SIGKILL')])
    await gone
  })
}

/** `network` is the second byte of the addresses of its nodes. */
export const startCluster = async (guests: number, network: number, onStop: OnStop) => {
  const child = fork(new URL('cluster.ts', import.meta.url), [`${guests}`, `${network}`], {
    cwd: root,
    execArgv: ['--import', 'tsx'],
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    detached: true,
  })
  killOnStop(child, onStop)
  const ended = new AbortController()
  child.once('exit', () => ended.abort())
  const answer = () =>
    once(child, 'message', { signal: ended.signal }).then(
      ([message]) => message,
      () => Promise.reject(new Error('The simulated cluster has ended.')),
    )
  const cluster: Cluster = await answer()
  const order = (what: Order): Promise<Served> => {
    child.send(what, () => {})
    return answer()
  }
  return { cluster, order }
}
