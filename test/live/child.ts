/** The Jarvis under test: a process with a data folder of its own, used only through HTTP. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Io } from '../../cli/io.ts'
import { tokenFor } from '../../lib/base/config/cluster.ts'
import type { Token } from '../../lib/base/config/connections.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { RealConfig } from './target.ts'

/** `off`: as `repairs.off`. `audit` and `runsIn` replace those of the configuration. */
export type ChildSettings = {
  off: readonly string[]
  audit?: Token | undefined
  runsIn?: string | undefined
}

export type Child = {
  password: string
  /** Settings that are left out stay as they were. The first start creates an account. */
  start(settings?: Partial<ChildSettings>): Promise<void>
  /** The errors that it has logged, each once. */
  errors: Set<string>
  /** As `kill -9`. */
  kill(): Promise<void>
  /** GET, or POST with a body. Throws unless it succeeds. */
  json<T>(path: string, body?: object): Promise<T>
  html(path: string, body?: object): Promise<string>
  /** Opens an approval and confirms it, without waiting for the end of its action. */
  approve(id: number, typed?: string): Promise<void>
}

/** Only what repairs need: no models, channels, schedules, or tokens that delete the owner's guests. */
export const childConfig = (config: RealConfig, { off, audit, runsIn }: ChildSettings): object => ({
  cluster: {
    ca: config.cluster.ca,
    nodes: config.cluster.nodes.map((node) => {
      const { address, port, user } = config.ssh.hosts.find(({ name }) => name === node.name)!
      return { ...node, ssh: { address, port, user } }
    }),
    tokens: [
      { ...(audit ?? tokenFor(config.cluster, 'audit')), roles: ['audit'] },
      { ...tokenFor(config.cluster, 'operate'), roles: ['operate'] },
      ...config.cluster.tokens
        .filter(({ roles }) => roles.includes('restore'))
        .map((token) => ({ ...token, roles: ['restore'] })),
    ],
  },
  ssh: config.ssh.identity,
  poll: config.poll,
  safety: { ...config.safety, runsIn: runsIn ?? config.safety.runsIn },
  timeZone: 'UTC',
  report: { at: 'off' },
  projects: { everyHours: 0 },
  repairs: { off, investigationsPerDay: 0 },
})

/** If the drill is killed, its Jarvis must not go on repairing, nor leave its copy of the tokens. */
const END_WITH_PARENT = `import { rmSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'
if (isMainThread) process.stdin.resume().on('end', () => {
  rmSync(process.env.JARVIS_DATA, { recursive: true, force: true })
  process.exit(1)
})`

/** This wait is longer than the two minutes after which the server itself answers 504. */
const ANSWER_MS = 130_000

export const createChild = (
  config: RealConfig,
  folder: string,
  io: Pick<Io, 'env' | 'root'>,
): Child => {
  const password = randomBytes(18).toString('base64url')
  const file = join(folder, 'jarvis.yaml')
  let settings: ChildSettings = { off: ['all'] }
  let running: ChildProcess | undefined
  let url = 'http://127.0.0.1:0'
  let cookie = ''
  const errors = new Set<string>()

  const send = (path: string, accept: string, body?: object): Promise<Response> =>
    fetch(new URL(path, url), {
      headers: { accept, cookie, origin: url, 'content-type': 'application/json' },
      redirect: 'manual',
      signal: AbortSignal.timeout(ANSWER_MS),
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    })
  const read = async (path: string, accept: string, body?: object): Promise<string> => {
    const answer = await send(path, accept, body)
    const text = await answer.text()
    if (answer.ok || (body && answer.status === 303)) return text
    const why = accept === 'text/html' ? '' : ` ${text.slice(0, 300)}`
    throw new AppError('failed', `Jarvis answered ${path} with ${answer.status}.${why}`)
  }

  const logIn = async (welcome: string): Promise<void> => {
    const code = new URL(welcome).searchParams.get('code')
    const answer = await send(paths.welcome(), 'text/html', { code, name: 'drill', password })
    cookie = answer.headers
      .getSetCookie()
      .map((line) => line.split(';')[0])
      .join('; ')
  }

  return {
    password,
    errors,
    async start(changes) {
      settings = { ...settings, ...changes }
      writeFileSync(file, JSON.stringify(childConfig(config, settings), null, 2), { mode: 0o600 })
      const preload = `data:text/javascript,${encodeURIComponent(END_WITH_PARENT)}`
      const inherited = Object.entries(io.env).filter(([name]) => !/^JARVIS_(?!DEBUG)/.test(name))
      const own = { JARVIS_CONFIG: file, JARVIS_DATA: folder, JARVIS_HOST: '127.0.0.1' }
      const child = spawn(
        process.execPath,
        ['--import', preload, join(io.root, 'jarvis'), 'serve', '--json'],
        // Detached, so that Ctrl-C reaches only the drill.
        {
          detached: true,
          env: { ...Object.fromEntries(inherited), ...own, JARVIS_PORT: new URL(url).port },
        },
      )
      running = child
      let last = ''
      child.stderr.on('data', (chunk: Buffer) => {
        last = String(chunk)
        for (const [, error] of last.matchAll(/^\S+Z error (.*)/gm)) errors.add(error!)
        appendFileSync(join(folder, 'jarvis.log'), chunk)
      })
      for await (const line of createInterface({ input: child.stdout })) {
        const ready = JSON.parse(line) as { url: string; welcome: string | null }
        url = ready.url
        return ready.welcome ? logIn(ready.welcome) : undefined
      }
      throw new AppError('failed', `The Jarvis of the drill did not start: ${last.trim()}`)
    },
    async kill() {
      if (running?.kill('SIGKILL')) await once(running, 'close')
      running = undefined
    },
    json: async (path, body) => JSON.parse(await read(path, 'application/json', body)),
    html: (path, body) => read(path, 'text/html', body),
    async approve(id, typed) {
      const form = await read(paths.approvalOpen(id), 'text/html', {})
      const field = (name: string) => new RegExp(`name="${name}" value="([^"]*)"`).exec(form)?.[1]
      // The card of a low risk has no one-time code.
      await read(
        field('nonce') ? paths.approvalConfirm(id) : paths.approvalApprove(id),
        'text/html',
        {
          nonce: field('nonce'),
          hash: field('hash'),
          ...(form.includes('name="typed"') && { typed }),
        },
      )
    },
  }
}
