/** Migration 82 rewrites rows that the recordings of the releases do not have. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Db } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { root } from '../cli/driver.ts'
import { dbOf } from '../releases/upgraded.ts'

const test = suite('the last old rows')
const all = readMigrations(join(root, 'migrations'))

const upgradeWith = async (change: string): Promise<Db> => {
  const db = await dbOf('237ead13')
  migrate(db, all.slice(0, 81))
  db.exec(change)
  migrate(db, all)
  return db
}

test('a failed investigation needs no attention, unlike another job', async () => {
  const fail = (target: string): string =>
    `update jobs set needs_attention = 1, target = '${target}' where id = (select min(id) from jobs)`
  const countAfter = async (target: string): Promise<number> =>
    (await upgradeWith(fail(target))).all(
      'select 1 from jobs where needs_attention and target = ?',
      [target],
    ).length
  assert.equal([await countAfter('incident/7'), await countAfter('guest/999')], [0, 1])
})

test('an old card shows its warnings and commands, and a new one is left alone', async () => {
  const upgradePlan = async (plan: object): Promise<unknown> => {
    const db = await upgradeWith(`update approvals set plan = '${JSON.stringify(plan)}'`)
    return JSON.parse(db.first<{ plan: string }>('select plan from approvals')!.plan)
  }
  const checked = ['It has quorum', 'CAREFUL: nothing runs']
  const before = 'wiki 2 -> 1; CAREFUL, that is older'
  assert.equal(await upgradePlan({ checked }), {
    checked,
    showsCalls: true,
    warnings: [checked[1]],
  })
  assert.equal(await upgradePlan({ before }), { before, showsCalls: true, warnings: [before] })
  assert.equal(await upgradePlan({}), { showsCalls: true, warnings: [] })
  assert.equal(await upgradePlan({ checked, isHarmless: false }), { checked, isHarmless: false })
})

test('only a reading without the keys of its raw lines is dropped', async () => {
  const db = await upgradeWith(`delete from guest_settings; insert into guest_settings values
    ('guest/1', '{"lxc":null}', 1), ('guest/2', '{"lxc":null,"lxc.idmap":"***"}', 1), ('guest/3', '{"cores":"2"}', 1)`)
  const left = db.all<{ object: string }>('select object from guest_settings order by 1')
  assert.equal(
    left.map(({ object }) => object),
    ['guest/2', 'guest/3'],
  )
})

test.run()
