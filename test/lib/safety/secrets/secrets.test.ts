/** The secret store on its file: durable, private, audited, and never overwritten when damaged. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { diskFullError } from '../../../../lib/base/db/disk-full.ts'
import type { AppError } from '../../../../lib/base/errors.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import { createAuditLog } from '../../../../lib/safety/audit/audit-log.ts'
import { createSecrets, type Secrets } from '../../../../lib/safety/secrets/secrets.ts'
import { openAuth } from '../../../support/auth-site.ts'
import { NOON } from '../../../support/clock.ts'
import { testSecrets } from '../../../support/secrets.ts'

type Bed = Awaited<ReturnType<typeof openAuth>> & { folder: string; secrets: Secrets }
const store = suite<Bed>('secret store')

store.before.each(async (t) => {
  Object.assign(t, await openAuth())
  t.folder = mkdtempSync(join(tmpdir(), 'jarvis-secrets-'))
  t.secrets = testSecrets({ ...t, data: t.folder })
})
store.after.each((t) => {
  t.secrets.close()
  t.db.close()
  rmSync(t.folder, { recursive: true, force: true })
})

const refused = (work: () => unknown): AppError => {
  try {
    work()
  } catch (error) {
    return error as AppError
  }
  throw new Error('it was not refused')
}
const uses = (t: Bed) =>
  createAuditLog(t)
    .list({ limit: 100 })
    .filter((row) => row.what === 'secret.use')
    .map(({ target, args }) => ({ target, ...args }))
    .reverse()

store('on a full disk only an urgent use gets the secret, and is recorded later', async (t) => {
  t.secrets.set('alert-1', 'hunter2', 'alice')
  const auditLog = createAuditLog(t)
  let isFull = true
  const write: typeof auditLog.write = (row) => {
    if (isFull) throw diskFullError(t.folder, undefined)
    return auditLog.write(row)
  }
  const secrets = createSecrets({
    ...{ data: t.folder, given: [], needed: [], clock: t.clock, log: silentLog },
    auditLog: { ...auditLog, write },
  })
  assert.match(refused(() => secrets.read('alert-1', { usedBy: 'model' })).message, 'disk is full')
  assert.is(secrets.read('alert-1', { usedBy: 'alert', isUrgent: true }), 'hunter2')
  await t.clock.advance(hours(1))
  isFull = false
  await t.clock.advance(hours(1))
  assert.equal(uses(t), [{ target: 'secret/alert-1', usedFor: 'alert', uses: 1, lastAt: NOON }])
})

store('a secret is on disk when set returns, and only its owner can read the file', (t) => {
  t.secrets.set('mail-password', ' hunter2 \n', 'alice')
  const file = join(t.folder, 'secrets.json')
  assert.is(statSync(file).mode & 0o777, 0o600)
  assert.equal(readdirSync(t.folder), ['secrets.json'], 'no half-written file stays')
  const later = testSecrets({ ...t, data: t.folder })
  assert.is(later.read('mail-password', { usedBy: 'mail' }), 'hunter2')
  assert.equal(later.list(), [
    {
      name: 'mail-password',
      stored: { setAt: NOON, setBy: 'alice' },
      source: undefined,
      isNeeded: false,
      lastUse: { at: NOON, usedFor: 'mail' },
    },
  ])
  later.remove('mail-password')
  assert.is(t.secrets.read('mail-password', { usedBy: 'mail' }), undefined)
  assert.is(refused(() => t.secrets.remove('mail-password')).kind, 'not-found')
  later.close()
})

store(
  'each use is in the audit log: the first at once, the others of the hour together',
  async (t) => {
    t.secrets.set('claude-key', 'planted', 'alice')
    for (let i = 0; i < 4; i++) t.secrets.read('claude-key', { usedBy: 'Claude: chat' })
    t.secrets.read('claude-key', { usedBy: 'Claude: title' })
    t.secrets.read('nothing', { usedBy: 'Claude: chat' })
    const first = [
      { target: 'secret/claude-key', usedFor: 'Claude: chat' },
      { target: 'secret/claude-key', usedFor: 'Claude: title' },
    ]
    assert.equal(uses(t), first)
    await t.clock.advance(hours(1))
    assert.equal(uses(t), [...first, { ...first[0], uses: 3, lastAt: NOON }])
    t.secrets.read('claude-key', { usedBy: 'Claude: chat' })
    await t.clock.advance(minutes(2))
    t.secrets.read('claude-key', { usedBy: 'Claude: chat' })
    t.secrets.close()
    assert.is(uses(t).length, 5, 'a stop loses no use')
    const { lastUse } = testSecrets({ ...t, data: t.folder }).list()[0]!
    assert.equal(lastUse, { at: t.clock.now(), usedFor: 'Claude: chat' }, 'known after a restart')
  },
)

store('a value from outside wins, and is shown with its source', (t) => {
  const given = [{ name: 'claude-key', value: 'outside', source: 'JARVIS_CLAUDE_KEY' }]
  const secrets = testSecrets({ ...t, data: t.folder, given, needed: ['local-key'] })
  secrets.set('claude-key', 'inside', 'alice')
  assert.is(secrets.read('claude-key', { usedBy: 'test' }), 'outside')
  const [claude, local] = secrets.list()
  assert.equal([claude!.source, claude!.stored?.setBy], ['JARVIS_CLAUDE_KEY', 'alice'])
  assert.equal([local!.isNeeded, local!.stored, secrets.has('local-key')], [true, undefined, false])
  secrets.close()
})

store('a damaged file is reported without its content, and never changed', (t) => {
  t.secrets.set('claude-key', 'planted', 'alice')
  const file = join(t.folder, 'secrets.json')
  for (const text of [
    readFileSync(file, 'utf8').replace('}', ''),
    'planted',
    '{"version":1,"secrets":{"claude-key":"planted"}}',
    '{"version":2,"secrets":{}}',
    '',
  ]) {
    writeFileSync(file, text)
    for (const work of [
      () => t.secrets.read('claude-key', { usedBy: 'test' }),
      () => t.secrets.list(),
      () => t.secrets.set('mail-password', 'x', 'alice'),
      () => t.secrets.remove('claude-key'),
    ]) {
      const error = refused(work)
      assert.is(error.kind, 'conflict')
      assert.match(error.message, `${file} is damaged`)
      assert.not.match(JSON.stringify([error.message, error.next, String(error.cause)]), 'planted')
    }
    assert.is(t.secrets.has('claude-key'), false)
    assert.is(readFileSync(file, 'utf8'), text)
  }
})

store('names and values are checked, and no error repeats them', (t) => {
  for (const name of [
    '',
    'PLANTED',
    'planted key',
    '../planted',
    '__proto__',
    'constructor-',
    'a--b',
  ])
    assert.not.match(
      refused(() => t.secrets.set(name, 'x', 'alice')).message + name.slice(0, 0),
      /planted/i,
    )
  assert.is(refused(() => t.secrets.set('mail-password', ' \n', 'alice')).kind, 'invalid')
  const long = refused(() => t.secrets.set('mail-password', 'planted'.repeat(3000), 'alice'))
  assert.not.match(long.message, 'planted')
  assert.is(t.secrets.read('constructor', { usedBy: 'test' }), undefined)
  assert.equal(t.secrets.list(), [])
})

store.run()
