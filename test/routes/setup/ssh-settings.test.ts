/** Connecting SSH at `/settings/ssh`, on a server that started from a file without it. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stringify } from 'yaml'
import { type Jarvis, startJarvis } from '../../../jarvis.ts'
import type { Lab } from '../../../lab/lab.ts'
import { loadConfig } from '../../../lib/base/config/config.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { startPromptLab } from '../../cli/servers.ts'
import { CHEAP } from '../../support/auth-site.ts'
import { alice } from '../../support/cast.ts'
import { becomeAlice } from '../../support/served-jarvis.ts'

type Context = { lab: Lab; jarvis: Jarvis; cookie: string }
const ssh = suite<Context>('SSH settings')
const root = join(import.meta.dirname, '../../..')
const folder = mkdtempSync(join(tmpdir(), 'jarvis-test-'))
const file = join(folder, 'jarvis.yaml')
const keyFile = join(folder, 'secrets/ssh_key')
const { password } = alice

let onRestart = () => {}
const restarted = new Promise<void>((resolve) => {
  onRestart = resolve
})
const log = { ...silentLog, info: (line: string) => line === 'serve: restarted' && onRestart() }

const home = ({ lab }: Context) => lab.ssh!.hosts[0]!

ssh.before(async (t) => {
  t.lab = await startPromptLab({ ssh: true, nodes: 1 })
  const { name, address } = t.lab.nodes[0]!
  const node = { name, address, fingerprint: t.lab.fingerprints[name] }
  const cluster = {
    nodes: [{ ...node, ssh: { address: home(t).address } }],
    tokens: [{ ...t.lab.tokens.audit, roles: ['audit'] }],
  }
  writeFileSync(file, `# The rack in the cellar\n${stringify({ cluster })}`, { mode: 0o600 })
  const server = { JARVIS_HOST: '127.0.0.1', JARVIS_PORT: '0', JARVIS_DATA: join(folder, 'data') }
  const reload = () => loadConfig({ root, env: { ...server, JARVIS_CONFIG: file } })
  t.jarvis = await startJarvis({
    passwordCost: CHEAP,
    config: reload(),
    reload,
    log,
    version: '0.1.0',
  })
  t.cookie = `jv_session=${await becomeAlice(t.jarvis.url, t.jarvis.welcomeCode!)}`
})
ssh.after(async ({ jarvis, lab }) => {
  await jarvis.stop()
  await lab.stop()
  rmSync(folder, { recursive: true })
})

const ask = async ({ jarvis: { url }, cookie }: Context, path: string, init?: RequestInit) => {
  const headers = { cookie, origin: url, accept: 'text/html', connection: 'close' }
  return (await fetch(url + path, { headers, ...init })).text()
}
const post = (t: Context, path: string, form: Record<string, string>) =>
  ask(t, `/settings/ssh${path}`, {
    method: 'POST',
    body: new URLSearchParams({ user: 'root', port: String(home(t).port), ...form }),
  })
const confirmed = (t: Context) => ({ 'agree.Home': home(t).fingerprint })

ssh('a test creates a private key and shows the host key without trusting it', async (t) => {
  assert.match(await ask(t, '/'), 'Connect SSH')
  const page = await post(t, '/test', {})
  for (const text of ['restrict,pty ssh-ed25519', home(t).fingerprint, 'Confirm its host key'])
    assert.match(page, text)
  assert.is(statSync(keyFile).mode & 0o777, 0o600)
})

ssh('a refused key, another host key, a wrong password or port save nothing', async (t) => {
  const before = readFileSync(file, 'utf8')
  assert.match(await post(t, '', { ...confirmed(t), password }), 'nothing was saved')
  // The only key that the lab accepts.
  writeFileSync(keyFile, t.lab.ssh!.key)
  const forged = { 'agree.Home': `SHA256:${'A'.repeat(43)}` }
  assert.match(await post(t, '', { ...forged, password }), 'nothing was saved')
  assert.match(await post(t, '', { ...confirmed(t), password: 'wrong' }), 'The login works.')
  assert.match(await post(t, '', { ...confirmed(t), password, port: '0' }), 'not a valid port')
  assert.is(readFileSync(file, 'utf8'), before)
  assert.match(await post(t, '/test', {}), 'Confirm its host key')
})

ssh('connecting keeps the comments of the file, pins the key and brings terminals', async (t) => {
  assert.match(await post(t, '', { ...confirmed(t), password }), 'SSH is connected')
  await restarted
  assert.match(readFileSync(file, 'utf8'), /^# The rack in the cellar.*keyFile: secrets\/ssh_key/s)
  assert.match(await post(t, '/test', {}), 'The login works.')
  assert.match(await ask(t, '/'), /href="\/terminals">.*Terminal<\/a>/)
})

ssh('the form does not replace a pinned host key', async (t) => {
  await t.lab.ssh!.replaceHostKey('Home')
  const [shown] = /SHA256:[\w+/]{43}/.exec(await post(t, '/test', {}))!
  const page = await post(t, '', { 'agree.Home': shown, password })
  assert.match(page, /nothing was saved.*Its host key has changed/s)
})

ssh.run()
