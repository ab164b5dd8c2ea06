/** Earlier releases let a check pass in a copy on HTTP 500, so their tests prove less than they say. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { createTestStore } from '../../lib/jobs/backups/test-store.ts'
import { root, withFolder } from '../cli/driver.ts'

const test = suite('restore tests of earlier releases')
const BEFORE = 68

test('they show only that the copy boots', () =>
  withFolder(async (folder) => {
    const db = await openDb(join(folder, 'jarvis.db'))
    const all = readMigrations(join(root, 'migrations'))
    migrate(db, all.slice(0, BEFORE))
    db.run(
      "insert into restore_tests (guest, at, outcome, proof, text) values ('303', 1, 'passed', 'checks', '1 check passed')",
    )
    migrate(db, all)
    const tests = createTestStore(db)
    tests.add(undefined, 303, { at: 2, outcome: 'passed', proof: 'checks', text: '1 check passed' })
    assert.equal(
      tests.of(undefined, 303).map(({ proof }) => proof),
      ['checks', 'boot'],
    )
    db.close()
  }))

test.run()
