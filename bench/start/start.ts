/** Starts a server, waits for its first response, reads its memory use and ends it. */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { get } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { alternate, bareEnv, here, moment, pause, root } from '../frame.ts'
import { buildBundle, withInstallation } from '../load/installation.ts'

/** `ms`: until `/healthz` answers. `pageMs`: what the first page takes after that. */
export type Started = { ms: number; mb: number; pageMs: number }
export type Sides = Record<'product' | 'http' | 'express' | 'foundation', Started[]>

const LIMIT_MS = 20_000

const freePort = () =>
  new Promise<number>((done) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = server.address() as AddressInfo
      server.close(() => done(port))
    })
  })

const answers = (port: number, path = '/healthz') =>
  new Promise<boolean>((done) => {
    const request = get(
      { host: '127.0.0.1', port, path, headers: { accept: 'text/html' }, agent: false },
      (res) => {
        res.resume()
        res.once('end', () => done(true))
      },
    )
    request.once('error', () => done(false))
  })

/** Resident memory of a process, MB, from /proc (Linux only). */
const residentMb = (pid: number) =>
  Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024

const start = async (
  args: (port: number) => string[],
  env: NodeJS.ProcessEnv,
  meanwhile?: () => Promise<void>,
): Promise<Started> => {
  const port = await freePort()
  const started = moment()
  const child = spawn(process.execPath, args(port), {
    cwd: root,
    env: { ...bareEnv(), ...env, JARVIS_PORT: String(port) },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let words = ''
  child.stderr.on('data', (chunk) => {
    words += chunk
  })
  const gone = new Promise((done) => child.once('exit', done))
  try {
    while (!(await answers(port))) {
      if (child.exitCode !== null || moment() - started > LIMIT_MS)
        throw new Error(`${args(port).join(' ')} did not answer: ${words}`)
      await pause(2)
    }
    const ms = moment() - started
    await pause(300)
    const mb = residentMb(child.pid!)
    const asked = moment()
    await answers(port, '/welcome')
    const pageMs = moment() - asked
    await meanwhile?.()
    return { ms, mb, pageMs }
  } finally {
    child.kill('SIGKILL')
    await gone
  }
}

/** An installation whose cluster does not answer: polls fail, but the server runs. */
export const withoutCluster = <T>(work: (env: NodeJS.ProcessEnv) => Promise<T>): Promise<T> =>
  withInstallation({ nodes: 1 }, async ({ lab, env }) => {
    buildBundle()
    await lab.stop()
    return work(env)
  })

/** Runs what `npm start` runs. `meanwhile` is called before the server is ended. */
export const startProduct = (env: NodeJS.ProcessEnv, meanwhile?: () => Promise<void>) =>
  start(() => ['jarvis', 'serve'], env, meanwhile)

/** Runs all sides alternately. */
export const starts = (rounds: number): Promise<Sides> =>
  withoutCluster(async (env) => {
    const peerAt = (file: string) => () =>
      start((port) => [join(here, 'start', file), String(port)], {})
    const sides = {
      product: () => startProduct(env),
      http: peerAt('http.mjs'),
      express: peerAt('express.mjs'),
      foundation: peerAt('foundation.mjs'),
    }
    // The first start creates the database and fills the disk cache.
    await alternate(sides, 1)
    return alternate(sides, rounds)
  })
