import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { close, listenForStop, readyLine } from '../../cli/commands/serve.ts'
import { silentLog } from '../../lib/base/log.ts'
import { fakeClock } from '../support/clock.ts'
import { missing, skipping } from '../support/requirements.ts'
import { demoEnv, follow, launch, root, run, withFolder } from './driver.ts'

const serve = suite('serve')

serve('it prints its links, refuses a second server, and unlocks the folder on SIGTERM', () =>
  withFolder(async (folder) => {
    const child = launch(['serve'], demoEnv(folder))
    const line = await child.said(/^Jarvis is ready.*(?:\n {2}.*)*/m)
    assert.is(child.out().trim().split('\n').length, line.includes('other devices') ? 4 : 3)
    assert.match(line, 'demo mode')
    const url = /(http:\/\/\S+)/.exec(line)![1]!
    const welcome = /first visit: (\S+)/.exec(line)![1]!
    assert.match(welcome, `${url}/welcome?code=`)
    assert.is((await fetch(welcome)).status, 200)
    const [, header, address] = /curl -H '([^']+)' (\S+)/.exec(line)!
    const [name, value] = header!.split(': ') as [string, string]
    const panel = await fetch(address!, { headers: { [name]: value, 'user-agent': 'curl/8' } })
    assert.is(panel.status, 200)
    assert.match(await panel.text(), /guest|GUEST/)
    assert.ok(existsSync(join(folder, 'lab/environments/dev-web.yaml')))

    const second = launch([], demoEnv(folder))
    assert.is((await second.ended).code, 1)
    assert.match(second.err(), `process ${child.process.pid} `)
    assert.is(second.out(), '')

    // An open connection.
    const held = await fetch(`${url}/healthz`)
    child.process.kill('SIGTERM')
    assert.equal(await child.ended, { code: 0, signal: null })
    await held.text()
    assert.is((await run(['token', 'list'], { env: demoEnv(folder) })).code, 0)
    assert.is((await run(['status'], { env: demoEnv(folder) })).code, 3)
  }),
)

serve('the ready line has a link for other devices, if they can reach the server', () => {
  const local = { url: 'http://localhost:4000', welcomeCode: 'abc', viewToken: undefined }
  const line = readyLine({ ...local, networkUrl: 'http://192.168.1.5:4000' }, 'lab')
  assert.match(line, 'from other devices: http://192.168.1.5:4000/welcome?code=abc')
  assert.not.match(readyLine({ ...local, networkUrl: undefined }, 'lab'), 'other devices')
})

serve('a port in use is reported, and no files remain', () =>
  withFolder(async (folder) => {
    const other = createServer()
    await new Promise<void>((done) => other.listen(0, '127.0.0.1', done))
    const port = String((other.address() as { port: number }).port)
    const child = launch(['serve'], { ...demoEnv(folder), JARVIS_PORT: port })
    assert.is((await child.ended).code, 1)
    assert.match(child.err(), `Port ${port} is in use by another program`)
    other.close()
    assert.is((await run(['token', 'list'], { env: demoEnv(folder) })).code, 0)
  }),
)

const twenty = `
server:
  host: 7
  port: 99999
  url: ftp://jarvis
  hosts: home
  colour: blue
cluster:
  nodes:
    - { name: "a b", address: "http://x/y" }
    - { name: pve, address: 10.0.0.2, mac: nonsense, fingerprint: "12:34" }
    - { address: 10.0.0.3, alias: x }
  tokens:
    - { id: root, roles: [king] }
    - { id: "a@pve!b", secret: 5, roles: [] }
poll:
  seconds: 0
  fastSeconds: a
  storageSeconds: 1.5
timeZone: Mars/Olympus
sessions:
  idleHours: -1
keep:
  eventsDays: never
surprise: true
`

serve('a configuration with twenty mistakes reports them all and exits with 2', () =>
  withFolder(async (folder) => {
    const file = join(folder, 'jarvis.yaml')
    writeFileSync(file, twenty)
    const child = launch(['serve'], { JARVIS_CONFIG: file, JARVIS_DATA: join(folder, 'data') })
    assert.is((await child.ended).code, 2)
    const lines = child.err().match(/^ {2}line \d+: .*$/gm) ?? []
    console.log(`\nCOUNT mistakes told: ${lines.length}`)
    assert.ok(lines.length >= 20, child.err())
    assert.is(child.out(), '')
    assert.match(child.err(), 'Nothing was started')
  }),
)

