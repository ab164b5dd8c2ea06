/** Tokens that releases have stored get their owner and their maker. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock as clock, days } from '../../lib/base/clock.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { strongRandom as random } from '../../lib/safety/accounts/secret.ts'
import { createKeys } from '../../lib/safety/accounts/tokens.ts'

const migration = suite('migration of tokens')
const all = readMigrations(join(import.meta.dirname, '../../migrations'))

for (const schema of [14, 35])
  migration(`those of schema ${schema} keep working within the role of their owner`, async () => {
    const db = await openDb(':memory:')
    const soon = clock.now() + days(1)
    migrate(db, all.slice(0, 14))
    db.exec(`insert into accounts (name, password, created_at, password_at) values ('alice', '', 1, 1);
      insert into keys (id, kind, name, hash, scope, made_at, made_by, expires_at, revoked_at, revoked_by) values
      ('a', 'token', 'deploy', x'01', 'admin', 1, 'Alice', null, 5, 'alice'),
      ('b', 'token', 'of the revoked', x'02', 'operate', 2, 'deploy', null, null, null),
      ('c', 'token', 'deploy', x'03', 'admin', 6, 'alice', ${soon}, null, null),
      ('d', 'token', 'child', x'04', 'admin', 7, 'deploy', null, null, null),
      ('e', 'token', 'grandchild', x'05', 'operate', 8, 'child', null, null, null),
      ('f', 'token', 'for an hour', x'06', 'admin', 9, 'alice', 11, null, null),
      ('g', 'token', 'of the expired', x'07', 'operate', 10, 'for an hour', null, null, null),
      ('h', 'token', 'grafana', x'08', 'admin', 12, 'command line', null, null, null)`)
    migrate(db, all.slice(0, schema))
    migrate(db, all)
    const tokens = createKeys({ db, clock, random, kind: 'token' })
    const valid = () =>
      [...'abcdefgh']
        .filter(tokens.isGood)
        .map((id) => [id, tokens.byId(id)?.scope, tokens.byId(id)?.expiresAt])
    db.exec("update accounts set role = 'operate'")
    assert.equal(valid(), [
      ['c', 'operate', soon],
      ['d', 'operate', soon],
      ['e', 'operate', soon],
      ['g', 'operate', null],
      ['h', 'admin', null],
    ])
    tokens.revoke('deploy', 'alice')
    assert.equal(
      valid().map(([id]) => id),
      ['g', 'h'],
    )
    db.close()
  })

migration.run()
