/** Starts the server for a benchmark, and ends it. */
import { spawn } from 'node:child_process'
import { get } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { bareEnv, moment, pause, root } from '../frame.ts'
import { buildBundle, withInstallation } from '../load/installation.ts'

const LIMIT_MS = 20_000

const freePort = () =>
  new Promise<number>((done) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = server.address() as AddressInfo
      server.close(() => done(port))
    })
  })

const answers = (port: number) =>
  new Promise<boolean>((done) => {
    const request = get(
      { host: '127.0.0.1', port, path: '/healthz', headers: { accept: 'text/html' }, agent: false },
      (res) => {
        res.resume()
        res.once('end', () => done(true))
      },
    )
    request.once('error', () => done(false))
  })

/** Runs what `npm start` runs. `meanwhile` is called before the server is ended. */
export const startProduct = async (
  env: NodeJS.ProcessEnv,
  meanwhile: () => Promise<void>,
): Promise<void> => {
  const port = await freePort()
  const started = moment()
  const child = spawn(process.execPath, ['jarvis', 'serve'], {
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
        throw new Error(`The server did not answer: ${words}`)
      await pause(2)
    }
    await meanwhile()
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
