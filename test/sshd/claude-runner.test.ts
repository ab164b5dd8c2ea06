/** The detached runner on a real sshd: lost connections, restarts, signals, a full disk. */

import * as assert from 'uvu/assert'
import type { RunEnd } from '../../lib/cluster/detach.ts'
import { createRunner, type Runner } from '../../lib/workspaces/agents/runner.ts'
import { type Stage, stage } from '../lib/cluster/ssh/ssh-client.ts'
import { type Beat, ends, playedClaude, says, start } from '../support/played-claude.ts'
import { suiteNeeding } from '../support/requirements.ts'
import { until } from '../support/until.ts'
import { noSshd, type Sshd, startSshd } from './servers.ts'

const runs = suiteNeeding<{ sshd: Sshd; s: Stage; runner: Runner }>('claude runner', noSshd())
const sh = (beats: Beat[]) => ({
  folder: '~/app',
  args: ['sh', '-c', playedClaude(beats)],
  env: {},
})
const at = (name: string) => ({ host: 'dev', name })

runs.before(async (t) => {
  t.sshd = await startSshd({ address: '127.0.0.13' })
  t.s = await stage({ hosts: { dev: t.sshd }, identity: { keyFile: t.sshd.keyFile } })
  t.runner = createRunner(t.s.ssh)
})
runs.after(async (t) => {
  t.s.close()
  await t.sshd.stop()
})

const readAll = async (runner: Runner, name: string, from = 0) => {
  const pieces: Buffer[] = []
  let end: RunEnd | undefined
  for (let offset = from; end === undefined; ) {
    const piece = await runner.read(at(name), offset)
    pieces.push(piece.bytes)
    offset += piece.bytes.length
    end = piece.end
  }
  return { text: Buffer.concat(pieces).toString(), end }
}

runs('a run survives the loss of its connection while it waits for an answer', async (t) => {
  const long = { sh: `head -c 600000 /dev/zero | tr '\\0' x; echo` }
  const launch = { ...sh([start, 'in', says('ä'), long, 'in', ends()]), input: 'hello\n' }
  await t.runner.start(at('one'), launch)
  await t.runner.start(at('one'), launch)
  const first = await t.runner.read(at('one'), 0)
  assert.match(first.bytes.toString(), /"init"/)

  t.s.close()
  t.s = await stage({ hosts: { dev: t.sshd }, identity: { keyFile: t.sshd.keyFile } })
  t.runner = createRunner(t.s.ssh)
  await t.runner.send(at('one'), `it's "$HOME"\n`)
  await t.runner.closeInput(at('one'))
  const rest = await readAll(t.runner, 'one', first.bytes.length)
  assert.equal(rest.end, { code: 0 })
  const { stdout: asked } = await t.s.ssh.exec('dev', 'cat ~/asked')
  assert.is(asked, `hello\nit's "$HOME"\n`)
  const { stdout: sum } = await t.s.ssh.exec('dev', 'sha256sum <~/.jarvis/runs/one/out')
  const { createHash } = await import('node:crypto')
  const joined = createHash('sha256').update(first.bytes).update(rest.text).digest('hex')
  assert.is(joined, sum.slice(0, 64), 'the parts join to the same bytes')
})

runs('SIGINT comes first, so that the costs are written; SIGKILL last', async ({ runner }) => {
  const trap = { sh: `trap 'echo "costs"; exit 0' INT; while :; do sleep 0.05; done` }
  await runner.start(at('polite'), { ...sh([start, trap]), input: '' })
  await runner.read(at('polite'), 0)
  await runner.stop(at('polite'))
  const polite = await readAll(runner, 'polite')
  assert.match(polite.text, /costs\n$/)
  assert.equal(polite.end, { code: 0 })
})

runs('a process that vanished with its container is lost, not silent', async ({ runner, s }) => {
  await runner.start(at('gone'), { ...sh([start, 'in']), input: '' })
  await until(async () => (await runner.read(at('gone'), 0)).bytes.length > 0, 'it runs')
  const kill = 'kill -s KILL $(ps -o ppid= $(cat pid)) $(cat keeper); kill -s KILL -- -$(cat pid)'
  await s.ssh.exec('dev', `cd ~/.jarvis/runs/gone; ${kill}`)
  const { end } = await readAll(runner, 'gone')
  assert.is(end, 'lost')
})

runs('a secret is neither on the command line nor left in a file', async ({ runner, s }) => {
  const env = { ANTHROPIC_API_KEY: `it's-hidden` }
  await runner.start(at('key'), { ...sh([start, 'in']), env, input: '' })
  await runner.read(at('key'), 0)
  const { stdout } = await s.ssh.exec(
    'dev',
    'cat ~/env; ps -eo args; grep -rl hidde[n] ~/.jarvis; :',
  )
  assert.match(stdout, /ANTHROPIC_API_KEY=it's-hidden\n/)
  assert.is(stdout.match(/hidden/g)!.length, 1)
  await runner.stop(at('key'))
  await runner.remove(at('key'))
  assert.is((await s.ssh.exec('dev', 'ls ~/.jarvis/runs/key')).code, 2)
})

runs('a full disk is told at the start', async ({ runner, s }) => {
  await s.ssh.exec('dev', 'head -c 100000000 /dev/zero >~/filler; :')
  const launch = { ...sh([start]), input: 'x'.repeat(1_000_000) }
  const error = await runner.start(at('full'), launch).catch((e) => e)
  await s.ssh.exec('dev', 'rm ~/filler')
  assert.match(String(error), /No space left/)
})

runs.run()
