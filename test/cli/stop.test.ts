/** STOP on the command line: pressed by everybody with access to the folder, released with a password. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openDb } from '../../lib/base/db/db.ts'
import { alice } from '../support/cast.ts'
import { demoEnv, run, withFolder } from './driver.ts'
import { besideDemo } from './servers.ts'

const stop = suite('stop and resume')

stop('without a server the stop file is written, and the next server obeys it', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    await run(['user', 'add', alice.name], { env, piped: alice.password })
    const told = await run(['stop', '--reason', 'smoke'], { env })
    assert.is(told.code, 0, told.err)
    const file = join(folder, 'lab', 'STOP')
    assert.ok(existsSync(file))

    const token = await run(['token', 'create', '--name', 'a', '--scope', 'view'], { env })
    await besideDemo(folder, async (url) => {
      const headers = { authorization: `Bearer ${token.out}` }
      const seen = await fetch(`${url}/api/stop`, { headers })
      const state = (await seen.json()) as { pressed: boolean; by: string; reason: string }
      assert.equal([state.pressed, state.by, state.reason], [true, 'command line', 'smoke'])

      assert.is((await run(['resume'], { env, piped: alice.password })).code, 1)
      assert.is((await run(['resume'], { env, answers: ['wrong'] })).code, 1)
      assert.ok(existsSync(file))
      const released = await run(['resume'], { env, answers: [alice.password] })
      assert.is(released.code, 0, released.err)
      assert.not.ok(existsSync(file))

      const again = await run(['stop', '--json'], { env })
      assert.is((JSON.parse(again.out) as { pressed: boolean }).pressed, true)
    })
  }),
)

stop('resume without a server has its own message', () =>
  withFolder(async (folder) => {
    const told = await run(['resume'], { env: demoEnv(folder), answers: [] })
    assert.is(told.code, 3)
    assert.match(told.err, 'No server is running')
  }),
)

stop('repeated wrong passwords cause a delay', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    await run(['user', 'add', alice.name], { env, piped: alice.password })
    await besideDemo(folder, async () => {
      await run(['stop'], { env })
      await run(['resume'], { env, answers: ['a guess'] })
      // The first delay, 5 s, can be over before a busy machine has checked a password.
      const db = await openDb(join(folder, 'lab', 'jarvis.db'))
      db.run('update login_tries set tries = 20')
      db.close()
      await run(['resume'], { env, answers: ['another guess'] })
      const late = await run(['resume'], { env, answers: [alice.password] })
      assert.is(late.code, 1)
      assert.match(late.err, 'Too many failed attempts')
    })
  }),
)

stop.run()
