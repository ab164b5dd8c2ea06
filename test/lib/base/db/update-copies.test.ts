/** The copies from before an update hold what later releases encrypt. */
import { readdirSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { days } from '../../../../lib/base/clock.ts'
import { deleteOldUpdateCopies } from '../../../../lib/base/db/update-copies.ts'
import { withFolder } from '../../../cli/driver.ts'

test('they are deleted after a month, and nothing else is', () =>
  withFolder(async (folder) => {
    const now = days(20_000)
    const write = (name: string, age: number): void => {
      writeFileSync(join(folder, name), '')
      utimesSync(join(folder, name), new Date(now), new Date(now - days(age)))
    }
    const others = ['before-update.db.mine', 'jarvis.db', 'jarvis.db.replaced-1']
    for (const name of [...others, 'before-update.db', 'jarvis.db.before-56']) write(name, 31)
    write('jarvis.db.before-69', 29)
    assert.is(deleteOldUpdateCopies(folder, now), 2)
    assert.equal(readdirSync(folder).sort(), [...others, 'jarvis.db.before-69'].sort())
  }))

test.run()
