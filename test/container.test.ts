/**
 * The container without a container engine: exactly the files that the Containerfile copies, in an
 * empty root, with its environment, its user and its command.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { root } from './cli/driver.ts'
import { skip } from './support/requirements.ts'

const text = readFileSync(join(root, 'Containerfile'), 'utf8').replace(/\\\n/g, ' ')
const last = text.slice(text.lastIndexOf('\nFROM'))
const isRoot = process.getuid?.() === 0

const copies = [...last.matchAll(/^COPY --from=build (.+) (\S+)$/gm)].map((m) => ({
  from: m[1]!.split(' ').map((path) => path.replace('/src/', '')),
  to: m[2]!.replace(/^\.\//, ''),
}))
const env = Object.fromEntries(
  [...last.matchAll(/^ENV (.+)$/gm)].flatMap((m) =>
    m[1]!.split(' ').map((pair) => pair.split('=')),
  ),
) as Record<string, string>
const command = JSON.parse(/^CMD (\[.*\])$/m.exec(last)![1]!) as string[]

const container = suite<{ dir: string }>('container')
// The program is tried all the same, though it could read files that the image lacks.
if (!isRoot) skip(container, 'the empty root', 'only root may change it')
container.before((t) => {
  t.dir = mkdtempSync(join(tmpdir(), 'jarvis-container-'))
  chmodSync(t.dir, 0o755)
  assemble(t.dir)
})
container.after((t) => rmSync(t.dir, { recursive: true, force: true }))

/** The file set of the last stage below `dir`, plus what a base image brings: node and its libraries. */
const assemble = (dir: string) => {
  const app = join(dir, 'app')
  mkdirSync(app)
  for (const { from, to } of copies)
    for (const path of from) {
      const many = from.length > 1 || to === '' || to.endsWith('/')
      cpSync(join(root, path), join(app, many ? join(to, basename(path)) : to), {
        recursive: true,
        dereference: true,
      })
    }
  mkdirSync(join(dir, 'data'), { mode: 0o700 })
  mkdirSync(join(dir, 'tmp'), { mode: 0o1777 })
  if (isRoot) {
    chownSync(join(dir, 'data'), 1000, 1000)
    chmodSync(join(dir, 'tmp'), 0o1777)
    const native = readdirSync(app, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.node'))
      .map((name) => join(app, name))
    for (const file of [process.execPath, ...[process.execPath, ...native].flatMap(libraries)])
      into(dir, file)
  }
}

const libraries = (file: string): string[] =>
  [...spawnSync('ldd', [file], { encoding: 'utf8' }).stdout.matchAll(/(\/\S+) \(0x/g)].map(
    (m) => m[1]!,
  )

const into = (dir: string, file: string) => {
  mkdirSync(join(dir, dirname(file)), { recursive: true })
  cpSync(file, join(dir, file), { dereference: true })
}

/** Runs a command line of the Containerfile inside: in the empty root as uid 1000 where we may. */
const inside = (dir: string, line: string[], extra: Record<string, string>): ChildProcess => {
  const settings = { ...env, JARVIS_HOST: '127.0.0.1', ...extra }
  const args = line.slice(1)
  if (isRoot)
    return spawn('/usr/sbin/chroot', ['--userspec=1000:1000', dir, process.execPath, ...args], {
      env: settings,
    })
  const here = (path: string) => path.replace(/^\/(app|data)/, `${dir}/$1`)
  const moved = Object.fromEntries(Object.entries(settings).map(([k, v]) => [k, here(v)]))
  return spawn(process.execPath, args.map(here), { env: moved })
}

const ended = (child: ChildProcess) =>
  new Promise<{ code: number | null; text: string }>((done) => {
    let out = ''
    child.stdout?.on('data', (chunk) => (out += chunk))
    child.stderr?.on('data', (chunk) => (out += chunk))
    child.on('close', (code) => done({ code, text: out }))
  })

/** Reads the live stream with the token of the demo, up to `word` or to its end. */
const liveUntil = async (word: string, port: number, readyLine: string) => {
  const headers = { authorization: /Bearer [^']+/.exec(readyLine)![0] }
  const { body } = await fetch(`http://127.0.0.1:${port}/live?panels=nodes`, {
    headers,
    signal: AbortSignal.timeout(60_000),
  })
  let read = ''
  for await (const piece of body!.pipeThrough(new TextDecoderStream())) {
    read += piece
    if (read.includes(word)) break
  }
  return read
}

container('the Containerfile names files that exist', () => {
  assert.ok(copies.length > 3)
  for (const path of copies.flatMap((c) => c.from)) assert.ok(existsSync(join(root, path)), path)
})

/** The empty root has no Perl, so the script of the image runs outside of it. */
const checkHealth = (dir: string): number | null => {
  const [program, script] = JSON.parse(/HEALTHCHECK.* CMD (\[.*\])/.exec(last)![1]!) as string[]
  return spawnSync(program!, [join(dir, script!)], { env: { JARVIS_DATA: join(dir, 'data') } })
    .status
}

container(
  'without a configuration it starts the set-up, with a link that opens',
  async ({ dir }) => {
    const child = inside(dir, command, { JARVIS_HOST: '0.0.0.0', JARVIS_PORT: '0' })
    const end = ended(child)
    try {
      const first = await Promise.race([once(child.stdout!, 'data'), end])
      if (!Array.isArray(first)) throw new Error(first.text)
      const lines = String(first[0])
      assert.match(lines, /to be set up.*fingerprint.*replace localhost.*new installation/s)
      const link = /first visit: https(:..localhost:\S+)/.exec(lines)![1]!
      assert.is((await fetch(`http${link}`)).status, 200)
      assert.is(checkHealth(dir), 0)
    } finally {
      child.kill('SIGKILL')
      await end
    }
    assert.is(checkHealth(dir), 1)
  },
)

container('a folder that it may not write names the command for the host', async ({ dir }) => {
  for (const mode of [0o000, 0o555]) {
    chmodSync(join(dir, 'data'), mode)
    const { text } = await ended(inside(dir, command, {}))
    chmodSync(join(dir, 'data'), 0o700)
    assert.match(text, /On the host.*chown -R \d+:\d+ FOLDER/)
  }
})

container('jarvis update points to a new image', async ({ dir }) => {
  const { text } = await ended(inside(dir, ['node', '/app/jarvis', 'update'], {}))
  assert.match(text, 'git pull && docker compose up -d')
})

container(
  'it serves, streams, is found healthy, and stops on SIGTERM with exit 0',
  async ({ dir }) => {
    const child = inside(dir, command, { JARVIS_LAB: '1', JARVIS_PORT: '0' })
    const end = ended(child)
    try {
      const first = await Promise.race([once(child.stdout!, 'data'), end])
      if (!Array.isArray(first)) throw new Error(first.text)
      const readyLine = String(first[0])
      const port = Number(/http:\S+:(\d+)/.exec(readyLine)![1])
      assert.is((await fetch(`http://127.0.0.1:${port}/healthz`)).status, 200)
      assert.match(await liveUntil('pve', port, readyLine), 'pve')
      assert.is(checkHealth(dir), 0)
    } finally {
      child.kill('SIGTERM')
    }
    const { code, text } = await end
    assert.is(code, 0, text)
    assert.not.match(text, 'ERR_')
  },
)

container.run()
