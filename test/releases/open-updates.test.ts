/** The running updates of releases, as `record-updates.ts` has recorded them, go on as trials. */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { seconds } from '../../lib/base/clock.ts'
import { updateSuite } from '../support/update-scene.ts'
import { readPacked, writeRelease } from './dump.ts'
import { schemaOf } from './upgraded.ts'

const { test, open } = updateSuite('the updates of releases')

const ENDINGS = {
  nothing: /^302 wiki (?:is up to date|has no)/,
  good: /^302 wiki is updated: 1 package\. It is on probation/,
  // These releases have planned no backup before a rollback.
  bad: /its rollback waits for you.* is not rolled back, although/,
  'bad: Result': /^302 wiki is rolled back .* It works again/,
  release: /^302 wiki now has Debian 13\. It is on probation/,
  'bad image': /^302 wiki runs its old images again.* It works again/,
}

for (const release of ['237ead13', '5c7f11aa'])
  for (const [name, recorded] of Object.entries(readPacked(release, 'open-updates.json.br')))
    test(`${release}, ${name}`, async () => {
      const { at, guest, unit, rows } = recorded
      const t = await open()
      await t.away(at - t.scene.clock.now() + seconds(20), async () => {
        Object.assign(t.world.guest(302), guest)
        Object.assign(t.unit(), unit)
        await writeRelease(join(t.scene.machine.data, 'jarvis.db'), schemaOf(release), rows)
      })
      assert.match((await t.ended(1)).text, ENDINGS[name] ?? ENDINGS[name.split(':')[0]])
      const tasks = t.tasksOn().filter((type) => type === 'vzreboot' || type === 'vzrollback')
      assert.equal(tasks, name.startsWith('release: Re') ? ['vzreboot'] : [])
    })

test.run()
