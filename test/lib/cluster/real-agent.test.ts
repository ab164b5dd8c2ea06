/** The script that calls a guest agent, with the real qemu-ga on a socket of its own. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { askAgent } from '../../../lib/cluster/inside/agent.ts'
import { lookInto } from '../../../lib/cluster/inside/look.ts'
import { guestScript, runOn } from '../../../lib/cluster/machine.ts'
import { missing, suiteNeeding } from '../../support/requirements.ts'
import { until } from '../../support/until.ts'

const test = suiteNeeding('the real guest agent', missing('qemu-ga') ?? missing('perl'))

const VM = { kind: 'qemu', node: 'pve', vmid: 101 }
const { signal } = new AbortController()

/** This machine must never be frozen or shut down. */
const BLOCKED = ['fsfreeze-freeze', 'fsfreeze-freeze-list', 'shutdown']

test.before.each((t) => {
  t.folder = mkdtempSync(join(tmpdir(), 'jarvis-qga-'))
  const socket = join(t.folder, '101.qga')
  t.socket = socket
  t.ssh = {
    exec: (_, [program, ...words], options) =>
      new Promise((resolve) => {
        const here = words.map((word) => word.replaceAll('/run/qemu-server', t.folder))
        execFile(program, here, (error, stdout, stderr) =>
          resolve({ code: error?.code ?? 0, stdout, stderr }),
        )
          .stdin.on('error', () => {})
          .end(options?.input)
      }),
  }
  t.start = async (...blocked) => {
    const block = [...BLOCKED, ...blocked].map((name) => `guest-${name}`).join()
    const files = ['-t', t.folder, '-f', join(t.folder, 'pid'), '-l', join(t.folder, 'log')]
    t.agent = spawn('qemu-ga', ['-m', 'unix-listen', '-p', socket, '-b', block, ...files])
    await until(() => existsSync(socket))
  }
  t.stop = async () => {
    if (!t.agent?.kill('SIGKILL')) return
    await once(t.agent, 'exit')
    rmSync(socket)
  }
  t.run = (body, more) =>
    runOn(t.ssh, VM, { script: guestScript('test', body), timeoutMs: 20_000, ...more })
})
test.after.each(async (t) => {
  await t.stop()
  rmSync(t.folder, { recursive: true })
})

test('a script gets a long input unchanged', async (t) => {
  await t.start()
  const input = `$HOME \\ 'é'\n${'a'.repeat(350_000)}\n`
  assert.is(
    (await t.run('read -r line; echo "$line"; wc -c', { input })).stdout,
    "$HOME \\ 'é'\n350001\n",
  )
})

test('a script gets its words in any script, and cannot read its own rest', async (t) => {
  await t.start()
  const args = ['Menü öffnen', '欢迎', '-n', 'a"\\\n$(id)', '']
  const { code, stdout, stderr } = await t.run(`cat; printf '%s|' "$@"\necho é >&2; exit 7`, {
    args,
  })
  assert.equal([code, stdout, stderr], [7, `${args.join('|')}|`, 'é\n'])
})

test('a request that another client has cut off does no harm', async (t) => {
  await t.start()
  const other = connect(t.socket).end('{"execute":"guest-exec","arguments":{"path":"ec')
  await once(other.resume(), 'close')
  assert.is((await t.run('echo well')).stdout, 'well\n')
})

test('a script that outlasts its time has timed out', async (t) => {
  await t.start()
  const { code, timedOut } = await t.run(`until [ ! -d ${t.folder} ]; do sleep 0.1; done`, {
    timeoutMs: 1000,
  })
  assert.equal([code, timedOut], [null, true])
})

test('an agent that is restarted during a script reports that as an error', async (t) => {
  await t.start()
  const mark = join(t.folder, 'runs')
  const running = t.run(`touch ${mark}; while [ -e ${mark} ]; do sleep 0.1; done`)
  await until(() => existsSync(mark))
  await t.stop()
  await t.start()
  assert.is((await running).agent.is, 'error')
})

test('an absent agent and a blocked command have their names', async (t) => {
  assert.is(await lookInto(t.ssh, VM, 0, signal), 'no-agent')
  await t.start('exec')
  assert.is(await lookInto(t.ssh, VM, 0, signal), 'exec-disabled')
  assert.equal(await askAgent(t.ssh, VM, 'fsfreeze-status'), { is: 'answer', value: 'thawed' })
})

test.run()
