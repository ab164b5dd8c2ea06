/** Commands on a real OpenSSH server: output, exit codes, limits and cancellation. */

import * as assert from 'uvu/assert'
import { noSshd, type Sshd, startSshd } from '../../../sshd/servers.ts'
import { suiteNeeding } from '../../../support/requirements.ts'
import { until } from '../../../support/until.ts'
import { errorOf, type Stage, stage, wireTo } from './ssh-client.ts'

const exec = suiteNeeding<{ sshd: Sshd; s: Stage }>('ssh exec', noSshd())
exec.before(async (t) => {
  t.sshd = await startSshd()
  t.s = await stage({
    hosts: {
      pve: t.sshd,
      alice: { ...t.sshd, user: 'alice' },
      odd: { ...t.sshd, user: 'odd' },
      shut: { ...t.sshd, user: 'shut' },
    },
    identity: { keyFile: t.sshd.keyFile },
  })
})
exec.after(async (t) => {
  t.s.close()
  await t.sshd.stop()
})
/** How many processes on the host have this word in their command line. */
const alive = async ({ ssh }: Stage, word: string): Promise<number> => {
  const { stdout } = await ssh.exec('pve', ['pgrep', '-fc', '--', word])
  return Number(stdout)
}

exec('a command returns output, errors and exit code', async ({ s }) => {
  const r = await s.ssh.exec('pve', 'echo out; echo err >&2; exit 3')
  assert.equal([r.stdout, r.stderr, r.code, r.signal], ['out\n', 'err\n', 3, null])
  assert.not.ok(r.timedOut || r.truncated || r.lost || r.cancelled)
})

exec('arguments reach the program unchanged, with any characters', async ({ s }) => {
  const words = ['a b', "it's", '$HOME', '`id`', '*', '', '"', '\\', 'x;y', '\n', 'ü']
  const r = await s.ssh.exec('pve', ['printf', '%s|', ...words])
  assert.is(r.stdout, words.map((w) => `${w}|`).join(''))
})

exec('a syntax error in a script fails only that script', async ({ s }) => {
  const r = await s.ssh.exec('pve', 'echo begun; if')
  assert.is(r.code, 2)
  assert.match(r.stderr, /yntax error/)
})

exec('input is passed on and then closed', async ({ s }) => {
  assert.is((await s.ssh.exec('pve', ['cat'], { input: 'a secret\n' })).stdout, 'a secret\n')
  assert.is((await s.ssh.exec('pve', ['cat'])).stdout, '')
})

exec('variables are set for this command only', async ({ s }) => {
  const r = await s.ssh.exec('pve', 'echo "$GREETING"', { env: { GREETING: "it's $me" } })
  assert.is(r.stdout, "it's $me\n")
})

exec('an unknown command returns code 127, as in any shell', async ({ s }) => {
  assert.is((await s.ssh.exec('pve', ['no-such-program'])).code, 127)
})

exec('a command ended by a signal has no exit code', async ({ s }) => {
  const r = await s.ssh.exec('pve', 'kill -KILL $$')
  assert.equal([r.code, r.signal], [null, 'SIGKILL'])
  assert.not.ok(r.lost)
})

exec('binary output arrives unchanged', async ({ s }) => {
  const r = await s.ssh.exec(
    'pve',
    'i=0; while [ $i -lt 256 ]; do printf "\\\\$(printf %o $i)"; i=$((i+1)); done',
  )
  assert.equal(
    [...r.bytes],
    Array.from({ length: 256 }, (_, i) => i),
  )
})

exec('a character split between chunks is decoded, and invalid bytes are marked', async ({ s }) => {
  const r = await s.ssh.exec('pve', 'printf "\\303"; sleep 0.2; printf "\\274 \\377 \\342\\202"')
  assert.is(r.stdout, 'ü \ufffd \ufffd')
})

exec('output is cut at the limit and the remote command is stopped', async ({ s }) => {
  const r = await s.ssh.exec('pve', ['sh', '-c', 'while :; do echo endless-stream-of-words; done'])
  assert.equal([r.truncated, r.timedOut], [true, false])
  assert.is(r.bytes.length, 256 * 1024)
  assert.is(await alive(s, '[e]ndless-stream'), 0)
})

exec('standard error has a limit of its own', async ({ s }) => {
  const r = await s.ssh.exec('pve', 'yes endless-complaint >&2')
  assert.equal([r.truncated, r.timedOut], [true, false])
  assert.ok(r.stderr.length <= 256 * 1024 && r.stderr.length > 250 * 1024)
  assert.is(await alive(s, '[e]ndless-complaint'), 0)
})

exec('a time-out ends the command and its children, even if they ignore TERM', async ({ s }) => {
  const script = `trap '' TERM; (trap '' TERM; sleep 4711) & sleep 4711; sleep 4711`
  const r = await s.ssh.exec('pve', script, { timeoutMs: 300 })
  assert.is(r.timedOut, true)
  assert.is(r.lost, false)
  assert.is(await alive(s, '[s]leep 4711'), 0)
})

