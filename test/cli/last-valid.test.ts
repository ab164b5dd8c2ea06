import { rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { loadConfig } from '../../lib/base/config/config.ts'
import { keepLastValid, loadOrLastValid } from '../../lib/base/config/last-valid.ts'
import { dataFilesIn } from '../../lib/base/db/backup-files.ts'
import { silentLog } from '../../lib/base/log.ts'
import { until } from '../support/until.ts'
import { launch, root, run, withFolder } from './driver.ts'

const test = suite('the last valid configuration')

const GOOD = `server: { host: 127.0.0.1 }
cluster:
  nodes: [{ name: pve, address: "127.0.0.1:9", fingerprint: "${'AB:'.repeat(31)}AB" }]
  tokens: [{ id: "a@pve!b", secretFile: token, roles: [audit] }]
`

const configure = (folder: string) => {
  const file = join(folder, 'jarvis.yaml')
  writeFileSync(file, GOOD)
  writeFileSync(join(folder, 'token'), 'the-token')
  const data = join(folder, 'data')
  return {
    file,
    env: { JARVIS_CONFIG: file, JARVIS_DATA: data, JARVIS_SETUP: '1', JARVIS_PORT: '0' },
  }
}

test('a service keeps watching after a faulty edit, and a start by hand exits', () =>
  withFolder(async (folder) => {
    const { file, env } = configure(folder)
    const serve = async (work: () => unknown) => {
      const child = launch(['serve'], { ...env, JARVIS_SERVICE: '1' })
      try {
        assert.not.match(await child.said(/^Jarvis is ready.*/m), 'set up')
        await work()
      } finally {
        child.process.kill('SIGTERM')
        await child.ended
      }
    }
    await serve(() => writeFileSync(file, `${GOOD}server: { hosts: [butler] }\n`))
    await serve(() => until(async () => /last valid/.test((await run(['status'], { env })).out)))
    assert.is((await run(['serve'], { env })).code, 2)
    assert.match((await run(['doctor'], { env })).out, /BAD +configuration.*line 5.*last valid/s)
  }))

test('jarvis schedule prints the periodic tasks of the running server', () =>
  withFolder(async (folder) => {
    const { env } = configure(folder)
    const child = launch(['serve'], env)
    try {
      await child.said(/^Jarvis is ready/m)
      assert.match((await run(['schedule'], { env })).out, /send the daily report +14:00 each day/)
      assert.ok(JSON.parse((await run(['schedule', '--json'], { env })).out).tasks.length > 10)
    } finally {
      child.process.kill('SIGTERM')
      await child.ended
    }
  }))

test('no fault leads to the set-up, and the reason quotes no value', () =>
  withFolder((folder) => {
    const { file, env } = configure(folder)
    const load = (text: string) => {
      writeFileSync(file, text)
      return loadOrLastValid({ root, env })
    }
    assert.throws(() => load(`${GOOD}nonsense: 1`), /line 5/)
    keepLastValid(load(GOOD), silentLog)
    for (const line of ['apiKey: planted', 'apiKey:planted', 'llm: { planted }', 'llm: *planted']) {
      const { fallback } = load(GOOD + line)
      assert.match(fallback.reason, 'line 5')
      assert.not.match(fallback.reason, 'planted')
      assert.is(statSync(fallback.copy).mode & 0o777, 0o600)
    }
    assert.is(load('').cluster.tokens[0].secret, 'the-token')
    assert.equal(dataFilesIn(env.JARVIS_DATA, { withSecrets: false, except: [] }).paths, [])
    rmSync(file)
    assert.is(loadOrLastValid({ root, env }).mode, 'real')
    assert.throws(() => loadConfig({ root, env }), /is missing/)
  }))

test.run()
