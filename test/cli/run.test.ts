import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { commands } from '../../cli/commands.ts'
import { nearest } from '../../lib/base/suggest.ts'
import { root, run, withFolder } from './driver.ts'

const cli = suite('command line')

cli('--version prints only the version with its commit', async () => {
  const { code, out, err } = await run(['--version'])
  assert.equal([code, out.replace(/\+[\da-f]{8,}$/, ''), err], [0, '9.8.7', ''])
})

cli('--help lists every command, the exit codes and the environment', async () => {
  const { code, out } = await run(['--help'])
  assert.is(code, 0)
  for (const name of Object.keys(commands)) assert.match(out, new RegExp(`^  ${name} `, 'm'))
  assert.match(out, 'Exit codes: 0')
  assert.match(out, 'JARVIS_CONFIG')
})

cli('every listed command loads and has a help text', async () => {
  for (const [name, { summary, load }] of Object.entries(commands)) {
    const { command } = await load()
    const { code, out } = await run([name, '--help'])
    assert.is(code, 0, name)
    assert.match(out, summary)
    for (const option of [...Object.keys(command.options), 'json', 'help'])
      assert.match(out, `--${option}`)
  }
})

cli('an unknown command exits with 2 and suggests the nearest', async () => {
  const { code, err, out } = await run(['statsu'])
  assert.is(code, 2)
  assert.is(out, '')
  assert.match(err, 'There is no command "statsu". Did you mean "status"?')
})

cli('a property name of every JavaScript object is not a command', async () => {
  assert.is((await run(['constructor'])).code, 2)
})

cli('an unknown option exits with 2 and suggests the nearest', async () => {
  const { code, err } = await run(['token', 'create', '--scop', 'view'])
  assert.is(code, 2)
  assert.match(err, 'There is no option --scop. Did you mean --scope?')
})

cli('an option without its value and a surplus argument exit with 2', async () => {
  assert.is((await run(['token', 'create', '--name'])).code, 2)
  const { code, err } = await run(['backup', 'a', 'b'])
  assert.is(code, 2)
  assert.match(err, '"b" is one argument too many.')
})

cli('with --json an error is JSON on standard output too', async () => {
  const { code, out } = await run(['token', 'create', '--json'])
  assert.is(code, 2)
  assert.is(JSON.parse(out).error.kind, 'invalid')
})

cli('status without a server exits with 3 and says how to start one', async () => {
  await withFolder(async (folder) => {
    const { code, err } = await run(['status'], { env: { JARVIS_DATA: folder } })
    assert.is(code, 3)
    assert.match(err, 'jarvis serve')
  })
})

cli('a command loads only what it needs: no static import of the lab or the server', () => {
  const statics = (file: string): string[] =>
    [
      ...readFileSync(join(root, file), 'utf8').matchAll(
        /^import (?!type)[^']*? from '(\.[^']+)'/gms,
      ),
    ].map((m) => join(file, '..', m[1]!))
  const seen = new Set<string>()
  const walk = (file: string) => {
    if (seen.has(file)) return
    seen.add(file)
    for (const next of statics(file)) walk(next)
  }
  walk('cli/main.ts')
  const heavy = [...seen].filter((f) =>
    /^(lab|routes|views|lib\/\w+\/(setup|db|proxmox|accounts))\/|^jarvis/.test(f),
  )
  assert.equal(heavy, [])
  walk('cli/commands/serve.ts')
  assert.equal(
    [...seen].filter((f) => /^(lab|lib\/startup\/setup)\/|^jarvis/.test(f)),
    [],
  )
  assert.ok(seen.has('cli/commands.ts'), 'the walk follows imports')
})

cli('the nearest name covers typing errors, not guesses', () => {
  const names = ['status', 'setup', 'serve', 'restore']
  assert.is(nearest('stauts', names), 'status')
  assert.is(nearest('SERV', names), 'serve')
  assert.is(nearest('rest', names), 'restore')
  assert.is(nearest('xyz', names), undefined)
})

cli.run()