exec('cancelling ends the command and its children', async ({ s }) => {
  const stop = new AbortController()
  const running = s.ssh.exec('pve', `trap '' TERM; sleep 4712; sleep 4712`, { signal: stop.signal })
  await until(async () => (await alive(s, '[s]leep 4712')) > 0, 'it runs')
  stop.abort()
  assert.is((await running).cancelled, true)
  assert.is(await alive(s, '[s]leep 4712'), 0)
  const never = await s.ssh.exec('pve', ['true'], { signal: stop.signal })
  assert.equal([never.cancelled, never.lost, never.code], [true, false, null])
})

exec('after a lost connection the host itself ends the command', async ({ s, sshd }) => {
  const wire = await wireTo(sshd)
  const other = await stage({
    hosts: { pve: { ...wire, fingerprint: sshd.fingerprint } },
    identity: { keyFile: sshd.keyFile },
  })
  const running = other.ssh.exec('pve', ['sleep', '4713'], { timeoutMs: 4000 })
  await until(async () => (await alive(s, '[s]leep 4713')) > 0, 'it runs')
  wire.cut()
  assert.is((await running).lost, true)
  await until(async () => (await alive(s, '[s]leep 4713')) === 0, 'it is gone')
  other.close()
  await wire.close()
})

exec('a user without a shell is reported at once', async ({ s }) => {
  const r = await s.ssh.exec('shut', ['hostname'])
  assert.is(r.code, 1)
  assert.match(r.stdout, /not available/)
})

exec('another login shell and another user work as well', async ({ s }) => {
  for (const user of ['alice', 'odd', 'alice', 'odd'])
    assert.is((await s.ssh.exec(user, ['whoami'])).stdout, `${user}\n`)
})

exec('a lost connection is reported as lost, not as code 0', async ({ sshd }) => {
  const wire = await wireTo(sshd)
  const s = await stage({
    hosts: { pve: { ...wire, fingerprint: sshd.fingerprint } },
    identity: { keyFile: sshd.keyFile },
  })
  await s.ssh.exec('pve', ['true'])
  const running = s.ssh.exec('pve', 'echo before; sleep 5')
  await until(() => s.ssh.state()[0]!.running === 1, 'it runs')
  wire.cut()
  const r = await running
  assert.equal([r.lost, r.code, r.timedOut], [true, null, false])
  assert.is((await s.ssh.exec('pve', ['echo', 'again'])).stdout, 'again\n', 'the next one connects')
  s.close()
  await wire.close()
})

exec('unanswered keepalives reveal a frozen connection', async ({ sshd }) => {
  const wire = await wireTo(sshd)
  const s = await stage({
    hosts: { pve: { ...wire, fingerprint: sshd.fingerprint } },
    identity: { keyFile: sshd.keyFile },
    limits: { keepaliveMs: 700, keepaliveCount: 2 },
  })
  await s.ssh.exec('pve', ['true'])
  const running = s.ssh.exec('pve', ['sleep', '20'])
  await until(() => s.ssh.state()[0]!.running === 1, 'it runs')
  wire.freeze()
  const r = await running
  assert.equal([r.lost, r.code], [true, null])
  s.close()
  await wire.close()
})

exec(
  'a connection that freezes before the command starts is closed, and the next one works',
  async ({ sshd }) => {
    const wire = await wireTo(sshd)
    const s = await stage({
      hosts: { pve: { ...wire, fingerprint: sshd.fingerprint } },
      identity: { keyFile: sshd.keyFile },
      limits: { openMs: 2500 },
    })
    await s.ssh.exec('pve', ['true'])
    wire.freeze()
    const r = await s.ssh.exec('pve', ['true'])
    assert.equal([r.lost, r.code, r.cancelled], [true, null, false])
    assert.is((await s.ssh.exec('pve', ['echo', 'again'])).stdout, 'again\n')
    const size = { cols: 80, rows: 24 }
    await s.ssh.pty('pve', size)
    wire.freeze()
    assert.is((await errorOf(s.ssh.pty('pve', size))).kind, 'timeout')
    const pty = await s.ssh.pty('pve', size)
    pty.close()
    s.close()
    await wire.close()
  },
)

exec(
  'cancelling on a frozen connection returns at once, and the command is stopped when it starts',
  async ({ sshd, s: well }) => {
    const wire = await wireTo(sshd)
    const s = await stage({
      hosts: { pve: { ...wire, fingerprint: sshd.fingerprint } },
      identity: { keyFile: sshd.keyFile },
    })
    await s.ssh.exec('pve', ['true'])
    wire.freeze()
    const stop = new AbortController()
    const running = s.ssh.exec('pve', ['sleep', '4242.5'], { signal: stop.signal })
    await until(() => s.ssh.state()[0]!.running === 1, 'it is being opened')
    stop.abort()
    const r = await running
    assert.equal([r.cancelled, r.lost, r.code], [true, true, null])
    wire.thaw()
    await s.ssh.exec('pve', ['true'])
    await until(async () => (await alive(well, 'sleep 4242[.]5')) === 0, 'none is left')
    s.close()
    await wire.close()
  },
)

exec.run()
