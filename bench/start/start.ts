/** Starts a server, waits for its first response, reads its memory use and ends it. */
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { alternate, bareEnv, here, moment, pause, root } from '../frame.ts'

/** `ms`: until `/healthz` answers. `pageMs`: what the first page takes after that. */
export type Started = { ms: number; mb: number; pageMs: number }
export type Sides = Record<'product' | 'http' | 'express', Started[]>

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

/** A cluster that does not answer: polls fail, but the server runs. */
const CONFIG = `cluster:
  nodes:
    - name: pve
      address: 127.0.0.1:9
      fingerprint: "${Array(32).fill('00').join(':')}"
  tokens:
    - id: "jarvis@pve!audit"
      secret: 00000000-0000-0000-0000-000000000000
      roles: [audit]
`

/** Builds the bundle as `npm ci` does, and gives `work` the environment of a new installation. */
export const withInstallation = async <T>(
  work: (env: NodeJS.ProcessEnv) => Promise<T>,
): Promise<T> => {
  const built = spawnSync(process.execPath, ['--import', 'tsx', join(root, 'cli', 'build.ts')], {
    cwd: root,
    env: bareEnv(),
    encoding: 'utf8',
  })
  if (built.status !== 0) throw new Error(`The bundle could not be built: ${built.stderr}`)
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-bench-'))
  try {
    const config = join(folder, 'jarvis.yaml')
    writeFileSync(config, CONFIG, { mode: 0o600 })
    return await work({
      JARVIS_CONFIG: config,
      JARVIS_DATA: join(folder, 'data'),
      JARVIS_HOST: '127.0.0.1',
    })
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Runs what `npm start` runs. `meanwhile` is called before the server is ended. */
export const startProduct = (env: NodeJS.ProcessEnv, meanwhile?: () => Promise<void>) =>
  start(() => ['jarvis', 'serve'], env, meanwhile)

/** Runs all three sides alternately. */
export const starts = (rounds: number): Promise<Sides> =>
  withInstallation(async (env) => {
    const peerAt = (file: string) => () =>
      start((port) => [join(here, 'start', file), String(port)], {})
    const sides = {
      product: () => startProduct(env),
      http: peerAt('http.mjs'),
      express: peerAt('express.mjs'),
    }
    // The first start creates the database and fills the disk cache.
    await alternate(sides, 1)
    return alternate(sides, rounds)
  })
