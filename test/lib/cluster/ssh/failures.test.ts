/** Hosts that are offline, silent or speak another protocol: each is reported in time, in words. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { freePort, makeKey, noSshd, startSshd } from '../../../sshd/servers.ts'
import { fakeClock } from '../../../support/clock.ts'
import { missing, skip, suiteNeeding } from '../../../support/requirements.ts'
import { until } from '../../../support/until.ts'
import { errorOf, mumbler, stage } from './ssh-client.ts'

type Scene = { dir: string; keyFile: string; undo: (() => unknown)[] }
const failure = suiteNeeding<Scene>('ssh failures', missing('ssh-keygen'))
failure.before((t) => {
  t.dir = mkdtempSync(join(tmpdir(), 'jarvis-keys-'))
  t.undo = []
  t.keyFile = makeKey(t.dir, 'key')
})
failure.after.each(async (t) => {
  for (const step of t.undo.splice(0).reverse()) await step()
})
failure.after((t) => rmSync(t.dir, { recursive: true, force: true }))

const fakeHost = async (t: Scene, say: Parameters<typeof mumbler>[0]) => {
  const server = await mumbler(say)
  t.undo.push(() => server.close())
  return server
}
const staged = async (t: Scene, options: Omit<Parameters<typeof stage>[0], 'identity'>) => {
  const s = await stage({ ...options, identity: { keyFile: t.keyFile } })
  t.undo.push(() => s.close())
  return s.ssh
}

failure('an offline host is reported at once and not tried again for a while', async (t) => {
  const clock = fakeClock()
  const down = { address: '127.0.0.1', port: await freePort('127.0.0.1') }
  const ssh = await staged(t, { hosts: { pve: down }, clock })
  const first = await errorOf(ssh.exec('pve', ['true']))
  assert.is(first.kind, 'unreachable')
  assert.match(first.message, /^pve \(127\.0\.0\.1, port \d+\) refuses the connection/)
  const rests: number[] = []
  for (let i = 0; i < 7; i++) {
    const { retryAt } = ssh.state()[0]!
    assert.match((await errorOf(ssh.exec('pve', ['true']))).message, /Next attempt in \d+ s\./)
    rests.push((retryAt! - clock.now()) / 1000)
    await clock.advance(retryAt! - clock.now())
    await errorOf(ssh.exec('pve', ['true']))
  }
  assert.equal(rests, [1, 2, 5, 10, 30, 60, 60])
  assert.is(ssh.state()[0]!.state, 'resting')
})

failure('a host that accepts and stays silent is given up after ten seconds', async (t) => {
  const clock = fakeClock()
  const ssh = await staged(t, { hosts: { pve: await fakeHost(t, () => {}) }, clock })
  const p = errorOf(ssh.exec('pve', ['true']))
  await until(() => ssh.state()[0]!.state === 'connecting' && clock.waiting() > 0, 'it tries')
  await clock.advance(10_000)
  assert.is((await p).kind, 'timeout')
  assert.match((await p).message, /took longer than 10 s/)
})

failure('at most five connections to one host are opened at the same time', async (t) => {
  const clock = fakeClock()
  let open = 0
  const tarpit = await fakeHost(t, (socket) => {
    open += 1
    socket.once('close', () => (open -= 1))
  })
  const limits = { terminalsPerConnection: 1 }
  const ssh = await staged(t, { hosts: { pve: tarpit }, clock, limits })
  const tries = Array.from({ length: 12 }, () => errorOf(ssh.pty('pve', { cols: 80, rows: 24 })))
  for (const expected of [5, 5, 2]) {
    await until(() => open === expected, `${expected} are open`)
    await clock.advance(10_000)
  }
  for (const p of await Promise.all(tries)) assert.is(p.kind, 'timeout')
  assert.is(ssh.state()[0]!.terminals, 0)
})

failure('a server with another protocol is reported', async (t) => {
  const http = await fakeHost(t, (s) => s.end('HTTP/1.1 400 Bad Request\r\nServer: none\r\n\r\n'))
  const p = await errorOf((await staged(t, { hosts: { pve: http } })).exec('pve', ['true']))
  assert.ok(['unreachable', 'failed'].includes(p.kind), p.message)
})

failure(
  'endless lines before the greeting neither fill the memory nor block anybody',
  async (t) => {
    const clock = fakeClock()
    const line = `${'x'.repeat(200)}\r\n`.repeat(50)
    let sent = 0
    const endless = await fakeHost(t, (socket) => {
      const more = () => {
        while (!socket.destroyed && sent < 50_000_000 && socket.write(line)) sent += line.length
      }
      socket.on('drain', more)
      more()
    })
    const ssh = await staged(t, { hosts: { pve: endless }, clock })
    const before = process.memoryUsage().rss
    const p = errorOf(ssh.exec('pve', ['true']))
    await until(() => sent > 0 && clock.waiting() > 0, 'it listens')
    await until(() => sent >= 50_000_000 || clock.waiting() === 0, 'it has heard enough')
    await clock.advance(10_000)
    assert.ok(['timeout', 'failed', 'unreachable'].includes((await p).kind), (await p).message)
    assert.ok(process.memoryUsage().rss - before < 100_000_000, 'memory grew')
  },
)

failure('invalid data after the greeting is reported', async (t) => {
  const noisy = await fakeHost(t, (s) => s.write(`SSH-2.0-Noise\r\n${'\xff'.repeat(300_000)}`))
  const p = await errorOf((await staged(t, { hosts: { pve: noisy } })).exec('pve', ['true']))
  assert.ok(['failed', 'unreachable'].includes(p.kind), p.message)
})

const noServer = noSshd()
if (noServer) skip(failure, 'a banner of a real sshd', noServer)
else
  failure('a login banner of 1 MB is accepted or refused, and never hangs', async (t) => {
    for (const size of [100_000, 1024 * 1024]) {
      const sshd = await startSshd({ address: '127.0.0.14', banner: 'Welcome! '.repeat(size / 9) })
      t.undo.push(() => sshd.stop())
      const s = await stage({ hosts: { pve: sshd }, identity: { keyFile: sshd.keyFile } })
      t.undo.push(() => s.close())
      const end = await s.ssh.exec('pve', ['echo', 'in']).then(
        (r) => r.stdout,
        (p) => p.kind,
      )
      console.log(`COUNT a login banner of ${size} bytes: ${end.trim()}`)
      assert.ok(['in\n', 'unreachable', 'failed'].includes(end), end)
    }
  })

failure.run()
