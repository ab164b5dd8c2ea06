/** How a command is wrapped, and how its process id is found in what comes back. */
import { spawnSync } from 'node:child_process'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError } from '../../../../lib/base/errors.ts'
import {
  createMarkerReader,
  createStartReader,
  killCommand,
  quote,
  wrapCommand,
} from '../../../../lib/cluster/ssh/command.ts'

const command = suite('ssh command')
const timeoutMs = 30_000

const through = (line: string, shell = 'bash') =>
  spawnSync(shell, ['-c', line], { encoding: 'utf8' })

command('both forms give the program its words as they are, in any POSIX shell', () => {
  const words = ['a b', "it's", '$HOME', '`id`', '*', '', '"', '\\', '-n', 'x;y', '\n', 'ü', '!!']
  for (const shell of ['sh', 'bash'])
    for (const isPosix of [false, true]) {
      const { line, marker: mark } = wrapCommand(['printf', '%s|', ...words], {
        timeoutMs,
        isPosix,
      })
      const { stdout, stderr, status } = through(line, shell)
      assert.is(stdout, `${mark}\n${words.map((w) => `${w}|`).join('')}`)
      assert.is(status, 0)
      assert.match(stderr, new RegExp(`^${mark}\\d+ `))
    }
})

command('programs are found where shells without a terminal do not look', () => {
  for (const [PATH, expected] of [
    ['/usr/bin:/bin', '/usr/bin:/bin:/usr/local/sbin:/usr/local/bin:/snap/bin:/opt/bin'],
    ['', '/usr/bin:/bin:/usr/local/sbin:/usr/local/bin:/snap/bin:/opt/bin'],
  ])
    for (const isPosix of PATH ? [false, true] : [true]) {
      const { line, marker: mark } = wrapCommand('echo "$PATH"', { timeoutMs, isPosix })
      const { stdout } = spawnSync('/bin/sh', ['-c', line], { encoding: 'utf8', env: { PATH } })
      assert.is(stdout, `${mark}\n${expected}\n`)
    }
})

command('the id is that of the process which the command becomes', () => {
  const { line, marker: mark } = wrapCommand('echo $PPID', { timeoutMs })
  const { stdout, stderr } = through(line)
  const reader = createMarkerReader(mark)
  assert.is(String(reader.read(Buffer.from(stderr))), '')
  const output = createStartReader(mark).read(Buffer.from(stdout))
  assert.is(reader.pid(), Number(output), 'it is the parent: timeout')
})

command('the mark is found whatever stands before it and however it is cut', () => {
  const { marker: mark } = wrapCommand(['true'], { timeoutMs })
  const text = Buffer.from(`motd says hello\n${mark}4711 /bin/bash\nand then\n`)
  for (let cut = 0; cut <= text.length; cut++) {
    const reader = createMarkerReader(mark)
    const parts = [
      reader.read(text.subarray(0, cut)),
      reader.read(text.subarray(cut)),
      reader.rest(),
    ]
    assert.is(String(Buffer.concat(parts)), 'motd says hello\nand then\n')
    assert.equal([reader.pid(), reader.shell()], [4711, '/bin/bash'])
  }
})

command(
  'a greeting before the command is dropped, however long it is and however it is cut',
  () => {
    const { marker: mark } = wrapCommand(['true'], { timeoutMs })
    const text = Buffer.from(`Welcome to docker01!${mark}\nrunning\n`)
    for (let cut = 0; cut <= text.length; cut++) {
      const reader = createStartReader(mark)
      const parts = [reader.read(text.subarray(0, cut)), reader.read(text.subarray(cut))]
      assert.is(String(Buffer.concat(parts)), 'running\n')
      assert.is(String(reader.rest()), '')
    }
    const drawing = createStartReader(mark)
    for (let i = 0; i < 50; i++) assert.is(drawing.read(Buffer.alloc(70_000, 'x')).length, 0)
    assert.is(String(drawing.read(Buffer.from(`${mark}\nrunning\n`))), 'running\n')
    const never = createStartReader(mark)
    never.read(Buffer.from('This account is currently not available.\n'))
    assert.equal(
      [never.hasStarted(), String(never.rest())],
      [false, 'This account is currently not available.\n'],
    )
  },
)

command('words that a host makes up are no process id', () => {
  for (const said of ['1', '0', '-1', '99999999999', '4711; reboot', '$(id)', '']) {
    const reader = createMarkerReader('m:')
    reader.read(Buffer.from(`m:${said}\n`))
    assert.is(reader.pid(), undefined, said)
  }
})

command('a host that never says it gets its words through all the same', () => {
  const reader = createMarkerReader('m:')
  const much = Buffer.alloc(70_000, 'x')
  assert.is(reader.read(much).length, 70_000)
  assert.is(String(reader.read(Buffer.from('more'))), 'more')
})

command('what no process can be given is refused', () => {
  const refused = (work: () => unknown) =>
    assert.throws(work, (e: unknown) => e instanceof AppError && e.kind === 'invalid')
  refused(() => wrapCommand([], { timeoutMs }))
  refused(() => wrapCommand([''], { timeoutMs }))
  refused(() => wrapCommand(['a\0b'], { timeoutMs }))
  refused(() => wrapCommand(['true'], { timeoutMs, env: { 'A B': '1' } }))
  refused(() => wrapCommand(['true'], { timeoutMs, env: { 'X;reboot': '1' } }))
  assert.is(quote("it's"), `'it'\\''s'`)
  assert.match(killCommand(4711), /kill -"\$1" -4711 /)
})

command.run()
