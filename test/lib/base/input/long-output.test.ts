/** The scripts that keep the output of a build, in the shell of this machine. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock as clock } from '../../../../lib/base/clock.ts'
import {
  type GuestShell,
  runScript,
} from '../../../../lib/workspaces/environments/build/guest-script.ts'
import { createLocalShell } from '../../../support/local-shell.ts'

const output = suite('output of a build script')

const follow = async (text: string) => {
  const local = createLocalShell()
  const inHome = (word: string) =>
    word.replaceAll('/var/lib/jarvis', local.home).replace('HOME=/root', `HOME=${local.home}`)
  const shell: GuestShell = {
    exec: (host, command, options) => local.exec(host, [command].flat().map(inHome), options),
  }
  let log = ''
  const onOutput = (piece: string) => {
    log += piece
  }
  const { signal } = new AbortController()
  const script = { name: 'build', hash: '1', text, user: 'root', timeoutMs: 60_000 }
  try {
    const code = await runScript(script, { shell, host: 'box', clock, signal, onOutput })
    return { code, log }
  } finally {
    local.close()
  }
}

output('a long one keeps its beginning and its end, and counts the rest', async () => {
  const { code, log } = await follow(
    'seq -f "compiling file number %g of the project" 130000; echo REASON; exit 1',
  )
  const lines = Array.from(
    { length: 130_000 },
    (_, i) => `compiling file number ${i + 1} of the project\n`,
  )
  const whole = `${lines.join('')}REASON\n`
  const [head = '', left, tail = ''] = log.split(/\n\[(\d+) bytes of output are left out here\]\n/)
  assert.is(code, 1)
  assert.ok(whole.startsWith(head) && head.length >= 3_000_000)
  assert.ok(whole.endsWith(tail) && tail.length >= 128_000)
  assert.is(head.length + Number(left) + tail.length, whole.length)
})

output('it ends although a daemon keeps its output open', async () => {
  const { code, log } = await follow('tail -f /dev/null & echo $!')
  assert.match(log, /^\d+\n$/)
  process.kill(Number(log))
  assert.is(code, 0)
})

output.run()
