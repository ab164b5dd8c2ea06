/** What a backup holds of an authenticator app, and how its owner logs in after a restore. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { sealFormerAppSecrets } from '../../../../lib/base/db/app-secrets.ts'
import { backup } from '../../../../lib/base/db/backup.ts'
import { copyLogin } from '../../../../lib/safety/accounts/copy-login.ts'
import { matchingStep } from '../../../../lib/safety/accounts/factors/totp.ts'
import { planRestore } from '../../../../lib/startup/setup/restore.ts'
import { withFolder } from '../../../cli/driver.ts'
import { openAuth } from '../../../support/auth-site.ts'
import { alice } from '../../../support/cast.ts'
import { codeOf } from '../../../support/factors.ts'

const root = join(import.meta.dirname, '../../../..')
const secret = Buffer.from('the secret of an app')

const openIn = (folder: string, name: string) => {
  mkdirSync(join(folder, name), { recursive: true })
  return openAuth({ file: join(folder, name, 'jarvis.db') })
}
type Opened = Awaited<ReturnType<typeof openIn>>

const enrol = async (folder: string): Promise<Opened> => {
  const old = await openIn(folder, 'old')
  await old.auth.accounts.create(alice)
  assert.ok(old.auth.secondFactors.addApp(1, secret, codeOf(secret, old.clock.now())))
  return old
}

const takesCode = async ({ auth, clock }: Opened): Promise<boolean> =>
  (await auth.secondFactors.check(1, codeOf(secret, clock.now(), 1))) !== undefined

const holdsSecret = (file: string): boolean =>
  (['latin1', 'hex'] as const).some((form) => readFileSync(file).includes(secret.toString(form)))

const restoreIn = async (folder: string, name: string) => {
  const data = join(folder, name)
  mkdirSync(data, { recursive: true })
  const file = join(folder, 'backup.db')
  const plan = await planRestore({ file, root, data, given: [], howToOverwrite: '' })
  await plan.apply()
  return { ...(await openIn(folder, name)), warnings: plan.warnings.join('\n') }
}

test('without secrets, a new machine still asks for a second factor, and takes a recovery code', () =>
  withFolder(async (folder) => {
    const old = await enrol(folder)
    const [code] = await old.auth.recoveryCodes.make(1)
    await backup(old.db.file, join(folder, 'backup.db'))
    assert.not.ok(holdsSecret(join(folder, 'backup.db')))

    const fresh = await restoreIn(folder, 'new')
    const { secondFactors } = fresh.auth
    assert.match(fresh.warnings, /authenticator app of alice.*jarvis user lost-factor alice/)
    assert.ok(secondFactors.isAsked(1) && secondFactors.isAppLost(1))
    assert.not.ok(await takesCode(fresh))
    assert.not.ok(await secondFactors.check(1, codeOf(Buffer.alloc(0), fresh.clock.now(), 1)))
    assert.is(await secondFactors.check(1, code), 'recovery code')
    assert.ok(secondFactors.addApp(1, secret, codeOf(secret, fresh.clock.now())))
    assert.ok(await takesCode(fresh))
  }))

for (const [name, withSecrets] of [
  ['old', false],
  ['new', true],
] as const)
  test(`the app keeps working ${withSecrets ? 'with secrets' : 'on the same machine'}`, () =>
    withFolder(async (folder) => {
      const { db } = await enrol(folder)
      await backup(db.file, join(folder, 'backup.db'), { withSecrets })
      db.close()
      const restored = await restoreIn(folder, name)
      assert.not.match(restored.warnings, 'authenticator')
      assert.ok(await takesCode(restored))
    }))

test('the plain secret of an earlier release is in no such backup, and is encrypted at the start', () =>
  withFolder(async (folder) => {
    const old = await enrol(folder)
    old.db.run('update second_factors set secret = ?', [secret])
    await backup(old.db.file, join(folder, 'backup.db'))
    assert.not.ok(holdsSecret(join(folder, 'backup.db')))
    assert.match((await restoreIn(folder, 'new')).warnings, 'authenticator app of alice')

    sealFormerAppSecrets(old.db)
    old.db.exec('pragma wal_checkpoint(truncate)')
    assert.not.ok(holdsSecret(old.db.file))
    assert.ok(await takesCode(old))
  }))

test('0.6.0 takes no code for a removed secret, and the app can be set up again', () =>
  withFolder(async (folder) => {
    const old = await enrol(folder)
    old.db.run('update second_factors set secret = ?', [secret])
    await backup(old.db.file, join(folder, 'backup.db'))
    const fresh = await restoreIn(folder, 'new')
    const app = fresh.db.first('select secret, last_step as last from second_factors')
    // That release uses whatever is stored as the key.
    const [key, now] = [Buffer.from(app.secret), fresh.clock.now()]
    assert.is(matchingStep(key, codeOf(key, now, 1), { now, last: app.last }), undefined)
    assert.ok(await takesCode(old))
    assert.ok(fresh.auth.secondFactors.addApp(1, secret, codeOf(secret, now)))
    assert.ok(await takesCode(fresh))
  }))

test('the app works in the demo, which has a key of its own', () =>
  withFolder(async (folder) => {
    const [old, demo] = [await enrol(folder), await openIn(folder, 'demo')]
    copyLogin(old.db, demo.db, alice.name, old.clock.now())
    assert.ok(await takesCode(demo))
  }))

test.run()
