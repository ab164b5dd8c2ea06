/** `jarvis secret`, and secrets in backups: only on request, and back where they were. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { demoEnv, run, withFolder } from './driver.ts'
import { besideDemo } from './servers.ts'

const secret = suite('jarvis secret')
const PLANTED = 'planted-0123456789'

const storeAndRemove = async (folder: string) => {
  const env = demoEnv(folder)
  const set = await run(['secret', 'set', 'claude-key'], { env, piped: `${PLANTED}\n` })
  assert.equal([set.code, set.out], [0, 'claude-key is stored.'])
  const file = join(folder, 'lab/secrets.json')
  assert.match(readFileSync(file, 'utf8'), PLANTED)
  const typed = await run(['secret', 'set', 'mail-password'], { env, answers: [PLANTED] })
  assert.match(typed.err, 'The value of mail-password')
  const listed = await run(['secret'], { env })
  assert.match(listed.out, /^claude-key {2}\(set \d+\s*s ago by command line; never used\)$/m)
  const json = await run(['secret', 'list', '--json'], { env })
  assert.is(JSON.parse(json.out)[1].name, 'mail-password')
  assert.is((await run(['secret', 'remove', 'mail-password'], { env })).code, 0)
  assert.is((await run(['secret', 'remove', 'mail-password'], { env })).code, 1)
  for (const { out, err } of [set, typed, listed, json]) assert.not.match(out + err, 'planted')
}

secret('without a server: set from a pipe or a prompt, list, remove', () =>
  withFolder(storeAndRemove),
)

secret('through the running server: the same', () =>
  withFolder((folder) => besideDemo(folder, () => storeAndRemove(folder))),
)

secret('a secret as an argument is refused and not repeated', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    for (const words of [
      ['set', 'claude-key', PLANTED],
      ['set', 'claude-key', `--value=${PLANTED}`],
      [PLANTED],
      ['list', PLANTED],
      ['set', `claude-key=${PLANTED}`],
    ]) {
      const { code, out, err } = await run(['secret', ...words], { env, piped: 'x' })
      assert.is.not(code, 0, words.join(' '))
      assert.not.match(out + err, 'planted')
    }
    assert.not.ok(existsSync(join(folder, 'lab/secrets.json')))
  }),
)

secret('a backup holds secrets only if asked, and restore puts them back privately', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    const file = join(folder, 'lab/secrets.json')
    await run(['secret', 'set', 'claude-key'], { env, piped: PLANTED })
    const [plain, whole] = [join(folder, 'plain.db'), join(folder, 'whole.db')]
    assert.is((await run(['backup', plain], { env })).code, 0)
    const made = await run(['backup', whole, '--with-secrets'], { env })
    assert.is(made.code, 0, made.err)
    assert.not.match(readFileSync(plain, 'latin1'), 'planted')
    assert.match(readFileSync(whole, 'latin1'), PLANTED)
    assert.is(statSync(whole).mode & 0o777, 0o600)
    await run(['secret', 'set', 'claude-key'], { env, piped: 'a newer one' })
    assert.is((await run(['restore', plain], { env })).code, 0)
    assert.match(readFileSync(file, 'utf8'), 'a newer one')
    const restored = await run(['restore', whole], { env })
    assert.match(restored.out, 'secrets.json')
    assert.match(readFileSync(file, 'utf8'), PLANTED)
    assert.is(statSync(file).mode & 0o777, 0o600)
    assert.match(readFileSync(`${file}.replaced`, 'utf8'), 'a newer one')
    const database = readFileSync(join(folder, 'lab/jarvis.db'), 'latin1')
    assert.not.match(database, 'planted', 'the next backup has none')
  }),
)

secret.run()
