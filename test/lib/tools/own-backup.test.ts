/** A backup that Jarvis has made is known at once, not with the next read of all storages. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { call } from '../../support/actions.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const backups = suite<{ jarvis: TestJarvis }>('own backups')
backups.before(async (t) => {
  t.jarvis = await openTestJarvis()
})
backups.after((t) => t.jarvis.close())

backups('a guest without a backup has one afterwards', async ({ jarvis }) => {
  const lastOf = (vmid: number) =>
    jarvis.cluster.snapshot().backups.find((b) => b.vmid === vmid)?.last
  await until(() => lastOf(103) !== undefined)
  assert.is(lastOf(303), undefined)
  assert.is((await call(jarvis, 'guest_backup', { vmid: 303 })).state, 'done')
  await until(() => lastOf(303) !== undefined)
})

backups.run()