serve('a missing configuration file exits with 2 and names the three ways to continue', () =>
  withFolder(async (folder) => {
    const child = launch([], { JARVIS_CONFIG: join(folder, 'no.yaml'), JARVIS_DATA: folder })
    assert.is((await child.ended).code, 2)
    for (const word of ['setup', 'JARVIS_LAB=1', 'JARVIS_SETUP=1']) assert.match(child.err(), word)
  }),
)

serve('after kill -9 the next start works unaided, also with spaces and a long path', () =>
  withFolder(async (folder) => {
    const data = join(folder, `a folder ${'long '.repeat(20)}`)
    mkdirSync(data)
    const env = demoEnv(data)
    const killed = launch(['serve'], env)
    await killed.said(/ready/)
    killed.process.kill('SIGKILL')
    await killed.ended
    assert.is((await run(['status'], { env })).code, 3)
    const child = launch(['serve', '--json'], env)
    const ready = JSON.parse(await child.said(/^\{.*\}$/m))
    assert.is(ready.ready, true)
    assert.match(ready.welcome, `${ready.url}/welcome`)
    const alive = await run(['status', '--alive'], { env })
    assert.is(alive.code, 0, alive.err)
    child.process.kill('SIGINT')
    assert.is((await child.ended).code, 0)
  }),
)

serve('a second signal ends it at once, and pending work is abandoned after 2.5 s', async () => {
  const clock = fakeClock()
  const hears: ((signal: string) => void)[] = []
  const onSignal = (hear: (signal: string) => void) => {
    hears.push(hear)
    return () => {}
  }
  const hung = { stop: () => new Promise<void>(() => {}) }
  const { asked, again } = listenForStop({ onSignal })
  hears[0]!('SIGTERM')
  const slow = close(hung, await asked, again, { clock }, silentLog)
  hears[0]!('SIGINT')
  assert.is(await slow, 1)
  const never = new Promise<undefined>(() => {})
  const late = close(hung, { signal: 'SIGTERM' }, never, { clock }, silentLog)
  await clock.advance(2500)
  assert.is(await late, 0)
})

const noScript = missing('script')
const onTerminal = noScript ? skipping(serve, 'a hidden password', noScript) : serve
onTerminal('a password typed on a terminal is not shown', () =>
  withFolder(async (folder) => {
    const data = join(folder, 'data')
    const typed = 'slow lanterns over Kyoto 7'
    const command = `${process.execPath} ${join(root, 'jarvis')} user add alice`
    const terminal = spawn('script', ['-qec', command, join(folder, 'typescript')], {
      env: { PATH: process.env.PATH ?? '', TERM: 'xterm', ...demoEnv(data) },
      stdio: ['pipe', 'pipe', 'pipe'],
    })
    const child = follow(terminal)
    await child.said(/Password for alice:/)
    terminal.stdin.write(`${typed}\r`)
    await child.said(/Repeat password:/)
    terminal.stdin.write(`${typed}\r`)
    await child.said(/Welcome, alice\./)
    await child.ended
    assert.not.match(child.out(), 'lanterns')
    assert.match((await run(['user', 'list'], { env: demoEnv(data) })).out, /^admin +alice$/)
  }),
)

serve('--watch restarts when a source changes, and ends with its child', () =>
  withFolder(async (folder) => {
    const child = launch(['serve', '--watch'], demoEnv(folder))
    const file = join(root, 'static/.watched')
    try {
      await child.said(/ready/)
      writeFileSync(file, '')
      await child.said(/ready[\s\S]*ready/)
    } finally {
      // SIGKILL would leave its server running.
      child.process.kill('SIGTERM')
      await child.ended
      rmSync(file, { force: true })
    }
    assert.is((await child.ended).code, 0)
    assert.is((await run(['status'], { env: demoEnv(folder) })).code, 3)
  }),
)

serve.run()
